"""Keeps the items of `forEach`, which any team can write, from starting or halting the rollout of all teams."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import replace
from itertools import chain, islice, zip_longest

from policy.rollout.parts import Items
from policy.ssa.payload import digest_of

MAX_DIGESTS = 2000
"""The length of each list in the status."""


def tag(name: object) -> str:
    """A part, a target or a source, as the status stores it."""
    return digest_of(str(name))[:10]


def excuses(failures: Iterable[tuple[str, object]]) -> frozenset[str]:
    """`Items.excused` for these units and their failing objects. The units take turns, so that none fills the list."""
    by_unit: dict[str, list[str]] = defaultdict(list)
    for unit, failed in sorted({(unit, tag(name)) for unit, name in failures}):
        by_unit[unit].append(failed)
    in_turns = chain.from_iterable(zip_longest(*by_unit.values()))
    return frozenset(islice(filter(None, in_turns), MAX_DIGESTS))


def with_sources(items: Items, sources: Mapping[str, str]) -> Items:
    """Record the present digests of the sources by name. Only a new digest of a known source makes a new revision."""
    known = {entry.partition("/")[0]: entry for entry in items.item_sources}
    present = {tag(name): f"{tag(name)}/{tag(digest)}" for name, digest in sources.items()}
    changed = sorted(entry for name, entry in present.items() if known.get(name, entry) != entry)
    revision = digest_of([items.item_revision, changed]) if changed else items.item_revision

    kept = sorted(present, key=lambda name: (name not in known, name))[:MAX_DIGESTS]
    return replace(items, item_sources=frozenset(present[name] for name in kept), item_revision=revision)
