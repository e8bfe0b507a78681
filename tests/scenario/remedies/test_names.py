"""Every command, flag and field that a message names exists. The messages are the sentences in the source code."""

import re
from collections.abc import Iterator
from typing import Any

import click
import pytest

from copyhold.apis.crd import crd
from copyhold.apis.kind import EVERY, kinds
from copyhold.manager.cli.commands import main
from tests.scenario.remedies.sentences import sentences

pytestmark = pytest.mark.e2e

VELERO_FLAGS = {"--from-backup", "--include-namespaces", "--include-resources", "--selector", "--existing-resource-policy"}

OTHER_FLAGS = {
    "--previous",
    "--container",
    "--overwrite",
    "--cascade",
    "--clusterrole",
    "--field-selector",
    "--for",
    "--force-conflicts",
    "--reuse-values",
    "--ignore-not-found",
    "--no-hooks",
    "--replicas",
    "--server-side",
    "--show-managed-fields",
}
"""Flags of kubectl."""

OTHER_FIELDS = {
    "spec.additionalRoleBindings",
    "spec.pruningOnDelete",
    "spec.settings.force",
    "spec.containers.env",
    "spec.replicas",
}
"""Fields of Capsule's kinds, and examples from those of Kubernetes."""


def named(pattern: str) -> dict[str, str]:
    """The matches in all sentences, each with a file that has it."""
    found = {match: name for name, text in sentences() for match in re.findall(pattern, text)}
    assert found
    return found


def _commands(command: click.Command) -> dict[str, click.Command]:
    context = click.Context(command)
    names = command.list_commands(context) if isinstance(command, click.Group) else ()
    return {name: command.get_command(context, name) for name in names}


def _flags(command: click.Command, *, below: bool = False) -> set[str]:
    own = {flag for each in command.get_params(click.Context(command)) for flag in (*each.opts, *each.secondary_opts)}
    return own.union(*(_flags(each, below=True) for each in _commands(command).values() if below))


def _exists(command: click.Command, words: list[str]) -> bool:
    if (inner := _commands(command)) and words and re.fullmatch(r"[a-z-]+", words[0]) and not words[0].startswith("-"):
        return words[0] in inner and _exists(inner[words[0]], words[1:])
    return {word for word in words if re.fullmatch(r"--?[a-z][a-z0-9-]*", word)} <= _flags(command)


def _paths(schema: dict[str, Any], path: str = "") -> Iterator[str]:
    for name, inner in schema.get("items", schema).get("properties", {}).items():
        yield f"{path}.{name}"
        yield from _paths(inner, f"{path}.{name}")


def test_each_command_exists_and_has_its_flags() -> None:
    """The test finds commands after a backtick or a colon."""
    commands = named(r"(?:`|: |run )copyhold ([^`|;,()']*)")
    assert {line: file for line, file in commands.items() if not _exists(main, line.split())} == {}


def test_each_flag_exists() -> None:
    """A message often names a flag without its command."""
    known = _flags(main, below=True) | OTHER_FLAGS | VELERO_FLAGS
    assert {flag: file for flag, file in named(r"(?<![\w-])--[a-z][a-z0-9-]*[a-z](?![\w*-])").items() if flag not in known} == {}


def test_each_field_exists() -> None:
    """A path starts at `spec` or at the `policy` of a group."""
    schemas = (version["schema"]["openAPIV3Schema"] for kind in kinds(EVERY) for version in crd(kind)["spec"]["versions"])
    known = {path.removeprefix(".spec.resources").removeprefix(".") for schema in schemas for path in _paths(schema)}
    known |= {f"spec.resources.{path}" for path in known} | {"spec.resources"} | OTHER_FIELDS
    fields = named(r"(?<![\w./'-])(?:spec|policy)(?:\.[a-z]\w*|\[[^\]]*\])+")
    assert {path: file for path, file in fields.items() if re.sub(r"\[.*?\]", "", path) not in known} == {}
