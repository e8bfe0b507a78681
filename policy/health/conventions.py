"""Reads the status of a kind without a rule of its own, by the conventions that most controllers follow.

Unhealthy halts a rollout at once. A state that is usual while an object starts, or that a retry may end, is Progressing.

docs/reference/health.md compares the verdicts with Argo CD's samples. For 115 common kinds, 9 of 154 Degraded samples pass, and
4 of 152 Healthy ones do not. These are the kinds of the Gateway API, Argo, cert-manager, Cluster API, CloudNativePG, Contour,
Crossplane, Elastic, External Secrets, Flagger, Flux, Grafana, Istio, Karpenter, KEDA, Keycloak, Knative, KServe, Kyverno,
MariaDB, OLM, OpenShift, OpenTelemetry, Prometheus, RabbitMQ, Sealed Secrets, Strimzi, Upbound, volume snapshots and Zalando.
"""

import re
from collections.abc import Iterator, Mapping
from itertools import chain
from typing import Any, NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.ssa.ownership import MANAGER_PREFIX


class Signal(NamedTuple):
    """The health that one condition or field shows. Only `detail` contains free text from the object."""

    reason: Reason
    cause: str = ""
    detail: str = ""


OK = Reason.SUCCEEDED
WAIT = Reason.PROGRESSING
BAD = Reason.UNHEALTHY
UNOBSERVED = "its controller has not seen the current generation yet"

MUST_BE_TRUE = frozenset(
    {"Ready", "Available", "Healthy", "Synced", "Reconciled", "Valid"} | {"Accepted", "Admitted", "Programmed", "ResolvedRefs"}
)
MUST_BE_FALSE: Mapping[str, Reason] = {
    **dict.fromkeys(("Degraded", "Failed", "Failure", "Invalid", "InvalidSpec", "Stalled"), BAD),
    **dict.fromkeys(("NotReady", "PartiallyReady", "Reconciling", "Conflicted", "Fallback"), WAIT),
    **dict.fromkeys(("Error", "ErrorOccurred", "HasErrors"), WAIT),
}
READINESS = frozenset({"Ready", "NotReady", "PartiallyReady"})
"""Some controllers append one of these for each change, and leave the earlier ones True."""

GOOD_ENDINGS = (
    *("Ready", "Healthy", "Synced", "Synchronized", "UpToDate", "Applied", "Deployed", "Installed"),
    *("Succeeded", "Success", "Complete", "Completed"),
)
BAD_ENDINGS = ("Failed", "Error", "Degraded", "Unhealthy")
"""A type with one of these endings describes one aspect, which may be optional. Ready or Available overrules it."""

FAILURES = frozenset(
    {("Progressing", "ProgressDeadlineExceeded"), ("Progressing", "RolloutAborted")}
    | {("Complete", "JobFailed"), ("Succeeded", "Failed")}
)
"""The types and reasons that report a failure, whatever the status of the condition is."""

PARTS = ("listeners", "parents", "ancestors", "ingress")
"""The lists in the status whose entries have their own conditions."""

FLAGS = ("ready", "readyToUse", "healthy")
PHASE_FIELDS = (
    *("phase", "state", "status", "health", "health.status", "applicationState.state"),
    *("overallStatus", "stageStatus", "updateStatus", "PostgresClusterStatus"),
)
PHASES: Mapping[Reason, re.Pattern[str]] = {
    BAD: re.compile(r"degraded|invalid|rejected|failed.*|.*(failed|failure|error)"),
    WAIT: re.compile(
        r"new|pending|waiting|progressing|inprogress|creating|provisioning|initializing|starting|installing|deploying|reconciling"
        r"|updating|upgrading|restarting|scalingup|scalingdown|applyingchanges|migratingdata|promoting|finali[sz]ing"
        r"|notready|unavailable|unhealthy|missing|red|yellow"
    ),
    OK: re.compile(
        r"ready|healthy|running|active|available|operational|bound|deployed|installed|provisioned|initialized|created|exists"
        r"|succeeded|success|successful|complete|completed|green"
    ),
}
"""The patterns match phases in lower case, without separators."""

DESPITE_READY = frozenset({"degraded", "failed"})
"""The phases that count even if Ready is True. Any other phase may then describe something other than the object's health."""

