"""Shows one parent the cluster as it would be after the predicted writes of the other parents."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.record import Record
from copyhold.manager.client.planner.plan_report import PlannedTarget, Wait
from copyhold.manager.client.planner.predicted_writes import TENANCY, Aftermath
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.dryrun.folder import selected_name, selector_of
from copyhold.manager.dryrun.layer import Layer
from copyhold.manager.dryrun.object_names import key_of
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from copyhold.manager.kube.resources import CAPSULE_TENANTS
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.report.status import next_parents
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.prune.containers import is_container
from copyhold.policy.tenancy import Tenancy, TenantSource, labels_of


class Foresight(Layer):
    """Each read still goes to `below`, so a prediction cannot replace a missing permission."""

    def __init__(self, below: ClusterReader, cache: Cache, inventories: Inventories, aftermath: Aftermath, uid: str) -> None:
        super().__init__(below)
        self.cache = cache
        self.inventories = inventories
        self._aftermath = aftermath
        self._uid = uid
        self._records: dict[str, Mapping[Key, Record]] = {}
        self._parents: dict[str, Parent] = {}

    def context(self, plan_ctx: PlanContext) -> PlanContext:
        """The planner's inputs with these predictions."""
        plan_ctx = replace(plan_ctx, reader=self, tenancy=self._tenancy())
        return replace(plan_ctx, parent_of=self._parent_of, records_of=self._records_of, created_by=self._created_by)

    def differs(self, key: Key) -> bool:
        """Whether another parent writes the object first."""
        return bool(self._aftermath.before(self._uid, key))

    def waits(self, decision: Decision) -> Sequence[Wait]:
        """The waits of another parent that must first transfer or delete the object, or delete the data in it."""
        return [wait._replace(is_rollout=False) for wait in self._waits_of_others(decision)]

    def _waits_of_others(self, decision: Decision) -> Sequence[Wait]:
        key = decision.key
        if decision.item.transfer_from:
            return self._aftermath.transfer_waits.get(key, ())
        deletions = self._aftermath.before(self._uid, key) if decision.verb == Verb.CREATE else []
        if decision.verb == Verb.REMOVE and is_container(key):
            deletions = self._aftermath.data_deletions_in(self._uid, key)
        return [wait for write in deletions for wait in write.target.waits]

    def deletion(self, key: Key) -> PlannedTarget | None:
        """The deletion of an object by another parent."""
        writes = self._aftermath.before(self._uid, key)
        return writes[-1].target if writes and writes[-1].target.verb == Verb.REMOVE else None

    def _after(self, key: Key, found: Manifest | None) -> Manifest | None:
        for write in self._aftermath.before(self._uid, key):
            if found := write.result(found):  # a conflict is tried again only for a new version
                version = f"{found['metadata'].get('resourceVersion', '1')}0"
                found = found | {"metadata": found["metadata"] | {"resourceVersion": version}}
        return found

    def _tenancy(self) -> Tenancy:
        cache = self.cache
        keys = [key for kind in TENANCY for key in self._aftermath.written(self._uid, *kind)]
        if not keys:
            return cache.tenancy
        changed = Cache(
            tenant_source=cache.tenant_source, tenants_unknown=cache.tenants_unknown, reserved_patterns=cache.reserved_patterns
        )
        changed.tenants, changed.namespaces = dict(cache.tenants), dict(cache.namespaces)
        for key in keys:
            if key.group and (key.group == CAPSULE_TENANTS.group) != (cache.tenant_source is TenantSource.CAPSULE):
                continue
            objects = changed.tenants if key.group else changed.namespaces
            if after := self._after(key, objects.pop(key.name, None)):
                objects[key.name] = after
        return changed.tenancy

    def _parent_of(self, uid: str) -> Parent | None:
        parent = self.cache.parents.get(uid)
        if parent is not None and uid not in self._parents and (transfers := self._aftermath.transfers[uid]):
            status = {**parent.status, "heirs": next_parents(transfers)}
            self._parents[uid] = Parent(parent.kind, parent.object | {"status": status})
        return self._parents.get(uid, parent)

    async def _records_of(self, parent: Parent) -> Mapping[Key, Record]:
        if parent.uid not in self._records:
            self._records[parent.uid] = self._aftermath.inventory(parent.uid, await self.inventories.of(parent))
        return self._records[parent.uid]

    async def _created_by(self, uid: str, key: Key) -> bool:
        write = self._aftermath.write_of(uid, key)
        return write.target.decision.created if write else await self.inventories.created_by(uid, key)

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object after the writes."""
        found = await self._below.get(resource, namespace, name, actor=actor, metadata=metadata)
        return self._after(Key(resource.group, resource.kind, namespace if resource.namespaced else "", name), found)

    async def list(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        actor: Actor | None = None,
        metadata: bool = False,
    ) -> Listing:
        """The objects after the writes."""
        listing = await self._below.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)
        written = self._aftermath.written(self._uid, resource.group, resource.kind)
        written = [key for key in written if not resource.namespaced or namespace in ("", key.namespace)]
        if not written:
            return listing

        selector, name = selector_of(labels), selected_name(fields)
        found = {key_of(resource, item): item for item in listing.items}
        for key in written:
            after = self._after(key, found.pop(key, None))
            if after is not None and selector.matches(labels_of(after)) and name in ("", key.name):
                found[key] = after
        return replace(listing, items=[found[key] for key in sorted(found)])
