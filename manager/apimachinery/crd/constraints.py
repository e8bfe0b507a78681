"""Validates a value against the types and constraints of a schema, in kube-openapi's order and with its messages.

Some of those messages are odd: a path starts with a dot, an error names no field, or a format appears in place of a type. They
are kept because clients see them. As in that library, `anyOf` and `oneOf` report the branch in which most checks passed.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.crd import formats
from copyhold.manager.apimachinery.crd.correlation import Correlation, same
from copyhold.manager.apimachinery.crd.quick import fits
from copyhold.manager.apimachinery.meta.causes import (
    NOWHERE,
    general,
    invalid,
    not_supported,
    quote,
    required,
    to_json,
    too_long,
    too_many,
    type_invalid,
)
from copyhold.manager.apimachinery.meta.schema import Schema
from copyhold.manager.apimachinery.meta.status import Cause
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.regex import pattern

INT32 = 2**31 - 1
INT64 = 2**63 - 1
_INTEGER_FORMATS = ("int32", "int64")
_NUMBER_FORMATS = ("float", "double")
_GREATEST_FLOAT32 = 3.4028234663852886e38


@dataclass(slots=True)
class _Result:
    """The result of a check: the causes by message, because kube-openapi reports each once, and the number of passed checks."""

    causes: dict[str, Cause] = field(default_factory=dict)
    passed: int = 0

    def add(self, said: str, cause: Cause) -> None:
        self.causes.setdefault(said, cause)

    def take(self, other: _Result) -> None:
        for said, cause in other.causes.items():
            self.causes.setdefault(said, cause)
        self.passed += other.passed


@value_class
class _Place:
    """The position of a value: its name as kube-openapi builds it, the base path, and its old value if there is one.

    Below `allOf`, `anyOf`, `oneOf` and `not` there is no old value, so ratcheting does not apply. `counted` is set below `anyOf`
    and `oneOf`, where the number of passed checks matters.
    """

    name: str
    base: str
    known: Correlation | None
    counted: bool = False

    @property
    def field(self) -> str:
        """The field path for a cause."""
        below = self.name.removeprefix(".")
        if not below:
            return self.base or NOWHERE
        return f"{self.base}.{below}" if self.base else below

    def property(self, name: str) -> _Place:
        known = self.known.key(name) if self.known and not self._type_meta(name) else None
        return replace(self, name=f"{self.name}.{name}" if self.name else name, known=known)

    def entry(self, name: str) -> _Place:
        return replace(self, name=f"{self.name}.{name}", known=self.known.key(name) if self.known else None)

    def item(self, place: int) -> _Place:
        return replace(self, name=f"{self.name}[{place}]", known=self.known.index(place) if self.known else None)

    def _type_meta(self, name: str) -> bool:
        # Both objects were converted to this version, so a change of these fields is not visible.
        return not self.name and name in ("apiVersion", "kind")


def check(schema: Schema, value: Any, known: Correlation | None = None, *, base: str = "") -> list[Cause]:
    """Validate the value. Errors in parts that are unchanged since `known.old` are ignored (ratcheting)."""
    if fits(schema)(value):
        return []
    return list(_check_with_ratcheting(schema, value, _Place("", base, known)).causes.values())


def check_closely(schema: Schema, value: Any) -> list[Cause]:
    """Validate the value without the fast path for valid values."""
    return list(_check_with_ratcheting(schema, value, _Place("", "", None, counted=True)).causes.values())


def _check_with_ratcheting(schema: Schema, value: Any, place: _Place) -> _Result:
    if not place.counted and value is not None and fits(schema)(value):
        return _Result()
    found = _check(schema, value, place)
    if found.causes and place.known is not None and place.known.unchanged():
        return _Result(passed=found.passed)
    return found


def _check(schema: Schema, value: Any, place: _Place) -> _Result:
    found = _Result()
    if value is None:
        _type(schema, value, place, found)
        _enum(schema, value, place, found)
        return found
    for validator in _CHAIN:
        if validator(schema, value, place, found):
            found.passed += 1
    found.passed += 1
    return found


def _types(schema: Schema) -> tuple[str, ...]:
    if schema.int_or_string:
        return ("integer", "string")
    return (schema.type,) if schema.type else ()


def _format(schema: Schema) -> str:
    """Return the schema's format if it applies to the schema's type, and otherwise ""."""
    given = schema.format
    match _types(schema):
        case () | ("string",) | (_, _):
            return given if formats.known(given) else ""
        case ("integer",):
            return given if given in _INTEGER_FORMATS else ""
        case ("number",):
            return given if given in _NUMBER_FORMATS else ""
    return ""


def _kind(value: Any) -> tuple[str, str]:
    """Return the JSON type of a value, and the format of its Go type."""
    match value:
        case bool():
            return "boolean", ""
        case str():
            return "string", ""
        case int():
            return "integer", "int64"
        case float():
            return "number", "float64"
        case list():
            return "array", ""
    return "object", ""


def _is_whole(value: Any) -> bool:
    """Return True for a float that JSON treats as an integer."""
    return isinstance(value, float) and value.is_integer() and abs(value) <= 2**53 - 1


def _type(schema: Schema, value: Any, place: _Place, found: _Result) -> bool:
    types, wanted = _types(schema), _format(schema)
    if not types and not wanted:
        return False
    if value is None:
        if types and not schema.nullable:
            _wrong_type(place, ",".join(types), "null", found)
        return True
    kind, own = _kind(value)
    fits = kind in types or (_is_whole(value) and "integer" in types) or (kind == "integer" and "number" in types)
    numeric = "number" in types or "integer" in types
    if kind not in ("string", "array") and wanted and not (fits or own == wanted):
        _wrong_type(place, wanted, own, found)
    elif not numeric and wanted and kind in ("string", "array"):
        found.passed += 1  # the format check decides for a string, and a list is not checked
    elif fits:
        found.passed += 1
    else:
        _wrong_type(place, ",".join(types), kind, found)
    return True


def _wrong_type(place: _Place, wanted: str, kind: str, found: _Result) -> None:
    said = f"{place.name} in body must be of type {wanted}: {quote(kind)}"
    found.add(said, type_invalid(place.field, kind, said))


def _junctors(schema: Schema, value: Any, place: _Place, found: _Result) -> bool:
    limits = schema.constraints
    if "anyOf" in limits:
        _any_of(limits["anyOf"], value, place, found)
    if "oneOf" in limits:
        _one_of(limits["oneOf"], value, place, found)
    if "allOf" in limits:
        _all_of(limits["allOf"], value, place, found)
    if "not" in limits and not _check(limits["not"], value, replace(place, known=None)).causes:
        _add_without_field(f"{quote(place.name)} must not validate the schema (not)", place, found)
    found.passed += 1
    return True


def _add_without_field(said: str, place: _Place, found: _Result) -> None:
    """Add an error that names no field."""
    found.add(said, invalid(place.base or NOWHERE, "", said))


def _any_of(choices: tuple[Schema, ...], value: Any, place: _Place, found: _Result) -> None:
    failed: list[_Result] = []
    for choice in choices:
        tried = _check(choice, value, replace(place, known=None, counted=True))
        if not tried.causes:
            found.take(tried)
            return
        failed.append(tried)
    _add_without_field(f"{quote(place.name)} must validate at least one schema (anyOf)", place, found)
    found.take(max(failed, key=lambda each: each.passed))


def _one_of(choices: tuple[Schema, ...], value: Any, place: _Place, found: _Result) -> None:
    tried = [_check(choice, value, replace(place, known=None, counted=True)) for choice in choices]
    fitting = [each for each in tried if not each.causes]
    if len(fitting) == 1:
        found.take(fitting[0])
        return
    why = f"Found {len(fitting)} valid alternatives" if fitting else "Found none valid"
    _add_without_field(f"{quote(place.name)} must validate one and only one schema (oneOf). {why}", place, found)
    if not fitting:
        found.take(max(tried, key=lambda each: each.passed))


def _all_of(choices: tuple[Schema, ...], value: Any, place: _Place, found: _Result) -> None:
    tried = [_check(choice, value, replace(place, known=None)) for choice in choices]
    for each in tried:
        found.take(each)
    valid = sum(not each.causes for each in tried)
    if valid != len(tried):
        _add_without_field(
            f"{quote(place.name)} must validate all the schemas (allOf){'' if valid else '. None validated'}", place, found
        )


def _string(schema: Schema, value: Any, place: _Place, found: _Result) -> bool:
    if not isinstance(value, str):
        return False
    limits = schema.constraints
    most, least, shape = limits.get("maxLength"), limits.get("minLength"), limits.get("pattern")
    if most is not None and len(value) > most:
        found.add(f"{place.name} in body should be at most {most} chars long", too_long(place.field, most))
    elif least is not None and len(value) < least:
        _add_invalid(f"{place.name} in body should be at least {least} chars long", value, place, found)
    elif shape:
        _pattern(shape, value, place, found)
    return True


def _pattern(shape: str, value: str, place: _Place, found: _Result) -> None:
    try:
        fits = pattern(shape).search(value) is not None
    except CelError as error:
        shape, fits = f"{shape}, but pattern is invalid: {error}", False
    if not fits:
        _add_invalid(f"{place.name} in body should match '{shape}'", value, place, found)


def _add_invalid(said: str, value: Any, place: _Place, found: _Result) -> None:
    found.add(said, invalid(place.field, value, said))


def _string_format(schema: Schema, value: Any, place: _Place, found: _Result) -> bool:
    wanted = _format(schema)
    if not isinstance(value, str) or not formats.known(wanted):
        return False
    if not formats.fits(wanted, value):
        said = f"{place.name} in body must be of type {wanted}: {quote(value)}"
        found.add(said, type_invalid(place.field, value, said))
    return True


def _number(schema: Schema, value: Any, place: _Place, found: _Result) -> bool:
    if isinstance(value, bool) or not isinstance(value, int | float):
        return False
    types = _types(schema)
    # int-or-string has two types, and the range of neither is checked.
    only = types[0] if len(types) == 1 and types[0] in ("integer", "number") else ""
    form = _format(schema) if only else ""
    _range(value, only, form, "Checked", place, found)
    for keyword, word, test in _LIMITS:
        if (limit := schema.constraints.get(keyword)) is not None:
            _range(float(limit), only, form, word, place, found)
            test(schema.constraints, value, limit, place, found)
    found.passed += 1
    return True


def _range(value: float, only: str, form: str, word: str, place: _Place, found: _Result) -> None:
    if only == "integer":
        bound = INT32 if form == "int32" else INT64
        # Limits are floats, and the largest int64 rounds up by one as a float.
        fits = float(value).is_integer() and -bound - 1 <= value <= bound
    else:
        fits = form != "float" or abs(value) <= _GREATEST_FLOAT32
    if not fits:
        shape = f"with format {form} in " if form else "(default format) in "
        _add_without_field(f"{word} value must be of type {only or 'number'} {shape}{place.name}", place, found)


def _format_number(value: float) -> str:
    return general(value) if isinstance(value, float) else str(value)


def _multiple(_: Mapping[str, Any], value: float, factor: float, place: _Place, found: _Result) -> None:
    exact = int(factor) if isinstance(value, int) else float(factor)
    if exact <= 0:  # a fractional factor is truncated for an integer
        _add_invalid(
            f"factor MultipleOf declared for {place.name} must be positive: {_format_number(exact)}", exact, place, found
        )
    elif value % exact != 0 if isinstance(value, int) else not (value / exact).is_integer():
        _add_invalid(f"{place.name} in body should be a multiple of {_format_number(exact)}", value, place, found)


def _maximum(limits: Mapping[str, Any], value: float, most: float, place: _Place, found: _Result) -> None:
    bound, exclusive = _bound(value, most), bool(limits.get("exclusiveMaximum"))
    if value > bound or (exclusive and value == bound):
        _add_invalid(
            f"{place.name} in body should be less than {'' if exclusive else 'or equal to '}{_format_number(bound)}",
            value,
            place,
            found,
        )


def _minimum(limits: Mapping[str, Any], value: float, least: float, place: _Place, found: _Result) -> None:
    bound, exclusive = _bound(value, least), bool(limits.get("exclusiveMinimum"))
    if value < bound or (exclusive and value == bound):
        said = f"{place.name} in body should be greater than {'' if exclusive else 'or equal to '}{_format_number(bound)}"
        _add_invalid(said, value, place, found)


def _bound(value: float, limit: float) -> float:
    """Return the limit for the comparison. It is truncated if the value is an integer."""
    return int(limit) if isinstance(value, int) else float(limit)


type _Limit = Callable[[Mapping[str, Any], float, float, _Place, _Result], None]

_LIMITS: tuple[tuple[str, str, _Limit], ...] = (
    ("multipleOf", "MultipleOf", _multiple),
    ("minimum", "Minimum boundary", _minimum),
    ("maximum", "Maximum boundary", _maximum),
)


def _array(schema: Schema, value: Any, place: _Place, found: _Result) -> bool:
    if not isinstance(value, list):
        return False
    if schema.items is not None:
        for index, item in enumerate(value):
            found.take(_check_with_ratcheting(schema.items, item, place.item(index)))
    limits, size = schema.constraints, len(value)
    least, most = limits.get("minItems"), limits.get("maxItems")
    if least is not None and size < least:
        _add_invalid(f"{place.name} in body should have at least {least} items", size, place, found)
    if most is not None and size > most:
        found.add(f"{place.name} in body should have at most {most} items", too_many(place.field, size, most))
    if limits.get("uniqueItems") and any(same(item, other) for at, item in enumerate(value) for other in value[:at]):
        _add_invalid(f"{place.name} in body shouldn't contain duplicates", "", place, found)
    found.passed += 1
    return True


def _enum(schema: Schema, value: Any, place: _Place, found: _Result) -> bool:
    choices = schema.constraints.get("enum")
    if choices and not any(_equals_choice(value, choice) for choice in choices):
        shown = [choice if isinstance(choice, str) else to_json(choice) for choice in choices]
        found.add(f"{place.name} in body should be one of {shown}", not_supported(place.field, value, shown))
    return True


def _equals_choice(value: Any, choice: Any) -> bool:
    if value is None or isinstance(value, bool) or isinstance(choice, bool):
        return value is not None and same(value, choice)
    if isinstance(value, float) and isinstance(choice, int):
        return int(value) == choice  # Go converts before it compares
    if isinstance(value, int) and isinstance(choice, float):
        return float(value) == choice
    return same(value, choice)


def _object(schema: Schema, value: Any, place: _Place, found: _Result) -> bool:
    if not isinstance(value, dict):
        return False
    limits, size = schema.constraints, len(value)
    least, most = limits.get("minProperties"), limits.get("maxProperties")
    if least is not None and size < least:
        _add_invalid(f"{place.name} in body should have at least {least} properties", size, place, found)
    if most is not None and size > most:
        found.add(f"{place.name} in body should have at most {most} properties", too_many(place.field, size, most))
    if schema.additional is not None:
        for name, below in value.items():
            if name not in schema.properties:
                found.take(_check_with_ratcheting(schema.additional, below, place.entry(name)))
    for name, child in schema.properties.items():
        if name in value and not child.reference:
            found.take(_check_with_ratcheting(child, value[name], place.property(name)))
    for name in schema.required:
        if name not in value:
            missing = _Place(f"{place.name}.{name}", place.base, None)
            found.add(f"{missing.name} in body is required", required(missing.field))
    return True


type _Validator = Callable[[Schema, Any, _Place, _Result], bool]

_CHAIN: tuple[_Validator, ...] = (_type, _junctors, _string, _string_format, _number, _array, _enum, _object)
