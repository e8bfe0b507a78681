"""Keeps the items and the namespace of one team from halting the rollout of all teams.

A failure says nothing about a rollout if it is older, or if a team has created or edited the item since the start.
The *ignore list* has the digests of those parts, targets and groups. The status stores it as `rollout.excused`.
An entry is `UNIT/PART` for one part, `UNIT/` for all parts of a unit, or a plain digest for a target or a group.
A *failure* is a pair of a unit and the name of what fails in it. `ItemDigests` has a digest for each pair of a part and a group.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Set
from itertools import chain, islice, zip_longest

from copyhold.apis.meta import Key
from copyhold.apis.parts import is_part, is_several, is_shared_with_spec, split_part
from copyhold.apis.parts import part as part_name
from copyhold.apis.record import SHARED, Record
from copyhold.policy.plan.for_each.item_edits import by_part, is_outdated
from copyhold.policy.plan.for_each.part_index import PartIndex
from copyhold.policy.render.item_digests import ItemDigest, ItemDigests
from copyhold.policy.ssa.payload import Desired, digest_of

MAX_DIGESTS = 2000
"""The length of each list in the status."""


def short_digest(name: object) -> str:
    """A part, a target, a group or a source, as the status stores it."""
    return digest_of(str(name))[:10]


def ignore_list(failures: Collection[tuple[str, str | Key]]) -> frozenset[str]:
    """The ignore list for these failures. If they are too many, half of the list is reserved for targets and groups."""
    parts = [str(name) for _, name in failures if is_part(str(name))]
    room = max(MAX_DIGESTS // 2, MAX_DIGESTS - len(parts))
    others = _take_in_turns(((unit, str(name)) for unit, name in failures if not is_part(str(name))), room)
    return _with_parts(frozenset(map(short_digest, others)), parts)


def ignorable(failures: Collection[tuple[str, str | Key]], stages: Iterable[Set[str]]) -> list[tuple[str, str | Key]]:
    """The failures of targets and groups that need not halt the next rollout.

    If every unit of the first stage fails, their failures still count. Otherwise that stage would test nothing.
    """
    first_stage: Set[str] = next(filter(None, stages), frozenset())
    all_fail = first_stage <= {unit for unit, _ in failures}
    return [(unit, name) for unit, name in failures if unit != SHARED and not (all_fail and unit in first_stage)]


def ignore_list_name(target: Desired | Record) -> str:
    """The name under which the ignore list has a target of an item: usually its part.

    A target that several items share has no single part, so its name is made of its unit and its own key.
    """
    is_of_items = is_several(target.item) and not is_shared_with_spec(target.item)
    return part_name(target.unit, str(target.key)) if is_of_items else target.part


def is_on_ignore_list(ignored: frozenset[str], name: str | Key) -> bool:
    """Whether a part, a target or a group is ignored."""
    text = str(name)
    if is_part(text):
        return not ignored.isdisjoint((_part_entry(text), _unit_entry(text)))
    return short_digest(text) in ignored


def _unit_entry(part: str) -> str:
    """The entry of the ignore list that stands for all parts of the same unit."""
    return f"{short_digest(split_part(part)[0])[:8]}/"


def _part_entry(part: str) -> str:
    return _unit_entry(part) + short_digest(part)[:8]


def _take_in_turns(names: Iterable[tuple[str, str]], limit: int) -> Iterable[str]:
    """Up to `limit` names. Their units take turns, so that none displaces the others."""
    by_unit: dict[str, set[str]] = defaultdict(set)
    for unit, name in names:
        by_unit[unit].add(name)
    in_turns = chain.from_iterable(zip_longest(*(sorted(by_unit[unit]) for unit in sorted(by_unit))))
    return islice(filter(None, in_turns), limit)


def with_edited(ignored: frozenset[str], before: ItemDigests, after: ItemDigests) -> frozenset[str]:
    """Add the parts whose items are new or edited."""
    changed = (key for key, digest in after.items() if before.get(key) != digest)
    edited = (key for key in changed if ItemDigest.parse(before.get(key, "")).version != ItemDigest.parse(after[key]).version)
    return _with_parts(ignored, {part for part, _ in edited})


def with_outdated(ignored: frozenset[str], records: Iterable[Record], present: ItemDigests) -> frozenset[str]:
    """Add the parts whose items differ from all their records. They may have been edited while the controller was down."""
    versions = by_part(present)
    outdated: dict[str, bool] = {}
    for record in records:
        if record.item_digest:
            outdated[record.part] = outdated.get(record.part, True) and is_outdated(record, versions.get(record.part, ()))
    return _with_parts(ignored, {part for part in outdated if outdated[part]})


def parts_that_count(records: Iterable[Record], present: ItemDigests, *, is_running: bool) -> set[str]:
    """The parts whose failure can be blamed on a change: those that had a target before it.

    If a group has no such part, all its parts count.
    """
    index = PartIndex(part for part, _ in present)
    # During a rollout, only a target from before its start has a baseline.
    existed = (record for record in records if (record.baseline if is_running else record.uid))
    older = {part for record in existed for part in index.listed(record)}
    groups_with_older = {group for part, group in present if part in older}
    return {part for part, group in present if part in older or group not in groups_with_older}


def _with_parts(ignored: frozenset[str], parts: Iterable[str]) -> frozenset[str]:
    """Add parts to the ignore list. If it overflows, the units with the most entries each get one entry for all their parts."""
    added = {_part_entry(part) for part in parts if not is_on_ignore_list(ignored, part)}
    if len(ignored) + len(added) <= MAX_DIGESTS:
        return ignored | added

    by_unit: dict[str, list[str]] = defaultdict(list)
    for entry in (*sorted(ignored), *sorted(added)):
        by_unit[entry.partition("/")[0]].append(entry)
    excess = len(ignored) + len(added) - MAX_DIGESTS
    for unit, entries in sorted(by_unit.items(), key=lambda pair: -len(pair[1])):
        if excess > 0 and len(entries) > 1:
            by_unit[unit] = [f"{unit}/"]
            excess -= len(entries) - 1
    return frozenset(islice(chain.from_iterable(by_unit.values()), MAX_DIGESTS))
