"""A program written against a release keeps working: everything in its `surface.txt` is still offered."""

import inspect
from collections.abc import Callable
from importlib import import_module
from operator import attrgetter
from pathlib import Path
from typing import Any

import pytest

from tests.compatibility.recordings import DELETED, HERE, each_release
from tests.compatibility.surface import fields, flags, names

NEVER_OFFERED = {"flag copyhold/crds --field-selector"}
"""The list of 0.2.0 was read from the help texts, which also mention this flag of kubectl."""


def has_name(module: str, name: str, parameters: str = "") -> bool:
    """Whether the name can be imported from the module, and a function still accepts the released call."""
    try:
        value = attrgetter(name)(import_module(module))
    except ImportError, AttributeError:
        return False
    return accepts(value, parameters.split(",") if parameters else []) if parameters or inspect.isfunction(value) else True


def accepts(function: Callable[..., Any], released: list[str]) -> bool:
    """Whether the released parameters still exist in the same positions, and all new parameters are optional."""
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


def lost(lines: list[str]) -> list[str]:
    """The lines of a list that Copyhold no longer offers."""
    offered = flags() | fields() | NEVER_OFFERED
    return [line for line in lines if not (has_name(*line.split()[1:]) if line.startswith("name ") else line in offered)]


@each_release("surface.txt")
def test_everything_that_a_release_offered_is_still_offered(recording: Path) -> None:
    """To delete something, add its line to `deleted.txt`, and the upgrade step to the changelog."""
    assert lost([line for line in recording.read_text().splitlines() if line not in DELETED]) == []


def test_nothing_that_is_listed_as_deleted_is_offered() -> None:
    assert set(lost(sorted(DELETED))) == DELETED


@pytest.mark.parametrize(
    ("file", "lines"),
    [
        ("0.1.0/surface.txt", 1340),
        ("0.2.0/surface.txt", 1653),
        ("0.2.0/vocabulary.txt", 328),
        ("0.2.0/json.txt", 754),
        ("0.3.0/surface.txt", 1912),
        ("0.3.0/vocabulary.txt", 367),
        ("0.3.0/json.txt", 777),
        ("0.4.0/surface.txt", 2186),
        ("0.4.0/vocabulary.txt", 397),
        ("0.4.0/json.txt", 820),
        ("0.5.0/surface.txt", 2361),
        ("0.5.0/vocabulary.txt", 436),
        ("0.5.0/json.txt", 926),
        ("0.6.0/surface.txt", 2458),
        ("0.6.0/vocabulary.txt", 463),
        ("0.6.0/json.txt", 940),
        ("0.7.0/surface.txt", 2551),
        ("0.7.0/vocabulary.txt", 466),
        ("0.7.0/json.txt", 951),
    ],
)
def test_released_list_cannot_be_shortened(file: str, lines: int) -> None:
    assert len((HERE / "releases" / file).read_text().splitlines()) == lines


def test_the_list_of_the_next_release_would_pass() -> None:
    assert lost(sorted(names())) == []


@pytest.mark.parametrize(
    "line",
    [
        "flag copyhold/run --absent",
        "flag copyhold/absent --help",
        "flag copyhold/run/absent --help",
        "field tenants.copyhold.dev v1alpha1 .spec.absent string",
        "field tenants.copyhold.dev v1alpha1 .spec string",
        "field tenants.copyhold.dev v0 .spec object",
        "name copyhold.absent Group",
        "name copyhold absent",
        "name copyhold connect absent",
        "name copyhold Manager.absent self",
        "name copyhold Manager.plan self,owner,absent",
        "name copyhold Group name,absent",
    ],
)
def test_a_lost_item_is_noticed(line: str) -> None:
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
