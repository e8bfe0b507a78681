"""Chooses an input for each parameter of a template, and reads the submitted values. The API server validates them."""

import json
import re
from collections.abc import Mapping, Sequence
from typing import Any

from copyhold.apis.copyhold.duration import validate_extended
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.client.permits.parameters import InvalidValue, SchemaProperty, open_ended, parameters, parse_value
from copyhold.policy.kube.timestamps import format_time, parse_time

OTHERS = "params"
"""The input for the parameters that an open-ended schema does not name."""

_YAML_LIST = re.compile(r"\[.*\]|- .*", re.DOTALL)
_SCALARS = ("string", "integer", "number")
_LONG = 256  # a string with a greater maxLength gets several lines


@value_class
class Field:
    """One input. `key` is its name in the form."""

    key: str
    parameter: SchemaProperty

    @property
    def _item(self) -> SchemaProperty:
        return SchemaProperty("", self.parameter.schema.get("items") or {}, required=True)

    @property
    def options(self) -> dict[str, Any]:
        """The values to choose from, keyed by their JSON. That distinguishes an empty string from no choice."""
        plain = (True, False) if self.parameter.type == "boolean" else self._item.choices
        return {json.dumps(each): each for each in self.parameter.choices or plain}

    @property
    def widget(self) -> str:
        """`select`, `checkboxes`, `lines`, `yaml`, `textarea`, `number` or `text`."""
        type_ = self.parameter.type
        if self.options:
            return "checkboxes" if type_ == "array" and not self.parameter.choices else "select"
        if type_ in ("array", "object"):
            return "lines" if self._item.type in _SCALARS else "yaml"
        if type_ in ("integer", "number"):
            return "number"
        return "textarea" if self.parameter.schema.get("maxLength", 0) > _LONG else "text"

    @property
    def preselected(self) -> list[str]:
        """The options that the default selects."""
        if not (self.options and self.parameter.has_default):
            return []
        default = self.parameter.schema["default"]
        return list(map(json.dumps, default if self.widget == "checkboxes" else [default]))

    def read(self, texts: Sequence[str]) -> Any:
        """The submitted value, or None to leave the parameter out. Raises InvalidValue."""
        if self.options and not self.options.keys() >= set(texts):
            raise InvalidValue("choose one of the options")
        if self.widget == "checkboxes" and (texts or self.parameter.needed or self.preselected):
            return [self.options[each] for each in texts]
        text = "".join(texts[:1])
        if not text.strip():
            if self.parameter.needed:
                raise InvalidValue("a value is required")
            return None
        if self.widget == "lines" and not _YAML_LIST.fullmatch(text.strip()):
            return [parse_value(self._item, line.strip()) for line in text.splitlines() if line.strip()]
        return self.options[text] if self.options else parse_value(self.parameter, text)


def fields_of(schema: Mapping[str, Any] | None) -> list[Field]:
    """The inputs for a `paramSchema`, the required ones first."""
    others = [Field(OTHERS, SchemaProperty("Other parameters", {"type": "object"}, required=False))]
    return [Field(f"param.{each.name}", each) for each in parameters(schema)] + (others if open_ended(schema) else [])


def read_params(fields: Sequence[Field], form: Mapping[str, Sequence[str]]) -> tuple[Manifest, dict[str, str]]:
    """The parameters, and the error of each input that cannot be read."""
    params: Manifest = {}
    errors = {}
    for field in fields:
        try:
            value = field.read(form.get(field.key, ()))
        except InvalidValue as error:
            errors[field.key] = str(error)
        else:
            if value is not None:
                params = (value if field.key == OTHERS else {field.parameter.name: value}) | params
    return params, errors


def duration_of(text: str) -> str:
    """The value of an input for a duration. Raises Invalid."""
    try:
        return validate_extended(text)
    except ValueError as error:
        raise Invalid(Reason.INVALID, f"The duration {text!r} {error}") from None


def start_of(text: str) -> str:
    """The value of a `datetime-local` input, which counts as UTC, in RFC 3339. Raises Invalid."""
    try:
        return format_time(parse_time(f"{text}:00Z"))
    except ValueError:
        raise Invalid(Reason.INVALID, f"The start {text!r} is not a time: write it as 2027-01-31T09:00") from None
