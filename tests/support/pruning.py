"""Runs single steps of pruning and revocation in memory, without a controller, and records their requests."""

from dataclasses import replace
from datetime import UTC, datetime
from typing import NamedTuple

import orjson

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, RBAC, Manifest
from copyhold.apis.problems import Forbidden, Problem, Stale
from copyhold.manager.embedded.patch.jsonpatch import json_patch, merge_patch
from copyhold.manager.kube.interfaces import Applied, Resource
from copyhold.manager.library.scheduler import ConditionsOnly, SingleCall
from copyhold.manager.reconcile.context import Clock, Observer, ReconcileContext
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.account import Accounts
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.ssa.payload import Desired, payload
from tests.support.build import OWNER, entry, parent, want
from tests.support.objects import Objects
from tests.support.policy.tenancy import WORLD

NOW = datetime(2026, 1, 1, 12, tzinfo=UTC)
ENDED = "2026-01-01T12:00:00Z"
LATER = "2026-01-01T12:00:01Z"
TERMINATING = {"deletionTimestamp": ENDED, "finalizers": ["example.com/keep"]}

ACCOUNT = OWNER.account
CONTROLLER = "controller"

MAP = want()
BINDING = want("oncall", kind="RoleBinding", api=f"{RBAC}/v1", body={"subjects": [{"kind": "User", "name": "alice"}]})
PARENTS = {
    kind: Resource(GROUP, "v1alpha1", kind, f"{kind.lower()}s", not kind.startswith("Global"))
    for kind in ("GlobalTenantResource", "TenantResource", "ResourcePermit")
}


class Sent(NamedTuple):
    """An accepted write: its verb, its user, and the UID of the parent by which admission lets it pass."""

    verb: str
    user: str
    parent: str


class Targets(Objects):
    """Refuses the verbs or users in `problems`. Every write to a target must be pinned. An apply changes nothing."""

    def __init__(self):
        super().__init__(resource_of(MAP), resource_of(BINDING), *PARENTS.values())
        self.problems: dict[str, Problem] = {}
        self.sent: list[Sent] = []
        self.applied: list[tuple[str, Manifest]] = []
        self.checked: list[tuple[Manifest, bool]] = []

    def forbid(self, *verbs_or_users):
        self.problems |= {word: Forbidden("forbidden") for word in verbs_or_users}

    def _admit(self, verb, actor, proof=""):
        user = f"{actor.identity.namespace}/{actor.identity.name}" if actor else CONTROLLER
        for word in (verb, user, f"{verb} {user}"):
            if word in self.problems:
                raise self.problems[word]
        return Sent(verb, user, actor.parent if actor else proof)

    def _pinned(self, resource, namespace, name, uid, version):
        assert uid, "the write has no UID"
        assert version, "the write has no resourceVersion"
        found = self._expect(resource, namespace, name, version)
        if found["metadata"]["uid"] != uid:
            raise Stale(f"{name} has another UID")
        return found

    async def get(self, resource, namespace, name, *, actor=None, metadata=False):
        self._admit("metadata" if metadata else "get", actor)
        return await super().get(resource, namespace, name)

    async def list(self, resource, namespace="", **options):
        listing = await super().list(resource, **options)
        return replace(listing, items=[item for item in listing.items if namespace in ("", item["metadata"].get("namespace"))])

    async def delete(self, resource, namespace, name, *, uid, resource_version, actor=None, proof="", late=False):
        request = self._admit("late delete" if late else "delete", actor, proof)
        self._pinned(resource, namespace, name, uid, resource_version)
        self.sent.append(request)
        return await super().delete(resource, namespace, name, uid=uid, resource_version=resource_version)

    async def json_patch(self, resource, namespace, name, operations, *, actor=None, proof="", **_):
        request = self._admit("patch", actor, proof)
        assert operations[0]["op"] == "test", "the patch has no precondition"
        patched = json_patch(self._expect(resource, namespace, name, None), operations)
        self.sent.append(request)
        return self.put(resource, patched)

    async def apply(self, resource, namespace, name, body, *, manager, actor, proof=""):
        request = self._admit("apply", actor, proof)
        manifest = orjson.loads(body)
        found = self._pinned(resource, namespace, name, manifest["metadata"]["uid"], manifest["metadata"]["resourceVersion"])
        self.sent.append(request)
        self.applied.append((manager, manifest))
        return Applied(False, found)

    async def check_create(self, resource, manifest, *, actor, sensitive=False):
        assert resource.kind == manifest["kind"]
        self.sent.append(self._admit("dry run", actor))
        self.checked.append((manifest, sensitive))


