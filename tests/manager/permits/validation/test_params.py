"""Parameters are validated against the template's schema, with the API server's messages."""

import contextlib
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.problems import Invalid
from copyhold.manager.permits.validation import params
from copyhold.manager.permits.validation.params import check_schema, validate
from tests.support.permit.schemas import of

SCHEMA: dict[str, Any] = {
    "type": "object",
    "required": ["user"],
    "properties": {
        "user": {"type": "string", "pattern": "^[a-z]+$"},
        "pods": {"type": "integer", "default": 3, "maximum": 100},
        "metadata": {"type": "string"},
        "roles": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}},
        "labels": {"type": "object", "additionalProperties": {"type": "string"}},
        "window": {"type": "object", "properties": {"from": {"type": "string", "default": "now"}}},
    },
    "x-kubernetes-validations": [{"rule": "self.pods < 10 || self.user == 'root'", "message": "only root has so many pods"}],
}


@pytest.mark.parametrize(
    ("schema", "given_params", "expected"),
    [
        pytest.param(None, None, {}, id="no schema and no parameters"),
        pytest.param(None, {}, {}, id="no schema and an empty map"),
        pytest.param(SCHEMA, {"user": "a"}, {"user": "a", "pods": 3}, id="a default is filled in"),
        pytest.param(SCHEMA, {"user": "a", "pods": None}, {"user": "a", "pods": 3}, id="null gets the default"),
        pytest.param(
            SCHEMA, {"user": "a", "window": {}}, {"user": "a", "pods": 3, "window": {"from": "now"}}, id="a nested default"
        ),
        pytest.param(SCHEMA, {"user": "a", "pods": 4.0}, {"user": "a", "pods": 4}, id="a whole float is an integer"),
        pytest.param(
            SCHEMA, {"user": "a", "metadata": "m"}, {"user": "a", "metadata": "m", "pods": 3}, id="a parameter named metadata"
        ),
        pytest.param(of(a={"type": "string"}), None, {}, id="omitted parameters are an empty map"),
        pytest.param({**of(a={"type": "string"}), "default": {"a": "x"}}, None, {"a": "x"}, id="a default for the whole map"),
        pytest.param(
            {"type": "object", params.schema_keywords.PRESERVE: True},
            {"b": {"c": 1}},
            {"b": {"c": 1}},
            id="unknown ones are preserved",
        ),
        pytest.param(
            {"type": "object", "additionalProperties": {"type": "string"}},
            {"b": "c"},
            {"b": "c"},
            id="additionalProperties with a type",
        ),
        pytest.param(
            {**of(a={"type": "string"}), "additionalProperties": False}, {"a": "x"}, {"a": "x"}, id="additionalProperties false"
        ),
    ],
)
def test_valid_parameters_are_returned_with_their_defaults(schema: Any, given_params: Any, expected: Any) -> None:
    assert validate(schema, given_params) == expected


@pytest.mark.parametrize(
    ("schema", "given_params", "message"),
    [
        pytest.param(SCHEMA, None, "params.user: Required value", id="missing"),
        pytest.param(SCHEMA, {"user": None}, "params.user: Required value", id="null"),
        pytest.param(
            SCHEMA,
            {"user": "B"},
            "params.user: Invalid value: \"B\": params.user in body should match '^[a-z]+$'",
            id="a value that does not match",
        ),
        pytest.param(
            SCHEMA,
            {"user": {"a": 1}},
            'params.user: Invalid value: "object": params.user in body must be of type string: "object"',
            id="a value of another type",
        ),
        pytest.param(
            SCHEMA, {"user": "a", "pods": 11}, "params: Invalid value: only root has so many pods", id="a violated rule"
        ),
        pytest.param(SCHEMA, {"user": "a", "roles": ["x", "x"]}, 'params.roles[1]: Duplicate value: "x"', id="twice in a set"),
        pytest.param(
            SCHEMA,
            {"usr": "a"},
            "params.usr: unknown parameter: remove it, or correct its spelling; params.user: Required value",
            id="unknown",
        ),
        pytest.param(
            None, {"a": 1}, "params: the template takes no parameters: remove spec.params", id="the template has no parameters"
        ),
        pytest.param(
            SCHEMA,
            ["user"],
            'params: Invalid value: "array": params in body must be of type object: "array"',
            id="a list",
        ),
    ],
)
def test_invalid_parameter_is_named(schema: Any, given_params: Any, message: str) -> None:
    with pytest.raises(Invalid) as refused:
        validate(schema, given_params)
    assert str(refused.value) == message


