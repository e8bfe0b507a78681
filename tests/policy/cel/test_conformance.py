"""The conformance tests of the CEL specification pass, except those that are listed with a reason."""

import base64
import json
import re
from typing import Any

import pytest

from copyhold.policy import cel
from copyhold.policy.cel import types
from copyhold.policy.cel.environment import Environment, default
from copyhold.policy.cel.times import parse_duration
from copyhold.policy.cel.types import Type
from copyhold.policy.cel.values import KEYS, TypeValue, UInt, equal, name_of
from tests.celspec.assets import read_cases
from tests.support import required_programs

pytestmark = pytest.mark.soak

UNORDERED = "the cel-go of Kubernetes also fails to order NaN"
TOO_LONG = "a duration is at most 292 years, as in the cel-go of Kubernetes"
NO_DECAY = "the cel-go of Kubernetes also deduces the type of one operand instead of type(dyn)"
EXCEPTIONS = {
    **{
        f"comparisons/{operator}_literal/not_{operator}_{operands}": UNORDERED
        for operator in ("lt", "lte", "gt", "gte")
        for operands in (
            "double_nan",
            "double_nan_left",
            "double_nan_right",
            "dyn_double_nan_int",
            "dyn_double_nan_uint",
            "dyn_int_double_nan",
            "dyn_uint_double_nan",
        )
    },
    "lists_ext/range/negative_error": "released conditions may rely on the empty list",
    "timestamps/duration_converters/get_milliseconds": "the cel-go of Kubernetes converts the whole duration",
    "timestamps/duration_conversions/from_string_max": TOO_LONG,
    "timestamps/duration_conversions/from_string_min": TOO_LONG,
    "timestamps/duration_conversions/toString_duration_max": TOO_LONG,
    "timestamps/duration_conversions/toString_duration_min": TOO_LONG,
    "timestamps/timestamp_arithmetic/add_duration_to_duration_max": TOO_LONG,
    "timestamps/timestamp_arithmetic/add_max_duration_to_min_time": TOO_LONG,
    "timestamps/timestamp_arithmetic/subtract_duration_from_duration_min": TOO_LONG,
    "timestamps/timestamp_arithmetic/subtract_max_duration_from_max_time": TOO_LONG,
    "timestamps/timestamp_range/sub_time_duration_over": TOO_LONG,
    "timestamps/timestamp_range/sub_time_duration_under": TOO_LONG,
    "type_deductions/type_decay/type_free_param_list_concat": NO_DECAY,
    "type_deductions/type_decay/type_free_param_list_decay": NO_DECAY,
    "type_deductions/type_decay/type_free_param_list_decay_order_independent": NO_DECAY,
    "type_deductions/type_decay/type_list_decay": NO_DECAY,
    "type_deductions/type_decay/type_nested_list_decay": NO_DECAY,
    "type_deductions/type_decay/type_ternary_decay": NO_DECAY,
}

UNSUPPORTED = re.compile(
    r"""
    TestAllTypes | cel\.expr\.conformance | google\.protobuf(?!\.(Duration|Timestamp)")  # protobuf messages and enums
    | "function":  # a function that the test declares
    | cel\.(block|index|iterVar|accuVar)  # only an optimizer writes these
    """,
    re.VERBOSE,
)


def _type(written: dict[str, Any]) -> Type:
    [(kind, detail)] = written.items()
    match kind:
        case "primitive":
            return types.parse(detail.lower().removesuffix("64"))
        case "messageType":
            return types.parse(detail.removeprefix("google.protobuf.").lower())
        case "listType":
            return Type("list", (_type(detail["elemType"]),))
        case "mapType":
            return Type("map", (_type(detail["keyType"]), _type(detail["valueType"])))
        case "abstractType":
            return Type(detail["name"], tuple(map(_type, detail["parameterTypes"])))
    return types.parse(kind)


def _value(written: dict[str, Any]) -> Any:
    [(kind, value)] = written.items()
    match kind:
        case "int64Value":
            return int(value)
        case "uint64Value":
            return UInt(int(value))
        case "doubleValue":
            return float(value)
        case "bytesValue":
            return base64.b64decode(value)
        case "listValue":
            return [_value(item) for item in value.get("values", ())]
        case "mapValue":
            return {_key(_value(entry["key"])): _value(entry["value"]) for entry in value.get("entries", ())}
        case "typeValue":
            return TypeValue(value)
        case "objectValue":
            return parse_duration(value["value"])
    return value


def _key(value: Any) -> Any:
    return KEYS[value] if isinstance(value, bool) else value


def _exact(found: Any, wanted: Any) -> bool:
    """Whether the values and their types are equal at every level. NaN equals NaN."""
    if name_of(found) != name_of(wanted):
        return False
    if isinstance(wanted, list):
        return len(found) == len(wanted) and all(map(_exact, found, wanted, strict=True))
    if isinstance(wanted, dict):
        return set(found) == set(wanted) and all(_exact(found[key], wanted[key]) for key in wanted)
    if isinstance(wanted, float) and wanted != wanted:
        return bool(found != found)
    return bool(equal(found, wanted, cel.Budget()))


def _failure(case: dict[str, Any]) -> str:
    """How the result differs from the expected one, or ""."""
    bindings = {name: _value(bound["value"]) for name, bound in case.get("bindings", {}).items()}
    declared = {each["name"]: _type(each["ident"]["type"]) for each in case.get("typeEnv", ())}
    environment = Environment(
        declared or dict.fromkeys(bindings, types.DYN),
        default(),
        container=case.get("container", ""),
        checked=not case.get("disableCheck"),
        strict=False,
    )
    must_fail = "evalError" in case or "anyEvalErrors" in case
    try:
        program = cel.prepare(case["expr"], environment)
        found = None if case.get("checkOnly") else program.value(bindings, cel.Budget())
    except cel.CelError as error:
        return "" if must_fail else f"fails: {error}"

    typed = case.get("typedResult", {})
    if typed and program.result_type != _type(typed["deducedType"]):
        return f"has the type {program.result_type}"
    if must_fail:
        return f"gives {found!r} instead of an error"
    wanted = _value(case.get("value") or typed.get("result") or {"boolValue": True})
    return "" if case.get("checkOnly") or _exact(found, wanted) else f"gives {found!r} instead of {wanted!r}"


def test_only_the_listed_conformance_cases_fail(pytestconfig: pytest.Config) -> None:
    by_name = required_programs.found(pytestconfig, read_cases)
    cases = [(name, case) for name, named in by_name.items() for case in named if not UNSUPPORTED.search(json.dumps(case))]
    failures = {name: f"{case['expr']} {failure}" for name, case in cases if (failure := _failure(case))}

    assert len(cases) > 2000
    assert {name: failure for name, failure in failures.items() if name not in EXCEPTIONS} == {}
    assert failures.keys() == EXCEPTIONS.keys()