class Scene:
    """A cluster with the tenants of `WORLD`, and the contexts of a reconcile at `NOW`."""

    scheduler = SingleCall

    def __init__(self):
        self.cluster = Targets()
        self.now = NOW
        self.cached: dict[str, Parent] = {}
        self.created = set()  # a parent's UID and the key of a target that it has recorded as created
        self.events = []
        self.plan_ctx = PlanContext(
            reader=self.cluster,
            renderer=ConditionsOnly(),
            schemas=None,
            tenancy=WORLD,
            settings=ControllerSettings(Accounts(default=Identity(*ACCOUNT.split("/")))),
            index=TargetIndex(),
            exists=lambda uid: uid in self.cached,
            created_by=self._created_by,
            parent_of=self.cached.get,
            reaching=lambda namespaces: self.cached.values() if namespaces else (),
            check_create=self.cluster.check_create,
        )
        observer = Observer(event=lambda *event: self.events.append(event))
        self.ctx = ReconcileContext(self.cluster, Clock(lambda: self.now, lambda: 100.0), SingleCall(self.plan_ctx), observer)

    def configure(self, **fields) -> None:
        """Replace fields of the plan's context."""
        self.plan_ctx = replace(self.plan_ctx, **fields)
        self.ctx = replace(self.ctx, cluster=self.cluster, scheduler=self.scheduler(self.plan_ctx))

    async def _created_by(self, uid, key):
        return (uid, key) in self.created

    def add_parent(self, added: Parent, *, cached=True) -> Parent:
        stored = Parent(added.kind, self.cluster.put(PARENTS[added.kind.kind], added.object))
        if cached:
            self.cached[stored.uid] = stored
        return stored

    def add_target(self, desired: Desired, *parents: Parent, created=True, **metadata) -> Manifest:
        """Store a target as if these parents had applied it."""
        manifest = desired.manifest
        entries = []
        for owner in parents:
            title = f"{owner.kind.kind}/{owner.namespace}/{owner.name}"
            body = payload(desired, owner.uid, ACCOUNT, created=created, title=title)
            manifest = merge_patch(manifest, body)
            fields = {f"f:{place}": _field_set(body["metadata"][place]) for place in ("labels", "annotations")}
            entries.append(entry(owner.manager, {"f:metadata": fields}))

        defaults = {"uid": "u1", "creationTimestamp": "2026-01-01T00:00:00Z", "managedFields": entries}
        return self.cluster.put(resource_of(desired), manifest | {"metadata": manifest["metadata"] | defaults | metadata})

    def read(self, desired: Desired) -> Manifest | None:
        return self.cluster.stored.get((desired.resource, desired.key.namespace, desired.key.name))

    async def state(self, owner: Parent, *records) -> ParentState:
        stored = self.add_parent(owner)
        inventory = await Inventory.load(self.cluster, stored)
        return ParentState(stored, inventory, RecordIndex({record.key: record for record in records}))


def _field_set(keys) -> Manifest:
    return {f"f:{key}": {} for key in keys}


def permit(uid: str, until: str = ENDED, phase: str = "Active", extends: str = "") -> Parent:
    """A permit whose name is its UID. All have the same template."""
    request = {"template": {"uid": "template", "generation": 1}, "extends": extends}
    status = {"phase": phase, "active": {"until": until}, "request": request}
    return parent(uid, kind="ResourcePermit", namespace="solar-dev", uid=uid, status=status)


async def save_nothing(**_) -> None:
    """Keep the records in memory only."""
