"""How a parent of `copyhold copy` relates to the other parents that only copy a source."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress

from copyhold.apis.intent import Query
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.copy.rules.parent import describe, source_of
from copyhold.policy.plan.decision import Item
from copyhold.policy.wording.lists import some

Copiers = Mapping[str, tuple[Parent, Query]]
"""The parents that only copy a source, and that source, by the UID of the parent."""


def copiers(parents: Iterable[Parent], own_name: str) -> Copiers:
    """Those of the other parents that only copy a source."""
    found = {}
    for parent in parents:
        with suppress(Invalid):  # the command cannot have written an invalid parent, which reports that itself
            if parent.name != own_name and not parent.deleting and (source := source_of(parent)):
                found[parent.uid] = parent, source
    return found


def same_source_notes(source: Query, others: Copiers) -> Iterator[str]:
    """Name the other parents of a source, whose copies the command does not change. Two selectors may match the same objects."""
    for parent, other in others.values():
        if (other.kind, other.namespace, other.name) == (source.kind, source.namespace, source.name):
            copied = describe(other) + (f" as {other.copy_name}" if other.copy_name else "")
            yield f"{parent} also copies {copied}, and keeps its copies: to change that parent instead, set --name {parent.name}"


def check_not_copied(items: Iterable[Item], manager: str, others: Copiers) -> None:
    """Raise Blocked if the parent would start to write a copy of another one. The second of them could never change it."""
    taken: dict[str, list[str]] = {}
    for item in items:
        # A tenant may choose a selected name, so it only fails by itself.
        if item.desired is not None and not item.desired.selected and item.live and item.live.held_by(manager) is None:
            for hold in item.kept_by:
                taken.setdefault(hold.parent, []).append(str(item.key))
    for uid in sorted(taken.keys() & others.keys()):
        parent, source = others[uid]
        raise Blocked(
            Reason.FOREIGN,
            f"{parent} already writes {some(sorted(taken[uid]))} from {describe(source)}: "
            f"to change that parent, set --name {parent.name}; to keep both, leave these namespaces out with --except",
        )
