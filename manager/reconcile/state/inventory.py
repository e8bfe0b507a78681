"""Loads and saves the records of a parent's targets, in its status and in TargetRecords. A *shard* here is one TargetRecord.

The *layout* says how many shards there are, and whether the records are divided by namespace or by name.
`policy.state.writes` defines the order of the writes, which ensures that a crash loses no target.
`Inventory` raises the cluster's problems, and:

    Blocked (Unresolved)  a TargetRecord is missing or damaged; an administrator must act
    Stale                 another client has written; load the inventory again
    Gone                  the parent is deleted
"""

import asyncio
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, older
from copyhold.apis.problems import Blocked, Gone, Invalid, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.status_format import CURRENT_FORMAT, FORMAT
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.read.objects import read_parent
from copyhold.manager.reconcile.state.packed import packed
from copyhold.manager.reconcile.state.status_patch import has_null_in_targets, merge_patch, without_nulls
from copyhold.manager.reconcile.state.target_records import API_VERSION, KIND, RECORD_OF, drop_shard, shard_manifest, shard_of
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.rollout.progress import is_rolling_out
from copyhold.policy.ssa.entries import version_test
from copyhold.policy.state.items import records_of
from copyhold.policy.state.layout import FULL, Layout, index_of
from copyhold.policy.state.save_order import shard_writes
from copyhold.policy.state.shards import Shard, decode
from copyhold.policy.state.values import Records, unreadable
from copyhold.policy.state.writes import (
    MAX_PARENT_BYTES,
    StoredInventory,
    StoredShard,
    WritePlan,
    plan_shards,
    plan_update,
    plan_write,
    stored_size,
)

STATUS_FIELDS = frozenset({"size", "records", "processedItems"})  # the status fields that the inventory writes

ATTEMPTS = 5  # to write the status of a parent whose spec or metadata keeps changing


