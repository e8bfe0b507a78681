"""Prints the objects whose lines are equal as one entry, so that a large plan fits on a screen."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from textwrap import wrap
from typing import NamedTuple

from copyhold.apis.meta import Key
from copyhold.manager.cli.plan.output.targets import PlanLine, row
from copyhold.policy.wording.lists import some

MIN_GROUP = 4
"""Fewer equal objects are printed one by one."""
NAMES = 5
"""The maximum number of names in a shortened list."""
WIDTH = 100
"""The length at which a complete list of names continues in the next line."""


class Entry(NamedTuple):
    """An object, and its lines for the words that name it."""

    key: Key
    lines: Callable[[str], Iterable[PlanLine]]


def shortened(names: Sequence[str]) -> str:
    """The first names, and how to see the others."""
    return some(names, NAMES) + (" (--verbose lists all)" if len(names) > NAMES else "")


def grouped(entries: Sequence[Entry], *, verbose: bool, names_all: bool = False) -> Iterator[PlanLine]:
    """The lines of the entries. A group has the place of its first object. With `names_all`, no name is left out."""
    groups = [[entry] for entry in entries] if verbose else _groups(entries)
    for members in groups:
        if len(members) == 1:
            yield from members[0].lines(str(members[0].key))
            continue
        subject, names = _subject_and_names([member.key for member in members])
        first, *details = members[0].lines(subject)
        yield first
        lists = wrap(", ".join(names), WIDTH, break_long_words=False, break_on_hyphens=False) if names_all else [shortened(names)]
        yield from (row("", text, first.style) for text in lists)
        yield from details


def _groups(entries: Sequence[Entry]) -> list[list[Entry]]:
    """Group the entries with equal lines: first those of one name, and then the remaining ones by their kind."""
    texts = [tuple(entry.lines("")) for entry in entries]
    groups: list[list[int]] = []
    left = list(range(len(entries)))
    for by_name in (True, False):
        equal: dict[object, list[int]] = {}
        for number in left:
            key = entries[number].key
            equal.setdefault((key.group, key.kind, key.name if by_name else "", texts[number]), []).append(number)
        groups += [numbers for numbers in equal.values() if len(numbers) >= MIN_GROUP]
        left = sorted(number for numbers in equal.values() if len(numbers) < MIN_GROUP for number in numbers)

    groups += [[number] for number in left]
    return [[entries[number] for number in numbers] for numbers in sorted(groups)]


def _subject_and_names(keys: Sequence[Key]) -> tuple[str, list[str]]:
    """The words for all objects, and the names that tell them apart."""
    first = keys[0]
    if all(key.name == first.name and key.namespace for key in keys):
        return f"{first._replace(namespace='')} in {len(keys)} namespaces", [key.namespace for key in keys]
    kind = f"{first.kind}.{first.group}".rstrip(".")
    return f"{len(keys)} objects of kind {kind}", [f"{key.namespace}/{key.name}".lstrip("/") for key in keys]
