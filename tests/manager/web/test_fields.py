"""The input that each schema gets, and the value that it submits."""

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.cli.console.fields import fields_of, read_params, start_of

STRINGS = {"type": "array", "items": {"type": "string"}}
VERBS = {"type": "array", "items": {"type": "string", "enum": ["get", "list"]}}


@pytest.mark.parametrize(
    ("schema", "widget", "texts", "value"),
    [
        ({"type": "string"}, "text", ["007"], "007"),
        ({"type": "string", "default": "x"}, "text", [], None),
        ({"type": "string", "maxLength": 4096}, "textarea", ["a\nb\n"], "a\nb\n"),
        ({"type": "string", "enum": ["", "apps"]}, "select", ['""'], ""),
        ({"type": "integer", "enum": [1, 2]}, "select", ["2"], 2),
        ({"type": "integer"}, "number", ["0"], 0),
        ({"type": "number"}, "number", ["0.5"], 0.5),
        ({"type": "boolean", "default": True}, "select", ["false"], False),
        ({"type": "boolean"}, "select", [], None),
        ({"x-kubernetes-int-or-string": True}, "text", ["80"], 80),
        (STRINGS, "lines", ["no\n\n 1 \n"], ["no", "1"]),
        (STRINGS, "lines", ["[]"], []),
        (STRINGS, "lines", ["[::1]:80"], ["[::1]:80"]),
        (STRINGS, "lines", ["- a\n- b"], ["a", "b"]),
        (VERBS, "checkboxes", ['"get"', '"list"'], ["get", "list"]),
        (VERBS, "checkboxes", [], None),
        (VERBS | {"default": ["get"]}, "checkboxes", [], []),
        ({"type": "object"}, "yaml", ["a: 1"], {"a": 1}),
    ],
)
def test_an_input_submits_a_value_of_its_type(schema: dict, widget: str, texts: list[str], value: object) -> None:
    fields = fields_of({"properties": {"reason": schema}})
    assert fields[0].widget == widget
    assert read_params(fields, {"param.reason": texts}) == ({} if value is None else {"reason": value}, {})


def test_each_wrong_input_has_its_own_error() -> None:
    properties = {"a": {"type": "string"}, "b": {"type": "integer"}, "c": VERBS}
    fields = fields_of({"required": ["a"], "properties": properties, "x-kubernetes-preserve-unknown-fields": True})
    assert read_params(fields, {"param.b": ["1.5"], "param.c": ["delete"], "params": ["d: 1"]}) == (
        {"d": 1},
        {"param.a": "a value is required", "param.b": "'1.5' is not an integer", "param.c": "choose one of the options"},
    )


def test_start_time_is_in_utc() -> None:
    """The input has no time zone."""
    assert start_of("2027-01-31T09:00") == "2027-01-31T09:00:00Z"
    with pytest.raises(Invalid, match="write it as"):
        start_of("tomorrow")
