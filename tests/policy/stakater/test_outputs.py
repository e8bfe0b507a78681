"""Outputs of v2: their source objects, keys and values."""

from typing import Any

import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Invalid
from copyhold.policy.kube.jsonpath import VisitBudget
from copyhold.policy.ssa.payload import LAST_APPLIED
from copyhold.policy.stakater import outputs
from copyhold.policy.stakater.outputs import LIMIT, MAX_VISITS, Extracted, context_of, join_outputs, visible_parameters

HOME = "team-a"
SERVICE = Ref("", "v1", "Service", HOME, "web")
OTHER = Ref("", "v1", "Service", HOME, "db")
ELSEWHERE = Ref("", "v1", "Service", "team-b", "web")
NAMESPACE = Ref("", "v1", "Namespace", "", "team-c")
THERE = [SERVICE, OTHER, ELSEWHERE, NAMESPACE]

INSTANCE = {"metadata": {"name": "mine", "namespace": HOME, "labels": {"team": "a"}}}
CONTEXT = context_of(INSTANCE, {"name": "web", "port": 8080})


def source(kind: str = "Service", **fields: Any) -> dict[str, Any]:
    """A `from` or `fromAll`."""
    return {"apiVersion": "v1", "kind": kind, **fields}


def service(name: str = "web", namespace: str = HOME, **fields: Any) -> dict[str, Any]:
    """A Service as it is read."""
    spec = {"clusterIP": "10.0.0.7", "ports": [{"name": "http", "port": 80}, {"name": "https", "port": 443}]}
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec, **fields}


def output(**fields: Any) -> dict[str, Any]:
    """An output, by default with one field."""
    return {"name": "endpoint", "fields": [{"name": "ip", "jsonPath": "{.spec.clusterIP}"}], **fields}


def sources(wanted: dict[str, Any], context: dict[str, Any], there: list[Ref], home: str) -> list[Ref]:
    """The objects that an output reads."""
    return outputs.sources(wanted, context, there, home, VisitBudget(MAX_VISITS))


def extract(wanted: dict[str, Any], objects: list[dict[str, Any]], looks: int = MAX_VISITS) -> Extracted:
    """The values that an output extracts from these objects."""
    return outputs.extract(wanted, objects, VisitBudget(looks))


# Sources.


@pytest.mark.parametrize(
    ("wanted", "found"),
    [
        pytest.param({"from": source(name="web")}, [SERVICE], id="one by name, in the instance's namespace"),
        pytest.param({"from": source(name="{.parameters.name}")}, [SERVICE], id="named by a parameter"),
        pytest.param({"from": source(name="{.parameters.name}", namespace="team-b")}, [ELSEWHERE], id="in another namespace"),
        pytest.param({"from": source("Namespace", name="team-c")}, [NAMESPACE], id="cluster-scoped"),
        pytest.param({"from": source("Namespace", name="team-c", namespace=HOME)}, [NAMESPACE], id="namespace is ignored"),
        pytest.param({"fromAll": source("Namespace", namespace=HOME)}, [NAMESPACE], id="fromAll ignores it too"),
        pytest.param({"fromAll": source()}, [OTHER, SERVICE, ELSEWHERE], id="all of a kind, everywhere"),
        pytest.param(
            {"fromAll": source(namespace="{.instance.namespace}")},
            [OTHER, SERVICE],
            id="all of a kind, in the instance's namespace",
        ),
        pytest.param({"fromAll": source("Pod")}, [], id="none of a kind"),
    ],
)
def test_output_reads_the_objects_that_the_instance_applied(wanted: dict[str, Any], found: list[Ref]) -> None:
    assert sources(output(**wanted), CONTEXT, THERE, HOME) == found


def test_an_object_that_the_instance_did_not_render_is_never_read() -> None:
    with pytest.raises(Invalid, match="output 'endpoint': this instance has no Secret 'root'"):
        sources(output(**{"from": source("Secret", name="root")}), CONTEXT, THERE, HOME)