def test_a_long_value_is_cut_and_the_reason_is_not() -> None:
    """The reason is at the end of the message, so the value is shortened in the middle."""
    with pytest.raises(Invalid) as refused:
        validate(SCHEMA, {"user": "a" * 5000 + "!"})
    assert len(str(refused.value)) <= params.LONGEST
    assert str(refused.value).startswith("params.user: Invalid value: ")
    assert str(refused.value).endswith("should match '^[a-z]+$'")


def test_many_problems_are_counted() -> None:
    with pytest.raises(Invalid) as refused:
        validate(SCHEMA, {"user": "a", **{f"x{number}": 1 for number in range(50)}})
    assert str(refused.value).count("unknown parameter") == params.MOST
    assert str(refused.value).endswith("and 40 more")


FORM = {"widget": "kubernetes-resource", "source": {"apiVersion": "v1", "kind": "Secret", "namespace": "request"}}


@pytest.mark.parametrize(
    "schema",
    [
        pytest.param(SCHEMA, id="structural schema keywords"),
        pytest.param({"$schema": "https://json-schema.org/draft/2020-12/schema", **SCHEMA}, id="with $schema"),
        pytest.param(of(a={"type": "string", "x-capsule-form": FORM}), id="form hints on a property"),
        pytest.param(of(a={"type": "array", "items": {"type": "string", "x-capsule-form": FORM}}), id="form hints on the items"),
        pytest.param(of(a={"x-kubernetes-int-or-string": True}), id="int or string"),
        pytest.param({**of(a={"type": "string"}), "anyOf": [{"required": ["a"]}, {"maxProperties": 0}]}, id="alternatives"),
    ],
)
def test_structural_schema_is_accepted(schema: Any) -> None:
    check_schema(schema)


@pytest.mark.parametrize(
    ("schema", "message"),
    [
        pytest.param(5, "spec.paramSchema: must be a schema: a map with a type", id="no schema"),
        pytest.param({}, "spec.paramSchema.type: must be object: parameters have names", id="no type"),
        pytest.param({"type": "string"}, "spec.paramSchema.type: must be object: parameters have names", id="no object"),
        pytest.param(
            of(a={"type": "string", "const": "x"}),
            "spec.paramSchema.properties[a].const: not supported in structural schemas: write enum with one value",
            id="const",
        ),
        pytest.param(
            {**of(a={"type": "string"}), "allOf": [{"if": {}, "then": {}}]},
            "spec.paramSchema.allOf[0].if: not supported in structural schemas: write a rule in x-kubernetes-validations, "
            "outside allOf, anyOf, oneOf and not; "
            "spec.paramSchema.allOf[0].then: not supported in structural schemas: write a rule in x-kubernetes-validations, "
            "outside allOf, anyOf, oneOf and not",
            id="if",
        ),
        pytest.param(
            of(a={"$ref": "#/$defs/a"}),
            "spec.paramSchema.properties[a].$ref: not supported in structural schemas: write the schema out where it is used",
            id="a reference",
        ),
        pytest.param(
            of(a={"type": "string", "maxlength": 3}),
            "spec.paramSchema.properties[a].maxlength: unknown keyword: remove it, or correct its spelling",
            id="an unknown keyword",
        ),
        pytest.param(
            of(a={"type": ["string", "null"]}),
            "spec.paramSchema.properties[a].type: must be one type: for null as well write nullable, "
            "for a number or a string x-kubernetes-int-or-string",
            id="two types",
        ),
        pytest.param(
            of(a={"type": "integer", "exclusiveMinimum": 3}),
            "spec.paramSchema.properties[a].exclusiveMinimum: must be true or false: write the limit as minimum or maximum",
            id="a numeric exclusiveMinimum",
        ),
        pytest.param(
            of(a={"type": "string", "maxLength": "3"}),
            "spec.paramSchema.properties[a].maxLength: must be an integer of 0 or more",
            id="a number in quotes",
        ),
        pytest.param(
            of(a={}),
            "spec.paramSchema.properties[a].type: Required value: must not be empty for specified object fields: "
            "add a type, or x-kubernetes-preserve-unknown-fields: true for any value",
            id="a property without a type",
        ),
        pytest.param(
            of(a={"type": "string", "pattern": "("}),
            'spec.paramSchema.properties[a].pattern: Invalid value: "(": must be a valid regular expression, but isn\'t: '
            "error parsing regexp: missing closing ): `(`",
            id="no regular expression",
        ),
        pytest.param(
            of(a={"type": "integer", "default": "x"}),
            'spec.paramSchema.properties[a].default: Invalid value: "string":  in body must be of type integer: "string"',
            id="a default that does not fit",
        ),
        pytest.param(
            {**of(a={"type": "string"}), "x-kubernetes-validations": [{"rule": "self.a == oldSelf.a"}]},
            "spec.paramSchema.x-kubernetes-validations[0].rule: parameters are immutable, so there is no oldSelf: "
            "write the rule over self",
            id="a rule with oldSelf",
        ),
        pytest.param(
            {**of(a={"type": "string"}), "x-kubernetes-validations": [{"rule": "true", "optionalOldSelf": True}]},
            "spec.paramSchema.x-kubernetes-validations[0].optionalOldSelf: parameters are immutable, so there is no oldSelf: "
            "remove it",
            id="a rule with optionalOldSelf",
        ),
        pytest.param(
            {"type": "object", "additionalProperties": False, params.schema_keywords.PRESERVE: True},
            "spec.paramSchema.x-kubernetes-preserve-unknown-fields: contradicts additionalProperties: remove one of them",
            id="preserved unknown fields with additionalProperties false",
        ),
        pytest.param(
            of(a={"type": "string", "x-capsule-form": {**FORM, "colour": "red"}}),
            "spec.paramSchema.properties[a].x-capsule-form: colour: unknown field: remove it, or correct its spelling",
            id="unknown hints",
        ),
        pytest.param(
            of(a={"type": "string", "x-capsule-form": {**FORM, "source": {"apiVersion": "v1"}}}),
            "spec.paramSchema.properties[a].x-capsule-form: source.kind: required: add it",
            id="hints without a kind",
        ),
        pytest.param(
            {"type": "object", "x-capsule-form": FORM},
            "spec.paramSchema.x-capsule-form: describes one parameter: move it to a property",
            id="form hints on the root",
        ),
    ],
)
def test_unsupported_schema_is_refused_with_the_path(schema: Any, message: str) -> None:
    with pytest.raises(Invalid) as refused:
        check_schema(schema)
    assert str(refused.value) == message


