"""What is told of what helm said."""

import pytest

from manager.render.helm.binary import MESSAGE, HelmLimits, summarize_error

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
        ("Error: got it", ("", "i", "it"), "got it"),  # so short that it would tell more than it hides
        ("nothing of the usual form", (), "nothing of the usual form"),
    ],
)
def test_what_helm_says_is_one_clean_line(said: str, withheld: tuple[str, ...], expected: str) -> None:
    """Without warnings, and without what came from Secrets."""
    assert summarize_error(1, said, withheld, LIMITS) == expected


def test_what_helm_says_is_cut() -> None:
    """A status has no room for more."""
    assert len(summarize_error(1, "Error: " + "x" * 5000, (), LIMITS)) == MESSAGE


@pytest.mark.parametrize(("code", "how"), [(2, "ended with code 2"), (-9, "was ended by signal 9")])
def test_an_end_that_helm_did_not_choose_is_about_its_bounds(code: int, how: str) -> None:
    """A dump of its memory is nobody's business."""
    told = summarize_error(code, "goroutine 1 [running]: hunter-two", (), LIMITS)
    assert how in told
    assert "hunter-two" not in told
