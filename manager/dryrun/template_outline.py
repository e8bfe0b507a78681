"""Reads the fixed parts of a group's templates without rendering them: kinds, names, namespaces and the rules of roles."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import fields, replace
from typing import Any

from copyhold.apis.intent import Engine, Group, Query
from copyhold.apis.meta import Manifest
from copyhold.manager.common.yaml_reader import Scalars, Unreadable, document
from copyhold.manager.dryrun.files import LARGEST
from copyhold.policy.rbac.placeholders import UNKNOWN, masked_text, masked_value

_SEPARATOR = re.compile(r"^(?:---|\.\.\.)(?=\s|$)", re.MULTILINE)
_KEY = re.compile(r"""["']?([A-Za-z]+)["']?:(?=\s|$)""")
_AS_TEXT = Scalars(plain=str, quoted=str)
_DEPTH = 6  # enough for the verbs of a rule of a role in a list


def outlined(group: Group) -> Group:
    """The group with placeholders for its expressions, and with the documents of its `template` as targets."""
    targets = [masked_value(target, group.engine) for target in group.targets]
    targets += _documents(masked_text(group.template, group.engine))
    context, copies = (tuple(_query(query, group.engine) for query in queries) for queries in (group.context, group.copies))
    for_each = group.for_each and _query(group.for_each, group.engine)
    return replace(group, targets=tuple(targets), template="", context=context, copies=copies, for_each=for_each)


def _query(query: Query, engine: Engine) -> Query:
    values = {each.name: getattr(query, each.name) for each in fields(query)}
    return Query(**masked_value(values, engine))


def _documents(text: str) -> Iterator[Manifest]:
    for part in _SEPARATOR.split(text):
        if lines := [line for line in part.splitlines() if line.strip() and not line.lstrip().startswith("#")]:
            for branch in _branches(lines):
                value = _value(branch, 0)
                yield value if isinstance(value, dict) else {}


def _branches(lines: Sequence[str]) -> Iterator[list[str]]:
    """Splits a document where the branches of an `if` each have a whole manifest."""
    branch: list[str] = []
    seen: set[str] = set()
    for block in _blocks(lines):
        key = found[1] if (found := _KEY.match(block[0].lstrip())) else ""
        if key in ("apiVersion", "kind") and {"apiVersion", "kind", "metadata"} <= seen:
            yield branch
            branch, seen = [], set()
        branch += block
        seen.add(key)
    yield branch


def _blocks(lines: Sequence[str]) -> list[list[str]]:
    """The entries of a map or a list in block style, each with its further lines."""
    indent, listed = _indent(lines[0]), lines[0].lstrip().startswith("- ")
    blocks: list[list[str]] = []
    for line in lines:
        # An expression after a list may add entries to that list.
        continues = ("- ", UNKNOWN) if blocks and blocks[-1][0].lstrip().startswith(("rules:", "items:")) else "- "
        if not blocks or (_indent(line) <= indent and (listed or not line.lstrip().startswith(continues))):
            blocks.append([])
        blocks[-1].append(line)
    return blocks


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip())


def _value(lines: Sequence[str], depth: int) -> Any:
    """The value of these lines. Placeholders and branches can make them invalid, and then each entry is read separately."""
    try:
        return document("\n".join(lines), LARGEST, _AS_TEXT)
    except Unreadable:
        return _entries(lines, depth + 1) if depth < _DEPTH else UNKNOWN


def _entries(lines: Sequence[str], depth: int) -> Any:
    if lines[0].lstrip().startswith("- "):
        return [_value([first.replace("- ", "  ", 1), *rest], depth) for first, *rest in _blocks(lines)]
    entries: Manifest = {}
    for first, *rest in _blocks(lines):
        if key := _KEY.match(first.lstrip()):
            inner = [line for line in (first.lstrip()[key.end() :], *rest) if line.strip()]
            _merge(entries, key[1], _value(inner, depth) if inner else "")
        else:
            entries[UNKNOWN] = UNKNOWN
    return entries


def _merge(entries: Manifest, key: str, value: Any) -> None:
    """A key occurs twice if two branches set it."""
    before = entries.setdefault(key, value)
    if before == value:
        return
    if isinstance(before, dict) and isinstance(value, dict):
        for name, item in value.items():
            _merge(before, name, item)
    else:
        entries[key] = before + value if isinstance(before, list) and isinstance(value, list) else UNKNOWN
