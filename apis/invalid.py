"""Formats a validation error as a message that gives the YAML path of each invalid field and how to fix it."""

from collections.abc import Callable, Mapping
from typing import Any, get_args

from pydantic import BaseModel, ValidationError
from pydantic_core import ErrorDetails

from copyhold.apis.patterns import DESCRIPTIONS
from copyhold.apis.suggest import did_you_mean

MAX_ERRORS = 10
"""Further errors are only counted, because the message must fit in a status condition."""
MAX_LENGTH = 240
"""The maximum length of one error in characters. It limits messages that quote an enum or a pattern."""

_PLURALS = {"Tuple": "entries", "List": "entries", "Dictionary": "keys"}


def explain(title: str, error: ValidationError, model: type[BaseModel] | None = None) -> str:
    """Return `<title>: <path>: <fix>; <path>: <fix>`, limited in length. Values are never shown, as they may be secret.

    With the `model` that was validated, the fix for an unknown field suggests a similar one, or its right place.
    """
    errors = _without_follow_on_errors(error.errors(include_url=False, include_input=False))
    lines = [_line(one, model) for one in errors[:MAX_ERRORS]]
    more = [f"and {len(errors) - MAX_ERRORS} more"] if len(errors) > MAX_ERRORS else []
    return f"{title}: " + "; ".join(lines + more)


def path(place: tuple[int | str, ...]) -> str:
    """`("spec", "resources", 0, "name")` -> `spec.resources[0].name`. A key with a dot or a slash is put in brackets."""
    return "".join(_step(part) for part in place).removeprefix(".")


def _without_follow_on_errors(errors: list[ErrorDetails]) -> list[ErrorDetails]:
    """Drop follow-on errors: pydantic also reports a list as too short when its entries are invalid."""
    places = [error["loc"] for error in errors]

    def follows(error: ErrorDetails) -> bool:
        depth = len(error["loc"])
        return error["type"] == "too_short" and any(len(place) > depth and place[:depth] == error["loc"] for place in places)

    return [error for error in errors if not follows(error)]


def _step(part: int | str) -> str:
    if isinstance(part, int) or "." in part or "/" in part:
        return f"[{part}]"
    return f".{part}"


def _fields(annotation: Any) -> dict[str, Any]:
    """The annotations of a model's fields by their YAML names. It looks through lists and optional values."""
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        return {field.alias or name: field.annotation for name, field in annotation.model_fields.items()}
    return {name: found for inner in get_args(annotation) for name, found in _fields(inner).items()}


def _fields_at(model: Any, place: tuple[int | str, ...]) -> dict[str, Any]:
    for step in place:
        model = model if isinstance(step, int) else _fields(model).get(step)
    return _fields(model)


def _field_correction(model: Any, place: tuple[int | str, ...]) -> str:
    """The remedy for a field that is misspelt, or that is at the wrong level of a spec. Otherwise ""."""
    name = str(place[-1])
    if similar := did_you_mean(name, _fields_at(model, place[:-1])):
        return similar
    if name == "name":  # too many things have a name
        return ""
    group = place[:3] if place[:2] == ("spec", "resources") else ("spec", "resources", 0)
    levels = (("spec",), group, (*group, "policy"))
    return next((f"move it to {path((*level, name))}" for level in levels if name in _fields_at(model, level)), "")


def _line(error: ErrorDetails, model: type[BaseModel] | None) -> str:
    text = _REMEDIES.get(error["type"], _pydantic_message)(error.get("ctx") or {}, error["msg"])
    if error["type"] == "extra_forbidden" and (correction := _field_correction(model, error["loc"])):
        text = f"unknown field: {correction}"
    line = f"{path(error['loc'])}: {text}"
    return line if len(line) <= MAX_LENGTH else line[: MAX_LENGTH - 1] + "…"


def _pydantic_message(_: Mapping[str, Any], message: str) -> str:
    return message[:1].lower() + message[1:]


def _fixed_text(text: str) -> Callable[[Mapping[str, Any], str], str]:
    return lambda ctx, _: text.format(**ctx)


def _size(word: str) -> Callable[[Mapping[str, Any], str], str]:
    def text(ctx: Mapping[str, Any], _: str) -> str:
        bound = ctx.get("min_length") if word == "at least" else ctx.get("max_length")
        return f"must have {word} {bound} {_PLURALS.get(ctx.get('field_type', ''), 'entries')}"

    return text


def _too_short(ctx: Mapping[str, Any], _: str) -> str:
    bound = ctx["min_length"]
    empty = "must not be empty: omit the field, or give it a value"
    return empty if bound == 1 else f"must have at least {bound} characters: lengthen it"


def _mismatch(ctx: Mapping[str, Any], _: str) -> str:
    if description := DESCRIPTIONS.get(ctx["pattern"]):
        return f"must match the format of this field: use {description}"
    return f"must match {ctx['pattern']}: correct it"


_REMEDIES: dict[str, Callable[[Mapping[str, Any], str], str]] = {
    "extra_forbidden": _fixed_text("unknown field: remove it, or correct its spelling"),
    "value_error": _fixed_text("{error}"),
    "missing": _fixed_text("required: add it"),
    "enum": _fixed_text("must be one of {expected}"),
    "literal_error": _fixed_text("must be one of {expected}"),
    "string_type": _fixed_text("must be a string: put it in quotes"),
    "bool_type": _fixed_text("must be true or false, without quotes"),
    "int_type": _fixed_text("must be a whole number, without quotes"),
    "dict_type": _fixed_text("must be a map of keys and values"),
    "model_type": _fixed_text("must be a map of fields"),
    "tuple_type": _fixed_text("must be a list: begin each entry with `- `"),
    "list_type": _fixed_text("must be a list: begin each entry with `- `"),
    "string_too_short": _too_short,
    "string_too_long": _fixed_text("must have at most {max_length} characters: shorten it"),
    "string_pattern_mismatch": _mismatch,
    "too_short": _size("at least"),
    "too_long": _size("at most"),
    "greater_than_equal": _fixed_text("must be {ge} or more"),
    "less_than_equal": _fixed_text("must be {le} or less"),
}
