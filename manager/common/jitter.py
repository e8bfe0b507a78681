"""The random part of a delay. It does not come from the shared generator of `random`, which a program may have seeded."""

from random import SystemRandom

_GENERATOR = SystemRandom()


def jitter() -> float:
    """A number from 0 to 1."""
    return _GENERATOR.random()
