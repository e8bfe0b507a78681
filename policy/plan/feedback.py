"""Keeps a query from reading the objects that descend from its own output.

For example, parent A copies all Secrets with a label to another namespace, and parent B copies them back. Each would feed the
other. Every target therefore has an annotation with its `Lineage`: the IDs of the queries and objects that it was made from.
The `direct` IDs are those of its own group, and the `inherited` ones are those of its sources.
In this module, an *item* of a query is one object of its result.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property, reduce
from itertools import chain

from copyhold.apis.intent import Group, Query
from copyhold.apis.meta import LINEAGE_PREFIX, MANAGED, Key, Manifest, Ref
from copyhold.policy.plan.decision import Item
from copyhold.policy.render.groups import content_digest
from copyhold.policy.render.source_hints import Finding
from copyhold.policy.ssa.lineage import (
    NO_LINEAGE,
    Lineage,
    as_merged,
    fingerprint,
    format_lineage,
    object_id,
    parse_lineage,
    queries_among,
)
from copyhold.policy.ssa.ownership import DATA_FIELDS, entry_of, summarize


@dataclass(frozen=True)
class Screened:
    """The result of a query, without the objects that descend from that query."""

    query: str  # its `query_id`
    items: list[Manifest]
    ancestors: list[frozenset[str]]  # of each item
    looped: list[Key]  # left out, because they have returned through another query

    @cached_property
    def lineage(self) -> Lineage:
        """The lineage of the targets that have this result as their context. A template may use any item for any target."""
        return Lineage(frozenset({self.query}), queries_among(frozenset[str]().union(*self.ancestors)))

    @cached_property
    def copies(self) -> list[tuple[Manifest, Lineage]]:
        """Each item, with the lineage of its copies."""
        copies = []
        for item, ancestors in zip(self.items, self.ancestors, strict=True):
            key = Ref.of(item).key
            direct = frozenset({self.query, object_id(key)})
            siblings = frozenset(fingerprint(format_lineage(lineage)) for lineage in _lineages(item) if lineage.is_copy)
            copies.append((item, Lineage(direct, ancestors, siblings, key if siblings else None)))
        return copies


def screen(items: list[Manifest], query: str, *, reads_own: bool, keys: Collection[str] = ()) -> Screened:
    """Leave out the items that descend from the query. With `reads_own`, its direct output stays.

    `keys` are the only ones that a copy takes.
    """
    kept = []
    ancestors: list[frozenset[str]] = []
    looped = []
    for item in items:
        lineage = reduce(Lineage.joined, _lineages(item), NO_LINEAGE)
        is_own = query in lineage.direct  # the query's own group has written it
        if not is_own and query in lineage.inherited:
            looped.append(Ref.of(item).key)
        elif not is_own or reads_own:
            kept.append(item)
            ancestors.append(frozenset() if is_own else lineage.ancestors | _merged_into(item, query, keys))

    return Screened(query, items if len(kept) == len(items) else kept, ancestors, looped)


def reads_own_output(group: Group, query: Query) -> bool:
    """Whether a context may have the group's own targets. That is how a template keeps a value that it has generated."""
    return bool(query.name) or group.policy.condition is not None


def _lineages(manifest: Manifest) -> Iterator[Lineage]:
    """The lineages that the creators of an object have applied. An adopted object exists without its parent's sources."""
    return (lineage for _, lineage in _lineages_by_holder(manifest, "created"))


def _merged_into(manifest: Manifest, query: str, keys: Collection[str]) -> frozenset[str]:
    """The ancestors of what other queries have merged into an adopted object, or into these keys of it."""
    merged = frozenset[str]()
    for manager, lineage in _lineages_by_holder(manifest, "adopted"):
        if query in lineage.direct and not lineage.is_copy:
            continue
        owned = entry_of(manifest, manager) or {}
        if not keys or _owns_data_key(owned, keys):
            merged |= as_merged(lineage.ancestors)
    return merged


def _owns_data_key(owned: Manifest, keys: Collection[str]) -> bool:
    """Whether the fields of a managedFields entry include one of these keys of a ConfigMap or Secret."""
    return any(f"f:{key}" in owned.get(f"f:{name}", ()) for name in DATA_FIELDS for key in keys)


def _lineages_by_holder(manifest: Manifest, mark: str) -> Iterator[tuple[str, Lineage]]:
    """The holder and the lineage of each parent whose label on the object is `mark`: "created" or "adopted"."""
    metadata = manifest["metadata"]
    labels = metadata.get("labels") or {}
    if MANAGED in labels and mark in labels.values() and "managedFields" in metadata:
        for hold in summarize(manifest).holdings:
            if hold.lineage and hold.mark == mark:
                yield hold.manager, parse_lineage(metadata["annotations"][f"{LINEAGE_PREFIX}{hold.parent}"])


def is_ancestor(source: Manifest, lineage: Lineage, namespace: str, name: str) -> bool:
    """Whether a copy of the source would replace an object that the source was copied from. An empty name is the source's."""
    if not lineage.inherited:
        return False
    key = Ref.of(source).key
    return object_id(key._replace(namespace=namespace, name=name or key.name)) in lineage.inherited


def distinction(groups: Sequence[Group], group: Group, query: Query) -> str:
    """A text that distinguishes a query from an equal one in another group, or "" if there is none.

    It is not the position: after a reordering, a group would mistake its sources for its output, and prune their copies.
    """
    other_queries = chain.from_iterable((*other.context, *other.copies) for other in groups if other is not group)
    has_twin = any((other.kind, other.index) == (query.kind, query.index) for other in other_queries)
    if not has_twin:
        return ""
    is_unnamed = group.name.startswith("resources[") or not group.name
    return content_digest(group) if is_unnamed else group.name


def independent_targets(group: Group) -> frozenset[str]:
    """The entries of `targets` that do not mention the group's context, and so do not descend from it."""
    if not group.context:
        return frozenset()
    return frozenset(f"targets[{position}]" for position, target in enumerate(group.targets) if "context" not in str(target))


def cycle_finding(place: str, source: Key) -> Finding:
    """The finding of a source that was left out."""
    remedy = "to use it, remove the query that leads back to this one"
    return Finding(place, f"left out {source}, because it descends from what this query would write: {remedy}", always=True)


def is_detour(item: Item, manager: str) -> bool:
    """Whether another parent already copies the same original to this target. Two detours would feed each other."""
    if item.desired is None or item.live is None:
        return False
    if item.transfer_from or item.live.held_by(manager) is not None:  # this parent has the target, or is about to get it
        return False
    return any(hold.lineage in item.desired.lineage.siblings for hold in item.managed_by)


def detour_finding(place: str, target: Key) -> Finding:
    """The finding of a copy that is left to another parent."""
    return Finding(place, f"left out the target {target}, because another parent copies its original there", always=True)