_WORD = re.compile(r"[A-Za-z_-]{1,40}")
_NEGATED = re.compile(r"Not?[A-Z]")
_NUMBER = re.compile(r"[0-9]{1,18}")


def read_status(live: Manifest) -> Signal | None:
    """The worst signal of an object, or None if its status follows no convention."""
    status = _mapping(live, "status")
    metadata = _mapping(live, "metadata")
    generation = metadata.get("generation")
    lists = _condition_lists(status)
    all_conditions = chain.from_iterable(map(dict.values, lists.values()))
    stamped = any(_age(condition, generation) == 0 for condition in all_conditions)
    observed = stamped or _age(status, generation) == 0

    signals = []
    for place, conditions in lists.items():
        for condition, signal in _condition_signals(conditions, live):
            is_main_ready = not place and condition["type"] == "Ready"
            if is_main_ready or not _age(condition, generation):
                signals.append(signal._replace(cause=place + signal.cause))
            elif not stamped:  # otherwise the controller has seen this generation, and has not updated the condition
                settled = signal.reason == OK and (observed or "Ready" in conditions)
                signals.append(signal if settled else Signal(WAIT, UNOBSERVED))
    signals += _field_signals(status, ready=_is_true(lists[""], "Ready"))

    worst = min(signals, key=lambda signal: (BAD, WAIT, OK).index(signal.reason), default=None)
    if worst is None or worst.reason != BAD:
        return worst
    if not observed and _status_predates_apply(metadata):
        return worst._replace(reason=WAIT)
    return worst


def _condition_lists(status: Manifest) -> dict[str, dict[str, Manifest]]:
    """The conditions of the object and of its `PARTS`, by the prefix for their messages."""
    lists = {"": _latest(status)}
    for name in PARTS:
        for index, part in enumerate(_entries(status, name)):
            lists[f"status.{name}[{index}]: "] = _latest(part)
    return lists


def _status_predates_apply(metadata: Manifest) -> bool:
    written, applied = _last_writes(metadata)
    return "" < written < applied


def is_behind(observed: object, generation: object) -> bool:
    """Whether an `observedGeneration` is lower than the generation."""
    return bool(_age({"observedGeneration": observed}, generation))


def _age(source: Manifest, generation: object) -> int | None:
    """The number of generations by which a status or condition is behind, or None. A number above the generation is a hash."""
    observed = source.get("observedGeneration")
    if isinstance(observed, str) and _NUMBER.fullmatch(observed):
        observed = int(observed)
    if not isinstance(observed, int) or not isinstance(generation, int):
        return None
    return generation - observed if 0 < observed <= generation else None


def _latest(source: Manifest) -> dict[str, Manifest]:
    """The last condition of each type, with Ready first. A True condition of a `READINESS` type is stored as Ready."""
    ordered = sorted(_entries(source, "conditions"), key=_time)
    last = {_text(condition, "type"): condition for condition in ordered}
    found: dict[str, Manifest] = {}
    for condition in ordered:
        type_ = _text(condition, "type")
        if last[type_] is condition:
            shows_readiness = type_ in READINESS and _truth(condition) == "True"
            found["Ready" if shows_readiness else type_] = condition
    return dict(sorted(found.items(), key=lambda pair: pair[0] != "Ready"))


def _condition_signals(conditions: Mapping[str, Manifest], live: Manifest) -> Iterator[tuple[Manifest, Signal]]:
    for condition in conditions.values():
        if (reason := _meaning(condition, conditions, live)) is not None:
            truth = _truth(condition) if _truth(condition) in ("True", "False", "Unknown") else "not True"
            yield condition, Signal(reason, _text(condition, "reason") or f"{condition['type']} is {truth}", _message(condition))


def _meaning(condition: Manifest, conditions: Mapping[str, Manifest], live: Manifest) -> Reason | None:
    """The health that a condition shows, given the others in its list. None if it shows nothing."""
    type_ = _text(condition, "type")
    truth = _truth(condition)
    reason = _text(condition, "reason")
    ready = _is_true(conditions, "Ready")

    if (type_, reason) in FAILURES:
        return BAD
    if type_ in MUST_BE_FALSE:
        overcome = ready and "" < _time(condition) < _time(conditions["Ready"])
        return {"True": None if overcome else MUST_BE_FALSE[type_], "False": OK}.get(truth)

    if type_ in MUST_BE_TRUE:
        if truth == "True" or (type_ == "Available" and _is_scaled_to_zero(conditions, live)):
            return OK
        paused = type_ != "Ready" and reason.endswith("Paused")
        # Contour's HTTPProxy is not Valid until the HTTPProxies in `includes` exist. Another team may create them later.
        delegates = type_ == "Valid" and _mapping(live, "spec").get("includes")
        undecided = not truth or (ready and truth != "False")
        return None if undecided or paused or delegates else WAIT

    overruled = "Ready" in conditions or _is_true(conditions, "Available")
    return None if overruled else _meaning_of_aspect(type_, truth)


