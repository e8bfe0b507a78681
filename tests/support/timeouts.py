"""Test timeouts: the time that an idle machine needs, multiplied by a factor for busy machines."""

FACTOR = 4


def scaled(seconds: float) -> float:
    """The timeout for work that takes `seconds` on an idle machine."""
    return seconds * FACTOR


BRIEF = scaled(0.5)
"""A short time limit that a test lets expire. It is still long enough for the preceding work on a busy machine."""