def test_value_of_a_parameter_is_not_quoted() -> None:
    """The value may come from a Secret."""
    with pytest.raises(Invalid, match=r"has no Service '\{\.parameters\.port\}'"):
        sources(output(**{"from": source(name="{.parameters.port}")}), CONTEXT, THERE, HOME)


def test_a_parameter_that_a_frozen_instance_does_not_know_is_named() -> None:
    frozen = context_of(INSTANCE, visible_parameters([{"name": "name"}, {"name": "shown", "value": "x"}]))
    with pytest.raises(Invalid, match=r"parameter 'name' is not known.*exposeInStatus"):
        sources(output(**{"from": source(name="{.parameters.name}")}), frozen, THERE, HOME)


def test_only_exposed_parameters_are_known_from_the_status() -> None:
    assert visible_parameters([{"name": "a"}, {"name": "b", "value": ""}, {"name": "c", "value": "x"}]) == {"b": "", "c": "x"}


# Values.


def test_the_key_of_a_single_object_is_its_name() -> None:
    assert extract(output(**{"from": source(name="web")}), [service()]).values == {"ip": {"web": "10.0.0.7"}}


def test_the_default_key_of_from_all_has_the_namespace_if_the_kind_is_namespaced() -> None:
    assert set(extract(output(fromAll=source()), [service(), service("db")]).values["ip"]) == {"team-a/web", "team-a/db"}
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team-c"}, "status": {"phase": "Active"}}
    wanted = output(fromAll=source("Namespace"), fields=[{"name": "phase", "jsonPath": "{.status.phase}"}])
    assert extract(wanted, [namespace]) == Extracted({"phase": {"team-c": "Active"}})


def test_a_deleted_source_is_unresolved_but_from_all_may_find_nothing() -> None:
    assert extract(output(fromAll=source()), []) == Extracted()
    (failure,) = extract(output(**{"from": source(name="web")}), []).failures
    assert failure.startswith("output 'endpoint': its Service does not exist")


@pytest.mark.parametrize("path", ["{.status.missing}", "{.status.missing[*]}", "{.status.empty}", "{.status.unset}"])
def test_for_each_without_elements_is_resolved_and_has_no_entries(path: str) -> None:
    wanted = output(**{"from": source(name="web"), "forEach": path, "keyTemplate": "{.__index}"})
    assert extract(wanted, [service(status={"empty": [], "unset": None})]) == Extracted()


@pytest.mark.parametrize(
    ("path", "key", "ports"),
    [
        ("{.spec.ports}", "p{.__index}", {"p0": "80", "p1": "443"}),
        ("{.spec.ports[*]}", "{.name}-{.__index}", {"http-0": "80", "https-1": "443"}),
        ("{.spec.ports[?(@.port>80)]}", "{.__index}", {"0": "443"}),
        ("{..ports}", "{ .__index }", {"0": "80", "1": "443"}),
    ],
)
def test_the_key_template_of_for_each_can_use_the_index(path: str, key: str, ports: dict[str, str]) -> None:
    fields = [{"name": "port", "jsonPath": "{.port}"}]
    wanted = output(**{"from": source(name="web"), "forEach": path, "keyTemplate": key, "fields": fields})
    assert extract(wanted, [service()]) == Extracted({"port": ports})


def test_an_object_without_a_key_does_not_hide_the_other_objects() -> None:
    found = extract(output(fromAll=source(), keyTemplate="{.status.zone}"), [service(status={"zone": "a"}), service("db")])
    assert found.values == {"ip": {"a": "10.0.0.7"}}
    assert [failure.partition(": {")[0] for failure in found.failures] == ["output 'endpoint': keyTemplate of team-a/db"]


def test_for_each_iterates_over_a_list_in_one_object() -> None:
    wanted = output(
        **{"from": source(name="web"), "forEach": "{.spec.ports}", "fields": [{"name": "port", "jsonPath": "{.port}"}]}
    )
    assert extract(wanted, [service()]).values == {"port": {"0": "80", "1": "443"}}
    assert extract(wanted | {"forEach": "{.spec.ports[*]}"}, [service()]).values == {"port": {"0": "80", "1": "443"}}
    assert extract(wanted | {"keyTemplate": "p-{.name}"}, [service()]).values == {"port": {"p-http": "80", "p-https": "443"}}


