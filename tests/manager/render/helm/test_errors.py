"""The messages that are made from helm's errors."""

import pytest

from copyhold.manager.render.helm.binary import MESSAGE, HelmLimits, summarize_error

LIMITS = HelmLimits()


@pytest.mark.parametrize(
    ("said", "withheld", "expected"),
    [
        ("Error: it failed\n", (), "it failed"),
        ("WARNING: old\nError: it\n  failed\n\nUse --debug flag to render out invalid YAML\n", (), "it failed"),
        ("Error: failed to parse values.yaml: bad", (), "the values are not a YAML mapping: failed to parse values.yaml: bad"),
        ("Error: got hunter-two", ("hunter-two",), "got (withheld)"),
        ("Error: got aHVudGVyLXR3bw==", ("hunter-two",), "got (withheld)"),
        ("Error: got second-line", ("first-line\nsecond-line",), "got (withheld)"),
        ("Error: got abcdef", ("abc", "abcdef"), "got (withheld)"),
        ("Error: got it", ("", "i", "it"), "got it"),  # hiding so short a value would reveal it
        ("nothing of the usual form", (), "nothing of the usual form"),
    ],
)
def test_helm_error_is_one_line_without_warnings_or_secrets(said: str, withheld: tuple[str, ...], expected: str) -> None:
    assert summarize_error(1, said, withheld, LIMITS) == expected


def test_long_helm_error_is_truncated() -> None:
    assert len(summarize_error(1, "Error: " + "x" * 5000, (), LIMITS)) == MESSAGE


@pytest.mark.parametrize(("code", "how"), [(2, "ended with code 2"), (-9, "was ended by signal 9")])
def test_killed_helm_is_reported_as_exceeding_its_limits(code: int, how: str) -> None:
    told = summarize_error(code, "goroutine 1 [running]: hunter-two", (), LIMITS)
    assert how in told
    assert "hunter-two" not in told
