"""An instance of v2 from its Template to documents, and the stage at which it fails."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance, ResolvedParameter
from tests.manager.stakater.v2.rendered import Bench, config_map, instance, namespace, secret, template

Make = Callable[..., Bench]

CONFIG = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .parameters.name }}-config\n"
BUNDLE = f"""{CONFIG}data:
  PORT: "{{{{ .parameters.port }}}}"
  INSTANCE: "{{{{ .instance.name }}}} in {{{{ .instance.namespace }}}} of {{{{ .instance.labels.team }}}}"
---
apiVersion: v1
kind: Service
metadata: {{name: "{{{{ .parameters.name }}}}"}}
spec:
  ports: [{{port: {{{{ .parameters.port }}}}}}]
"""
SECRET_NAME = {"name": "name", "valueFrom": {"secretKeyRef": {"name": "db", "key": "name"}}}


async def test_a_template_renders_documents_for_an_instance(bench: Make) -> None:
    parameters = ({"name": "name"}, {"name": "port", "type": "number", "value": 8080})
    parent = instance({"name": "name", "value": "x"}, labels={"team": "red"})
    assert await bench().manifests(template(BUNDLE, *parameters), parent) == [
        {**config_of("x-config"), "data": {"PORT": "8080", "INSTANCE": "my-app in team-a of red"}},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "x"}, "spec": {"ports": [{"port": 8080}]}},
    ]


def config_of(name: str) -> Manifest:
    """A ConfigMap without data."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}


async def test_documents_have_their_owner_and_their_write_options(bench: Make) -> None:
    sync = {"mode": "strict", "ignoreFields": ["data.a"]}
    made = await bench().made(template(CONFIG, {"name": "name", "value": "x"}, sync=sync), instance())
    assert isinstance(made, RenderedInstance)
    (document,) = made.documents
    assert document.source == "gotemplate, line 1"
    assert document.write_options == WriteOptions(take=True, ignore=("data.a",))
    metadata = document.manifest["metadata"]
    assert metadata["labels"] == {
        "templates.v2.stakater.com/instance-uid": "i-1",
        "templates.v2.stakater.com/instance-name": "my-app",
        "templates.v2.stakater.com/instance-namespace": "team-a",
        "templates.v2.stakater.com/instance": "my-app",
        "copyhold.dev/strict": "true",
    }


async def test_resolved_parameter_has_its_source(bench: Make) -> None:
    made = await bench(secret("db", name="x")).made(
        template(CONFIG, {"name": "name"}, {"name": "port", "value": "80"}), instance(SECRET_NAME)
    )
    assert isinstance(made, RenderedInstance)
    assert made.parameters == (ResolvedParameter("name", "x", SECRET_NAME["valueFrom"]), ResolvedParameter("port", "80"))
    assert made.template["metadata"]["generation"] == 3


# Failures, in the order of the stages.


@pytest.mark.parametrize(
    ("given", "parent", "reason", "message"),
    [
        pytest.param(
            None,
            instance(),
            Reason.TEMPLATE_NOT_FOUND,
            "Template foo/app does not exist: create it, or correct spec.templateRef",
            id="no Template",
        ),
        pytest.param(
            template("{{ nonsense", {"name": "a", "required": True}, targetNamespaces={"selector": {"matchLabels": {"a": "b"}}}),
            instance(),
            Reason.NAMESPACE_NOT_PERMITTED,
            "Namespace team-a is not permitted to instantiate Template foo/app. Check Template's targetNamespaces configuration",
            id="the namespace is not allowed",
        ),
        pytest.param(
            template("{{ nonsense", {"name": "a", "required": True}),
            instance(),
            Reason.INVALID_PARAMETER,
            'parameter "a" is required by Template foo/app: set it in spec.parameters',
            id="a parameter is missing",
        ),
        pytest.param(
            template("{{ nonsense", {"name": "name"}),
            instance(SECRET_NAME),
            Reason.PARAMETER_RESOLUTION_FAILED,
            'parameter "name": key name of Secret team-a/db: the object does not exist: create it, or set a defaultValue',
            id="a source is missing",
        ),
        pytest.param(
            template("a: {{ nonsense }}"),
            instance(),
            Reason.TEMPLATE_EXECUTION_FAILED,
            'template: gotemplate:1: function "nonsense" not defined',
            id="it does not parse",
        ),
        pytest.param(
            template("a: {{ .parameters.nope }}"),
            instance(),
            Reason.TEMPLATE_EXECUTION_FAILED,
            'template: gotemplate:1:17: executing "gotemplate" at <.parameters.nope>: map has no entry for key "nope"',
            id="an undeclared parameter",
        ),
        pytest.param(
            template("just words"),
            instance(),
            Reason.TEMPLATE_EXECUTION_FAILED,
            "gotemplate, line 1: not a map: a manifest starts with apiVersion and kind",
            id="no manifest",
        ),
        pytest.param(
            template("{apiVersion: v1, kind: ConfigMap}"),
            instance(),
            Reason.TEMPLATE_EXECUTION_FAILED,
            "gotemplate, line 1: v1/ConfigMap: metadata is missing: set metadata.name",
            id="no name",
        ),
        pytest.param(
            template("{{ range until 501 }}---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: c-{{ . }}}\n{{ end }}"),
            instance(),
            Reason.TEMPLATE_EXECUTION_FAILED,
            "it renders 501 objects, and an instance has at most 500: split the Template",
            id="too many",
        ),
    ],
)
async def test_first_failing_stage_determines_the_reason(
    bench: Make, given: Manifest | None, parent: Any, reason: Reason, message: str
) -> None:
    problem = await bench().problem(given, parent)
    assert (problem.reason, str(problem)) == (reason, message)


