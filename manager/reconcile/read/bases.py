"""Computes `Record.basis`, from which a later plan can tell why a target is no longer rendered.

Suppose that a group renders a target from a ConfigMap in the unit's own namespace (a *local* source), and from one in another
namespace (a *shared* source). The *basis* is a digest of everything but the local sources: the group's spec, and the versions of
the shared sources. If the target is no longer rendered although its basis is the same, a local change has withdrawn it.
"""

from collections import defaultdict
from itertools import chain
from sys import intern

from copyhold.apis.intent import GroupRef
from copyhold.apis.meta import Manifest
from copyhold.apis.parts import part
from copyhold.apis.record import SHARED_SOURCES, Record
from copyhold.manager.reconcile.read.subject import Purpose, Subject
from copyhold.policy.render.groups import content_digest
from copyhold.policy.ssa.payload import digest_of


class Bases:
    """Collects the sources that each group reads for each unit, during one plan."""

    def __init__(self) -> None:
        self._current_bases: set[tuple[str, str]] = set()  # unit and basis, for each group with a local source
        self._parts_with_shared: set[str] = set()  # the parts that read a shared source for their item alone
        self._groups_with_local: set[tuple[str, str]] = set()  # unit and group path
        self._shared_reads: dict[tuple[str, str], list[list[Manifest]]] = defaultdict(list)  # by unit and group path
        self._digests: dict[tuple[str, frozenset[int]], str] = {}  # a cache: most units have the very same shared sources

    def note(self, subject: Subject, purpose: Purpose, namespace: str, items: list[Manifest]) -> None:
        """Record that a group has read these objects in this namespace, as a local or as a shared source."""
        unit = subject.unit
        is_local = bool(namespace) and namespace == unit.namespace
        if subject.item:
            if not is_local:
                self._parts_with_shared.add(part(unit.key, subject.item))
        elif is_local or _lists_own_items(subject, purpose, namespace):
            self._groups_with_local.add((unit.key, subject.ref.path))
        else:
            self._shared_reads[unit.key, subject.ref.path].append(items)

    def follows(self, record: Record) -> bool:
        """Whether only a change of an object of its own unit can have withdrawn a target."""
        return (record.unit, record.basis) in self._current_bases and record.part not in self._parts_with_shared

    def with_basis(self, subject: Subject) -> GroupRef:
        """Return the reference to a group with its basis for this unit. Call it after the sources have been read."""
        unit, group, ref, _ = subject
        group_in_unit = unit.key, ref.path
        if group_in_unit not in self._groups_with_local:
            if group_in_unit in self._shared_reads:
                return ref._replace(basis=SHARED_SOURCES)
            return ref

        shared = self._shared_reads[group_in_unit]
        # Units that read the same source get the same list object, so its id identifies it.
        inputs = ref.path, frozenset(map(id, shared))
        if inputs not in self._digests:
            status = any(query.status for query in group.queries.values())
            versions = sorted({_version(source["metadata"], status=status) for source in chain.from_iterable(shared)})
            self._digests[inputs] = intern(digest_of([content_digest(group), versions]))
        self._current_bases.add((unit.key, self._digests[inputs]))
        return ref._replace(basis=self._digests[inputs])


def _lists_own_items(subject: Subject, purpose: Purpose, namespace: str) -> bool:
    """Whether `forEach` reads items that belong to the unit. The unit without a name has all items."""
    return purpose is Purpose.ITEMS and (not subject.unit.key or subject.owns_items_in(namespace))


def _version(metadata: Manifest, *, status: bool) -> str:
    """Identify the content of a source. The generation ignores the status, so it serves only if no query reads that."""
    generation = None if status else metadata.get("generation")
    return f"{metadata.get('uid')} {generation or metadata.get('resourceVersion')}"
