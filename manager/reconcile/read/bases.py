"""Computes `Record.basis`, from which a later plan can tell why a target is no longer rendered."""

from collections import defaultdict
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
        self._current: set[tuple[str, str]] = set()  # the unit and the basis of each group that reads the unit's namespace
        self._with_shared: set[str] = set()  # the parts that read a shared source for their item alone
        self._local: set[tuple[str, str]] = set()  # units and group paths
        self._shared: dict[tuple[str, str], list[list[Manifest]]] = defaultdict(list)
        self._digests: dict[tuple[str, frozenset[int]], str] = {}  # most units have the very same shared sources

    def note(self, subject: Subject, purpose: Purpose, namespace: str, items: list[Manifest]) -> None:
        """A group has read these objects in this namespace."""
        unit = subject.unit
        is_local = bool(namespace) and namespace == unit.namespace
        if subject.item:
            if not is_local:
                self._with_shared.add(part(unit.key, subject.item))
        elif is_local or (purpose is Purpose.ITEMS and (not unit.key or subject.owns_items_in(namespace))):
            self._local.add((unit.key, subject.ref.path))
        else:
            self._shared[unit.key, subject.ref.path].append(items)

    def follows(self, record: Record) -> bool:
        """Whether only a change of an object of its own unit can have withdrawn a target."""
        return (record.unit, record.basis) in self._current and record.part not in self._with_shared

    def with_basis(self, subject: Subject) -> GroupRef:
        """The reference to a group that has been rendered for a unit."""
        unit, group, ref, _ = subject
        place = unit.key, ref.path
        if place not in self._local:
            return ref._replace(basis=SHARED_SOURCES) if place in self._shared else ref

        shared = self._shared[place]
        inputs = ref.path, frozenset(map(id, shared))
        if inputs not in self._digests:
            status = any(query.status for query in group.queries.values())
            versions = sorted({_version(item["metadata"], status=status) for items in shared for item in items})
            self._digests[inputs] = intern(digest_of([content_digest(group), versions]))
        self._current.add((unit.key, self._digests[inputs]))
        return ref._replace(basis=self._digests[inputs])


def _version(metadata: Manifest, *, status: bool) -> str:
    generation = None if status else metadata.get("generation")
    return f"{metadata.get('uid')} {generation or metadata.get('resourceVersion')}"
