"""The work of a reconcile, which is the whole parent or a set of parts, and the rule that widens it.

The queue names each part with a string. `work_of` parses these names, `widen` adds the parts that must be planned with them,
and `names_of` converts the result back. For example, an item whose target another item renders too widens to its unit.
"""

from collections.abc import Callable, Iterable, Set
from dataclasses import dataclass
from enum import Enum, auto
from typing import NamedTuple

from copyhold.apis.parts import ANY_UNIT, part, split_part

MAX_ITEMS = 200
"""Each item is read with a request of its own. More items are planned as whole units."""


class Whole(Enum):
    """All units of a parent."""

    ALL = auto()


ALL = Whole.ALL


class Part(NamedTuple):
    """A unit, or one item in it.

    `item` is ALL for a whole unit. `unit` is ALL for a *common* item, which the `forEach` of any unit may select.
    """

    unit: str | Whole
    item: str | Whole = ALL


Work = Whole | frozenset[Part]


@dataclass(frozen=True, slots=True, kw_only=True)
class Coupling:
    """Which parts of a parent affect each other, according to its last plans."""

    all_units: bool  # no unit can be planned by itself
    common_items: bool  # an item that any unit may have needs a plan of all units
    all_items: bool  # no item can be planned without its unit
    is_entangled: Callable[[str], bool]  # whether no item of a unit can be planned by itself
    selected: Set[str]  # the units that are in the scope
    waiting: Set[str]  # the units that have left the scope, and whose removals wait for a replacement in any other unit


def widen(work: Work, coupling: Coupling) -> Work:
    """The smallest work that contains this one, and that can be planned by itself."""
    if work is ALL or coupling.all_units:
        return ALL

    # 1. An item that any unit may have becomes one part in each selected unit, unless these are too many.
    common = {item for unit, item in work if unit is ALL and item is not ALL}
    if common and (coupling.common_items or len(common) * len(coupling.selected) > MAX_ITEMS):
        return ALL
    items = {(unit, item) for unit, item in work if unit is not ALL and item is not ALL}
    items |= {(unit, item) for item in common for unit in coupling.selected}

    # 2. An item that cannot be planned by itself becomes its whole unit.
    units = {unit for unit, item in work if item is ALL}.union(coupling.waiting)
    needs_units = coupling.all_items or len(items) > MAX_ITEMS
    units |= {unit for unit, _ in items if needs_units or coupling.is_entangled(unit) or unit not in coupling.selected}

    single_items = (Part(unit, item) for unit, item in items if unit not in units)
    return frozenset(map(Part, units)).union(single_items)


def work_of(names: Iterable[str] | None) -> Work:
    """The work for the names in the queue."""
    if names is None:
        return ALL
    return frozenset(map(_part_of, names))


def _part_of(name: str) -> Part:
    unit, item = split_part(name)
    if not item:
        return Part(unit)
    return Part(ALL if unit == ANY_UNIT else unit, item)


def names_of(work: Work) -> frozenset[str] | None:
    """The names by which the queue and the inventory index this work."""
    if work is ALL:
        return None
    return frozenset(part(ANY_UNIT if unit is ALL else unit, "" if item is ALL else item) for unit, item in work)
