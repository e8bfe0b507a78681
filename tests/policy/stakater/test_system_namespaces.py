"""The `kube-*` namespaces in the scope of a cluster-scoped instance, and the cause that a user gets for the others."""

from typing import Any

import pytest

from copyhold.apis.kind import Parent
from copyhold.apis.optional_kinds import LEGACY_GROUP_INSTANCE, V1_CLUSTER_INSTANCE
from copyhold.policy.findings.exclusions import group_exclusions
from copyhold.policy.plan.old_scope import skipped_selected_namespaces
from copyhold.policy.tenancy import select, serves, tenancy
from copyhold.policy.upgrade.migrate import migrate

LABELS = {"kube-logging": {"logs": "yes"}, "kube-system": {}, "kube-own": {"logs": "yes"}, "web": {"logs": "yes"}}
WORLD = tenancy([], [{"metadata": {"name": name, "labels": labels}} for name, labels in LABELS.items()])
RESERVED = frozenset({"kube-own"})
LOGS = {"matchLabels": {"logs": "yes"}}
ALL_LISTED = {"deployedNamespaces": {name: {"status": "Failed"} for name in LABELS}}
UPGRADED = {"observedGeneration": 2}


def expressions(*operators: str) -> dict[str, Any]:
    values = {"In": {"values": ["yes"]}, "NotIn": {"values": ["no"]}}
    return {"matchExpressions": [{"key": "logs", "operator": each, **values.get(each, {})} for each in operators]}


@pytest.mark.parametrize("kind", [V1_CLUSTER_INSTANCE, LEGACY_GROUP_INSTANCE], ids=str)
@pytest.mark.parametrize(
    ("selector", "status", "served", "closed"),
    [
        pytest.param(LOGS, {}, "kube-logging web", "", id="matchLabels"),
        pytest.param(expressions("In"), {}, "kube-logging web", "", id="In"),
        pytest.param(expressions("Exists", "NotIn"), {}, "kube-logging web", "", id="Exists beside NotIn"),
        pytest.param(expressions("NotIn"), {}, "web", "", id="NotIn"),
        pytest.param(expressions("DoesNotExist"), {}, "", "", id="DoesNotExist"),
        pytest.param({}, {}, "web", "", id="empty"),
        pytest.param({}, ALL_LISTED, "kube-logging kube-system web", "", id="listed"),
        pytest.param(LOGS, ALL_LISTED, "kube-logging web", "", id="listed and not matching"),
        pytest.param(LOGS, UPGRADED, "web", "kube-logging", id="upgraded"),
        pytest.param(LOGS, UPGRADED | ALL_LISTED, "kube-logging web", "", id="upgraded and listed"),
        pytest.param({}, UPGRADED, "web", "", id="upgraded and empty"),
        pytest.param(LOGS, {"observedGeneration": 1}, "kube-logging web", "", id="edited"),
        pytest.param(LOGS, UPGRADED | {"addsSystemNamespaces": True}, "kube-logging web", "", id="reconciled"),
        pytest.param(LOGS, UPGRADED | {"format": 8}, "kube-logging web", "", id="today's format"),
        pytest.param({}, {"observedGeneration": 1, "addsSystemNamespaces": True}, "web", "", id="edited to empty"),
    ],
)
def test_the_selector_and_the_status_decide(kind: Any, selector: Any, status: Any, served: str, closed: str) -> None:
    manifest = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": {"name": "logs", "generation": 2}}
    manifest |= {"spec": {"template": "logs", "selector": selector}, "status": status}
    intent = Parent(kind, migrate(kind.group, manifest)).intent()
    units = select(intent, WORLD, reserved=RESERVED).units
    assert [name for name, unit in units.items() if serves(intent.groups[0], unit, WORLD)] == served.split()
    assert skipped_selected_namespaces(intent, WORLD, RESERVED) == closed.split()

    causes = [cause for _, cause in group_exclusions(intent, WORLD, "kube-logging")]
    assert bool(causes) == ("kube-logging" not in served)
    assert all(("the next edit" in cause) == bool(closed) for cause in causes)
