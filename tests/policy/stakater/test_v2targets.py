"""In which namespaces a v2 Template may be used."""

from typing import Any

import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import TargetNamespaces
from copyhold.policy.stakater.v2targets import check_confined, check_output, check_target, is_permitted
from copyhold.policy.tenancy import Tenancy

TEMPLATE = Ref("templates.v2.stakater.com", "v2alpha1", "Template", "foo", "foo-template")
TENANTS = {"selector": {"matchLabels": {"kind": "tenant"}}}
DENIED = {"deny": {"literal": ["sandbox"]}}
LISTED = {"explicit": {"allow": {"literal": ["shared-platform"]}}}


@pytest.mark.parametrize(
    ("targets", "namespace", "labels", "allowed"),
    [
        pytest.param(None, "foo", {}, True, id="omitted: the Template's namespace is allowed"),
        pytest.param(None, "team-a", {}, False, id="omitted: other namespaces are refused"),
        pytest.param(LISTED, "shared-platform", {}, True, id="listed"),
        pytest.param(LISTED, "foo", {}, False, id="not listed, although it is the Template's own"),
        pytest.param({"explicit": {"allow": {"literal": ["*"]}}}, "any", {}, True, id="all"),
        pytest.param({"explicit": {"allow": {"literal": ["team-*"]}}}, "team-a", {}, False, id="no patterns"),
        pytest.param(TENANTS, "team-a", {"kind": "tenant"}, True, id="selected"),
        pytest.param(TENANTS, "team-a", {"kind": "system"}, False, id="not selected"),
        pytest.param({**LISTED, **TENANTS}, "shared-platform", {}, True, id="listed or selected: listed"),
        pytest.param({**LISTED, **TENANTS}, "team-a", {"kind": "tenant"}, True, id="listed or selected: selected"),
        pytest.param({**LISTED, **TENANTS}, "team-x", {}, False, id="neither"),
        pytest.param({"selector": {}}, "any", {}, True, id="an empty selector selects all"),
        pytest.param({}, "foo", {}, False, id="neither list nor selector allows nothing"),
        pytest.param({"explicit": {}}, "any", {}, True, id="an empty explicit allows all"),
        pytest.param({"explicit": {"allow": {}}}, "any", {}, False, id="an empty allow list allows nothing"),
        pytest.param({"explicit": DENIED}, "team-a", {}, True, id="deny alone allows the others"),
        pytest.param({"explicit": DENIED}, "sandbox", {}, False, id="denied"),
        pytest.param({"explicit": {"deny": {"literal": ["*"]}}}, "any", {}, False, id="all are denied"),
        pytest.param({"explicit": DENIED | LISTED["explicit"]}, "team-a", {}, False, id="neither denied nor listed"),
        pytest.param({"explicit": DENIED | {"allow": {"literal": ["*"]}}}, "sandbox", {}, False, id="deny wins over allow"),
        pytest.param({"explicit": DENIED, **TENANTS}, "sandbox", {"kind": "tenant"}, False, id="deny wins over the selector"),
    ],
)
def test_a_namespace_is_allowed_by_name_or_by_label(targets: Any, namespace: str, labels: dict[str, str], allowed: bool) -> None:
    parsed = None if targets is None else TargetNamespaces.model_validate(targets)
    assert is_permitted(parsed, TEMPLATE, namespace, labels) is allowed


def test_refusal_has_the_documented_message() -> None:
    with pytest.raises(Blocked) as caught:
        check_target(None, TEMPLATE, "team-x", {})
    assert caught.value.reason is Reason.NAMESPACE_NOT_PERMITTED
    assert str(caught.value) == (
        "Namespace team-x is not permitted to instantiate Template foo/foo-template. "
        "Check Template's targetNamespaces configuration"
    )


@pytest.mark.parametrize(
    ("ref", "refused"),
    [
        pytest.param(Ref("", "v1", "Secret", "copyhold-system", "copyhold-permit-keys"), True, id="an object in the namespace"),
        pytest.param(Ref("", "v1", "Namespace", "", "copyhold-system"), True, id="the namespace itself"),
        pytest.param(Ref("", "v1", "Secret", "kube-system", "x"), False, id="kube-system is left to RBAC"),
        pytest.param(Ref("", "v1", "Secret", "", "copyhold-system"), False, id="a Secret named like the namespace"),
        pytest.param(Ref("example.com", "v1", "Namespace", "", "copyhold-system"), False, id="another kind of that name"),
    ],
)
def test_nothing_is_written_to_the_controller_namespace(ref: Ref, refused: bool) -> None:
    reserved = frozenset({"copyhold-system"})
    if not refused:
        check_output(ref, reserved, "gotemplate, line 1")
        return
    with pytest.raises(Invalid, match=r"gotemplate, line 1: .* name another one") as caught:
        check_output(ref, reserved, "gotemplate, line 1")
    assert caught.value.reason is Reason.TEMPLATE_EXECUTION_FAILED


def labelled(name: str, tenant: str) -> dict[str, Any]:
    return {name: {"metadata": {"name": name, "labels": {"stakater.com/tenant": tenant}}}}


OWNERS = {"foo": "solar", "solar-prod": "solar", "wind-dev": "wind", "wind-prod": "wind"}


@pytest.mark.parametrize(
    ("world", "namespace", "says"),
    [
        (Tenancy({}, {}, OWNERS), "solar-prod", ""),
        (Tenancy({}, {}, OWNERS), "wind-dev", ""),
        (Tenancy({}, {}, OWNERS), "wind-prod", "is in namespace wind-prod, but Template foo/foo-template of Tenant solar"),
        (Tenancy({}, {}, OWNERS), "kube-system", "is in namespace kube-system"),
        (Tenancy({}, {}, OWNERS), "", "is cluster-scoped"),
        (Tenancy({}, labelled("foo", "wind"), OWNERS), "wind-prod", "of Tenant solar"),
        (Tenancy({}, labelled("foo", "solar") | labelled("bar", "solar")), "bar", ""),
        (Tenancy({}, labelled("foo", "solar") | labelled("bar", "wind")), "bar", "of Tenant solar"),
        (Tenancy({}, {}, {"wind-prod": "wind"}), "wind-prod", ""),
        (Tenancy({}, {}), "", ""),
        (Tenancy({}, {}, unclear=frozenset({"solar"})), "wind-prod", "correct Tenant solar"),
        (Tenancy({}, {}, unknown="grant it list"), "wind-prod", "grant it list"),
        (Tenancy({}, {}, unknown="grant it list"), "wind-dev", ""),
    ],
)
def test_a_tenants_template_writes_only_in_its_tenant_and_beside_its_instance(world: Tenancy, namespace: str, says: str) -> None:
    try:
        check_confined(Ref("", "v1", "Thing", namespace, "a"), TEMPLATE, "wind-dev", world, "gotemplate")
        message = ""
    except Blocked as problem:
        message = str(problem)
    assert says in message
    assert bool(message) == bool(says)
