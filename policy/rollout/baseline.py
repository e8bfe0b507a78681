"""Recognises a revert: the waiting targets of a unit return to their payloads after the last completed rollout.

A rollout from v1 to v2 halts, and a user restores v1. With `revert: Immediate`, the units that have v2 then need not wait.
The *baseline* of a target is the digest of its payload (its applied manifest) before the rollout, and `Record.baseline` has it.
A pruned target has no record, so the status stores a *unit baseline* for each unit that loses a target. That is
`UNIT/BASELINES`: a digest of the unit's name, and one of all its baselines.
"""

from collections.abc import Iterable, Mapping, Set
from dataclasses import replace

from copyhold.apis.intent import Pace
from copyhold.apis.meta import Key
from copyhold.apis.record import SHARED, Record
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.ssa.payload import digest_of

UNKNOWN = "-"
"""The baseline of a target that was recorded, but was never applied or skips the waves. No payload equals it."""

ABSENT = ""
"""The baseline of a new target, and the wanted payload of a withdrawn one."""


def with_baseline(record: Record) -> Record:
    """The record at the start of a rollout."""
    if record.gone:
        return without_baseline(record)
    is_known = record.payload and record.policy.rollout is Pace.WAVES
    return replace(record, baseline=record.payload if is_known else UNKNOWN)


def without_baseline(record: Record) -> Record:
    """The record at the end of a rollout."""
    return replace(record, baseline=ABSENT) if record.baseline else record


def has_changed(record: Record) -> bool:
    """Whether the rollout has applied or attempted another payload."""
    return record.change is not None or record.baseline not in (record.payload, UNKNOWN)


def with_unit_baselines(unit_baselines: frozenset[str], units: Iterable[str], records: RecordIndex) -> frozenset[str]:
    """Add the baselines of these units. A unit keeps its first one, which is from before any removal."""
    known = _unit_digests(unit_baselines)
    baselines = {unit: _baselines(unit, records) for unit in units if _unit_digest(unit) not in known}
    return unit_baselines.union(_unit_baseline(unit, payloads) for unit, payloads in baselines.items() if payloads)


def is_revert(unit: str, wanted: Mapping[Key, str], records: RecordIndex, unit_baselines: Set[str]) -> bool:
    """Whether the waiting targets of a unit all return to their baselines. `wanted` has the digests of their payloads."""
    baselines = _baselines(unit, records)
    recreated = {}
    for key, payload in wanted.items():
        if key in baselines:
            only_policy_changes = payload == records[key].payload
            if payload != baselines[key] or only_policy_changes:
                return False
        elif payload != ABSENT:
            recreated[key] = payload

    if recreated:  # targets without a baseline are new, or were pruned; only the unit baseline can tell
        return _unit_baseline(unit, baselines | recreated) in unit_baselines
    return bool(baselines) or unit == SHARED  # a unit that has joined has nothing to return to


def newcomers(units: Iterable[str], records: RecordIndex, unit_baselines: Set[str]) -> set[str]:
    """Those of the units that have got their first targets during the rollout."""
    stored_units = _unit_digests(unit_baselines)
    return {
        unit
        for unit in units
        if not _baselines(unit, records) and _payloads(unit, records) and _unit_digest(unit) not in stored_units
    }


def all_revert(
    units: Iterable[str], wanted: Mapping[str, Mapping[Key, str]], records: RecordIndex, unit_baselines: Set[str]
) -> bool:
    """Whether these units have exactly their baselines once the waiting targets are written."""
    stored_units = _unit_digests(unit_baselines)
    for unit in units:
        baselines = _baselines(unit, records)
        after = {**_payloads(unit, records), **wanted.get(unit, {})}
        compared = {key: payload for key, payload in after.items() if payload != ABSENT and baselines.get(key) != UNKNOWN}
        has_lost_target = _unit_digest(unit) in stored_units
        expected = unit_baselines if has_lost_target else {_unit_baseline(unit, baselines)}
        if _unit_baseline(unit, compared) not in expected:
            return False
    return True


def _payloads(unit: str, records: RecordIndex) -> dict[Key, str]:
    """The digests of the applied payloads of a unit's targets that follow the waves."""
    found = (records[key] for key in records.of((unit,)))
    return {
        record.key: record.payload
        for record in found
        if record.payload and not record.gone and record.policy.rollout is Pace.WAVES
    }


def _unit_digests(unit_baselines: Set[str]) -> set[str]:
    """The digests of the units that have a unit baseline."""
    return {entry.partition("/")[0] for entry in unit_baselines}


def _baselines(unit: str, records: RecordIndex) -> dict[Key, str]:
    return {key: baseline for key in records.of((unit,)) if (baseline := records[key].baseline)}


def _unit_baseline(unit: str, baselines: Mapping[Key, str]) -> str:
    known = sorted([*key, baseline] for key, baseline in baselines.items() if baseline != UNKNOWN)
    return f"{_unit_digest(unit)}/{digest_of(known)}"


def _unit_digest(unit: str) -> str:
    """A digest that is shorter than most names. After a collision, one unit lacks its baseline and waits for its wave."""
    return digest_of(unit)[:8]
