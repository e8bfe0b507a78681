"""The parameters of a v2 Template: overrides, types, and the values that templates get."""

import json
from typing import Any

import pytest
from hypothesis import given as for_all
from hypothesis import strategies as st

from copyhold.apis.intent import KeyRef, ObjectRef
from copyhold.apis.intent import ParameterValue as Given
from copyhold.apis.problems import Blocked, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import Parameter, ParameterType
from copyhold.policy.stakater.v2parameters import check, convert, literals, resolve

SECRET = KeyRef("Secret", "db", "password", "team-a")
ALL = ObjectRef("v1", "ConfigMap", ".items[*].metadata.name")
MISSING = Blocked(Reason.PARAMETER_RESOLUTION_FAILED, "the object is not there")


def declared(name: str = "replicas", **fields: Any) -> Parameter:
    """A parameter as a Template declares it."""
    return Parameter.model_validate({"name": name, **fields})


def value(parameter: Parameter, override: Given | None = None, read: Any = None) -> Any:
    """The resolved value of one parameter."""
    given = [override] if override else []
    return resolve([parameter], given, {parameter.name: read})[parameter.name]


@pytest.mark.parametrize(
    ("parameter", "given", "reason", "message"),
    [
        pytest.param(
            declared(),
            [Given("replicas", "1"), Given("reps", "1")],
            Reason.INVALID_PARAMETER,
            'parameter "reps" is not declared by Template foo/app: correct its name, or remove it',
            id="unknown",
        ),
        pytest.param(
            declared(),
            [Given("replicas", "1"), Given("replicas", "2")],
            Reason.INVALID_PARAMETER,
            'parameter "replicas" is given twice: keep only one of them in spec.parameters',
            id="twice",
        ),
        pytest.param(
            declared("imageRegistry", value="ghcr.io", disableOverride=True),
            [Given("imageRegistry", "evil.io")],
            Reason.OVERRIDE_NOT_ALLOWED,
            'parameter "imageRegistry" cannot be overridden by this instance',
            id="locked",
        ),
        pytest.param(
            declared(required=True, value="2"),
            [],
            Reason.INVALID_PARAMETER,
            'parameter "replicas" is required by Template foo/app: set it in spec.parameters',
            id="required, although there is a default",
        ),
        pytest.param(
            declared(type="number"),
            [Given("replicas", "two")],
            Reason.INVALID_PARAMETER,
            'parameter "replicas" type mismatch: expected number, got "two"',
            id="an override of another type",
        ),
        pytest.param(
            declared(type="bool", value="yes"),
            [Given("replicas", "true")],
            Reason.INVALID_PARAMETER,
            'parameter "replicas" type mismatch: expected bool, got "yes"',
            id="a default of another type, although it is overridden",
        ),
        pytest.param(
            declared(type="array"),
            [Given("replicas", "x" * 100)],
            Reason.INVALID_PARAMETER,
            f'parameter "replicas" type mismatch: expected array, got "{"x" * 64}" ...',
            id="a long text",
        ),
    ],
)
def test_spec_errors_are_reported_before_any_source_is_read(
    parameter: Parameter, given: list[Given], reason: Reason, message: str
) -> None:
    """The reasons and messages are those in Template Operator's documentation."""
    with pytest.raises(Invalid) as caught:
        check([parameter], given, "foo/app")
    assert (caught.value.reason, str(caught.value)) == (reason, message)


@pytest.mark.parametrize(
    "given", [[], [Given("replicas", "3")], [Given("replicas", source=SECRET)], [Given("replicas", source=SECRET, default="two")]]
)
def test_values_from_sources_and_defaults_are_not_validated_in_advance(given: list[Given]) -> None:
    check([declared(type="number", value=2)], given, "foo/app")


@pytest.mark.parametrize(
    ("parameter", "override", "read", "expected"),
    [
        pytest.param(declared(value="2"), None, None, "2", id="the Template's literal"),
        pytest.param(declared(value=2), None, None, "2", id="a literal without quotes is text too"),
        pytest.param(declared(value=True), None, None, "true", id="true"),
        pytest.param(declared(value="2"), Given("replicas", "3"), None, "3", id="the override wins"),
        pytest.param(declared(value="2"), Given("replicas", ""), None, "", id="an empty override wins"),
        pytest.param(declared(), None, None, "", id="unset"),
        pytest.param(declared(type="number"), None, None, "", id="an unset number"),
        pytest.param(declared(type="array"), None, None, [], id="an unset list"),
        pytest.param(declared(type="object"), None, None, {}, id="an unset map"),
        pytest.param(declared(type="array", value='["a", 1]'), None, None, ["a", 1], id="a list in JSON"),
        pytest.param(declared(type="object"), Given("replicas", '{"a": []}'), None, {"a": []}, id="a map in JSON"),
        pytest.param(declared(type="string", value='["a"]'), None, None, '["a"]', id="a text that looks like a list"),
        pytest.param(declared(), Given("replicas", source=SECRET), "p", "p", id="a value from a source"),
        pytest.param(declared(), Given("replicas", source=SECRET, default="d"), "", "", id="an empty value from a source"),
        pytest.param(declared(), Given("replicas", source=SECRET, default="d"), MISSING, "d", id="a missing source"),
        pytest.param(declared(type="number"), Given("replicas", source=ALL), 3, "3", id="a number from a source is text"),
        pytest.param(declared(), Given("replicas", source=ALL), False, "false", id="a boolean from a source is text"),
        pytest.param(declared(), Given("replicas", source=ALL), ["a"], ["a"], id="a list without a declared type"),
        pytest.param(declared(type="array"), Given("replicas", source=ALL), ["a"], ["a"], id="a list of type array"),
        pytest.param(declared(type="object"), Given("replicas", source=ALL), {"a": 1}, {"a": 1}, id="a map of type object"),
        pytest.param(declared(type="array"), Given("replicas", source=SECRET), "[1]", [1], id="a list in a key"),
    ],
)
def test_templates_see_text_lists_and_maps(parameter: Parameter, override: Given | None, read: Any, expected: Any) -> None:
    assert value(parameter, override, read) == expected


