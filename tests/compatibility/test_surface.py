"""A program written against a release keeps working: everything in `releases/*.txt` is still offered.

A list has one item a line, and is never edited after its release:

    flag COMMAND OPTION            an option of the command line
    field CRD VERSION PATH TYPE    a field of a custom resource
    name MODULE NAME [PARAMETERS]  a public class or function, and the parameters of a function
"""

import inspect
import warnings
from collections.abc import Callable, Iterator
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import click
import pytest

from apis.crd import crd
from apis.kind import EVERY, kinds
from manager.cli.commands import main

LISTS = sorted(Path(__file__).with_name("releases").glob("*.txt"))


def has_flag(path: str, option: str) -> bool:
    """Whether the command accepts the option."""
    command: Any = main
    context = click.Context(command, **command.context_settings)
    for name in path.split("/")[1:]:
        command = command.get_command(context, name) if isinstance(command, click.Group) else None
        if command is None:
            return False
    return any(option in (*each.opts, *each.secondary_opts) for each in command.get_params(context))


def _paths(schema: dict[str, Any], path: str = "") -> Iterator[tuple[str, str]]:
    yield path or ".", schema.get("type", "any")
    for name, child in schema.get("properties", {}).items():
        yield from _paths(child, f"{path}.{name}")
    if "items" in schema:
        yield from _paths(schema["items"], f"{path}[]")


@cache
def _fields() -> set[tuple[str, ...]]:
    return {
        (kind.crd_name, version["name"], *found)
        for kind in kinds(EVERY)
        for version in crd(kind)["spec"]["versions"]
        for found in _paths(version["schema"]["openAPIV3Schema"])
    }


def has_field(*field: str) -> bool:
    """Whether that version of the CRD has the path, with the same type."""
    return field in _fields()


def has_name(module: str, name: str, parameters: str = "") -> bool:
    """Whether the name can be imported from the module, and a function still accepts the released call."""
    try:
        with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
            value = getattr(import_module(module), name)
    except (ImportError, AttributeError):
        return False
    return accepts(value, parameters.split(",") if parameters else []) if parameters or inspect.isfunction(value) else True


def accepts(function: Callable[..., Any], released: list[str]) -> bool:
    """Whether the released parameters are there in their order, and every new one is optional and displaces none of them."""
    now = list(inspect.signature(function).parameters.values())
    positional = [each.name in released for each in now if each.kind <= each.VAR_POSITIONAL]
    required = [
        each.name for each in now if each.default is each.empty and each.kind not in (each.VAR_POSITIONAL, each.VAR_KEYWORD)
    ]
    return (
        [each.name for each in now if each.name in released] == released
        and positional == sorted(positional, reverse=True)
        and set(required) <= set(released)
    )


CHECKS: dict[str, Callable[..., bool]] = {"flag": has_flag, "field": has_field, "name": has_name}


def lost(lines: list[str]) -> list[str]:
    """The lines of a list that Copyhold no longer offers."""
    return [line for line in lines if not CHECKS[line.split()[0]](*line.split()[1:])]


@pytest.mark.parametrize("release", LISTS, ids=lambda path: path.stem)
def test_everything_that_a_release_offered_is_still_offered(release: Path) -> None:
    """To rename something, add the new name and keep the old one."""
    assert lost(release.read_text().splitlines()) == []


def test_the_first_release_is_checked_whole() -> None:
    """Removing a line from the list does not keep the promise."""
    assert (LISTS[0].stem, len(LISTS[0].read_text().splitlines())) == ("0.1.0", 3759)


@pytest.mark.parametrize(
    "line",
    [
        "flag copyhold/run --absent",
        "flag copyhold/absent --help",
        "flag copyhold/run/absent --help",
        "field tenants.copyhold.dev v1alpha1 .spec.absent string",
        "field tenants.copyhold.dev v1alpha1 .spec string",
        "field tenants.copyhold.dev v0 .spec object",
        "name apis.absent crd",
        "name apis.crd absent",
        "name apis.crd crd absent",
    ],
)
def test_a_lost_item_is_noticed(line: str) -> None:
    """Each kind of line can fail."""
    assert lost([line]) == [line]


@pytest.mark.parametrize(
    ("function", "compatible"),
    [
        pytest.param(lambda a, b: None, True, id="unchanged"),
        pytest.param(lambda a, b, c=1, *, d=2: None, True, id="optional parameters at the end"),
        pytest.param(lambda b, a: None, False, id="another order"),
        pytest.param(lambda a: None, False, id="a parameter is removed"),
        pytest.param(lambda a, c=1, b=2: None, False, id="a new parameter in between"),
        pytest.param(lambda a, b, *, c: None, False, id="a new required parameter"),
    ],
)
def test_a_signature_may_only_gain_optional_parameters(function: Callable[..., None], compatible: bool) -> None:
    """The released function took `a` and `b`."""
    assert accepts(function, ["a", "b"]) is compatible
