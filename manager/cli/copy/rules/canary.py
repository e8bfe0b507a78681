"""The two groups with which `copyhold copy --canary` waits only in the canary namespaces.

With `policy.wait` in all namespaces, any team could halt a rotation for the others.
"""

from collections.abc import Sequence

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.selector import Requirement, Selector
from copyhold.manager.cli.copy.rules.namespaces import covering, edited
from copyhold.policy.kube.label_selectors import label_selector
from copyhold.policy.tenancy import NAME_LABEL

GROUP = "canary"

INTERVAL = "1m"
"""How long the restarted Pods of a new canary must run without a crash."""


def without_canaries(groups: Sequence[Manifest]) -> tuple[Manifest, tuple[str, ...]] | None:
    """The one group from which `with_canaries` makes these groups, and the canaries. None if there is no such group."""
    match groups:
        case [group]:
            return group, ()
        case [first, second] if second.get("name") == GROUP:
            own = second.get("namespaceNames") or {}
            canaries, names = tuple(own.get("include") or ()), dict(first.get("namespaceNames") or {})
            names["exclude"] = [each for each in names.get("exclude") or () if each not in canaries]
            group = _with_names(first, names)
            return (group, canaries) if _canary_group(group, canaries) == second else None
    return None


def with_canaries(spec: Manifest, group: Manifest, earlier: Sequence[str], words: Sequence[str], title: str) -> Manifest:
    """The spec with the groups and the first wave for the values of --canary. Raises Invalid."""
    canaries, names = edited(earlier, words), group.get("namespaceNames") or {}
    rollout = dict(spec.get("rollout") or {})
    if words:
        if canaries and not earlier:
            rollout.setdefault("interval", INTERVAL)
        elif not canaries and rollout.get("interval") == INTERVAL:
            del rollout["interval"]
        rollout["canary"] = label_selector(Selector((Requirement(NAME_LABEL, "In", tuple(canaries)),))) if canaries else None
        rollout = {name: value for name, value in rollout.items() if value is not None}
        spec = {name: value for name, value in (spec | {"rollout": rollout}).items() if value != {}}
    if not canaries:
        return spec | {"resources": [group]}

    if not (group.get("policy") or {}).get("restart"):
        remedy = f"add --restart, or end the canary with --canary {canaries[0]}-"
        raise Invalid(Reason.INVALID, f"{title} restarts nothing, so its canary could test nothing: {remedy}")
    for name in canaries:
        if covering(name, names.get("exclude") or ()) or not covering(name, names.get("include") or ("*",)):
            remedy = f"copy to it, or end it with --canary {name}-"
            raise Invalid(Reason.INVALID, f"{title} would not copy to its canary {name}: {remedy}")
    others = _with_names(group, names | {"exclude": [*names.get("exclude", ()), *canaries]})
    return spec | {"resources": [others, _canary_group(group, canaries)]}


def _canary_group(group: Manifest, canaries: Sequence[str]) -> Manifest:
    policy = (group.get("policy") or {}) | {"wait": True}
    return group | {"name": GROUP, "policy": policy, "namespaceNames": {"include": list(canaries)}}


def _with_names(group: Manifest, names: Manifest) -> Manifest:
    stated = {name: patterns for name, patterns in names.items() if patterns}
    return {name: value for name, value in (group | {"namespaceNames": stated}).items() if value != {}}
