"""Finding the parameters that affect a field, by rendering the Template with other values."""

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Family
from copyhold.manager.cli.explain.influence import others, with_parameter
from copyhold.policy.kube.goscalars import is_bool, is_float
from tests.support.instances import template

VALUES = st.recursive(
    st.text(max_size=5) | st.integers(-5, 5).map(str) | st.sampled_from(["true", "false", "1", "0", "1.5", "1e3", "inf"]),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text("ab", min_size=1), inner, max_size=2),
    max_leaves=4,
)


@given(VALUES)
def test_probe_value_differs_and_has_the_same_shape(value: Any) -> None:
    found = list(others(value))
    assert found
    assert type(found[0]) is type(value)
    assert found[0] != value


@pytest.mark.parametrize(
    ("value", "tried"),
    [
        (["a", "1"], [["ax", "2"], ["a", "1", "2"]]),
        ([], [["other"]]),
        ({"a": "1"}, [{"a": "2"}, {"ax": "1"}]),
        ({}, [{"other": "other"}]),
    ],
)
def test_probe_values_change_and_add_items(value: Any, tried: list[Any]) -> None:
    assert list(others(value)) == tried


@pytest.mark.parametrize("number", ["0", "8080", "1.5", "-3", "1e3"])
def test_probe_value_for_a_number_is_a_number(number: str) -> None:
    assert is_float(next(others(number)))


@pytest.mark.parametrize("word", ["true", "false", "True", "f"])
def test_boolean_is_inverted(word: str) -> None:
    assert is_bool(next(others(word)))


def test_probe_ignores_the_validation_of_the_parameter() -> None:
    asking = [{"name": "CPU", "value": "1", "validation": "^1$", "required": True}, {"name": "OTHER", "value": "x"}]
    found = with_parameter(template(parameters=asking), Family.V1, "CPU", "2")
    assert found["parameters"] == [{"name": "CPU", "value": "2"}, {"name": "OTHER", "value": "x"}]
    assert found["resources"] == template()["resources"]


@pytest.mark.parametrize(("value", "type_"), [(["a"], "array"), ({"a": 1}, "object")])
def test_v2_template_accepts_lists_and_maps_as_probe_values(value: Any, type_: str) -> None:
    spec = {"parameters": [{"name": "a", "disableOverride": True, "type": "string"}], "gotemplate": "x"}
    found = with_parameter({"spec": spec}, Family.V2, "a", value)
    assert found["spec"]["parameters"] == [{"name": "a", "type": type_, "value": json.dumps(value)}]
    assert found["spec"]["gotemplate"] == "x"