async def test_template_failure_does_not_quote_a_secret(bench: Make) -> None:
    failing = template('{{ fail (print "no " .parameters.name) }}', {"name": "name"})
    hidden = await bench(secret("db", name="swordfish")).problem(failing, instance(SECRET_NAME))
    told = await bench().problem(failing, instance({"name": "name", "value": "shark"}))
    assert isinstance(hidden, Invalid)
    assert "swordfish" not in str(hidden)
    assert "no shark" in str(told)


@pytest.mark.parametrize(("parameter", "secret_"), [(SECRET_NAME, True), ({"name": "name", "value": "x"}, False)])
async def test_targets_that_may_contain_a_secret_are_flagged(bench: Make, parameter: Manifest, secret_: bool) -> None:
    """The API server's errors about these targets are then not repeated."""
    made = await bench(secret("db", name="x")).made(template(CONFIG, {"name": "name"}), instance(parameter))
    assert isinstance(made, RenderedInstance)
    assert [document.write_options.secret for document in made.documents] == [secret_]


# valueFrom


def reference(**source: Any) -> Manifest:
    """A parameter with `valueFrom`."""
    default = {"defaultValue": source.pop("default")} if "default" in source else {}
    return {"name": "name", "valueFrom": source, **default}


async def resolved(bench: Bench, parameter: Manifest, **declared: Any) -> Any:
    """The resolved value of the parameter."""
    made = await bench.made(template("", {"name": "name", **declared}), instance(parameter))
    assert isinstance(made, RenderedInstance), made
    return made.parameters[0].value


KEY = {"name": "db", "key": "password"}
INGRESS = {
    "apiVersion": "networking.k8s.io/v1",
    "kind": "Ingress",
    "metadata": {"name": "web", "namespace": "team-b"},
    "status": {"loadBalancer": {"ingress": [{"ip": "10.0.0.1", "ports": [{"port": 80}]}]}},
}
WEB = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "name": "web", "namespace": "team-b"}
NAMES = {"apiVersion": "v1", "kind": "ConfigMap", "jsonPath": ".items[*].metadata.name"}