def test_two_results_never_share_a_key() -> None:
    found = extract(output(fromAll=source(), keyTemplate="same"), [service(), service("db")])
    assert found.values == {}
    assert "'same'" in found.failures[0]


@pytest.mark.parametrize(
    ("path", "value"),
    [
        ("{.spec.clusterIP}", "10.0.0.7"),
        ("{.spec.ports[0].port}", "80"),
        ("{.spec.ports[*].port}", "[80,443]"),
        ("{.spec.ports[?(@.name=='http')].port}", "[80]"),
        ("{.spec.ports[0]}", '{"name":"http","port":80}'),
        ("{.metadata}", '{"name":"web","namespace":"team-a"}'),
        ("{.spec.ports[0:1].port}", "[80]"),
        ("{.spec.ports[0,1].port}", "[80,443]"),
        ("{..clusterIP}", '["10.0.0.7"]'),
        ("{.status.loadBalancer.ingress[*].ip}", "[]"),
        ("{.spec.ports[*].nodePort}", "[]"),
        ("{.spec.ports[?(@.name=='ftp')].port}", "[]"),
        ("{.spec.ports[5:].port}", "[]"),
        ("{.status.*}", "[]"),
        ("{..nodePort}", "[]"),
    ],
)
def test_scalar_is_shown_as_text_and_other_values_as_json(path: str, value: str) -> None:
    found = extract(output(fields=[{"name": "x", "jsonPath": path}], **{"from": source(name="web")}), [service()])
    assert found == Extracted({"x": {"web": value}}, ())


def test_missing_value_is_reported_and_the_others_are_shown() -> None:
    fields = [
        {"name": "ip", "jsonPath": "{.status.loadBalancer.ingress[0].ip}"},
        {"name": "inner", "jsonPath": "{.spec.clusterIP}"},
    ]
    found = extract(output(fields=fields, **{"from": source(name="web")}), [service(status={"loadBalancer": {}})])
    assert found.values == {"inner": {"web": "10.0.0.7"}}
    assert found.failures == (
        "output 'endpoint': field 'ip' of web: the object has no value at {.status.loadBalancer.ingress[0].ip} yet",
    )


@pytest.mark.parametrize("path", [".spec.clusterIP", "{.spec[}", "{.metadata.name}:{.spec.ports[*].port}"])
def test_invalid_path_is_reported(path: str) -> None:
    found = extract(output(fields=[{"name": "x", "jsonPath": path}], **{"from": source(name="web")}), [service()])
    assert found.values == {}
    assert path in found.failures[0]


def test_the_content_of_a_secret_is_never_an_output() -> None:
    """Anyone who can read the instance would see it."""
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "s", "namespace": HOME, "annotations": {"a": "1", LAST_APPLIED: '{"data": {"k": "djE="}}'}},
        "data": {"k": "djE="},
        "type": "x",
    }
    fields = [
        {"name": "password", "jsonPath": "{.data.k}"},
        {"name": "type", "jsonPath": "{.type}"},
        {"name": "annotations", "jsonPath": "{.metadata.annotations}"},
    ]
    found = extract(output(fields=fields, **{"from": source("Secret", name="s")}), [secret])
    assert found.values == {"type": {"s": "x"}, "annotations": {"s": '{"a":"1"}'}}
    assert "djE=" not in found.failures[0]


def test_total_size_of_the_outputs_is_limited() -> None:
    big = Extracted({"big": {"a": "x" * LIMIT}})
    found = join_outputs([Extracted({"small": {"a": "1"}}, ("one",)), big])
    assert found.values == {"small": {"a": "1"}}
    assert found.failures[0] == "one"
    assert "'big'" in found.failures[1]


def test_path_that_visits_too_many_nodes_is_stopped() -> None:
    wanted = output(fields=[{"name": "x", "jsonPath": "{..name}"}], **{"from": source(name="web")})
    found = extract(wanted, [service()], looks=3)
    assert found.values == {}
    assert "the path visits more than" in found.failures[0]
