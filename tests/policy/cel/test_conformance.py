"""The conformance tests of the CEL specification pass, except a short list with a reason for each."""

import base64
import json
import re
from typing import Any

import pytest

from policy import cel
from policy.cel import types
from policy.cel.environment import Environment, default
from policy.cel.times import parse_duration
from policy.cel.types import Type
from policy.cel.values import KEYS, TypeValue, UInt, equal, name_of
from tests.celspec.assets import read_cases
from tests.support import required_programs

pytestmark = pytest.mark.soak

MAPPED = "Kubernetes refuses an IPv4-mapped IPv6 address"
EXCEPTIONS = {
    "network_ext/ipv4/ipv4_equals_ipv6": MAPPED,
    "network_ext/ipv4/ipv4_not_equals_ipv6": MAPPED,
    "lists_ext/range/negative_error": "the cel-go of Kubernetes returns an empty list",
    "timestamps/duration_converters/get_milliseconds": "the cel-go of Kubernetes converts the whole duration",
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

    assert len(cases) > 1700
    assert {name: failure for name, failure in failures.items() if name not in EXCEPTIONS} == {}
    assert failures.keys() == EXCEPTIONS.keys()
