"""Template Operator's kinds are converted to the same Intent as Copyhold's own kinds."""

import pytest

from copyhold.apis.intent import (
    Creation,
    Deletion,
    Family,
    Group,
    Instance,
    Intent,
    KeyRef,
    ObjectRef,
    ParameterValue,
    Policy,
    Scope,
    ScopeKind,
)
from copyhold.apis.kind import EVERY, NATIVE, Kind, Parent, find, kinds, parents
from copyhold.apis.meta import Manifest, Ref, split_api_version
from copyhold.apis.selector import Requirement, Selector
from tests.apis.stakater.objects import LEGACY, V1, V2, cluster_instance, instance, v2_instance

TAKING = Policy(creation=Creation.MERGE, protect=False, force=True, deletion=Deletion.REMOVE)


def intent(manifest: Manifest) -> Intent:
    """The intent of a manifest."""
    return Parent(named(manifest["apiVersion"], manifest["kind"]), manifest).intent()


def named(api_version: str, kind: str) -> Kind:
    """The kind of this name."""
    found = find(split_api_version(api_version)[0], kind)
    assert found is not None
    return found


def given(manifest: Manifest) -> Instance:
    """The Template reference and the parameters of an instance."""
    (group,) = intent(manifest).groups
    assert group.instance is not None
    return group.instance


@pytest.mark.parametrize(("api_version", "family"), [(V1, Family.V1), (LEGACY, Family.LEGACY)])
def test_instance_has_its_own_namespace_as_its_only_unit(api_version: str, family: Family) -> None:
    template = Ref(api_version.partition("/")[0], "v1alpha1", "Template", "", "namespace-limits")
    assert intent(instance(api_version)) == Intent(
        groups=(Group("", TAKING, instance=Instance(template)),),
        scope=Scope(ScopeKind.ALL_NAMESPACES, home="build"),
        family=family,
    )


@pytest.mark.parametrize(("api_version", "family"), [(V1, Family.V1), (LEGACY, Family.LEGACY)])
def test_a_cluster_instance_has_the_namespaces_that_it_selects(api_version: str, family: Family) -> None:
    selector = {
        "matchLabels": {"kind": "build"},
        "matchExpressions": [{"key": "team", "operator": "NotIn", "values": ["a", "b"]}],
    }
    lowered = intent(cluster_instance(api_version, selector=selector))
    selected = Selector((Requirement("kind", "In", ("build",)), Requirement("team", "NotIn", ("a", "b"))))
    assert (lowered.scope, lowered.family) == (Scope(ScopeKind.ALL_NAMESPACES, namespaces=selected), family)


@pytest.mark.parametrize(
    ("spec", "matches"),
    [
        pytest.param({}, False, id="no selector selects nothing"),
        pytest.param({"selector": None}, False, id="a null selector selects nothing"),
        pytest.param({"selector": {}}, True, id="an empty selector selects all"),
        pytest.param({"selector": {"matchLabels": {"kubernetes.io/metadata.name": "build"}}}, True, id="a selector by name"),
    ],
)
def test_selector_follows_the_conventions_of_kubernetes(spec: Manifest, matches: bool) -> None:
    selected = intent(cluster_instance(**spec)).scope.namespaces
    assert selected is not None
    assert selected.matches({"kubernetes.io/metadata.name": "build"}) is matches
    assert selected.matches({}) is (spec.get("selector") == {})


@pytest.mark.parametrize("make", [instance, cluster_instance])
@pytest.mark.parametrize("api_version", [V1, LEGACY])
def test_parameters_and_sync_are_carried_over(make, api_version: str) -> None:  # type: ignore[no-untyped-def]
    parameters = [{"name": "B", "value": "1"}, {"name": "A", "value": ""}, {"name": "C"}]
    lowered = given(make(api_version, sync=True, parameters=parameters))
    assert lowered.parameters == (ParameterValue("B", "1"), ParameterValue("A", ""), ParameterValue("C", None))
    assert (lowered.sync, lowered.elsewhere) == (True, False)


def test_an_instance_of_v2_names_a_template_of_any_namespace() -> None:
    template = Ref(V2.partition("/")[0], "v2alpha1", "Template", "foo", "app")
    assert intent(v2_instance()) == Intent(
        groups=(Group("", TAKING, instance=Instance(template, elsewhere=True)),),
        scope=Scope(ScopeKind.ALL_NAMESPACES, home="team-a"),
        family=Family.V2,
    )


def test_a_template_without_a_namespace_is_in_the_instances_own() -> None:
    assert given(v2_instance(templateRef={"name": "app"})).template.namespace == "team-a"


