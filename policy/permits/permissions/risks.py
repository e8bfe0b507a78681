"""Marks the grants that a reviewer should read with most care."""

from collections.abc import Iterable, Mapping
from enum import Enum
from typing import Any

from copyhold.apis.meta import GROUP, RBAC
from copyhold.policy.permits.permissions.grants import ALL, amounts_to_all, overlaps
from copyhold.policy.permits.permissions.indirect_grants import WORKLOADS


class Risk(Enum):
    """A label and its explanation, the most dangerous first."""

    UNRESOLVED = "unresolved", "Copyhold cannot determine these permissions, so they count as all permissions."
    ESCALATE = "escalate", "The subject can obtain more permissions: by escalate, bind, impersonate or a ServiceAccount token."
    GRANTS = "grants access", "The subject can write roles, bindings or permit templates, or review permits. The result can last."
    SECRETS = "Secrets", "The subject has access to Secrets. A copied credential outlives the permit."
    EXEC = "exec", "The subject can run commands in containers or connect to them. An open session outlives the permit."
    WORKLOADS = "workloads", "The subject can create or change Pods, which can use the namespace's Secrets and ServiceAccounts."
    CLUSTER_WIDE = "cluster-wide", "The permissions apply in all namespaces and to cluster-scoped objects."

    def __init__(self, label: str, explanation: str) -> None:
        self.label = label
        self.explanation = explanation


# Any verb counts, because a WebSocket connection needs only `get`.
_EXEC = ("pods/exec", "pods/attach", "pods/portforward", "pods/proxy", "pods/ephemeralcontainers", "nodes/proxy")
_WRITE = ("create", "update", "patch")
_GRANTING = (
    (_WRITE, (RBAC,), ("roles", "rolebindings", "clusterroles", "clusterrolebindings")),
    ((*_WRITE, "review"), (GROUP,), ("resourcepermittemplates", "globalresourcepermittemplates", "resourcepermits/status")),
)


def risks_of(grants: Iterable[Mapping[str, Any]]) -> list[Risk]:
    """The risks of these rows of `status.grants`, each once."""
    found = {risk for grant in grants for risk, applies in _checks(grant).items() if applies}
    return [risk for risk in Risk if risk in found]


def worst_first(grants: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """The rows, ordered by their risks."""
    return sorted(grants, key=lambda grant: tuple(_checks(grant).values()), reverse=True)


def _checks(grant: Mapping[str, Any]) -> dict[Risk, bool]:
    return {
        Risk.UNRESOLVED: bool(grant.get("unresolved")),
        Risk.ESCALATE: not grant.get("unresolved") and amounts_to_all(grant),
        Risk.GRANTS: any(overlaps(grant, *rule) for rule in _GRANTING),
        Risk.SECRETS: overlaps(grant, (ALL,), ("",), ("secrets",)),
        Risk.EXEC: overlaps(grant, (ALL,), ("",), _EXEC),
        Risk.WORKLOADS: any(overlaps(grant, _WRITE, (group,), (plural,)) for group, plural in WORKLOADS),
        Risk.CLUSTER_WIDE: not grant.get("namespace"),
    }
