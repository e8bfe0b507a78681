"""A cache with parents, for the tests of what an event triggers."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, cast

from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, TENANT_LABEL, Key, Manifest
from copyhold.apis.record import Record
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.queue import Queue
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.last_plan import LastPlan
from copyhold.manager.reconcile.state.parent_state import ParentState
from tests.support.build import parent
from tests.support.objects import Objects

ALL = "*"
"""All units of a parent."""

RECORDS = Resource(GROUP, "v1alpha1", "TargetRecord", "targetrecords", namespaced=False)
PARENTS = Resource(GROUP, "v1alpha1", "GlobalTenantResource", "globaltenantresources", namespaced=False)
READY = {"observedGeneration": 1, "conditions": [{"type": "Ready", "status": "True"}]}


def tenant(name: str, **labels: str) -> Manifest:
    """A Tenant as the server stores it."""
    metadata = {
        "name": name,
        "uid": f"uid-{name}",
        "generation": 1,
        "creationTimestamp": "2026-01-01T00:00:00Z",
        "labels": labels,
    }
    return {"apiVersion": "copyhold.dev/v1alpha1", "kind": "Tenant", "metadata": metadata, "spec": {}}


def space(name: str, of: str = "", **metadata: Any) -> Manifest:
    """A namespace, of a tenant or not."""
    return {"metadata": {"name": name, "labels": {TENANT_LABEL: of} if of else {}, **metadata}}


def selecting(name: str, **spec: Any) -> Parent:
    """A GlobalTenantResource with its name as UID."""
    return parent(name, uid=name, spec=spec)


def local(name: str, namespace: str, **spec: Any) -> Parent:
    """A TenantResource with its name as UID."""
    return parent(name, uid=name, kind="TenantResource", namespace=namespace, spec=spec)


GOLD = {"tenantSelector": {"matchLabels": {"plan": "gold"}}}


@dataclass
class Scene:
    """The cache of a small cluster: two Tenants, some namespaces, and parents in each scope."""

    state: Cache
    index: TargetIndex
    queue: Queue[str]
    triggers: Triggers
    told: list[str]

    def parent_state(self, of: Parent, *records: Record, in_flight: Iterable[Key] = (), **known: Any) -> ParentState:
        """What this replica knows of a parent that it has reconciled."""
        memory = Inventory(cast(Cluster, Objects()), of, RECORDS, PARENTS, inline=True)
        made = ParentState(of, memory, {one.key: one for one in records}, last_plan=LastPlan(**known))
        made.in_flight.update(in_flight)
        self.triggers.states[of.uid] = made
        return made

    async def woken(self) -> dict[str, set[str]]:
        """Take the queued units, by parent."""
        found: dict[str, set[str]] = {}
        while len(self.queue):
            uid, work = await self.queue.take()
            found[uid] = {ALL} if work.whole else set(work.units)
            self.queue.done(uid)
        return found

    def places(
        self, *, spaces: dict[str, Manifest | None] | None = None, tenants: dict[str, Manifest | None] | None = None
    ) -> None:
        """Change these namespaces and Tenants, and run the triggers. None deletes an object."""
        before = self.state.tenancy
        for known, changes in ((self.state.namespaces, spaces or {}), (self.state.tenants, tenants or {})):
            for name, manifest in changes.items():
                known.pop(name, None)
                if manifest is not None:
                    known[name] = manifest
        self.state.reset_tenancy_index()
        self.triggers.tenancy_changed(set(spaces or {}), set(tenants or {}), before)


def scene(*parents: Parent) -> Scene:
    """The Tenants solar (gold, two namespaces) and lunar (silver, one namespace), and one namespace without a Tenant."""
    state = Cache(
        parents={one.uid: one for one in parents},
        tenants={"solar": tenant("solar", plan="gold"), "lunar": tenant("lunar", plan="silver")},
        namespaces={
            one["metadata"]["name"]: one
            for one in (space("solar-dev", "solar"), space("solar-prod", "solar"), space("lunar-dev", "lunar"), space("free"))
        },
    )
    index, queue, told = TargetIndex(), Queue[str](), list[str]()
    triggers = Triggers(state, index, queue, {}, frozenset({"copyhold-system"}), told.append)
    return Scene(state, index, queue, triggers, told)


EVERY = (
    selecting("every"),
    selecting("gold", **GOLD),
    selecting("tenants", scope="Tenant"),
    selecting("spaces", scope="AllNamespaces"),
    selecting("once", scope="None"),
    local("sun", "solar-dev"),
    local("moon", "lunar-dev"),
)
"""A parent in every scope."""
