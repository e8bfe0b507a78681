"""Parsing command line values by their schema, and prompting for missing parameters."""

from typing import Any

import click
import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.manager.cli.permit.prompts import missing, names, parse_assignments
from copyhold.manager.client.permits.parameters import InvalidValue, SchemaProperty, format_value, parameters, parse_value

SCHEMA = {
    "type": "object",
    "required": ["count", "name", "size"],
    "properties": {
        "note": {"type": "string"},
        "name": {"type": "string", "enum": ["a", "b"]},
        "count": {"type": "integer"},
        "size": {"type": "integer", "default": 3},
    },
}


def one(type_: str, **more: Any) -> SchemaProperty:
    """A parameter of a type."""
    return SchemaProperty("x", {"type": type_, **more} if type_ else more, False)


@pytest.mark.parametrize(
    ("type_", "text", "value"),
    [
        ("string", "007", "007"),
        ("string", "true", "true"),
        ("string", "", ""),
        ("string", "a=b", "a=b"),
        ("integer", "-12", -12),
        ("number", "1.5", 1.5),
        ("number", "2.0", 2),
        ("boolean", "false", False),
        ("array", "[1, a]", [1, "a"]),
        ("array", "- a\n- b", ["a", "b"]),
        ("object", '{"a": 1}', {"a": 1}),
        ("", "2", 2),
        ("", "two", "two"),
    ],
)
def test_value_is_parsed_by_its_type(type_: str, text: str, value: Any) -> None:
    found = parse_value(one(type_), text)
    assert (found, type(found)) == (value, type(value))


@pytest.mark.parametrize(
    ("type_", "text"),
    [
        ("integer", "1.0"),
        ("integer", "1" * 30),
        ("number", "1e5"),
        ("number", "inf"),
        ("boolean", "True"),
        ("array", "{a: 1}"),
        ("object", "a"),
        ("object", "{a: "),
        ("", "a: [b"),
    ],
)
def test_invalid_value_is_refused(type_: str, text: str) -> None:
    with pytest.raises(InvalidValue):
        parse_value(one(type_), text)


def test_int_or_string_accepts_both_types() -> None:
    either = one("", **{"x-kubernetes-int-or-string": True})
    assert (parse_value(either, "8080"), parse_value(either, "http")) == (8080, "http")


@given(st.text(), st.text(alphabet=st.characters(blacklist_characters="="), min_size=1))
def test_string_is_not_parsed(text: str, name: str) -> None:
    schema = {"properties": {name: {"type": "string"}}}
    assert parse_assignments([f"{name}={text}"], schema) == {name: text}


def test_required_parameters_come_first_and_defaulted_ones_are_not_prompted_for() -> None:
    known = parameters(SCHEMA)
    assert [each.name for each in known] == ["name", "count", "size", "note"]
    lacking = missing(known, {"name": "a"})
    assert list(map(str, lacking)) == ["count (integer)"]
    assert list(names(missing(known, {}))) == ["--param name=a|b", "--param count=integer"]
    assert parameters(None) == parameters({}) == ()


def test_a_template_without_parameters_takes_none() -> None:
    with pytest.raises(click.UsageError, match="the template has no such parameter: it has none"):
        parse_assignments(["a=1"], {})
    assert parse_assignments(["a=1"], {"additionalProperties": {"type": "integer"}}) == {"a": 1}
    assert parse_assignments(["a=1"], {"x-kubernetes-preserve-unknown-fields": True}) == {"a": 1}
    assert parse_assignments(["a=1"], None) == {"a": 1}


def test_the_last_assignment_wins() -> None:
    assert parse_assignments(["note=a", "note=b"], SCHEMA) == {"note": "b"}


def test_values_are_formatted_as_a_user_types_them() -> None:
    assert [format_value(each) for each in (True, False, 1, "a")] == ["true", "false", "1", "a"]
