"""Collects permit parameters from options and files, and prompts for missing ones. Validation is left to the server."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import click

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.manager.client.permits.parameters import (
    LARGEST,
    InvalidValue,
    SchemaProperty,
    format_value,
    open_ended,
    parameters,
    parse_value,
)
from copyhold.manager.common.frontends import plain
from copyhold.manager.dryrun.files import name_of, parse_one, read_text

STANDARD_INPUT = "-"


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


def names(wanted: Sequence[SchemaProperty]) -> Iterator[str]:
    """An example `--param` option for each parameter."""
    return (f"--param {each.name}={'|'.join(map(format_value, each.choices)) or each.type or 'value'}" for each in wanted)
