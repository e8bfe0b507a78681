"""Judges the health of a live object for `policy.wait`. The rules of built-in kinds follow kstatus (docs/reference/health.md).

They differ from kstatus on purpose:

- A running Job is Progressing, and a failed Pod is Unhealthy.
- A deadline that a Deployment exceeded before the last apply or restart is Progressing, because a revert keeps it briefly.
- The Pods of a StatefulSet must have been ready for its `minReadySeconds`.
- An unschedulable Pod stays Progressing, because an autoscaler may add a node.
- Without `observedGeneration`, that of the Ready condition counts.
- `Stalled` takes precedence over `Reconciling`, and init containers count as containers.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from itertools import chain
from typing import Any

from copyhold.apis.meta import RBAC, RESTART_MANAGER, Key, Manifest
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import MESSAGE_LIMIT, Record
from copyhold.apis.values import value_class
from copyhold.policy.health.conventions import UNOBSERVED, is_behind, may_be_outdated, read_status
from copyhold.policy.kube.conditions import cut
from copyhold.policy.record_index import UNJUDGED_NOTE
from copyhold.policy.ssa.ownership import MANAGER_PREFIX
from copyhold.policy.ssa.payload import Desired


@value_class
class Health:
    """The health of an object.

    `cause` is the object's own reason or Copyhold's text, and `detail` is the object's own message.
    """

    reason: Reason
    cause: str = ""
    detail: str = ""
    judged: bool = True  # False if the object counts as healthy only because its status shows nothing


HEALTHY = Health(Reason.SUCCEEDED)
UNJUDGED = Health(Reason.SUCCEEDED, judged=False)
UNCHECKED = Health(Reason.PROGRESSING, "its health has not been checked yet")

Rule = Callable[[Manifest], Iterator[Health]]
"""Yields the health problems of an object. The first one is the result, and an object without any is healthy."""


def _at(value: Any, path: str, default: Any = None) -> Any:
    """The value at a dot path. The default replaces one that is missing or has another type."""
    for name in path.split("."):
        value = value.get(name) if isinstance(value, dict) else None
    return value if default is None or isinstance(value, type(default)) else default


def _condition(live: Manifest, type_: str) -> Manifest:
    """The latest condition of this type. Some controllers append a new one for each change."""
    found = [condition for condition in _at(live, "status.conditions", []) if _at(condition, "type") == type_]
    return max(reversed(found), key=lambda condition: _at(condition, "lastTransitionTime", ""), default={})


def _health_from(reason: Reason, source: Any, fallback: str) -> Health:
    return Health(reason, _at(source, "reason", "") or fallback, _at(source, "message", "").removesuffix("."))


def _when(type_: str, status: str, reason: Reason, *, because: str = "") -> Rule:
    """A rule that a condition must not have this status. `because` limits the rule to one reason of the condition."""

    def rule(live: Manifest) -> Iterator[Health]:
        found = _condition(live, type_)
        if found.get("status") == status and because in ("", found.get("reason")):
            yield _health_from(reason, found, f"{type_} is {status}")

    return rule


def _until(*types: str) -> Rule:
    """A rule that one of these conditions must be True."""

    def rule(live: Manifest) -> Iterator[Health]:
        if not any(_condition(live, type_).get("status") == "True" for type_ in types):
            yield _health_from(Reason.PROGRESSING, _condition(live, types[0]), f"it is not {types[0]} yet")

    return rule


def _needs(test: Callable[[Manifest], object], cause: str) -> Rule:
    return lambda live: iter(() if test(live) else (Health(Reason.PROGRESSING, cause),))


def _pods(wanted: Callable[[Manifest], int], **fields: str) -> Rule:
    """A rule that each of these status fields counts the wanted number of Pods. The keywords are used in the message."""

    def rule(live: Manifest) -> Iterator[Health]:
        for word, field in fields.items():
            if (count := _at(live, f"status.{field}", 0)) < wanted(live):
                yield Health(Reason.PROGRESSING, f"{count} of {wanted(live)} Pods are {word}")

    return rule


def _only(test: Callable[[Manifest], bool], *rules: Rule) -> Rule:
    return lambda live: chain.from_iterable(rule(live) for rule in rules if test(live))


def _replicas(live: Manifest) -> int:
    return int(_at(live, "spec.replicas", 1))


def _deadline(live: Manifest) -> Iterator[Health]:
    """Report ProgressDeadlineExceeded. After a revert, a Deployment briefly has the new generation with the old failure."""
    found = _condition(live, "Progressing")
    if found.get("reason") == "ProgressDeadlineExceeded":
        entries = _at(live, "metadata.managedFields", [])
        applies = (entry for entry in entries if entry.get("manager", "").startswith((MANAGER_PREFIX, RESTART_MANAGER)))
        applied = max((entry.get("time", "") for entry in applies), default="")
        outdated = _at(live, "metadata.creationTimestamp", "") <= _at(found, "lastUpdateTime", "") < applied
        yield _health_from(Reason.PROGRESSING if outdated else Reason.UNHEALTHY, found, "")


def _new_pods(live: Manifest) -> Iterator[Health]:
    """During a rolling update, the old Pods keep the other counts at their wanted values."""
    total = _at(live, "status.replicas", 0)
    if 0 < _at(live, "status.updatedReplicas", 0) < total and _at(live, "status.availableReplicas", 0) < total:
        yield Health(Reason.PROGRESSING, "old Pods remain until the new Pods are available")


def _pod_failure(live: Manifest) -> Iterator[Health]:
    if _at(live, "status.phase") == "Failed":
        yield _health_from(Reason.UNHEALTHY, live["status"], "the Pod has failed")

    containers = chain(_at(live, "status.initContainerStatuses", []), _at(live, "status.containerStatuses", []))
    waiting = [state for container in containers if (state := _at(container, "state.waiting", {}))]
    yield from (_health_from(Reason.UNHEALTHY, state, "") for state in waiting if state.get("reason") == "CrashLoopBackOff")
    yield from (_health_from(Reason.PROGRESSING, state, "a container is waiting") for state in waiting)


def _is_observed(live: Manifest) -> bool:
    """Some controllers state the observed generation only in their Ready condition, or as a string."""
    generation = _at(live, "metadata.generation", 0)
    in_condition = _at(_condition(live, "Ready"), "observedGeneration", generation)
    observed = _at(live, "status.observedGeneration", in_condition)
    if not generation:
        return True
    return observed == generation and not is_behind(_at(live, "status.observedGeneration"), generation)


def _conventions(live: Manifest) -> Iterator[Health]:
    if (signal := read_status(live)) is None:
        yield UNJUDGED
    elif signal.reason != Reason.SUCCEEDED:
        yield Health(signal.reason, signal.cause, signal.detail)


_PARTITION = "spec.updateStrategy.rollingUpdate.partition"
_APPLIED = (Reason.SUCCEEDED, Reason.CONDITION_NOT_MET, Reason.OVERRIDDEN)
_NO_DEADLINE = 2**31 - 1
_HAS_STATUS = _needs(lambda live: _at(live, "status.observedGeneration"), UNOBSERVED)
_NO_SURPLUS = _needs(lambda live: _at(live, "status.replicas", 0) <= _replicas(live), "old Pods have not been replaced yet")
_CREATES_PODS = _when("ReplicaFailure", "True", Reason.PROGRESSING)

CURRENT = (
    _needs(lambda live: not _at(live, "metadata.deletionTimestamp"), "it is being deleted"),
    _needs(_is_observed, UNOBSERVED),
)
"""The status is meaningless unless these rules pass, so they are also checked before a `readyExpr`."""

EVERY_KIND = (_when("Stalled", "True", Reason.UNHEALTHY), _when("Reconciling", "True", Reason.PROGRESSING))
OTHER_KINDS = (_conventions,)

BUILT_IN_GROUPS = frozenset(
    {"", "apps", "autoscaling", "batch", "policy", RBAC}
    | {f"{name}.k8s.io" for name in ("admissionregistration", "apiextensions", "apiregistration", "certificates", "coordination")}
    | {f"{name}.k8s.io" for name in ("discovery", "events", "flowcontrol.apiserver", "internal.apiserver", "networking", "node")}
    | {f"{name}.k8s.io" for name in ("resource", "scheduling", "storage", "storagemigration")}
)
"""An object of these API groups without any health information counts as healthy, and not as UNJUDGED."""

RULES: Mapping[tuple[str, str], tuple[Rule, ...]] = {
    ("apps", "Deployment"): (
        _deadline,
        _CREATES_PODS,
        _new_pods,
        _pods(_replicas, created="replicas", updated="updatedReplicas", available="availableReplicas", ready="readyReplicas"),
        _NO_SURPLUS,
        _until("Available"),
        _only(
            lambda live: _at(live, "spec.progressDeadlineSeconds", _NO_DEADLINE) != _NO_DEADLINE,
            _needs(
                lambda live: _condition(live, "Progressing").get("reason") == "NewReplicaSetAvailable",
                "the new ReplicaSet is not available yet",
            ),
        ),
    ),
    ("apps", "StatefulSet"): (
        _only(
            lambda live: _at(live, "spec.updateStrategy.type") != "OnDelete",
            _pods(_replicas, created="replicas", ready="readyReplicas"),
            _only(lambda live: _at(live, "spec.minReadySeconds", 0) > 0, _pods(_replicas, available="availableReplicas")),
            _NO_SURPLUS,
            _pods(lambda live: _replicas(live) - _at(live, _PARTITION, _replicas(live)), updated="updatedReplicas"),
            _only(
                lambda live: _at(live, _PARTITION) is None,
                _pods(_replicas, current="currentReplicas"),
                _needs(
                    lambda live: _at(live, "status.currentRevision") == _at(live, "status.updateRevision"),
                    "the Pods do not have the new revision yet",
                ),
            ),
        ),
    ),
    ("apps", "DaemonSet"): (
        _HAS_STATUS,
        _pods(
            lambda live: _at(live, "status.desiredNumberScheduled", 0),
            scheduled="currentNumberScheduled",
            updated="updatedNumberScheduled",
            available="numberAvailable",
            ready="numberReady",
        ),
    ),
    ("apps", "ReplicaSet"): (_CREATES_PODS, _pods(_replicas, available="availableReplicas", ready="readyReplicas"), _NO_SURPLUS),
    ("batch", "Job"): (_when("Failed", "True", Reason.UNHEALTHY), _until("Complete", "Suspended")),
    ("", "Pod"): (
        _only(
            lambda live: _at(live, "status.phase") != "Succeeded",
            _pod_failure,
            _when("PodScheduled", "False", Reason.PROGRESSING),
            _until("Ready"),
        ),
    ),
    ("", "PersistentVolumeClaim"): (_needs(lambda live: _at(live, "status.phase") == "Bound", "it is not Bound yet"),),
    ("", "Service"): (
        _needs(lambda live: _at(live, "spec.type") != "LoadBalancer" or _at(live, "spec.clusterIP"), "it has no cluster IP yet"),
    ),
    ("apiextensions.k8s.io", "CustomResourceDefinition"): (
        _when("NamesAccepted", "False", Reason.UNHEALTHY),
        _when("Established", "False", Reason.PROGRESSING, because="Installing"),
        _when("Established", "False", Reason.UNHEALTHY),
        _until("Established"),
    ),
    # These kinds report no health, so they are not read.
    ("networking.k8s.io", "NetworkPolicy"): (),
    **{("", kind): () for kind in ("ConfigMap", "LimitRange", "ResourceQuota", "Secret", "ServiceAccount")},
    **{(RBAC, kind): () for kind in ("ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding")},
}


def _rules(key: Key) -> tuple[Rule, ...]:
    return RULES.get((key.group, key.kind), OTHER_KINDS)


def _first(rules: tuple[Rule, ...], live: Manifest) -> Health:
    return next(chain.from_iterable(rule(live) for rule in rules), HEALTHY)


def judge(key: Key, live: Manifest | None, ready: bool | Problem | None = None) -> Health:
    """The health of an object. `ready` is the result of `readyExpr`: until it is true, the rules only detect a failure."""
    if live is None:
        return Health(Reason.PROGRESSING, "it does not exist")
    outdated = _first(CURRENT, live)
    if outdated is not HEALTHY or ready is True:
        return outdated

    health = _first(EVERY_KIND + _rules(key), live)
    if not health.judged and key.group in BUILT_IN_GROUPS:
        health = HEALTHY
    if ready is None or health.reason == Reason.UNHEALTHY:
        return health

    if isinstance(ready, Problem):
        return Health(ready.reason, f"policy.readyExpr: {ready}")
    return Health(Reason.PROGRESSING, "policy.readyExpr is false")


def predates_apply(key: Key, live: Manifest, applied_version: str) -> bool:
    """Whether the status of a custom resource may describe its previous spec. The rules of built-in kinds notice that."""
    return key.group not in BUILT_IN_GROUPS and may_be_outdated(live, applied_version)


def needs_check(desired: Desired, record: Record) -> bool:
    """Whether the health of a target must be checked now: it is applied, and its policy has `wait`."""
    if not desired.policy.wait or not record.uid or record.reason not in _APPLIED:
        return False
    return bool(desired.policy.ready_expr or _rules(desired.key))


def with_health(record: Record, health: Health, *, secret: bool) -> Record:
    """The record of an applied target with this health. The object's message could quote `secret` content."""
    if health.reason == Reason.SUCCEEDED:
        note = record.message.removeprefix(UNJUDGED_NOTE) if health.judged else UNJUDGED_NOTE
        return replace(record, change=None, message=note) if record.change or note != record.message else record

    message = f"{health.cause}: {health.detail}" if health.detail and not secret else health.cause
    return replace(record, ok=False, reason=health.reason, message=cut(message, MESSAGE_LIMIT))


def is_awaited(record: Record) -> bool:
    """Whether a target is applied, and may still become healthy."""
    return record.reason == Reason.PROGRESSING and bool(record.uid)
