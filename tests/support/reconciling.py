"""Runs whole reconciles of a parent in memory, with server-side apply and without a render worker."""

from dataclasses import dataclass, replace
from datetime import datetime

import orjson

from copyhold.apis.kind import Parent
from copyhold.apis.meta import RBAC, Manifest
from copyhold.apis.problems import Conflict, Invalid, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.apimachinery.meta.schema import Schema
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.fieldmanager import managed
from copyhold.manager.kube.interfaces import Applied, Resource
from copyhold.manager.library.scheduler import ConditionsOnly, SingleCall
from copyhold.manager.reconcile.context import Result
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.reconciler import reconcile
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.documents import Document
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import tenancy
from tests.support.build import ME, parent
from tests.support.policy.tenancy import space, tenant
from tests.support.pruning import BINDING, NOW, PARENTS, Scene, Targets
from tests.support.stage import config_map, group

DEV, PROD = "solar-dev", "solar-prod"
BROKEN = config_map("broken")
"""The group of this target fails to render."""
ROBOT = "system:serviceaccount:ci:robot"
CLUSTER_BINDINGS = Resource(RBAC, "v1", "ClusterRoleBinding", "clusterrolebindings", namespaced=False)
_ANY = Schema("object", preserve_unknown=True)


def binding(*users: str, name: str = "oncall", kind: str = "RoleBinding") -> Manifest:
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
    subjects = [{"apiGroup": RBAC, "kind": "User", "name": user} for user in users]
    return {"apiVersion": f"{RBAC}/v1", "kind": kind, "metadata": {"name": name}, "roleRef": role, "subjects": subjects}


class Literal(ConditionsOnly):
    """Renders each target as it is written."""

    async def render(self, jobs, now):
        assert isinstance(now, datetime)
        return [
            Invalid(Reason.RENDER_FAILED, "the template is broken")
            if BROKEN in job.group.targets
            else [Document(target, f"targets[{number}]") for number, target in enumerate(job.group.targets)]
            for job in jobs
        ]


class Applying(Targets):
    """Tracks the owners of fields. It refuses the applies that contain a word in `refused`."""

    def __init__(self):
        super().__init__()
        self._resources[CLUSTER_BINDINGS.api_version, CLUSTER_BINDINGS.kind] = CLUSTER_BINDINGS
        self.refused: dict[str, Problem] = {}

    async def resource(self, api_version, kind):
        return replace(await super().resource(api_version, kind), verbs=frozenset({"get", "patch", "delete"}))

    async def apply(self, resource, namespace, name, body, *, manager, force=False, actor=None, proof="", dry_run=False, **_):
        request = self._admit("apply", actor, proof)
        for word, problem in self.refused.items():
            if word.encode() in body:
                raise problem
        manifest = orjson.loads(body)
        live = self.stored.get((resource.plural, namespace, name))
        for field in ("uid", "resourceVersion"):
            if (pinned := manifest["metadata"].pop(field, None)) and live and pinned != live["metadata"][field]:
                raise Stale(f"{name} has another {field}")
        try:
            merged = managed.apply(
                live, manifest, schema=_ANY, api_version=resource.api_version, manager=manager, force=force, now=NOW
            )
        except StatusError as error:
            raise Conflict(str(error), {".subjects": "kubectl-edit"}) from error
        if dry_run:
            return Applied(live is None, merged)
        self.sent.append(request)
        return Applied(live is None, self.put(resource, merged))

    async def json_patch(self, resource, namespace, name, operations, *, manager="", **options):
        live = self.stored.get((resource.plural, namespace, name))
        return self.update(resource, live, await super().json_patch(resource, namespace, name, operations, **options), manager)

    def update(self, resource, live, new, manager):
        return self.put(
            resource, managed.update(live, new, schema=_ANY, api_version=resource.api_version, manager=manager, now=NOW)
        )


@dataclass(frozen=True)
class Watching(SingleCall):
    """Knows the latest version of each cached parent."""

    def plan_context(self, parent):
        assert isinstance(parent, Parent)
        return self.context

    def latest(self, parent):
        return self.context.parent_of(parent.uid)


class Reconciling(Scene):
    """A scene with one Tenant. `current` is the state of the parent that was started last."""

    current: ParentState
    scheduler = Watching

    def __init__(self, *namespaces: str):
        super().__init__()
        self.cluster: Applying = Applying()
        self.configure(reader=self.cluster, renderer=Literal(), schemas=Schemas(None), check_create=self.cluster.check_create)
        self.serve(*namespaces or [DEV])

    def serve(self, *namespaces: str) -> None:
        """Only these namespaces belong to the Tenant."""
        spaces = [space(name, of="solar" if name in namespaces else "") for name in sorted({DEV, PROD, *namespaces})]
        self.configure(tenancy=tenancy([tenant("solar")], spaces))

    async def start(self, *targets: Manifest, uid: str = ME, policy=None, **spec) -> None:
        """Create a parent and its targets, and forget the requests and Events."""
        self.current = await self.state(parent(uid, uid=uid, spec={"resources": [group(*targets, policy=policy or {})], **spec}))
        await self.reconcile()
        assert set(self.reasons().values()) == {Reason.SUCCEEDED}, self.current.ready
        self.cluster.sent.clear()
        self.events.clear()

    def edit(self, *targets: Manifest, policy=None, metadata=None, running=False, **spec) -> None:
        """Store the next generation. A `running` reconcile continues with the previous one."""
        old = self.current.parent
        stored = self.cluster.stored[PARENTS[old.kind.kind].plural, old.namespace, old.name]
        metadata = stored["metadata"] | {"generation": stored["metadata"]["generation"] + 1} | (metadata or {})
        spec = stored["spec"] | ({"resources": [group(*targets, policy=policy or {})]} if targets else {}) | spec
        edited = self.add_parent(Parent(old.kind, stored | {"metadata": metadata, "spec": spec}))
        if not running:
            self.current.use(edited)

    def edit_subjects(self, *users: str) -> None:
        """Edit BINDING as a user."""
        live = self.read(BINDING)
        assert live
        self.cluster.update(resource_of(BINDING), live, live | {"subjects": binding(*users)["subjects"]}, "kubectl-edit")

    def cordon_after_one_target(self) -> None:
        """Write one target at a time, and cordon the parent during the first deletion."""

        def cordon(_write: int) -> str:
            if self.cluster.sent and not self.cached[ME].cordoned:
                self.edit(cordoned=True, running=True)
            return ""

        self.ctx = replace(self.ctx, settings=ControllerSettings(width=1, patience=0.0))
        self.cluster.fault = cordon

    async def reconcile(self, *units: str) -> Result:
        return await reconcile(self.ctx, self.current, frozenset(units) or None)

    def names(self, namespace: str = DEV) -> set[str]:
        """The names of the objects in a namespace."""
        return {name for _, place, name in self.cluster.stored if place == namespace}

    def access(self, namespace: str = DEV) -> set[str]:
        """The users in the bindings of a namespace."""
        objects = (found for (_, place, _), found in self.cluster.stored.items() if place == namespace)
        return {subject["name"] for found in objects for subject in found.get("subjects", ())}

    def reasons(self, namespace: str = DEV) -> dict[str, Reason]:
        """The recorded reason of each target in a namespace."""
        return {key.name: record.reason for key, record in self.current.records.items() if key.namespace == namespace}

    def pending(self) -> set[tuple[str, str, Reason]]:
        """The namespace, the user and the reason of the withdrawn access that the parent reports."""
        waiting = self.current.revocations.items()
        return {(key.namespace, person.name, found.reason) for key, found in waiting for person in found.people}