def test_a_rule_that_does_not_compile_is_refused() -> None:
    schema = {**of(a={"type": "string"}), "x-kubernetes-validations": [{"rule": "self.b == ''", "message": "b"}]}
    with pytest.raises(Invalid, match=r"^spec\.paramSchema\.x-kubernetes-validations\[0\]\.rule: (.|\n)*undefined field 'b'"):
        check_schema(schema)


def nested(levels: int) -> Any:
    """A list in a list ..."""
    value: list[Any] = []
    for _ in range(levels - 1):
        value = [value]
    return value


def test_schema_size_and_depth_are_limited() -> None:
    deep: dict[str, Any] = {"type": "string"}
    for _ in range(25):
        deep = of(a=deep)
    with pytest.raises(Invalid, match="has more than 24 levels: make it flatter"):
        check_schema(deep)
    with pytest.raises(Invalid, match=r"^spec.paramSchema: has more than 64 levels: make it flatter"):
        check_schema(of(a={"type": "string", "default": nested(100_000)}))
    with pytest.raises(Invalid, match="has more than 65536 characters"):
        check_schema(of(**{f"a{number}": {"type": "string"} for number in range(5000)}))


def test_parameter_depth_is_limited() -> None:
    free = {"type": "object", params.schema_keywords.PRESERVE: True}
    assert validate(free, {"a": nested(60)}) == {"a": nested(60)}
    with pytest.raises(Invalid, match=r"^params: has more than 64 levels: make it flatter"):
        validate(free, {"a": nested(100_000)})


def test_parameters_for_an_invalid_schema_are_refused() -> None:
    with pytest.raises(Invalid, match=r"^spec\.paramSchema\.type"):
        validate({"type": "strin"}, {"a": 1})


JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | st.text(max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.sampled_from([*SCHEMA["properties"], "x"]), inner, max_size=3),
    max_leaves=8,
)


@given(st.dictionaries(st.sampled_from([*SCHEMA["properties"], "x"]), JSON, max_size=5))
def test_validation_is_idempotent_for_accepted_parameters(given_params: dict[str, Any]) -> None:
    before = repr(given_params)
    with contextlib.suppress(Invalid):
        once = validate(SCHEMA, given_params)
        assert validate(SCHEMA, once) == once
        assert set(once) <= set(SCHEMA["properties"])
    assert repr(given_params) == before


@given(JSON | st.dictionaries(st.sampled_from([*params.schema_keywords._WORDS, "const", "x"]), JSON, max_size=4))
def test_any_schema_is_accepted_or_refused(schema: Any) -> None:
    with contextlib.suppress(Invalid):
        check_schema(schema)
