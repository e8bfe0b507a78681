"""The seed that chooses the part of the soak that runs, and the switch that runs all of it."""

import os
from collections.abc import Iterator, Sequence
from itertools import count
from zlib import crc32

SEED = int(os.environ.get("COPYHOLD_SEED", "1"))
FULL = os.environ.get("COPYHOLD_FULL") == "1"

FIRST_SEED = 1 + 1000 * (SEED - 1)
"""For generators that use a range of seeds, so that the ranges of two runs do not overlap."""


def stride(usual: int) -> int:
    """The distance between the faults of a sweep. Choose a prime, so that a test that skips seeds still gets every offset."""
    return 1 if FULL else usual


def every(step: int, shift: int = 0, seed: int = SEED) -> Iterator[int]:
    """Every `step`-th request number. Together, `step` consecutive seeds give all numbers."""
    return count(1 + (seed + shift) % step, step)


def part(names: Sequence[str], one_in: int, seed: int = SEED) -> list[str]:
    """One in `one_in` of the names, whatever their order. Together, that many consecutive seeds give all names."""
    spread = sorted((crc32(name.encode()), name) for name in names)
    first = (seed + spread[0][0]) % one_in
    return [name for _, name in spread[first::one_in]]
