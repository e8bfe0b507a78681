"""Finds an order for the objects of one change in which no intermediate state deletes data."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import combinations, permutations
from typing import NamedTuple

from copyhold.apis.meta import Key

Keys = frozenset[Key]

MAX_COMBINED = 5
"""Up to this number of steps, all combinations are planned. Beyond it, each step is planned as the first and as the last."""


class Order(NamedTuple):
    """All `earlier` objects are written before any of the `later` ones."""

    earlier: Keys
    later: Keys

    def avoids(self, written: Keys) -> bool:
        """Whether the state in which only these objects are written cannot occur."""
        return bool(self.later & written) and not self.earlier <= written


def intermediate_states(steps: Sequence[Keys]) -> Iterator[Keys]:
    """The written objects after some of the steps."""
    sizes = range(1, len(steps)) if len(steps) <= MAX_COMBINED else (1, len(steps) - 1)
    return (Keys().union(*chosen) for size in sizes for chosen in combinations(steps, size))


def safe_order(steps: Sequence[Keys], unsafe: Collection[Keys], delayed: Keys) -> Order | None:
    """An order that avoids the unsafe states. The `delayed` objects take effect at an unknown time after their write."""
    everything = Keys().union(*steps)
    candidates = (
        *(Order(*pair) for pair in permutations(steps, 2) if len(steps) <= MAX_COMBINED),
        *(Order(everything - step, step) for step in steps),
        *(Order(step, everything - step) for step in steps),
    )
    return next((order for order in candidates if not order.earlier & delayed and all(map(order.avoids, unsafe))), None)


def predecessors(key: Key, orders: Iterable[Order]) -> Keys:
    """The objects that must be written before this one."""
    return Keys().union(*(order.earlier for order in orders if key in order.later))


def in_order(keys: Iterable[Key], orders: Collection[Order]) -> list[Key]:
    """The keys, each postponed until its predecessors have come. Those for which the orders contradict are left out."""
    waiting = {key: predecessors(key, orders) for key in keys}
    ordered = []
    while ready := next((key for key, earlier in waiting.items() if waiting.keys().isdisjoint(earlier)), None):
        ordered.append(ready)
        del waiting[ready]
    return ordered
