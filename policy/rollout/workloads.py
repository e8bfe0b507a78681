"""Warns about a rollout that would not notice crashing Pods, and says how to inspect the Pods of a halted one.

Without `minReadySeconds`, a Pod that crashes after its start counts as available for a moment. If `spec.rollout.interval` is 0s,
that moment is enough to send the change to the next namespaces.
"""

import re
from collections.abc import Iterable, Iterator

from copyhold.apis.intent import Group, Intent, Pace
from copyhold.apis.meta import Key, Manifest
from copyhold.policy.plan.order import Plan
from copyhold.policy.wording.lists import some

WORKLOADS = ("DaemonSet", "Deployment", "ReplicaSet", "StatefulSet")

_STATED_KIND = re.compile(rf"^kind: *[\"']?({'|'.join(WORKLOADS)})\b", re.MULTILINE)


def declared_interval_warnings(intent: Intent) -> tuple[str, ...]:
    """The warning for a spec that is not rendered. The `minReadySeconds` of a copy's source is unknown."""
    groups = (group for group in intent.groups if group.policy.rollout is Pace.WAVES)
    return interval_warnings(intent, (manifest for group in groups for manifest in _declared_manifests(group)))


def planned_interval_warnings(intent: Intent, plan: Plan) -> tuple[str, ...]:
    """The warning for the targets of a plan."""
    targets = filter(None, (decision.item.desired for decision in plan.decisions))
    return interval_warnings(intent, (target.manifest for target in targets if target.policy.rollout is Pace.WAVES))


def _declared_manifests(group: Group) -> Iterator[Manifest]:
    """The manifests that a group states. For a copy or a template, only the kind is known."""
    yield from group.targets
    yield from ({"kind": query.kind} for query in group.copies)
    if "minReadySeconds" not in group.template:
        yield from ({"kind": kind} for kind in _STATED_KIND.findall(group.template))


def interval_warnings(intent: Intent, manifests: Iterable[Manifest]) -> tuple[str, ...]:
    """The warning if the rollout has no interval, and one of these manifests is a workload without `minReadySeconds`."""
    if intent.rollout is None or intent.rollout.interval:
        return ()
    kinds = sorted({manifest["kind"] for manifest in manifests if _is_available_at_once(manifest)})
    if not kinds:
        return ()
    cause = "spec.rollout.interval is 0s, so Pods that crash after their start can reach every namespace"
    return (f"{cause}: set interval, or minReadySeconds in each {some(kinds)}, together with policy.wait",)


def _is_available_at_once(manifest: Manifest) -> bool:
    spec = manifest.get("spec")
    return manifest.get("kind") in WORKLOADS and not (isinstance(spec, dict) and spec.get("minReadySeconds"))


def pod_hint(unhealthy: Iterable[Key]) -> str:
    """How to inspect the Pods of the first workload among these targets, or "" if there is none."""
    key = min(filter(pod_remedy, unhealthy), default=None)
    return "" if key is None else f"the new Pods are not available: {pod_remedy(key)}"


def pod_remedy(key: Key) -> str:
    """How to inspect the Pods of a target, or "" if it is no workload. `describe` matches the prefix of a name."""
    is_workload = key.group == "apps" and key.kind in WORKLOADS
    return f"run `kubectl describe pods {key.name}- --namespace {key.namespace}`" if is_workload else ""
