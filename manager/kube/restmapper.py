"""Resolves a kind as kubectl does: by kind, plural or short name, optionally qualified by its API group."""

from collections.abc import Iterable, Iterator

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.discovery import ACCEPT, catalogue
from copyhold.manager.kube.interfaces import Resource


async def resolve_kind(cluster: ApiCluster, word: str) -> Resource:
    """The kind that `word` names, in the named version or else in the preferred one. Raises Invalid, Unavailable."""
    known = catalogue([await cluster.get_raw(path, accept=ACCEPT) for path in ("/api", "/apis")])
    return the_one(word, [version for versions in known.kinds.values() for version in versions])


def the_one(word: str, served: Iterable[Resource]) -> Resource:
    """The only kind that `word` names. `served` must list the preferred version of each kind first.

    `word` is a kind, a plural or a short name, optionally followed by `.group` or `.version.group`. If no kind or several kinds
    match, it raises Invalid with the names that would work.
    """
    known = tuple(served)
    found = _distinct(one for one in known if has_name(one, word))
    # Copyhold's messages write a core kind without a group, and their commands must work beside a CRD of the same name.
    found = [one for one in found if not one.group and one.kind == word] or found
    if len(found) == 1:
        return found[0]
    if found:
        raise Invalid(Reason.KIND_UNKNOWN, f"{word}: is ambiguous: use {_qualified_names(found)}")
    alike = _distinct(one for one in known if has_name(one, word.partition(".")[0]))
    remedy = f"use {_qualified_names(alike)}" if alike else "correct the name, or install its CRD"
    raise Invalid(Reason.KIND_UNKNOWN, f"{word}: the server has no such kind: {remedy}")


def has_name(resource: Resource, word: str) -> bool:
    """Whether `word` is one of kubectl's spellings of a kind."""
    base, _, place = word.lower().partition(".")
    group, version = resource.group, resource.version
    places = ("", group, version, f"{version}.{group}")
    return base in (resource.kind.lower(), resource.plural, *resource.short_names) and place.rstrip(".") in places


def _distinct(found: Iterator[Resource]) -> list[Resource]:
    """The first version of each kind."""
    kinds: dict[tuple[str, str], Resource] = {}
    for one in found:
        kinds.setdefault((one.group, one.kind), one)
    return list(kinds.values())


def _qualified_names(found: Iterable[Resource]) -> str:
    return " or ".join(sorted(f"{one.kind}.{one.group or one.version}" for one in found))