@pytest.mark.parametrize(
    ("objects", "parameter", "expected"),
    [
        pytest.param([secret("db", password="p")], reference(secretKeyRef=KEY), "p", id="a Secret, decoded"),
        pytest.param(
            [secret("db", password="")], reference(secretKeyRef=KEY, default="changeme"), "", id="an empty value is used"
        ),
        pytest.param([], reference(secretKeyRef=KEY, default="changeme"), "changeme", id="no Secret"),
        pytest.param([secret("db")], reference(secretKeyRef=KEY, default="changeme"), "changeme", id="no such key"),
        pytest.param([secret("db", password=b"\xff")], reference(secretKeyRef=KEY, default="d"), "d", id="not UTF-8"),
        pytest.param([config_map("db", password="p")], reference(configMapKeyRef=KEY), "p", id="a ConfigMap"),
        pytest.param(
            [config_map("db", "team-b", password="b")],
            reference(configMapKeyRef={**KEY, "namespace": "team-b"}),
            "b",
            id="of another namespace",
        ),
        pytest.param(
            [INGRESS],
            reference(objectFieldRef={**WEB, "jsonPath": ".status.loadBalancer.ingress[0].ip"}),
            "10.0.0.1",
            id="a field of one object",
        ),
        pytest.param(
            [INGRESS],
            reference(objectFieldRef={**WEB, "jsonPath": ".status.loadBalancer.ingress[0].ports[0].port"}),
            "80",
            id="a number is text",
        ),
        pytest.param(
            [INGRESS],
            reference(objectFieldRef={**WEB, "jsonPath": ".status.loadBalancer.ingress[0].ports"}),
            [{"port": 80}],
            id="a list stays a list",
        ),
        pytest.param(
            [INGRESS], reference(objectFieldRef={**WEB, "jsonPath": ".status.none"}, default="d"), "d", id="no such field"
        ),
        pytest.param([config_map("a")], reference(objectFieldRef=NAMES), ["a"], id="a single match is still a list"),
        pytest.param(
            [config_map("b"), config_map("c", "team-b"), config_map("a")],
            reference(objectFieldRef=NAMES),
            ["a", "b", "c"],
            id="all namespaces, in order",
        ),
        pytest.param(
            [config_map("b"), config_map("c", "team-b")],
            reference(objectFieldRef={**NAMES, "namespace": "team-b"}),
            ["c"],
            id="one namespace",
        ),
        pytest.param([], reference(objectFieldRef=NAMES, default="d"), "d", id="no objects"),
        pytest.param([], reference(objectFieldRef={**NAMES, "jsonPath": ".items"}), [], id=".items without objects"),
        pytest.param(
            [namespace("team-a", team="red"), namespace("other")],
            reference(
                objectFieldRef={
                    "apiVersion": "v1",
                    "kind": "Namespace",
                    "jsonPath": '.items[?(@.metadata.labels.team=="red")].metadata.name',
                }
            ),
            ["team-a"],
            id="chosen by a label",
        ),
        pytest.param(
            [namespace("team-a")],
            reference(
                objectFieldRef={
                    "apiVersion": "v1",
                    "kind": "Namespace",
                    "jsonPath": ".items[?(@.metadata.labels.team)].metadata.name",
                },
                default="d",
            ),
            "d",
            id="none is chosen",
        ),
        pytest.param(
            [],
            reference(objectFieldRef={"apiVersion": "acme.dev/v1", "kind": "Widget", "jsonPath": ".items"}, default="d"),
            "d",
            id="an unknown kind",
        ),
    ],
)
async def test_parameter_gets_the_value_of_its_source(
    bench: Make, objects: list[Manifest], parameter: Manifest, expected: Any
) -> None:
    assert await resolved(bench(*objects), parameter) == expected


@pytest.mark.parametrize(
    ("objects", "parameter", "message"),
    [
        (
            [secret("db")],
            reference(secretKeyRef=KEY),
            "key password of Secret team-a/db: there is no key password: add it",
        ),
        (
            [secret("db", password=b"\xff")],
            reference(secretKeyRef=KEY),
            "key password of Secret team-a/db: key password is not UTF-8 text: correct it",
        ),
        (
            [config_map("a")],
            reference(objectFieldRef={**NAMES, "jsonPath": ".items[*].metadata.naem"}),
            ".items[*].metadata.naem of the list of ConfigMap: "
            "the path finds nothing: correct it, use .items for a list that may be empty, or set a defaultValue",
        ),
        (
            [INGRESS],
            reference(objectFieldRef={key: value for key, value in WEB.items() if key != "namespace"} | {"jsonPath": ".a"}),
            ".a of Ingress web: objectFieldRef.namespace is missing: the kind is namespaced, so set it",
        ),
        (
            [],
            reference(objectFieldRef={**NAMES, "jsonPath": ".items["}),
            ".items[ of the list of ConfigMap: objectFieldRef.jsonPath: a bracket is not closed in .items[",
        ),
        (
            [],
            reference(objectFieldRef={"apiVersion": "acme.dev/v1", "kind": "Widget", "jsonPath": ".items"}),
            ".items of the list of Widget: acme.dev/v1 Widget is not a built-in kind, and the files have no CRD for it: "
            "add its CustomResourceDefinition to -f, or correct the name",
        ),
    ],
)
async def test_a_source_that_cannot_be_read_names_parameter_object_and_remedy(
    bench: Make, objects: list[Manifest], parameter: Manifest, message: str
) -> None:
    problem = await bench(*objects).problem(template("", {"name": "name"}), instance(parameter))
    assert (problem.reason, str(problem)) == (Reason.PARAMETER_RESOLUTION_FAILED, f'parameter "name": {message}')


