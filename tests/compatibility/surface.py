"""Lists what this checkout offers, as the lines of `surface.txt`.

flag COMMAND OPTION            an option of the command line
field CRD VERSION PATH TYPE    a field of a custom resource
name MODULE NAME [PARAMETERS]  a public class, function or method (CLASS.METHOD), and its parameters
"""

import inspect
import re
from collections.abc import Iterator
from dataclasses import is_dataclass
from functools import cache
from importlib import import_module
from typing import Any

import click

from copyhold.apis.crd import crd
from copyhold.apis.kind import EVERY, kinds
from copyhold.manager.cli.commands import main

PUBLIC = ("copyhold", "copyhold.testing")


def commands(command: click.Command = main, path: str = "copyhold") -> Iterator[tuple[str, click.Command]]:
    """Each command with its path, such as `copyhold/permit/list`."""
    yield path, command
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from commands(command.get_command(context, name), f"{path}/{name}")


def flags(pattern: str = "--.+") -> set[str]:
    """The options of each command that match the pattern, by default the long ones."""
    context = click.Context(main, **main.context_settings)
    options = [(path, each) for path, command in commands() for each in command.params]
    words = [(path, word) for path, each in options for word in (*each.opts, *each.secondary_opts)]
    # Not `get_params`: click caches the help option with the names of the first context, which another test may have made.
    words += [(path, word) for path, command in commands() for word in command.get_help_option_names(context)]
    return {f"flag {path} {word}" for path, word in words if re.fullmatch(pattern, word)}


def schema_paths(schema: dict[str, Any], path: str = "") -> Iterator[tuple[str, dict[str, Any]]]:
    """Each node of a JSON schema with its path, such as `.spec.resources[].policy`."""
    yield path or ".", schema
    for name, child in schema.get("properties", {}).items():
        yield from schema_paths(child, f"{path}.{name}")
    if "items" in schema:
        yield from schema_paths(schema["items"], f"{path}[]")


@cache
def fields() -> set[str]:
    """The fields of each version of each CRD."""
    return {
        f"field {kind.crd_name} {version['name']} {path} {node.get('type', 'any')}"
        for kind in kinds(EVERY)
        for version in crd(kind)["spec"]["versions"]
        for path, node in schema_paths(version["schema"]["openAPIV3Schema"])
    }


def names() -> set[str]:
    """The names of the public modules, and the methods of their classes."""
    lines = set()
    for module in map(import_module, PUBLIC):
        for name in module.__all__:
            value = getattr(module, name)
            methods = inspect.getmembers(value, inspect.isfunction) if inspect.isclass(value) else []
            for path, each in [(name, value), *((f"{name}.{key}", method) for key, method in methods if key[0] != "_")]:
                parameters = inspect.signature(each).parameters if inspect.isfunction(each) or is_dataclass(each) else ()
                lines.add(f"name {module.__name__} {path} {','.join(parameters)}".rstrip())
    return lines
