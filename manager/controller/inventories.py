"""Reads the inventories of other parents for one plan."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import TYPE_CHECKING, cast

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.record import Record
from copyhold.manager.controller.cache import Cache
from copyhold.manager.kube.interfaces import Cluster, ClusterReader
from copyhold.manager.reconcile.state.inventory import Inventory

if TYPE_CHECKING:
    from copyhold.manager.reconcile.state.parent_state import ParentState


class Inventories:
    """The records of parents, each read once. `states` are those of the parents that this replica reconciles."""

    def __init__(self, reader: ClusterReader, cache: Cache, states: Mapping[str, ParentState] | None = None) -> None:
        self._reader = reader
        self._cache = cache
        self._states = states or {}
        self._read: dict[tuple[str, str], Mapping[Key, Record]] = {}
        self._reading = asyncio.Lock()

    async def of(self, parent: Parent) -> Mapping[Key, Record]:
        """The records of a parent. Raises Blocked (Unresolved) and Unavailable."""
        if parent.uid in self._states:
            return self._states[parent.uid].records
        async with self._reading:
            if (version := (parent.uid, parent.resource_version)) not in self._read:
                # Loading only reads, so a ClusterReader is enough.
                self._read[version] = (await Inventory.load(cast(Cluster, self._reader), parent)).records
        return self._read[version]

    async def created_by(self, uid: str, key: Key) -> bool:
        """Whether the parent with this UID has recorded that it created this target."""
        parent = self._cache.parents.get(uid)
        record = (await self.of(parent)).get(key) if parent is not None else None
        return record is not None and (record.created or record.pending)