class Inventory:
    """The stored records of one parent. It writes only differences, and `records` changes only after a complete save.

    `write` is the normal save. `write_shards` saves only the TargetRecords, which can be enough before a few targets are created.
    `amend` changes only fields of the status.
    The Lease should exclude other writers. A concurrent write is detected by resourceVersion, and raises Stale.
    """

    def __init__(self, cluster: Cluster, parent: Parent, record: Resource | None, resource: Resource, *, inline: bool) -> None:
        self.any_count = False  # for the library: the status may list any number of records, as long as they fit
        self.expected = 0  # an estimate of the number of records after all batches, so that the layout changes only once
        self.records: dict[Key, Record] = {}
        self.failure: Problem | None = None  # why the last write failed
        self._byte_limit = MAX_PARENT_BYTES  # bytes up to which items may fill the parent
        self._cluster = cluster
        self._parent = parent  # its latest known version
        self._record_resource = record
        self._parent_resource = resource
        self._inline = inline  # whether the status may list the records
        self._stored = StoredInventory()
        self._shards: dict[str, Manifest] = {}  # each stored shard's metadata
        # The index that was last loaded or saved. It notes the keys that have changed since, and `drain` returns those keys. A
        # save of this very index therefore need not compare all records.
        self._saved_index: RecordIndex | None = None
        self._sent: Manifest | None = None  # the status last sent, if the API server has pruned or defaulted some of its fields
        self._maybe_stored: list[Manifest] = []  # the statuses that were sent without a clear response, oldest first
        # Identifies the controller to admission, which protects the status of a permit.
        self._admission_proof = parent.uid if parent.traits.signed_status else ""
        self._has_format = parent.traits.in_controller and not parent.traits.signed_status  # the status names its format

    def after(self, parent: Parent) -> Parent:
        """Return the newer of `parent` and the response to the last save, with the saved status in either case.

        If both have the same resourceVersion, the response wins. A parent that was deleted just before the save may show that
        only in the response, and the watch event of the deletion then has the same resourceVersion.
        """
        if not older(self._version, parent.resource_version):
            return Parent(parent.kind, self._parent.object | {"status": self._parent.status})
        metadata = {**parent.object["metadata"], "resourceVersion": self._version}
        return Parent(parent.kind, {**parent.object, "metadata": metadata, "status": self._parent.status})

    def pack(self, other: Parent) -> None:
        """Compress the parent. If the packed parent `other` is equal, the two share their memory."""
        self._parent = packed(self._parent, other)

    @property
    def layout(self) -> Layout:
        """How the stored records are divided among TargetRecords."""
        return self._stored.layout

    @property
    def _version(self) -> str:
        return self._parent.resource_version

    @property
    def status(self) -> Manifest:
        """The status as it was last read or written: the base of the next patch."""
        return self._parent.status if self._sent is None else self._sent

    @classmethod
    async def unread(cls, cluster: Cluster, parent: Parent) -> Inventory:
        """An inventory whose records are not loaded. It may only `amend` the status."""
        resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
        return cls(cluster, parent, None, resource, inline=parent.traits.native_status)

    @classmethod
    async def load(cls, cluster: Cluster, parent: Parent) -> Inventory:
        """Load the inventory. Only native kinds list records in their status; the others always use TargetRecords."""
        while True:
            inventory = await cls.unread(cluster, parent)
            try:
                await inventory._read()
                return inventory
            except Blocked as problem:
                if problem.reason is not Reason.UNRESOLVED:
                    raise
                # The cached parent may predate a change of the shard layout: try again with the latest version.
                fresh = await _latest(cluster, parent)
                if fresh.resource_version == parent.resource_version:
                    raise
                parent = fresh

    async def indexed(self) -> RecordIndex:
        """A copy of the loaded records. A save of this copy encodes only the TargetRecords of its changes."""
        index = RecordIndex()
        async for key, record in paced(self.records.items()):
            index[key] = record
        index.drain()
        self._saved_index = index
        return index

    def catch_up_with(self, parent: Parent) -> None:
        """Adopt the resourceVersion of a newer parent whose status is unchanged. That avoids a conflict on the next save."""
        if older(self._version, parent.resource_version) and parent.status == self._parent.status:
            self._parent = parent

    async def confirm(self) -> None:
        """After a write of the status that got no response, read whether it was stored. Raises like `write`."""
        if self._maybe_stored:
            await self._reload_parent()
            if self._parent.status == self._maybe_stored[-1]:
                self._maybe_stored = []

    async def write(self, records: dict[Key, Record], status: Manifest) -> bool:
        """Save the records, and the status without the inventory's fields. Returns False if nothing changed."""
        with self._noting_failure():
            return await self._write(records, status)

    async def write_shards(self, records: RecordIndex) -> bool:
        """Save the records without the status. Returns False if that is not enough, and the caller must `write` both.

        It is enough if no shard overflows, no rollout runs, and the API server confirms that the parent is unchanged.
        The number of shards changes only with the next `write`, so that no create waits for that.
        """
        knows_what_is_stored = records is self._saved_index and not self._maybe_stored
        if not knows_what_is_stored or is_rolling_out(self.status):
            return False

        self._saved_index = None
        keys = records.drain()
        plan = plan_shards(self._parent.uid, self._stored, records, keys)
        if plan is None:
            return False

        updates = {key: records[key] for key in keys if key in records}
        with self._noting_failure():
            await self._put_all(plan)
            self._note_saved(plan, keys, updates, records)
            live = await read_parent(self._cluster, self._parent)
        return live is not None and live.resource_version == self._version

    @contextmanager
    def _noting_failure(self) -> Iterator[None]:
        self.failure = None
        try:
            yield
        except Problem as problem:
            self.failure = problem
            raise

    async def amend(self, fields: Manifest) -> None:
        """Set some fields of the status, and leave the stored records as they are."""
        await self._write_status(self.status | fields)

    async def _write(self, records: dict[Key, Record], status: Manifest) -> bool:
        """Plan the save, write the TargetRecords and then the status, and delete the TargetRecords that are no longer used."""
        saved_index = self._saved_index
        self._saved_index = None  # after a failure, the next save compares all records
        index = records if isinstance(records, RecordIndex) else None
        keys: Collection[Key] = index.drain() if index is not None else ()  # changed since the last save

        uid = self._parent.uid
        plan = None
        free_bytes = self._byte_limit - stored_size(self._parent.object | {"status": status})
        in_waves = is_rolling_out(status)
        # `plan_update` encodes only the shards of the changed `keys`. If it cannot be used or returns None, all records are
        # planned.
        knows_changes = index is saved_index and not self.any_count
        if index is not None and knows_changes:
            plan = plan_update(
                uid, self._stored, index, keys, inline=self._inline, room=free_bytes, expected=self.expected, in_waves=in_waves
            )
        # Both branches copy the records, because other tasks change the records during the writes.
        if plan is not None:
            updates = {key: records[key] for key in keys if key in records}
        else:
            updates = dict(records)
            keys = self.records.keys()
            plan = await self._plan_all(updates, free_bytes, in_waves=in_waves)

        await self._put_all(plan)
        try:
            status_written = await self._write_status(without_nulls(status | plan.status))
        except Invalid:
            if not plan.status.get("processedItems"):
                raise
            self._byte_limit = 0  # this server's limit may be lower than the default: keep all items out of the status
            return await self._write(records, status)

        self._note_saved(plan, keys, updates, index)
        if plan.drops:
            await self.drop_unused()
        return bool(plan.puts or status_written or plan.drops)

    async def _put_all(self, plan: WritePlan) -> None:
        """Write the shards. If one write fails, its error is raised only after the others have ended."""
        for writes in shard_writes(self._stored, plan):
            puts = (self._put(shard, content, plan) for shard, content in writes)
            for failure in await asyncio.gather(*puts, return_exceptions=True):
                if failure:
                    raise failure

    def _note_saved(self, plan: WritePlan, keys: Collection[Key], updates: Records, index: RecordIndex | None) -> None:
        """Update `records` after a save. Those of `keys` that are not in `updates` were removed."""
        for key in set(keys).difference(updates):
            self.records.pop(key, None)
        self.records.update(updates)
        self._stored = plan.stored
        self._saved_index = index

    async def _plan_all(self, records: dict[Key, Record], free_bytes: int, *, in_waves: bool) -> WritePlan:
        """Plan a write of all records. Many shards are encoded in a thread, because that would block the event loop."""
        planning = partial(
            plan_write, inline=self._inline, room=free_bytes, any_count=self.any_count, expected=self.expected, in_waves=in_waves
        )
        arguments = self._parent.uid, self._stored, records
        # `FULL` is the most records that one shard should have. Up to that number, they are encoded without a thread.
        return planning(*arguments) if len(records) <= FULL else await asyncio.to_thread(planning, *arguments)

    async def forget(self) -> None:
        """Delete the TargetRecords after the last target.

        The status is written first, so that a crash does not look like a loss.
        """
        if self._stored.layout.shards:
            await self.write({}, without_inventory(self.status))

    async def _target_records(self) -> Resource:
        """The resource of TargetRecords. A small inventory works without their CRD."""
        self._record_resource = self._record_resource or await self._cluster.resource(API_VERSION, KIND)
        return self._record_resource

    async def _read(self) -> None:
        """Read the records from the status, or from the TargetRecords that it lists."""
        index = index_of(self._parent.uid, self._parent.status)
        if not index.layout.shards:
            self.records = records_of(self._parent.status.get("processedItems") or [])
            return

        parts: dict[str, StoredShard] = {}
        for name in index.names:
            live = await self._cluster.get(await self._target_records(), "", name)
            if live is None:
                raise unreadable(f"TargetRecord {name} is listed in the status of {self._parent}, but does not exist")
            # A digest that differs from the status means a crash between the two writes. The shard is the newer one.
            found = decode(shard_of(live))
            self._shards[name] = live["metadata"]
            parts[name] = StoredShard(found, live["digest"])
            self.records |= found
        self._stored = StoredInventory(index.layout, parts)

    async def _put(self, shard: Shard, content: Records, plan: WritePlan) -> None:
        """Create or replace one TargetRecord."""
        metadata = self._shards.get(shard.name)
        answer = await (self._replace(shard, metadata) if metadata else self._create(shard))
        self._shards[shard.name] = answer["metadata"]
        # If a later write fails, the next save starts from this shard. A new layout takes effect only once the status names it.
        if plan.stored.layout == self._stored.layout:
            parts = dict(self._stored.parts) | {shard.name: StoredShard(content, shard.digest)}
            self._stored = replace(self._stored, parts=parts)

    async def _create(self, shard: Shard) -> Manifest:
        resource = await self._target_records()
        try:
            return await self._cluster.create(resource, "", shard_manifest(self._parent, shard, {}))
        except Gone:
            raise
        except Stale:
            # A crash left it behind, or the response to the create was lost. The status does not list it yet.
            live = await self._cluster.get(resource, "", shard.name)
            if live is None:
                raise
            if live.get("digest") == shard.digest:
                return live
            return await self._cluster.replace(resource, shard_manifest(self._parent, shard, live["metadata"]))

    async def _replace(self, shard: Shard, metadata: Manifest) -> Manifest:
        """Replace a TargetRecord. Raises Stale if another client has changed its records."""
        resource = await self._target_records()
        try:
            return await self._cluster.replace(resource, shard_manifest(self._parent, shard, metadata))
        except Gone:
            return await self._create(shard)  # another client deleted it: restore it
        except Stale:
            live = await self._cluster.get(resource, "", shard.name)
            if live is None:
                raise
            if live.get("digest") == shard.digest:
                return live  # the response to an earlier replace was lost
            known = self._stored.parts.get(shard.name)
            if known is not None and live.get("digest") == known.digest:  # only its metadata changed
                return await self._cluster.replace(resource, shard_manifest(self._parent, shard, live["metadata"]))
            raise

    async def drop_unused(self) -> None:
        """Delete this parent's unused TargetRecords: those of the previous layout, and those that a crash left behind."""
        resource = await self._target_records()
        listing = await self._cluster.list(resource, labels=f"{RECORD_OF}={self._parent.uid}", metadata=True)
        for item in listing.items:
            if item["metadata"]["name"] not in self._stored.parts:
                await drop_shard(self._cluster, resource, item["metadata"])
                self._shards.pop(item["metadata"]["name"], None)

    async def _write_status(self, wanted: Manifest) -> bool:
        """Write the status, again after each conflict with an edit of the spec or the metadata. Returns whether it changed."""
        wanted = wanted | CURRENT_FORMAT if self._has_format else wanted
        for attempt in range(ATTEMPTS):
            patch = merge_patch(self.status, wanted)
            if not patch:
                return attempt > 0  # an earlier attempt succeeded, but its response was lost
            self._maybe_stored.append(wanted)
            try:
                answer = await self._send(patch, wanted)
            except Gone, Invalid, Blocked:
                self._maybe_stored.pop()  # it was certainly not stored
                raise
            except Stale:
                await self._reload_parent()
            else:
                self._accept(answer, wanted)
                return True
        raise Stale(f"{self._parent} changes faster than its status can be written")

    async def _send(self, patch: Manifest, wanted: Manifest) -> Manifest:
        """Send a merge patch, or replace the whole status where a merge patch would be wrong.

        That is so for a status that was converted from an older format, because the patch is not based on the stored one.
        It is also so for a permit whose manifests contain nulls, which a merge patch would drop.
        """
        where = self._parent_resource, self._parent.namespace, self._parent.name
        is_converted = FORMAT in patch and bool(self.status)
        if is_converted or (self._parent.traits.signed_status and has_null_in_targets(patch)):
            operations: list[Manifest] = [version_test(self._version), {"op": "add", "path": "/status", "value": wanted}]
            return await self._cluster.json_patch(*where, operations, subresource="status", proof=self._admission_proof)

        body = {"metadata": {"resourceVersion": self._version}, "status": patch}
        return await self._cluster.merge_patch(*where, body, subresource="status", proof=self._admission_proof)

    async def _reload_parent(self) -> None:
        """Read the parent's resourceVersion again. Raises Stale if another client has changed the status."""
        live = await _latest(self._cluster, self._parent)
        if live.status != self._parent.status and live.status not in self._maybe_stored:
            raise Stale(f"the status of {self._parent} was changed by another client")
        self._parent = live
        self._sent = None

    def _accept(self, answer: Manifest, wanted: Manifest) -> None:
        # The API server may prune or default fields, so later versions are compared with its response.
        self._parent = Parent(self._parent.kind, {"status": wanted} | answer)
        self._maybe_stored = []
        self._sent = None if self._parent.status == wanted else wanted


def without_inventory(status: Manifest) -> Manifest:
    """The status without the fields that the inventory writes."""
    return {name: value for name, value in status.items() if name not in STATUS_FIELDS}


async def _latest(cluster: Cluster, parent: Parent) -> Parent:
    """Read the whole parent. Raises Gone if it was deleted or replaced."""
    live = await read_parent(cluster, parent, metadata=False)
    if live is None:
        raise Gone(f"{parent} no longer exists")
    return live
