"""Validates, defaults and converts the parameters of a v2 Template. Templates see scalars as strings; lists and maps are kept.

`check` rejects unknown, duplicate, locked, missing and mistyped parameters before any source is read. `resolve` runs afterwards.
"""

from collections.abc import Mapping, Sequence
from typing import Any

import orjson

from copyhold.apis.intent import KeyRef, ObjectRef
from copyhold.apis.intent import ParameterValue as Given
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2status import FallbackReason
from copyhold.apis.stakater.v2template import Parameter as Declared
from copyhold.apis.stakater.v2template import ParameterType
from copyhold.apis.stakater.value import text
from copyhold.policy.kube.goscalars import is_bool, is_float
from copyhold.policy.stakater.v2sources import fallback_reason, place

EMPTY: Mapping[ParameterType | None, Any] = {ParameterType.ARRAY: [], ParameterType.OBJECT: {}}
"""The value of an unset parameter, by type. For any other type it is an empty string."""

_MAX_VALUE_LENGTH = 64  # in a message


def check(declared: Sequence[Declared], given: Sequence[Given], template: str) -> None:
    """Raise Invalid for a wrong override or default. `template` is the Template's name in messages."""
    known = {one.name: one for one in declared}
    seen: set[str] = set()
    for one in given:
        if one.name not in known:
            raise _invalid(f'parameter "{one.name}" is not declared by Template {template}: correct its name, or remove it')
        if one.name in seen:
            raise _invalid(f'parameter "{one.name}" is given twice: keep only one of them in spec.parameters')
        seen.add(one.name)
        if known[one.name].disable_override:
            raise Invalid(Reason.OVERRIDE_NOT_ALLOWED, f'parameter "{one.name}" cannot be overridden by this instance')
    for parameter in declared:
        if parameter.required and parameter.name not in seen:
            raise _invalid(f'parameter "{parameter.name}" is required by Template {template}: set it in spec.parameters')
    check_literals(declared)
    for one in given:
        if one.value is not None:
            convert(known[one.name], one.value)


def check_literals(declared: Sequence[Declared]) -> None:
    """Raise Invalid if a default does not have its declared type."""
    literals([one for one in declared if one.value is not None])


def literals(declared: Sequence[Declared]) -> dict[str, Any]:
    """The value of each parameter without any overrides. Raises Invalid."""
    return resolve(declared, (), {})


def resolve(declared: Sequence[Declared], given: Sequence[Given], read: Mapping[str, Any]) -> dict[str, Any]:
    """The value of each declared parameter.

    `read` has the value of each parameter with a source, or the Problem of reading it. Raises that Problem unless a default
    replaces it, and Invalid for a value of another type.
    """
    overrides = {one.name: one for one in given}
    return {one.name: _value(one, overrides.get(one.name), read) for one in declared}


def fallback(override: Given, read: Mapping[str, Any]) -> FallbackReason | None:
    """Why a parameter gets its `defaultValue`, or None if it does not. An empty default counts as none."""
    found = read.get(override.name)
    return fallback_reason(found) if isinstance(found, Problem) and override.default else None


def _value(parameter: Declared, override: Given | None, read: Mapping[str, Any]) -> Any:
    if override is None:
        return EMPTY.get(parameter.type, "") if parameter.value is None else convert(parameter, parameter.value)
    if override.source is None:
        return convert(parameter, override.value or "")
    found = read[override.name]
    if not isinstance(found, Problem):
        return convert(parameter, found, override.source)
    if fallback(override, read) is None:
        raise found.reworded(f"{found} (an empty defaultValue is not used)") if override.default == "" else found
    return convert(parameter, override.default)


def convert(parameter: Declared, value: Any, source: KeyRef | ObjectRef | None = None) -> Any:
    """Convert a value for use in templates.

    A number must be valid for Go's ParseFloat, and a bool for its ParseBool. An array or an object may also be a JSON string.
    Raises Invalid, which quotes only literal values, because a value from a source may be secret.
    """
    expected = parameter.type
    match value:
        case list() | dict():
            if expected not in _COMPOSITE or (
                expected is not None and isinstance(value, dict) != (expected is ParameterType.OBJECT)
            ):
                raise _mismatch(parameter, "a map" if isinstance(value, dict) else "a list", source)
            return value
        case str():
            written = value
        case _:
            written = text(value) or ""
    if expected in (ParameterType.ARRAY, ParameterType.OBJECT):
        return _parse_composite(parameter, written, source)
    if (expected is ParameterType.NUMBER and not is_float(written)) or (expected is ParameterType.BOOL and not is_bool(written)):
        raise _mismatch(parameter, _quote_literal(written, source), source)
    return written


_COMPOSITE = (None, ParameterType.ARRAY, ParameterType.OBJECT)


def _parse_composite(parameter: Declared, written: str, source: KeyRef | ObjectRef | None) -> Any:
    try:
        value = orjson.loads(written)
    except orjson.JSONDecodeError:
        value = None
    if not isinstance(value, dict if parameter.type is ParameterType.OBJECT else list):
        raise _mismatch(parameter, _quote_literal(written, source), source)
    return value


def _quote_literal(written: str, source: KeyRef | ObjectRef | None) -> str:
    if source is not None:
        return "another value"
    return f'"{written}"' if len(written) <= _MAX_VALUE_LENGTH else f'"{written[:_MAX_VALUE_LENGTH]}" ...'


def _mismatch(parameter: Declared, got: str, source: KeyRef | ObjectRef | None) -> Invalid:
    where = "" if source is None else f" from {place(source)}"
    return _invalid(f'parameter "{parameter.name}" type mismatch: expected {parameter.type}, got {got}{where}')


def _invalid(message: str) -> Invalid:
    return Invalid(Reason.INVALID_PARAMETER, message)