def _meaning_of_aspect(type_: str, truth: str) -> Reason | None:
    """The health that a condition shows by the ending of its type."""
    if _NEGATED.search(type_):
        return None
    if type_.endswith(GOOD_ENDINGS):
        return {"True": OK, "False": WAIT}.get(truth)
    if type_.endswith(BAD_ENDINGS):
        return {"True": WAIT, "False": OK}.get(truth)
    return None


def _is_scaled_to_zero(conditions: Mapping[str, Manifest], live: Manifest) -> bool:
    """Whether a workload is scaled to zero. An idle one may keep `spec.replicas`, with no replicas after a finished rollout."""
    status = _mapping(live, "status")
    finished = _text(conditions.get("Progressing", {}), "reason").endswith("Available")
    idle = finished and status.get("replicas") == status.get("unavailableReplicas") == 0
    return idle or _mapping(live, "spec").get("replicas") == 0


def _field_signals(status: Manifest, *, ready: bool) -> Iterator[Signal]:
    for path in PHASE_FIELDS:
        outer, _, name = path.rpartition(".")
        source = _mapping(status, outer) if outer else status
        if not _WORD.fullmatch(value := _text(source, name)):
            continue
        word = re.sub("[_-]", "", value).lower()
        reason = next((reason for reason, words in PHASES.items() if words.fullmatch(word)), None)
        if reason is not None and (not ready or word in DESPITE_READY):
            yield Signal(reason, f"status.{path} is {value}", _message(source))

    if ready:
        return
    for name in FLAGS:
        if isinstance(flag := status.get(name), bool):
            yield Signal(OK) if flag else Signal(WAIT, f"status.{name} is false", _message(status))


def may_be_outdated(live: Manifest, applied_version: str) -> bool:
    """Whether the status neither states the present generation, nor was written since Copyhold's last apply.

    managedFields count whole seconds, so `applied_version`, the resourceVersion after that apply, decides within a second.
    """
    status = _mapping(live, "status")
    metadata = _mapping(live, "metadata")
    generation = metadata.get("generation")
    if not generation or any(_age(source, generation) == 0 for source in (status, *_entries(status, "conditions"))):
        return False
    written, applied = _last_writes(metadata)
    return metadata.get("resourceVersion") == applied_version or written < applied


def _last_writes(metadata: Manifest) -> tuple[str, str]:
    """When the status was last written, and when Copyhold last applied the object. "" stands for never."""
    entries = _entries(metadata, "managedFields")
    applied = [_text(entry, "time") for entry in entries if _text(entry, "manager").startswith(MANAGER_PREFIX)]
    written = [_text(entry, "time") for entry in entries if "f:status" in _mapping(entry, "fieldsV1")]
    return max(written, default=""), max(applied, default="")


def _is_true(conditions: Mapping[str, Manifest], type_: str) -> bool:
    condition = conditions.get(type_, {})
    return condition.get("type") == type_ and _truth(condition) == "True"


def _truth(condition: Manifest) -> str:
    value = condition.get("status")
    return str(value).capitalize() if isinstance(value, str | bool) else ""


def _time(condition: Manifest) -> str:
    return _text(condition, "lastTransitionTime")


def _message(source: Manifest) -> str:
    return _text(source, "message").removesuffix(".")


def _text(source: Manifest, name: str) -> str:
    return value if isinstance(value := source.get(name), str) else ""


def _mapping(source: Manifest, name: str) -> Manifest:
    return value if isinstance(value := source.get(name), dict) else {}


def _entries(source: Manifest, name: str) -> list[Manifest]:
    found: Any = source.get(name)
    return [entry if isinstance(entry, dict) else {} for entry in found] if isinstance(found, list) else []
