"""Tracks the served resources: the built-in ones, and those of CRDs as they are created and deleted."""

import re
from collections.abc import Iterable, Iterator, Sequence

from copyhold.manager.apimachinery.meta.convert import STORED
from copyhold.manager.apimachinery.meta.served import Served


class Registry:
    """The served kinds. `version` increases with each change, so that caches can detect it."""

    def __init__(self, builtin: Iterable[Served]) -> None:
        self.builtin = tuple(builtin)
        self.version = 0
        self._by_path: dict[tuple[str, str, str], Served] = {}
        self._by_kind: dict[tuple[str, str, str], Served] = {}
        self._definitions: dict[str, tuple[Served, ...]] = {}
        for served in self.builtin:
            self._add(served)

    def find(self, group: str, version: str, plural: str) -> Served | None:
        """Look up a kind by the group, version and plural of a request path."""
        return self._by_path.get((group, version, plural))

    def of_kind(self, group: str, version: str, kind: str) -> Served | None:
        """Look up a kind by group, version and kind."""
        return self._by_kind.get((group, version, kind))

    def named(self, api_version: str, kind: str) -> Served | None:
        """Look up the kind of an owner reference. If its version is not served, any other version is returned."""
        group, _, version = api_version.rpartition("/")
        exact = self.of_kind(group, version, kind)
        if exact is not None:
            return exact
        return next((served for served in self if served.group == group and served.kind == kind), None)

    def define(self, definition: str, served: Sequence[Served]) -> None:
        """Replace the served versions of a CRD. An empty `served` unregisters the CRD."""
        for old in self._definitions.pop(definition, ()):
            self._by_path.pop((old.group, old.version, old.plural), None)
            self._by_kind.pop((old.group, old.version, old.kind), None)
        if served:
            self._definitions[definition] = tuple(served)
        for new in served:
            self._add(new)
        self.version += 1

    def of_definition(self, definition: str) -> tuple[Served, ...]:
        """Return the served versions of a CRD."""
        return self._definitions.get(definition, ())

    def __iter__(self) -> Iterator[Served]:
        return iter(self._by_path.values())

    def stored(self) -> list[Served]:
        """Return one version of each resource whose objects are stored and can be deleted."""
        found: dict[str, Served] = {}
        for served in self:
            if "delete" in served.verbs:
                found.setdefault(place_of(served), served)
        return list(found.values())

    def defined(self, group: str, version: str) -> list[Served]:
        """Return the custom kinds in a group version."""
        return [served for served in self if served.custom and (served.group, served.version) == (group, version)]

    def groups(self) -> dict[str, list[str]]:
        """Return the versions of each group, with the preferred version first. Built-in groups come before custom groups."""
        found: dict[str, list[str]] = {}
        for served in self:
            versions = found.setdefault(served.group, [])
            if served.version not in versions:
                versions.append(served.version)
        return {group: sorted(versions, key=priority) for group, versions in found.items()}

    def _add(self, served: Served) -> None:
        self._by_path[served.group, served.version, served.plural] = served
        self._by_kind[served.group, served.version, served.kind] = served


def place_of(served: Served) -> str:
    """Return the resource name under which the objects of a kind are stored."""
    return STORED.get(served.resource, served.resource)


_VERSION = re.compile(r"v([1-9]\d*)(?:(alpha|beta)([1-9]\d*))?")


def priority(version: str) -> tuple[int, int, int, str]:
    """Return a sort key for Kubernetes version priority: v2, v1, v2beta1, v1beta2, v1alpha1, then others by name."""
    found = _VERSION.fullmatch(version)
    if found is None:
        return 3, 0, 0, version
    stage = {None: 0, "beta": 1, "alpha": 2}[found[2]]
    return stage, -int(found[1]), -int(found[3] or 0), version
