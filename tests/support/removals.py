"""A `Scene` that also renders parents, has their inventories, serves discovery and records its reads."""

from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.order import Plan
from copyhold.policy.ssa.ownership import observe
from tests.support.build import OWNER, item, parent, record, want
from tests.support.pruning import BINDING, MAP, NOW, Scene, Targets
from tests.support.stage import group

SPACE = want("solar-dev", kind="Namespace", namespace="", disposable=True)
DATABASE = want("orders", kind="Database", api="example.com/v1", disposable=True)
CRD = want("databases.example.com", kind="CustomResourceDefinition", namespace="", api="apiextensions.k8s.io/v1", disposable=True)
BROKEN = Invalid(Reason.INVALID, "the template is broken")


class Read(NamedTuple):
    """An accepted get, or without a name a list."""

    kind: str
    namespace: str = ""
    name: str = ""
    labels: str = ""
    metadata: bool = False


def served(target, verbs=("list", "delete")):
    return replace(resource_of(target), verbs=frozenset(verbs))


class Readable(Targets):
    """`problems` can also refuse lists, and all reads of a kind."""

    def __init__(self):
        super().__init__()
        self.reads: list[Read] = []
        self.kinds = [served(target) for target in (MAP, BINDING, DATABASE, SPACE)]
        self._resources |= {(kind.api_version, kind.kind): kind for kind in self.kinds}

    def doubt(self):
        """Discovery is always current."""

    async def apply(self, *request, force=False, **options):
        return await super().apply(*request, **options)

    async def served(self):
        return self.kinds

    async def get(self, resource, namespace, name, *, actor=None, metadata=False):
        self._admit(resource.kind, actor)
        found = await super().get(resource, namespace, name, actor=actor, metadata=metadata)
        self.reads.append(Read(resource.kind, namespace, name, metadata=metadata))
        return found

    async def list(self, resource, namespace="", *, labels="", actor=None, metadata=False):
        self._admit("list", actor)
        self._admit(resource.kind, actor)
        self.reads.append(Read(resource.kind, namespace, "", labels, metadata))
        return await super().list(resource, namespace, labels=labels, metadata=metadata)


class RemovalScene(Scene):
    """The dictionaries have the UIDs of parents as keys."""

    def __init__(self, monkeypatch):
        super().__init__()
        self.cluster = Readable()
        self.desired = {}
        self.failures = {}
        self.inventories = {}
        self.rendered_units = []
        self.configure(reader=self.cluster, check_create=self.cluster.check_create, records_of=self._records_of)
        monkeypatch.setattr("copyhold.manager.reconcile.render.sample.render", self._render)

    async def _records_of(self, other):
        return {recorded.key: recorded for recorded in self.inventories.get(other.uid, ())}

    async def _render(self, plan_ctx, inputs, intent, owner, units, records, now):
        assert now == NOW
        names = [unit.key for unit in units]
        self.rendered_units += names
        desired = {target.key: target for target in self.desired.get(owner.parent, ()) if target.unit in names}
        return Rendering(desired, [failure for failure in self.failures.get(owner.parent, ()) if failure.unit in names])

    def add_peer(self, uid, *targets, policy=None, spec=None, **fields):
        """Add a parent that names and renders these targets. Its name is its UID."""
        self.desired[uid] = targets
        manifests = [target.manifest | {"metadata": {"name": target.key.name}} for target in targets or [want("unrelated")]]
        resources = [group(*manifests, policy=policy or {})]
        return self.add_parent(parent(uid, uid=uid, spec={"resources": resources, **(spec or {})}, **fields))

    def removal(self, *targets, sharing=(), **recorded):
        """Store these targets of the default parent, and plan their removal."""
        decisions = []
        for target in targets:
            found = observe(self.add_target(target, parent(), *sharing))
            decisions.append(decide(item(None, found, record(target, **recorded), managed_by=found.others(OWNER.manager)), OWNER))
        return Plan(OWNER, tuple(decisions))


def binding(name, *users, accounts=()):
    subjects = [{"kind": "User", "name": user} for user in users]
    subjects += [{"kind": "ServiceAccount", "name": account, "namespace": "solar-dev"} for account in accounts]
    return want(name, kind="RoleBinding", api=BINDING.ref.api_version, body={"subjects": subjects})
