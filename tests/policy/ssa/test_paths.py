"""The syntax of ignored field paths, and the fields that they cover."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.problems import Invalid
from copyhold.policy.ssa.paths import parse

PARSED = [
    pytest.param("spec.replicas", ("spec", "replicas"), id="fields"),
    pytest.param("spec", ("spec",), id="one field"),
    pytest.param("spec.containers[*].env", ("spec", "containers", None, "env"), id="every element"),
    pytest.param("spec.containers[12].env", ("spec", "containers", 12, "env"), id="one element"),
    pytest.param("spec.args[0][*]", ("spec", "args", 0, None), id="lists of lists"),
    pytest.param("metadata.annotations.a/b", ("metadata", "annotations", "a/b"), id="a slash in a key"),
    pytest.param('metadata.annotations["example.com/x"]', ("metadata", "annotations", "example.com/x"), id="a quoted key"),
    pytest.param("spec.{x}", ("spec", "{x}"), id="braces in a key"),
    pytest.param("metadata.annotations['a[0]'].b", ("metadata", "annotations", "a[0]", "b"), id="single quotes"),
]


@pytest.mark.parametrize(("text", "steps"), PARSED)
def test_path_is_parsed(text: str, steps: tuple[str | int | None, ...]) -> None:
    assert parse(text).steps == steps


@pytest.mark.parametrize(("text", "steps"), PARSED)
def test_formatted_path_can_be_parsed_again(text: str, steps: tuple[str | int | None, ...]) -> None:
    """Users may copy a path from a message into a Template."""
    assert parse(str(parse(text))).steps == steps


@pytest.mark.parametrize(
    ("text", "at"),
    [
        pytest.param("", None, id="nothing"),
        pytest.param(".spec", 1, id="a dot first"),
        pytest.param("spec.", 5, id="a dot last"),
        pytest.param("spec..a", 5, id="two dots"),
        pytest.param("[0].spec", 1, id="an element first"),
        pytest.param("spec[]", 5, id="no index"),
        pytest.param("spec[-1]", 5, id="a negative index"),
        pytest.param("spec[a]", 5, id="a word as index"),
        pytest.param("spec[*", 5, id="an open bracket"),
        pytest.param("spec[*]env", 8, id="a name without a dot"),
        pytest.param("spec replicas", 5, id="a space"),
        pytest.param('spec["a]', 5, id="an open quote"),
    ],
)
def test_unparsable_path_is_a_spec_error(text: str, at: int | None) -> None:
    with pytest.raises(Invalid, match=r"write it like spec\.replicas" if at else r"a path is empty") as caught:
        parse(text)
    assert at is None or f"{text!r} is invalid at character {at}:" in str(caught.value)


@pytest.mark.parametrize(
    ("text", "place", "covered"),
    [
        pytest.param("spec.replicas", ("spec", "replicas"), True, id="itself"),
        pytest.param("metadata.labels", ("metadata", "labels", "a"), True, id="a child"),
        pytest.param("metadata.labels.a", ("metadata", "labels"), False, id="not its parent"),
        pytest.param("a[*].b", ("a", 3, "b", "c"), True, id="every element"),
        pytest.param("a[*]", ("a", "3"), False, id="a wildcard does not match a map key"),
        pytest.param("a[3]", ("a", 3), True, id="one element"),
        pytest.param("a[3]", ("a", 2), False, id="another element"),
        pytest.param("a.b", ("a", "c"), False, id="another field"),
    ],
)
def test_path_covers_itself_and_its_children(text: str, place: tuple[str | int, ...], covered: bool) -> None:
    assert parse(text).covers(place) is covered


@given(st.text(max_size=20))
def test_any_text_is_parsed_or_refused(text: str) -> None:
    try:
        path = parse(text)
    except Invalid:
        return
    assert parse(str(path)) == path
