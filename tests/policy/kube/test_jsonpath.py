"""JSONPath results, taken from a real server, and the limits on user-written paths."""

from contextlib import suppress
from typing import Any

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from copyhold.policy.kube.jsonpath import BadPath, TooMuch, parse

ROOT = {
    "a": "text",
    "list": [{"x": "p", "n": 1}, {"x": "q", "y": "found", "n": 2}],
    "labels": {"a.b/c": "lab", "plain": 1},
    "nothing": None,
}


@pytest.mark.parametrize(
    ("path", "found"),
    [
        (".a", ["text"]),
        ("a", ["text"]),
        ("{.a}", ["text"]),
        ("$.a", ["text"]),
        (".missing", []),
        (".missing.deeper", []),
        (".nothing", [None]),
        (".nothing.deeper", []),
        (".list[0].x", ["p"]),
        (".list[-1].x", ["q"]),
        (".list[5].x", []),
        (".list[*].x", ["p", "q"]),
        (".list[0:1].x", ["p"]),
        (".list[::1].x", ["p", "q"]),
        (".a[0]", []),
        (r".labels.a\.b/c", ["lab"]),
        (".labels['plain']", [1]),
        (".labels['a.b/c']", []),
        (".labels.*", ["lab", 1]),
        (".labels[*]", []),
        (".nothing[*]", []),
        ("..x", ["p", "q"]),
        ('.list[?(@.x=="q")].y', ["found"]),
        (".list[?(@.x=='zzz')].y", []),
        (".list[?(@.n>1)].n", [2]),
        (".list[?(@.n>=1)].n", [1, 2]),
        (".list[?(@.y)].x", ["q"]),
        (".list[?(@.x==1)].x", []),
        (".list[0,1].x", ["p", "q"]),
        (".labels[?(@.x)].x", []),
    ],
)
def test_a_path_finds_what_the_server_finds(path: str, found: list[Any]):
    assert parse(path).find(ROOT) == found


@pytest.mark.parametrize("path", [".list[", ".list[x]", "..", ".list[?(@.x==)]"])
def test_invalid_path_is_refused(path: str):
    with pytest.raises(BadPath):
        parse(path)


def nested(depth: int) -> dict[str, Any]:
    """Maps nested `depth` levels deep."""
    root: dict[str, Any] = {"x": 1}
    for _ in range(depth):
        root = {"x": root, "y": root}
    return root


@pytest.mark.e2e
@pytest.mark.parametrize(
    "path",
    [
        pytest.param("..x..x..x..x", id="every field below every field"),
        pytest.param(".*" * 64, id="repeated wildcards"),
        pytest.param("['x','y']" * 40, id="unions of unions"),
    ],
)
def test_path_that_visits_too_many_nodes_is_stopped(path: str):
    """An object of a few hundred bytes can have a billion paths through it."""
    with pytest.raises(TooMuch, match="more than 1000000 values"):
        parse(path).find(nested(40))


def test_a_deep_object_is_searched_without_recursion():
    root: dict[str, Any] = {"last": "found"}
    for _ in range(5000):
        root = {"x": root}
    assert parse("..last").find(root) == ["found"]


@pytest.mark.parametrize("path", ["." + "a" * 2048, "[?(@" * 65 + ")]" * 65])
def test_path_length_is_limited(path: str):
    """Nested filters are evaluated recursively."""
    with pytest.raises(BadPath, match="at most 2048 characters and 64 brackets"):
        parse(path)


@pytest.mark.parametrize("path", [".a[*]", ".a.*", "..a", ".a[?(@.b)]", ".a[0:1]", ".a[0,1]", "['a','b']", "{.a[ * ].b}"])
def test_path_can_match_several_values(path: str):
    """The syntax of the path decides this, and not the number of matches."""
    assert parse(path).many


@pytest.mark.parametrize("path", [".items", ".a[0].b", ".a[-1]", r".a.b\.c", r".a.b\..c", "['a:b']", ".a.b:c"])
def test_path_matches_one_value_at_most(path: str):
    assert not parse(path).many


def test_path_reports_whether_it_has_a_filter():
    assert [parse(path).filters for path in (".items[*].a", ".items[?(@.a)].b")] == [False, True]


@pytest.mark.parametrize("inside", ["-", "-:", "0:-", "::-", "0,-"])
def test_sign_without_a_number_is_an_invalid_subscript(inside: str):
    with pytest.raises(BadPath, match=r"is not a valid subscript: write .*\[-1\]"):
        parse(f".items[{inside}]")


PIECES = [*".[]()?@$*-:,'\"\\{} 01=<!", "..", "list", "x", "²", "٣", "9" * 400, "1.e999", "==", "[?(@", ")]"]
GARBAGE = st.lists(st.sampled_from(PIECES), max_size=6).map("".join)


@pytest.mark.e2e
@settings(max_examples=500)
@given(st.sampled_from(["%s", ".list[%s]", ".list[?(%s)]", ".list[?(@.n<%s)]", "['%s']"]), GARBAGE)
@example(".items[%s]", "-")
def test_any_text_is_parsed_or_raises_bad_path(form: str, garbage: str):
    with suppress(BadPath):
        assert isinstance(parse(form % garbage).find(ROOT), list)
