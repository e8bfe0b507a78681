"""Computes `Record.basis`, from which a later plan can tell why a target is no longer rendered."""

from collections import defaultdict
from sys import intern

from apis.intent import Group, GroupRef
from apis.meta import Manifest
from apis.record import SHARED_SOURCES
from policy.plan.groups import content_digest
from policy.ssa.payload import digest_of
from policy.tenancy import Unit


class Bases:
    """Collects the sources that each group reads for each unit, during one plan."""

    def __init__(self) -> None:
        self.current: set[tuple[str, str]] = set()  # the unit and the basis of each group that reads the unit's namespace
        self._local: set[tuple[str, str]] = set()  # units and group paths
        self._shared: dict[tuple[str, str], list[list[Manifest]]] = defaultdict(list)
        self._digests: dict[tuple[str, frozenset[int]], str] = {}  # most units have the very same shared sources

    def note(self, unit: Unit, ref: GroupRef, namespace: str, items: list[Manifest]) -> None:
        """A group has read these objects in this namespace."""
        if namespace and namespace == unit.namespace:
            self._local.add((unit.key, ref.path))
        else:
            self._shared[unit.key, ref.path].append(items)

    def with_basis(self, unit: Unit, group: Group, ref: GroupRef) -> GroupRef:
        """The reference to a group that has been rendered for a unit."""
        place = unit.key, ref.path
        if place not in self._local:
            return ref._replace(basis=SHARED_SOURCES) if place in self._shared else ref

        shared = self._shared[place]
        inputs = ref.path, frozenset(map(id, shared))
        if inputs not in self._digests:
            versions = sorted(_version(item["metadata"]) for items in shared for item in items)
            self._digests[inputs] = intern(digest_of([content_digest(group), versions]))
        self.current.add((unit.key, self._digests[inputs]))
        return ref._replace(basis=self._digests[inputs])


def _version(metadata: Manifest) -> str:
    return f"{metadata.get('uid')} {metadata.get('generation') or metadata.get('resourceVersion')}"
