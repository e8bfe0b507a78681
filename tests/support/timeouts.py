"""How long a test waits for what has to come: what a quiet machine needs, and as many times that as a busy one may take."""

FACTOR = 4


def scaled(seconds: float) -> float:
    """Seconds to wait at most for what a quiet machine does in `seconds`."""
    return seconds * FACTOR


BRIEF = scaled(0.5)
"""Seconds of a time limit that a test lets run out: what has to happen before it still does on a busy machine."""