@pytest.mark.parametrize(
    ("written", "parameter"),
    [
        pytest.param({"value": "b"}, ParameterValue("a", "b"), id="text"),
        pytest.param({"value": ""}, ParameterValue("a", ""), id="empty text"),
        pytest.param({"value": 3}, ParameterValue("a", "3"), id="a number"),
        pytest.param({"value": True}, ParameterValue("a", "true"), id="a boolean"),
        pytest.param(
            {"valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}, "defaultValue": 0},
            ParameterValue("a", source=KeyRef("Secret", "s", "k"), default="0"),
            id="a Secret with a default value",
        ),
        pytest.param(
            {"valueFrom": {"configMapKeyRef": {"name": "c", "key": "k", "namespace": "n"}}},
            ParameterValue("a", source=KeyRef("ConfigMap", "c", "k", "n")),
            id="a ConfigMap in another namespace",
        ),
        pytest.param(
            {"valueFrom": {"objectFieldRef": {"apiVersion": "v1", "kind": "Service", "name": "s", "jsonPath": ".spec"}}},
            ParameterValue("a", source=ObjectRef("v1", "Service", ".spec", "s")),
            id="one object",
        ),
        pytest.param(
            {"valueFrom": {"objectFieldRef": {"apiVersion": "v1", "kind": "Pod", "namespace": "n", "jsonPath": ".items"}}},
            ParameterValue("a", source=ObjectRef("v1", "Pod", ".items", namespace="n")),
            id="all objects of a namespace",
        ),
    ],
)
def test_v2_parameter_is_a_literal_or_a_source(written: Manifest, parameter: ParameterValue) -> None:
    assert given(v2_instance({"name": "a"} | written)).parameters == (parameter,)


def test_template_operator_kinds_are_listed_only_on_request() -> None:
    assert {kind.family for kind in kinds()} == {Family.NATIVE}
    assert [(str(kind), kind.family) for kind in kinds(EVERY - NATIVE)] == [
        ("ClusterTemplateInstance.templates.stakater.com", Family.V1),
        ("TemplateInstance.templates.stakater.com", Family.V1),
        ("Template.templates.stakater.com", Family.V1),
        ("TemplateInstance.templates.v2.stakater.com", Family.V2),
        ("Template.templates.v2.stakater.com", Family.V2),
        ("TemplateGroupInstance.tenantoperator.stakater.com", Family.LEGACY),
        ("TemplateInstance.tenantoperator.stakater.com", Family.LEGACY),
        ("Template.tenantoperator.stakater.com", Family.LEGACY),
    ]
    assert {kind.kind for kind in parents(frozenset({Family.V1}))} == {"TemplateInstance", "ClusterTemplateInstance"}


@pytest.mark.parametrize(
    ("api_version", "kind", "namespaced", "finalizer"),
    [
        (V1, "Template", False, "templates.stakater.com/template"),
        (V1, "TemplateInstance", True, "templates.stakater.com/ti"),
        (V1, "ClusterTemplateInstance", False, "copyhold.dev/cleanup"),
        (LEGACY, "Template", False, "tenantoperator.stakater.com/template"),
        (LEGACY, "TemplateInstance", True, "tenantoperator.stakater.com/ti"),
        (LEGACY, "TemplateGroupInstance", False, "copyhold.dev/cleanup"),
        (V2, "Template", True, "templates.v2.stakater.com/finalizer"),
        (V2, "TemplateInstance", True, "templates.v2.stakater.com/template-instance"),
    ],
)
def test_a_kind_has_the_published_scope_and_finalizer(api_version: str, kind: str, namespaced: bool, finalizer: str) -> None:
    ours = named(api_version, kind)
    assert (ours.api_version, ours.namespaced, ours.finalizer, ours.short_names) == (api_version, namespaced, finalizer, ())


def test_v1_and_legacy_instances_can_share_created_targets() -> None:
    kin = {str(kind): kind.sharing_group for kind in parents(EVERY - NATIVE)}
    assert set(kin.values()) == {"template", "template-v2"}
    assert [name for name, word in kin.items() if word == "template-v2"] == ["TemplateInstance.templates.v2.stakater.com"]


def test_all_instances_of_v2_apply_as_one_field_manager() -> None:
    uid = {"metadata": {"name": "a", "namespace": "b", "uid": "1-2-3"}}
    assert Parent(named(V2, "TemplateInstance"), uid).manager == "template-operator/templateinstance/1-2-3"
    assert Parent(named(V1, "TemplateInstance"), uid).manager == "copyhold.dev/templateinstance/1-2-3"