@pytest.mark.parametrize(
    ("type_", "read", "got"),
    [
        ("string", ["a"], "a list from .items[*].metadata.name of the list of ConfigMap"),
        ("number", {"a": 1}, "a map from .items[*].metadata.name of the list of ConfigMap"),
        ("object", ["a"], "a list from .items[*].metadata.name of the list of ConfigMap"),
        ("array", {}, "a map from .items[*].metadata.name of the list of ConfigMap"),
    ],
)
def test_list_or_map_is_refused_for_a_scalar_parameter(type_: str, read: Any, got: str) -> None:
    with pytest.raises(Invalid, match="type mismatch") as caught:
        value(declared(type=type_), Given("replicas", source=ALL), read)
    assert str(caught.value) == f'parameter "replicas" type mismatch: expected {type_}, got {got}'


def test_value_from_a_source_is_never_quoted() -> None:
    with pytest.raises(Invalid) as caught:
        value(declared(type="number"), Given("replicas", source=SECRET), "swordfish")
    assert str(caught.value) == (
        'parameter "replicas" type mismatch: expected number, got another value from key password of Secret team-a/db'
    )


def test_default_must_have_the_declared_type() -> None:
    with pytest.raises(Invalid, match='expected number, got "two"'):
        value(declared(type="number"), Given("replicas", source=SECRET, default="two"), MISSING)


@pytest.mark.parametrize("problem", [MISSING, Unavailable("the server is busy", reason=Reason.PARAMETER_RESOLUTION_FAILED)])
def test_unreadable_source_fails_without_a_default(problem: Problem) -> None:
    with pytest.raises(type(problem)) as caught:
        value(declared(value="2"), Given("replicas", source=SECRET), problem)
    assert caught.value is problem


def test_default_is_not_used_during_a_server_outage() -> None:
    """An outage would switch the targets to the default and back."""
    with pytest.raises(Unavailable):
        value(declared(), Given("replicas", source=SECRET, default="d"), Unavailable("busy"))


def test_empty_default_is_not_used() -> None:
    with pytest.raises(Blocked, match=r"is not there \(an empty defaultValue is not used\)"):
        value(declared(), Given("replicas", source=SECRET, default=""), MISSING)


@pytest.mark.parametrize(
    ("kind", "default"),
    [("array", ["a", 1]), ("array", []), ("object", {"a": {"b": [True]}}), ("object", {}), (None, ["a"]), (None, {"a": "b"})],
)
def test_default_of_a_template_can_be_a_list_or_a_map(kind: str | None, default: Any) -> None:
    assert value(declared(type=kind, value=default)) == default


@pytest.mark.parametrize(("kind", "default", "got"), [("string", ["a"], "list"), ("object", [], "list"), ("array", {}, "map")])
def test_list_or_map_must_have_the_declared_type(kind: str, default: Any, got: str) -> None:
    with pytest.raises(Invalid, match=f"expected {kind}, got a {got}"):
        check([declared(type=kind, value=default)], [Given("replicas", source=ALL)], "foo/app")


def test_dry_run_uses_the_literal_values_of_the_template() -> None:
    assert literals([declared(value=2), declared("hosts", type="array", value="[]")]) == {"replicas": "2", "hosts": []}


@for_all(st.lists(st.integers() | st.text() | st.booleans() | st.none()) | st.dictionaries(st.text(), st.integers(0, 1000)))
def test_json_list_or_map_is_parsed(found: Any) -> None:
    kind = ParameterType.ARRAY if isinstance(found, list) else ParameterType.OBJECT
    whole = json.dumps(found, ensure_ascii=True)
    try:
        assert convert(declared(type=kind), whole) == json.loads(whole)
    except Invalid:
        # A lone surrogate or a number of more than 64 bits, which no manifest can contain.
        assert any(isinstance(one, int) and not -(1 << 63) <= one < 1 << 64 for one in found)
