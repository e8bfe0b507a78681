"""Formats a grant as one line: `User/alice may get, list pods in solar-prod (by RoleBinding solar-prod/incident-1042)`."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final

from copyhold.policy.permits.permissions.grants import ALL, ANYBODY, amounts_to_all

SHOWN: Final = 8
"""The maximum number of entries that a line shows of one list."""


def lines(rows: Iterable[Mapping[str, Any]]) -> list[str]:
    """The lines, in the order of the rows."""
    return [line(row) for row in rows]


def line(row: Mapping[str, Any]) -> str:
    """Format one grant. A grant that amounts to all permissions ends with a warning."""
    subject = "unknown subjects" if row["subject"] == ANYBODY else _printable(row["subject"])
    by = f" (by {_printable(row['via'])})" if row.get("via") else ""
    where = f"in {_printable(row['namespace'])}" if row.get("namespace") else "in the whole cluster"
    if row.get("unresolved"):
        return f"{subject} may do anything {where}, as far as Copyhold can tell{by}: {_printable(row['unresolved'])}"
    warning = ", which amounts to all permissions" if amounts_to_all(row) else ""
    return f"{subject} may {_join(row.get('verbs'), 'do anything with')} {_describe_resources(row)} {where}{by}{warning}"


def _describe_resources(row: Mapping[str, Any]) -> str:
    urls = row.get("nonResourceURLs") or ()
    if not row.get("resources"):
        return f"URLs {_join(urls)}"
    names = f" called {_join(row['resourceNames'])}" if row.get("resourceNames") else ""
    more = f", and URLs {_join(urls)}" if urls else ""
    return f"{_join(row['resources'], 'everything')}{_describe_api_groups(row)}{names}{more}"


def _describe_api_groups(row: Mapping[str, Any]) -> str:
    """The core group is omitted, unless the grant covers all of its resources."""
    groups = [group or "core" for group in row.get("apiGroups") or ()]
    everything = ALL in row["resources"]
    if ALL in groups:
        return "" if everything else " of all API groups"
    return "" if groups == ["core"] and not everything else f" of {_join(groups)}"


def _join(words: Sequence[str] | None, all: str = ALL) -> str:
    if not words or ALL in words:
        return all
    rest = len(words) - SHOWN
    return ", ".join(map(_printable, words[:SHOWN])) + (f" and {rest} more" if rest > 0 else "")


def _printable(text: str) -> str:
    """Names come from templates, so their line breaks and escape sequences must not reach the terminal."""
    return "".join(each if each.isprintable() else "?" for each in text)
