"""The exponential back-off."""

from copyhold.policy.delays import exponential


def test_the_delay_doubles_up_to_its_limit() -> None:
    assert [exponential(attempt, 0.5, 3.0) for attempt in (0, 1, 2, 3, 100_000)] == [0.5, 1.0, 2.0, 3.0, 3.0]
