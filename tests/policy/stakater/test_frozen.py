"""Which units of an instance are frozen."""

from typing import Any

import pytest

from copyhold.apis.intent import Family, Group, Instance, Intent, Scope, ScopeKind
from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.stakater import LEGACY, V1, V2
from copyhold.policy.stakater.frozen import deployed_by_template_operator, deselected, frozen_namespaces
from tests.support.build import parent as native

DEPLOYED = {"status": "Deployed"}
FAILED = {"status": "Failed"}
OFF: Manifest = {"spec": {"sync": {"mode": "off"}}}
APPLIED = {"firstAppliedAt": "2026-01-01T00:00:00Z"}


def parent(group: str, kind: str, status: Manifest | None) -> Parent:
    """An instance with this status, in namespace `solar-dev` unless its kind is cluster-scoped."""
    of = find(group, kind)
    assert of is not None
    metadata = {"name": "one", "uid": "uid-me"} | ({"namespace": "solar-dev"} if of.namespaced else {})
    return Parent(
        of, {"apiVersion": of.api_version, "kind": kind, "metadata": metadata, **({"status": status} if status else {})}
    )


def intent(family: Family, *, sync: bool = False) -> Intent:
    """The intent of an instance of this API group."""
    instance = Instance(Ref("g", "v1", "Template", "", "base"), sync=sync)
    return Intent((Group("", instance=instance),), Scope(ScopeKind.ALL_NAMESPACES), family=family)


@pytest.mark.parametrize("group", [V1, LEGACY])
@pytest.mark.parametrize(
    ("status", "sync", "still", "reason"),
    [
        pytest.param(DEPLOYED, False, {"solar-dev"}, "rendered once", id="deployed"),
        pytest.param(DEPLOYED, True, set(), "the instance follows its Template", id="deployed, with sync"),
        pytest.param(FAILED, False, set(), "the targets are not deployed yet", id="failed"),
        pytest.param(None, False, set(), "no apply was attempted", id="new"),
        pytest.param({}, False, set(), "the status reports no result", id="an empty status"),
    ],
)
def test_deployed_instance_without_sync_is_frozen(
    group: str, status: Manifest | None, sync: bool, still: set[str], reason: str
) -> None:
    family = Family.V1 if group == V1 else Family.LEGACY
    assert frozen_namespaces(parent(group, "TemplateInstance", status), intent(family, sync=sync), None, {}) == still, reason


@pytest.mark.parametrize(("group", "kind"), [(V1, "ClusterTemplateInstance"), (LEGACY, "TemplateGroupInstance")])
@pytest.mark.parametrize(("sync", "still"), [(False, {"a", "c"}), (True, set())])
def test_each_deployed_namespace_of_a_cluster_instance_is_frozen(group: str, kind: str, sync: bool, still: set[str]) -> None:
    spaces = {"a": DEPLOYED, "b": FAILED, "c": DEPLOYED, "d": {}}
    of = parent(group, kind, {"deployedNamespaces": spaces})
    assert frozen_namespaces(of, intent(Family.V1 if group == V1 else Family.LEGACY, sync=sync), None, {}) == still


@pytest.mark.parametrize(
    ("status", "template", "still", "reason"),
    [
        pytest.param(APPLIED, OFF, {"solar-dev"}, "applied once", id="off, applied"),
        pytest.param(APPLIED, {"spec": {}}, {"solar-dev"}, "off is the default", id="no mode, applied"),
        pytest.param(APPLIED, {"spec": {"sync": {}}}, {"solar-dev"}, "off is the default", id="sync without mode, applied"),
        pytest.param({}, OFF, set(), "no apply has fully succeeded yet", id="off, not applied"),
        pytest.param(APPLIED, {"spec": {"sync": {"mode": "revert"}}}, set(), "the instance follows its Template", id="revert"),
        pytest.param(APPLIED, {"spec": {"sync": {"mode": "strict"}}}, set(), "the instance follows its Template", id="strict"),
        pytest.param(APPLIED, None, set(), "the mode is unknown, and nothing can be rendered", id="no Template"),
    ],
)
def test_template_decides_whether_a_v2_instance_is_frozen(
    status: Manifest, template: Manifest | None, still: set[str], reason: str
) -> None:
    for sync in (False, True):
        assert frozen_namespaces(parent(V2, "TemplateInstance", status), intent(Family.V2, sync=sync), template, {}) == still, (
            reason
        )


def test_copyhold_parents_are_never_frozen() -> None:
    of: Any = native(status={"status": "Deployed", "deployedNamespaces": {"a": DEPLOYED}})
    assert frozen_namespaces(of, of.intent(), OFF, {}) == frozenset()


@pytest.mark.parametrize(
    ("told", "live", "still"),
    [
        pytest.param("one", "one", {"a"}, id="the same namespace"),
        pytest.param("one", "two", set(), id="a recreated namespace"),
        pytest.param("one", None, {"a"}, id="the namespace is missing"),
        pytest.param(None, "two", {"a"}, id="an entry that another operator wrote"),
    ],
)
def test_recreated_namespace_is_not_frozen(told: str | None, live: str | None, still: set[str]) -> None:
    status = {"deployedNamespaces": {"a": DEPLOYED | ({"uid": told} if told else {})}}
    spaces = {"a": {"metadata": {"name": "a", "uid": live}}} if live else {}
    assert frozen_namespaces(parent(V1, "ClusterTemplateInstance", status), intent(Family.V1), None, spaces) == still


def test_deselected_namespace_deployed_by_template_operator_needs_cleanup() -> None:
    ours = DEPLOYED | {"uid": "u"}
    entries = {"left": DEPLOYED, "selected": DEPLOYED, "ours": ours, "failed": FAILED, "gone": DEPLOYED, "ending": DEPLOYED}
    spaces: dict[str, Manifest] = {name: {"metadata": {"name": name}} for name in entries if name != "gone"}
    spaces["ending"]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    deployed = deployed_by_template_operator(parent(V1, "ClusterTemplateInstance", {"deployedNamespaces": entries}))
    assert deployed == {"left", "selected", "gone", "ending"}
    assert deselected(deployed, {"selected"}, spaces) == ["left"]


@pytest.mark.parametrize("status", [None, {"deployedNamespaces": {"solar-dev": DEPLOYED}}])
def test_namespaced_instance_has_no_deselected_namespaces(status: Manifest | None) -> None:
    assert deployed_by_template_operator(parent(V1, "TemplateInstance", status)) == frozenset()
