"""The formula of every exponential back-off."""

_MOST_DOUBLINGS = 64  # more than any limit needs, and too few to overflow a float


def exponential(attempt: int, first: float, longest: float) -> float:
    """The delay that starts at `first` for attempt 0, and doubles with each attempt up to `longest`."""
    return min(longest, first * 2.0 ** min(attempt, _MOST_DOUBLINGS))
