"""The values that an instance sets for the parameters of its Template."""

from typing import Any

import pytest

from copyhold.apis.intent import ParameterValue
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.template import Parameter as Declared
from copyhold.policy.stakater.parameters import resolve_values, unset

CPU = Declared(name="CPU", value="1")
REQUESTS = Declared(name="REQUESTS", value="0.5", validation="^[0-9.]+$")
IMAGE = Declared(name="IMAGE", required=True, value="nginx")
TEXT = Declared(name="TEXT")


def resolved(declared: list[Declared], **overrides: str | None) -> dict[str, str]:
    """The resolved values for these overrides, with the Template `limits`."""
    return resolve_values(declared, [ParameterValue(name, value) for name, value in overrides.items()], "limits")


@pytest.mark.parametrize(
    ("overrides", "expected"),
    [
        pytest.param({}, {"CPU": "1", "REQUESTS": "0.5"}, id="defaults"),
        pytest.param({"CPU": "1.5", "REQUESTS": "1"}, {"CPU": "1.5", "REQUESTS": "1"}, id="what is set wins"),
        pytest.param({"CPU": ""}, {"CPU": "", "REQUESTS": "0.5"}, id="an empty text is a value"),
        pytest.param({"CPU": None}, {"CPU": "1", "REQUESTS": "0.5"}, id="an entry without a value sets nothing"),
        pytest.param({"TEXT": "x"}, {"CPU": "1", "REQUESTS": "0.5", "TEXT": "x"}, id="without default"),
    ],
)
def test_value_of_the_instance_overrides_the_default(overrides: Any, expected: dict[str, str]) -> None:
    assert resolved([CPU, REQUESTS, TEXT], **overrides) == expected


@pytest.mark.parametrize(
    ("declared", "overrides", "said"),
    [
        pytest.param([CPU], {"CIDR_IP": "x"}, "^parameter CIDR_IP does not exist in template limits$", id="undeclared"),
        pytest.param([CPU], {"cpu": "x"}, "^parameter cpu does not exist", id="declared in another letter case"),
        pytest.param([IMAGE], {}, "parameter IMAGE is required by template limits: set it in spec.parameters", id="required"),
        pytest.param([IMAGE], {"IMAGE": None}, "parameter IMAGE is required", id="required, and an entry without a value"),
        pytest.param(
            [REQUESTS], {"REQUESTS": "abc"}, "the value of parameter REQUESTS does not match validation", id="validation"
        ),
        pytest.param([REQUESTS], {"REQUESTS": ""}, "does not match validation", id="an empty value is validated too"),
        pytest.param(
            [Declared(name="A", validation="(")],
            {"A": "x"},
            r"validation '\(' of parameter A in template limits: the regular expression is malformed .* correct it there",
            id="a malformed pattern is the Template's error",
        ),
        pytest.param([Declared(name="A", validation="(?=x)")], {"A": "x"}, "malformed", id="RE2 has no look-ahead"),
        pytest.param([CPU, Declared(name="CPU", value="2")], {}, "template limits declares parameter CPU twice", id="twice"),
        pytest.param([Declared(value="2")], {}, "a parameter without a name", id="without a name"),
    ],
)
def test_invalid_parameters_are_refused(declared: list[Declared], overrides: Any, said: str) -> None:
    with pytest.raises(Invalid, match=said) as caught:
        resolved(declared, **overrides)
    assert caught.value.reason == Reason.PARAMETERS_UNRESOLVED
    assert "abc" not in str(caught.value)


def test_pattern_is_not_anchored() -> None:
    loose = Declared(name="A", validation="b+")
    assert resolved([loose], A="abbc") == {"A": "abbc"}


def test_default_is_not_validated() -> None:
    """Authors combine an empty default with `^.+$` to ask for a value without `required`."""
    assert resolved([Declared(name="A", value="", validation="^.+$")]) == {"A": ""}


def test_one_parameter_set_twice_is_refused_unless_both_agree() -> None:
    one, other = ParameterValue("CPU", "1"), ParameterValue("CPU", "2")
    assert resolve_values([CPU], [one, one], "limits") == {"CPU": "1"}
    with pytest.raises(Invalid, match="parameter CPU is set twice"):
        resolve_values([CPU], [one, other], "limits")


def test_a_go_template_sees_an_empty_text_for_a_parameter_without_a_value() -> None:
    assert unset([CPU, TEXT], {"CPU": "1"}) == {"TEXT": ""}
