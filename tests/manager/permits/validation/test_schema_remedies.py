"""Each keyword that a `paramSchema` cannot have is refused with a remedy, and the remedy keeps the restriction."""

from typing import Any

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.permits.validation import schema_keywords
from copyhold.manager.permits.validation.params import check_schema, validate
from tests.support.permit.schemas import of

TEXT = {"type": "string"}
LIST = {"type": "array", "items": TEXT}
PAIR = of(x=TEXT, y=TEXT)
CLOSED: dict[str, Any] = {"additionalProperties": False}
MAP = {"type": "object", "additionalProperties": TEXT}


def ruled(schema: dict[str, Any], rule: str) -> dict[str, Any]:
    """The schema with a rule."""
    return schema | {"x-kubernetes-validations": [{"rule": rule}]}


RULE = "write a rule in x-kubernetes-validations, outside allOf, anyOf, oneOf and not"
OUTSIDE = "move it out of allOf, anyOf, oneOf and not"
BOTH = (ruled(PAIR, "!has(self.x) || has(self.y)"), {"x": "", "y": ""}, {"x": ""})
HAS_X = (ruled(LIST, "'x' in self"), ["x"], ["y"])
PREFIXED = (ruled(MAP, "self.all(name, name.startsWith('x'))"), {"x1": ""}, {"y": ""})

# The refused keywords, the schema that has them, the remedy, the schema after the remedy, a valid value and an invalid one.
ROWS: list[tuple[str, dict[str, Any], str, dict[str, Any], Any, Any]] = [
    ("const", TEXT, "write enum with one value", TEXT | {"enum": ["x"]}, "x", "y"),
    ("$ref $dynamicRef $defs definitions", {}, "write the schema out where it is used", TEXT, "x", 1),
    ("$id id $anchor $dynamicAnchor deprecated readOnly writeOnly contentMediaType", TEXT, "remove it", TEXT, "x", 1),
    ("if then else dependentRequired dependentSchemas dependencies", PAIR, RULE, *BOTH),
    ("contains minContains maxContains prefixItems additionalItems unevaluatedItems", LIST, RULE, *HAS_X),
    ("patternProperties propertyNames", PAIR, "write additionalProperties in place of properties, and a rule", *PREFIXED),
    ("unevaluatedProperties", PAIR, "remove it", PAIR, {"x": ""}, {"z": ""}),
    ("examples", TEXT, "write example", TEXT | {"example": "x"}, "x", 1),
    ("contentEncoding", TEXT, "write format: byte", TEXT | {"format": "byte"}, "eA==", "?"),
]

# The same for keywords that are refused only with some values or in some places.
PLACES: list[tuple[dict[str, Any], str, dict[str, Any], Any, Any]] = [
    (LIST | {"allOf": [{"uniqueItems": True}]}, OUTSIDE, LIST | {"uniqueItems": True}, ["x"], ["x", "x"]),
    (TEXT | {"anyOf": [{"type": "string", "enum": ["x"]}]}, OUTSIDE, TEXT | {"anyOf": [{"enum": ["x"]}]}, "x", "y"),
    (LIST | {"allOf": [ruled({}, "'x' in self")]}, OUTSIDE, *HAS_X),
    (PAIR | {"additionalProperties": TEXT}, "remove additionalProperties or properties", MAP, {"z": ""}, {"z": 1}),
    (MAP | {"allOf": [CLOSED]}, OUTSIDE, PAIR | CLOSED, {"x": ""}, {"z": ""}),
    ({"enum": ["x"]}, "add a type", TEXT | {"enum": ["x"]}, "x", "y"),
    ({"type": "array"}, "add the schema of the items", LIST, ["x"], [1]),
    ({"type": ["string", "null"]}, "write nullable", TEXT | {"nullable": True}, None, 1),
    ({"type": "integer", "exclusiveMinimum": 3}, "as minimum", {"type": "integer", "minimum": 3, "exclusiveMinimum": True}, 4, 3),
]


@pytest.mark.parametrize(
    ("refused", "remedy", "followed", "valid", "invalid"),
    [pytest.param(schema | {word: {}}, *rest, id=word) for words, schema, *rest in ROWS for word in words.split()] + PLACES,
)
def test_a_remedy_gives_a_schema_that_is_enforced(refused: Any, remedy: str, followed: Any, valid: Any, invalid: Any) -> None:
    with pytest.raises(Invalid, match=remedy):
        check_schema(of(a=refused))
    validate(of(a=followed), {"a": valid})
    with pytest.raises(Invalid, match=r"params\.a"):
        validate(of(a=followed), {"a": invalid})


def test_each_refused_keyword_has_a_row() -> None:
    """A new remedy needs a test that follows it."""
    assert set(schema_keywords._INSTEAD) <= {word for words, *_ in ROWS for word in words.split()}


@pytest.mark.parametrize(
    ("items", "different", "repeated"),
    [
        (TEXT, ["x", "y"], ["x", "x"]),
        ({"type": "number"}, [1, 1.5], [1, 1.0]),
        (TEXT | {"nullable": True}, ["x", None], [None, None]),
        (PAIR, [{"x": "1"}, {"y": "1"}], [{"x": "1", "y": "2"}, {"y": "2", "x": "1"}]),
        (LIST, [["x", "y"], ["y", "x"]], [["x"], ["x"]]),
        ({schema_keywords.PRESERVE: True}, [1, True, "1"], [True, True]),
    ],
)
def test_unique_items_is_enforced(items: Any, different: list[Any], repeated: list[Any]) -> None:
    unique = {"type": "array", "uniqueItems": True, "items": items}
    schema = of(a={"type": "array", "items": {"type": "object", "additionalProperties": unique}})
    validate(schema, {"a": [{"b": different}]})
    with pytest.raises(Invalid, match=r"^params\.a\[0\]\.b\[1\]: repeats an earlier item: remove it$"):
        validate(schema, {"a": [{"b": repeated}]})


def test_unique_items_does_not_compare_each_pair() -> None:
    """A requester chooses the length of the list."""
    validate(of(a=LIST | {"uniqueItems": True}), {"a": list(map(str, range(30_000)))})


@pytest.mark.parametrize("word", ["allOf", "anyOf", "oneOf", "not"])
def test_additional_properties_is_enforced_in_a_combined_schema(word: str) -> None:
    only_x = {"properties": {"b": {"items": CLOSED | {"properties": {"x": {}}}}}}
    schema = of(b={"type": "array", "items": PAIR}) | {word: only_x if word == "not" else [only_x]}
    good, bad = "yx" if word == "not" else "xy"
    validate(schema, {"b": [{good: ""}]})
    with pytest.raises(Invalid):
        validate(schema, {"b": [{bad: ""}]})
