"""Reads the status of a kind without a rule of its own, by the conventions that most controllers follow.

Unhealthy halts a rollout at once. A state that is usual while an object starts, or that a retry may end, is Progressing.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from apis.meta import Manifest
from apis.reasons import Reason
from policy.ssa.ownership import MANAGER_PREFIX


class Signal(NamedTuple):
    """The health that one condition or field shows. Only `detail` contains free text from the object."""

    reason: Reason
    cause: str = ""
    detail: str = ""


OK, WAIT, BAD = Reason.SUCCEEDED, Reason.PROGRESSING, Reason.UNHEALTHY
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
    status, metadata = _mapping(live, "status"), _mapping(live, "metadata")
    lists = {"": _latest(status)} | {
        f"status.{name}[{at}]: ": _latest(part) for name in PARTS for at, part in enumerate(_entries(status, name))
    }
    generation = metadata.get("generation")
    stamped = any(_age(one, generation) == 0 for conditions in lists.values() for one in conditions.values())
    observed = stamped or _age(status, generation) == 0
    signals = []
    for place, conditions in lists.items():
        for one, signal in _condition_signals(conditions, live):
            if not _age(one, generation) or (not place and one["type"] == "Ready"):
                signals.append(signal._replace(cause=place + signal.cause))
            elif not stamped:  # otherwise the controller has seen this generation, and has not updated the condition
                settled = signal.reason == OK and (observed or "Ready" in conditions)
                signals.append(signal if settled else Signal(WAIT, UNOBSERVED))
    signals += _field_signals(status, ready=_is_true(lists[""], "Ready"))
    worst = min(signals, key=lambda signal: (BAD, WAIT, OK).index(signal.reason), default=None)
    if worst and worst.reason == BAD and not observed and "" < (times := _last_writes(metadata))[0] < times[1]:
        return worst._replace(reason=WAIT)
    return worst


def is_behind(observed: object, generation: object) -> bool:
    """Whether an `observedGeneration` is lower than the generation."""
    return bool(_age({"observedGeneration": observed}, generation))


def _age(source: Manifest, generation: object) -> int | None:
    """The number of generations by which a status or condition is behind, or None. A number above the generation is a hash."""
    observed = source.get("observedGeneration")
    if isinstance(observed, str) and _NUMBER.fullmatch(observed):
        observed = int(observed)
    return (
        generation - observed
        if isinstance(observed, int) and isinstance(generation, int) and 0 < observed <= generation
        else None
    )


def _latest(source: Manifest) -> dict[str, Manifest]:
    """The last condition of each type, with Ready first. A True condition of a `READINESS` type is stored as Ready."""
    ordered = sorted(_entries(source, "conditions"), key=_time)
    last = {_text(one, "type"): one for one in ordered}
    found: dict[str, Manifest] = {}
    for one in ordered:
        if last[type_ := _text(one, "type")] is one:
            found["Ready" if type_ in READINESS and _truth(one) == "True" else type_] = one
    return dict(sorted(found.items(), key=lambda pair: pair[0] != "Ready"))


def _condition_signals(conditions: Mapping[str, Manifest], live: Manifest) -> Iterator[tuple[Manifest, Signal]]:
    for one in conditions.values():
        if (reason := _meaning(one, conditions, live)) is not None:
            truth = _truth(one) if _truth(one) in ("True", "False", "Unknown") else "not True"
            yield one, Signal(reason, _text(one, "reason") or f"{one['type']} is {truth}", _message(one))


def _meaning(one: Manifest, conditions: Mapping[str, Manifest], live: Manifest) -> Reason | None:
    """The health that a condition shows, given the others in its list. None if it shows nothing."""
    type_, truth, reason = _text(one, "type"), _truth(one), _text(one, "reason")
    ready = _is_true(conditions, "Ready")
    if (type_, reason) in FAILURES:
        return BAD
    if type_ in MUST_BE_FALSE:
        overcome = ready and "" < _time(one) < _time(conditions["Ready"])
        return {"True": None if overcome else MUST_BE_FALSE[type_], "False": OK}.get(truth)
    if type_ in MUST_BE_TRUE:
        if truth == "True" or (type_ == "Available" and _is_scaled_to_zero(conditions, live)):
            return OK
        paused = type_ != "Ready" and reason.endswith("Paused")
        delegates = type_ == "Valid" and _mapping(live, "spec").get("includes")  # another team may create those objects later
        return None if not truth or (ready and truth != "False") or paused or delegates else WAIT
    if "Ready" in conditions or _is_true(conditions, "Available") or _NEGATED.search(type_):
        return None
    meanings = {"True": OK, "False": WAIT} if type_.endswith(GOOD_ENDINGS) else {"True": WAIT, "False": OK}
    return meanings.get(truth) if type_.endswith(GOOD_ENDINGS + BAD_ENDINGS) else None


def _is_scaled_to_zero(conditions: Mapping[str, Manifest], live: Manifest) -> bool:
    """Whether a workload is scaled to zero. An idle one may keep `spec.replicas`, with no replicas after a finished rollout."""
    status, finished = _mapping(live, "status"), _text(conditions.get("Progressing", {}), "reason").endswith("Available")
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
    for name in () if ready else FLAGS:
        if isinstance(flag := status.get(name), bool):
            yield Signal(OK) if flag else Signal(WAIT, f"status.{name} is false", _message(status))


def may_be_outdated(live: Manifest, applied_version: str) -> bool:
    """Whether the status neither states the present generation, nor was written since Copyhold's last apply.

    managedFields count whole seconds, so `applied_version`, the resourceVersion after that apply, decides within a second.
    """
    status, metadata = _mapping(live, "status"), _mapping(live, "metadata")
    generation = metadata.get("generation")
    if not generation or any(_age(one, generation) == 0 for one in (status, *_entries(status, "conditions"))):
        return False
    written, applied = _last_writes(metadata)
    return metadata.get("resourceVersion") == applied_version or written < applied


def _last_writes(metadata: Manifest) -> tuple[str, str]:
    """When the status was last written, and when Copyhold last applied the object. "" stands for never."""
    entries = _entries(metadata, "managedFields")
    applied = [_text(one, "time") for one in entries if _text(one, "manager").startswith(MANAGER_PREFIX)]
    written = [_text(one, "time") for one in entries if "f:status" in _mapping(one, "fieldsV1")]
    return max(written, default=""), max(applied, default="")


def _is_true(conditions: Mapping[str, Manifest], type_: str) -> bool:
    one = conditions.get(type_, {})
    return one.get("type") == type_ and _truth(one) == "True"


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
    return [one if isinstance(one, dict) else {} for one in found] if isinstance(found, list) else []
