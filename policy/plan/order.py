"""Sorts a parent's decisions into the order in which they are executed."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from copyhold.apis.meta import RBAC, Key
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import PRUNES, Decision, Owner, Verb

# Kinds that others depend on are applied first. The order within a rank does not matter.
RANKS: dict[tuple[str, str], int] = {
    ("", "Namespace"): 0,
    ("apiextensions.k8s.io", "CustomResourceDefinition"): 1,
    ("", "ServiceAccount"): 2,
    (RBAC, "ClusterRole"): 3,
    (RBAC, "Role"): 3,
    (RBAC, "ClusterRoleBinding"): 4,
    (RBAC, "RoleBinding"): 4,
    ("", "ConfigMap"): 5,
    ("", "Secret"): 5,
    ("", "ResourceQuota"): 5,
    ("", "LimitRange"): 5,
    ("networking.k8s.io", "NetworkPolicy"): 5,
}
LAST = 6


def rank(key: Key) -> int:
    """The position of a kind in the apply order. Pruning uses the reverse order."""
    return RANKS.get(key[:2], LAST)


@dataclass(frozen=True)
class Plan:
    """The decisions for a parent's targets, in execution order."""

    owner: Owner
    decisions: tuple[Decision, ...]
    number: int = 0  # see `policy.plan.changes`; 0 for a parent that applies all of its targets or none

    @cached_property
    def removals(self) -> tuple[Decision, ...]:
        """The decisions that prune a target."""
        return tuple(decision for decision in self.decisions if decision.verb in PRUNES)

    @cached_property
    def writes(self) -> tuple[Decision, ...]:
        """The decisions that write to a target."""
        return tuple(decision for decision in self.decisions if decision.writes)

    def having(self, decisions: Iterable[Decision]) -> Plan:
        """The plan with these decisions instead of its own."""
        return replace(self, decisions=tuple(decisions))


def in_apply_order(decisions: Iterable[Decision], *, temporary: bool = False) -> tuple[Decision, ...]:
    """Sort applies by rank, followed by prunes in reverse rank order. Ties are sorted by key, so the order is deterministic.

    For `temporary` access, RBAC objects are applied last. All prunes come first, in one step, so that none waits for another.
    """
    if temporary:
        return tuple(sorted(decisions, key=_temporary_order))
    return tuple(sorted(decisions, key=lambda decision: (_step(decision), decision.key)))


def steps(decisions: Sequence[Decision], *, temporary: bool = False) -> list[list[Decision]]:
    """Split the decisions into groups that can run concurrently: one group per rank and direction."""
    step = _temporary_step if temporary else _step
    groups: dict[int, list[Decision]] = {}
    for decision in decisions:
        groups.setdefault(step(decision), []).append(decision)
    return [groups[number] for number in sorted(groups)]


def _step(decision: Decision) -> int:
    """The step of a decision. Applies have the steps 0 to `LAST`, and prunes follow in the reverse order of ranks."""
    place = rank(decision.key)
    return 2 * LAST - place + 1 if decision.verb in PRUNES else place


def _temporary_order(decision: Decision) -> tuple[int, bool, Key]:
    """The sort key for temporary access. Within a step, RBAC objects come first."""
    return _temporary_step(decision), decision.key.group != RBAC, decision.key


def _temporary_step(decision: Decision) -> int:
    """The step for temporary access: all prunes, then the applies by rank, and those of RBAC objects last."""
    place = rank(decision.key)
    if decision.verb in PRUNES:
        return -1
    return LAST + place if decision.key.group == RBAC else place


def block_prunes(decisions: Iterable[Decision], message: str) -> tuple[Decision, ...]:
    """Turn the prunes into Skip PruneBlocked because the delete budget is exceeded. Other decisions are unchanged."""
    return tuple(
        replace(decision, verb=Verb.SKIP, reason=Reason.PRUNE_BLOCKED, message=message) if decision.verb in PRUNES else decision
        for decision in decisions
    )
