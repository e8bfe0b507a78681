"""Parses permit parameters by their types in `paramSchema` and prompts for missing ones. Validation is left to the server."""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import click

from apis.meta import Manifest
from apis.problems import Invalid
from manager.cli.common import plain
from manager.dryrun.files import name_of, parse_one, read_text
from manager.render.text import Unreadable, document, whole

LARGEST = 1_000_000
"""The maximum length of a value. An object has at most 1.5 MB."""

STANDARD_INPUT = "-"


class InvalidValue(ValueError):
    """The text is not a value of the parameter's type. The message describes the expected value."""


@dataclass(frozen=True, slots=True)
class SchemaProperty:
    """One property of a `paramSchema`."""

    name: str
    schema: Mapping[str, Any]
    required: bool

    @property
    def type(self) -> str:
        """The schema type, such as `string` or `integer`. Empty if any type is allowed."""
        return "" if self.schema.get("x-kubernetes-int-or-string") else str(self.schema.get("type") or "")

    @property
    def has_default(self) -> bool:
        """Whether it has a default, so that it may be omitted even if it is required."""
        return self.schema.get("default") is not None

    @property
    def needed(self) -> bool:
        """Whether the user must provide a value."""
        return self.required and not self.has_default

    @property
    def choices(self) -> tuple[Any, ...]:
        """The values of its `enum`; empty when there is none."""
        return tuple(self.schema.get("enum") or ())

    def __str__(self) -> str:
        words = ", ".join(map(format_value, self.choices)) or self.type or "any value"
        return plain(f"{self.name} ({words})")


def collect(schema: Mapping[str, Any] | None, assignments: Sequence[str], file: str | None, *, interactive: bool) -> Manifest:
    """Collect the parameters from the file, then from `--param`, and then from prompts.

    `schema` is the template's `paramSchema`, or None if it is unknown. Raises click.UsageError with the missing parameters.
    """
    values = (of_file(file) if file else {}) | parse_assignments(assignments, schema)
    lacking = missing(parameters(schema), values)
    if lacking and not interactive:
        words = ", ".join(map(str, lacking))
        raise click.UsageError(plain(f"the template requires more parameters: {words}: add {' '.join(names(lacking))}"))
    return values | {each.name: ask(each) for each in lacking}


def parameters(schema: Mapping[str, Any] | None) -> tuple[SchemaProperty, ...]:
    """The parameters of a template: the required ones first, in the order of the schema."""
    properties: Mapping[str, Any] = (schema or {}).get("properties") or {}
    required = (schema or {}).get("required") or ()
    found = [SchemaProperty(name, each or {}, name in required) for name, each in properties.items()]
    return tuple(sorted(found, key=lambda each: not each.required))


def open_ended(schema: Mapping[str, Any] | None) -> bool:
    """Whether the schema allows parameters that it does not name."""
    schema = schema or {}
    return bool(schema.get("x-kubernetes-preserve-unknown-fields") or schema.get("additionalProperties"))


def missing(known: Sequence[SchemaProperty], given: Mapping[str, Any]) -> tuple[SchemaProperty, ...]:
    """The required parameters that have neither a value nor a default."""
    return tuple(each for each in known if each.needed and each.name not in given)


def parse_assignments(assignments: Sequence[str], schema: Mapping[str, Any] | None) -> Manifest:
    """Parse each `--param NAME=VALUE` by its type in the schema, which is None if unknown. Raises click.UsageError."""
    return dict(_parse_assignment(each, schema) for each in assignments)


def _parse_assignment(assignment: str, schema: Mapping[str, Any] | None) -> tuple[str, Any]:
    name, sign, text = assignment.partition("=")
    if not (name and sign):
        raise click.UsageError(f"--param {assignment!r}: write it as NAME=VALUE")
    named = {each.name: each for each in parameters(schema)}
    if schema is not None and name not in named and not open_ended(schema):
        known = plain(", ".join(named)) or "none"
        raise click.UsageError(f"--param {name}: the template has no such parameter: it has {known}")
    try:
        return name, parse_value(named.get(name, SchemaProperty(name, {}, False)), text)
    except InvalidValue as unfit:
        raise click.UsageError(f"--param {name}: {unfit}") from None


def of_file(path: str) -> Manifest:
    """Read the parameters from a file. Raises click.UsageError."""
    try:
        value = parse_one(name_of(path), read_text(path), LARGEST)
    except Invalid as problem:
        raise click.UsageError(plain(f"--params {problem}")) from None
    if not isinstance(value, dict):
        raise click.UsageError(f"--params {path}: must contain a map from names to values")
    return value


def ask(parameter: SchemaProperty) -> Any:
    """Prompt for a parameter: with a choice if it has an `enum`, and with yes or no for a boolean."""
    description = str(parameter.schema.get("description") or "").strip()
    if description:
        click.echo(click.style("\n".join(map(plain, description.splitlines())), dim=True), err=True)
    if parameter.choices:
        by_text = {plain(format_value(value)): value for value in parameter.choices}
        return by_text[click.prompt(plain(parameter.name), type=click.Choice(list(by_text)), err=True)]
    if parameter.type == "boolean":
        return click.confirm(plain(parameter.name), err=True)

    def read(text: str) -> Any:
        try:
            return parse_value(parameter, text)
        except InvalidValue as unfit:
            raise click.UsageError(str(unfit)) from None  # click shows it and asks again

    return click.prompt(str(parameter), value_proc=read, err=True)


# Parsing and formatting values.


def parse_value(parameter: SchemaProperty, text: str) -> Any:
    """Parse a text as a value of the parameter's type. Raises InvalidValue."""
    return _READERS.get(parameter.type, _parse_yaml)(text)


def format_value(value: Any) -> str:
    """Format a value as a user would type it."""
    return ("false", "true")[value] if isinstance(value, bool) else str(value)


def _integer(text: str) -> int:
    if not re.fullmatch(r"[-+]?[0-9]{1,19}", text):
        raise InvalidValue(f"{text!r} is not an integer")
    return int(text)


def _number(text: str) -> int | float:
    if not re.fullmatch(r"[-+]?[0-9]{1,300}(\.[0-9]+)?", text):
        raise InvalidValue(f"{text!r} is not a number")
    return whole(float(text))


def _boolean(text: str) -> bool:
    if text not in ("true", "false"):
        raise InvalidValue(f"{text!r} is neither true nor false")
    return text == "true"


def _parse_yaml(text: str) -> Any:
    try:
        return document(text, LARGEST)
    except Unreadable as error:
        raise InvalidValue(f"line {error.line}: {error.message}") from None


def _yaml_parser_for(kind: type, words: str) -> Callable[[str], Any]:
    def read(text: str) -> Any:
        value = _parse_yaml(text)
        if not isinstance(value, kind):
            raise InvalidValue(f"write {words}, as YAML or JSON")
        return value

    return read


_READERS: Mapping[str, Callable[[str], Any]] = {
    "string": str,
    "integer": _integer,
    "number": _number,
    "boolean": _boolean,
    "array": _yaml_parser_for(list, "a list such as [a, b]"),
    "object": _yaml_parser_for(dict, "a map such as {a: b}"),
}


def names(wanted: Sequence[SchemaProperty]) -> Iterator[str]:
    """An example `--param` option for each parameter."""
    return (f"--param {each.name}={'|'.join(map(format_value, each.choices)) or each.type or 'value'}" for each in wanted)