@pytest.mark.parametrize(
    "source",
    [
        {"secretKeyRef": {**KEY, "namespace": "copyhold-system"}},
        {
            "objectFieldRef": {
                "apiVersion": "v1",
                "kind": "Secret",
                "name": "db",
                "namespace": "copyhold-system",
                "jsonPath": ".data",
            }
        },
        {"objectFieldRef": {"apiVersion": "v1", "kind": "Secret", "namespace": "copyhold-system", "jsonPath": ".items[*].data"}},
    ],
)
async def test_secrets_of_the_controller_namespace_cannot_be_read(bench: Make, source: Manifest) -> None:
    """That namespace contains the keys that sign approvals."""
    used = bench(secret("db", "copyhold-system", password="p"))
    problem = await used.problem(template("", {"name": "name"}), instance(reference(**source)))
    assert "Secrets of namespace copyhold-system belong to the controller: use another namespace" in str(problem)
    assert used.sources == {}


async def test_list_of_all_secrets_omits_the_controller_namespace(bench: Make) -> None:
    names = {"apiVersion": "v1", "kind": "Secret", "jsonPath": ".items[*].metadata.name"}
    used = bench(secret("keys", "copyhold-system"), secret("db"))
    assert await resolved(used, reference(objectFieldRef=names)) == ["db"]


async def test_selector_lists_matching_namespaces_except_for_secrets_of_the_controller(bench: Make) -> None:
    spaces = [namespace(name, shared="true") for name in ("team-b", "team-c", "copyhold-system")]
    used = bench(*spaces, secret("keys", "copyhold-system"), secret("a"), secret("b", "team-b"))
    source = {**NAMES, "kind": "Secret", "namespaceSelector": {"matchLabels": {"shared": "true"}}}
    assert await resolved(used, reference(objectFieldRef=source)) == ["b"]
    watched = {str(source): units for source, units in used.sources.items()}
    assert watched == {"namespaces shared in (true)": {""}, "secrets": {"team-b", "team-c"}}


async def test_sources_are_recorded_for_watching(bench: Make) -> None:
    parameters = ({"name": "name"}, {"name": "names"})
    used = bench()
    await used.made(
        template("", *parameters),
        instance(reference(secretKeyRef=KEY, default="d"), {"name": "names", "valueFrom": {"objectFieldRef": NAMES}}),
    )
    noted = {(source.resource.kind, source.namespace, source.name): units for source, units in used.sources.items()}
    assert noted == {("Secret", "team-a", "db"): {""}, ("ConfigMap", "", ""): {""}}


@pytest.mark.parametrize(("version", "unserved"), [("v1", False), ("v2", True)])
async def test_unserved_kind_is_recorded_although_a_default_replaces_the_value(bench: Make, version: str, unserved: bool) -> None:
    """The installation of the kind is the only event that shows that the value can now be read."""
    source = {"apiVersion": version, "kind": "ConfigMap", "namespace": "team-a", "name": "texts", "jsonPath": ".data.a"}
    parent = instance({"name": "name", "defaultValue": "d", "valueFrom": {"objectFieldRef": source}})
    answer = await bench().made(template("", {"name": "name"}), parent)
    assert isinstance(answer, RenderedInstance), answer
    assert ([one.value for one in answer.parameters], answer.unserved) == (["d"], unserved)


async def test_nothing_is_read_for_an_invalid_spec(bench: Make) -> None:
    used = bench(secret("db", password="p"))
    problem = await used.problem(template("", {"name": "other"}), instance(reference(secretKeyRef=KEY)))
    assert problem.reason is Reason.INVALID_PARAMETER
    assert used.sources == {}


FAN_OUT = """{{ range .parameters.namespaces }}{{ $going := hasKey .metadata "deletionTimestamp" -}}
{{ if and (hasKey .metadata.labels "team") (not $going) }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: cluster-info, namespace: {{ .metadata.name }}}
{{ end }}{{ end }}"""


async def test_a_list_of_namespaces_fans_out(bench: Make) -> None:
    going = {
        **namespace("going", team="x"),
        "metadata": {"name": "going", "labels": {"team": "x"}, "deletionTimestamp": "2026-01-01"},
    }
    source = {"apiVersion": "v1", "kind": "Namespace", "jsonPath": ".items[*]"}
    parent = instance({"name": "namespaces", "valueFrom": {"objectFieldRef": source}})
    used = bench(namespace("team-a", team="a"), namespace("team-b", team="b"), namespace("other", kind="x"), going)
    found = await used.manifests(template(FAN_OUT, {"name": "namespaces", "type": "array"}), parent)
    assert [one["metadata"]["namespace"] for one in found] == ["team-a", "team-b"]


async def test_a_template_that_is_not_valid_renders_nothing(bench: Make) -> None:
    problem = await bench().problem(template(), instance())
    assert problem.reason is Reason.TEMPLATE_EXECUTION_FAILED
    assert "set exactly one of gotemplate and helm" in str(problem)
    assert not isinstance(problem, Blocked)
