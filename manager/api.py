"""The public Python API. Import it as `copyhold`; every other module is internal."""

import asyncio
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, fields
from typing import Any, Literal, cast
from weakref import WeakValueDictionary

from apis import intent
from apis.copyhold.policy import ResourcePolicy
from apis.meta import Ref
from apis.problems import Stale
from apis.record import Record
from manager.inspect.plan_report import PlannedTarget
from manager.kube.client import ApiCluster
from manager.library.arguments import check_policy, identity_of
from manager.library.call import Call, Report
from manager.library.connection import ConfigSource, endpoint_of
from manager.library.errors import ConfigError, Error, Forbidden, InvalidInput, InvalidOwner, Unavailable, translated
from manager.library.objects import given_owner, manifest_of
from manager.reconcile.executor import Outcome
from manager.render.coercion import Schemas
from manager.transport.client import Client
from manager.transport.endpoint import As
from policy.plan.decide import Verb

__all__ = [
    "Change",
    "ConfigError",
    "Error",
    "Forbidden",
    "Group",
    "InvalidInput",
    "InvalidOwner",
    "Item",
    "Manager",
    "Policy",
    "Result",
    "Unavailable",
    "connect",
]

ATTEMPTS = 3
"""How often a call starts again because another client has changed the inventory or the Ready condition."""

Action = Literal["Create", "Adopt", "Apply", "Remove", "Release", "Orphan", "Conflict", "Fail"]

_locks: "WeakValueDictionary[object, asyncio.Lock]" = WeakValueDictionary()


@dataclass(frozen=True, slots=True, kw_only=True)
class Policy:
    """How the targets of a group are applied and pruned, as in `spec.resources[].policy`. Raises InvalidInput."""

    creation: Literal["Owner", "Merge", "TakeOver"] = "Owner"
    """If the object exists already, `Owner` reports a conflict, `Merge` adopts it, and `TakeOver` treats it as created."""
    protect: bool = True
    """Denies other users' updates and deletions. This needs Copyhold's admission policy: see `Result.warnings`."""
    protection: Literal["Object", "Fields"] = "Object"
    """Whether `protect` denies every update, or only those of the applied fields."""
    force: bool = False
    """Takes over fields that another field manager owns with a different value."""
    deletion: Literal["Remove", "Orphan"] = "Remove"
    """Whether a target that is no longer wanted is removed or kept."""
    condition: str | None = None
    """A CEL expression over `object` and `now`. The target is written only while it is true."""
    merge_lists: Sequence[str] | None = None
    """Paths of lists, such as `.imagePullSecrets`, in which the entries of other users are kept."""
    recreate: bool = False
    """Deletes a target and creates it again if an immutable field changes."""

    def __post_init__(self) -> None:
        if isinstance(self.merge_lists, Iterable) and not isinstance(self.merge_lists, str):
            object.__setattr__(self, "merge_lists", tuple(self.merge_lists))
        check_policy(self._values())

    def _values(self) -> dict[str, object]:
        return {each.name: getattr(self, each.name) for each in fields(self)}


@dataclass(frozen=True, slots=True)
class Group:
    """Targets that share a policy. Raises InvalidInput."""

    name: str
    """A name for the reader of your code. A target can move to another group without being created again."""
    targets: Sequence[Mapping[str, Any]] = field(default=(), repr=False)
    """The manifests. They are not rendered. A namespaced target without `metadata.namespace` gets the owner's."""
    policy: Policy = field(default_factory=Policy)
    """How the targets are applied and pruned."""

    def __post_init__(self) -> None:
        targets: object = self.targets
        if not isinstance(self.name, str) or not self.name:
            raise InvalidInput('Group: name is missing or not a string: write Group("config", targets=[...])')
        if isinstance(targets, Mapping | str | bytes) or not isinstance(targets, Iterable):
            raise InvalidInput(f"Group {self.name}: targets is not a list: write targets=[manifest]")
        if not isinstance(self.policy, Policy):
            raise InvalidInput(f"Group {self.name}: policy is not a Policy: write policy=copyhold.Policy(...)")
        object.__setattr__(self, "targets", tuple(targets))


@dataclass(frozen=True, slots=True)
class _Target:
    api_version: str
    kind: str
    namespace: str
    """Empty for a cluster-scoped object."""
    name: str


@dataclass(frozen=True, slots=True)
class Item(_Target):
    """The state of one target after a call."""

    ready: bool
    """False if the target could not be applied or pruned."""
    reason: str
    """`Succeeded`, or another reason such as `ConditionNotMet`, `Foreign` or `Forbidden`."""
    message: str
    """What is wrong, and what to do."""
    created: bool
    """True if the owner has created the object, and False if it has adopted the object or has never written it."""


@dataclass(frozen=True, slots=True)
class Change(_Target):
    """What a call would do, or has done, to one target. A failure that concerns no single target names the owner."""

    action: Action
    """The write. `Conflict` and `Fail` mean that the target cannot be written."""
    reason: str
    """Why, such as `Missing`, `Changed`, `Drifted` or `NotWanted`."""
    message: str = ""
    """For `Conflict` and `Fail`: what is wrong, and what to do."""
    fields: tuple[str, ...] = ()
    """In a plan: the paths of the fields that would change or conflict in an existing object. Values are never included."""


@dataclass(frozen=True, slots=True)
class Result:
    """The result of `Manager.reconcile`."""

    ready: bool
    """Whether every target is applied and no pruning has failed. For a deleted owner: whether it is finalized."""
    reason: str
    """The reason of the Ready condition."""
    message: str
    """The message of the Ready condition."""
    items: list[Item]
    """The targets in the inventory."""
    changes: list[Change]
    """The writes of this call to targets."""
    warnings: list[str]
    """What Copyhold could not do although `ready` may be True, such as protecting the targets."""
    requeue_after: float | None
    """Call again after this many seconds. None means that only new input or drift needs another call."""
    finalized: bool
    """Whether the owner is deleted and needs no further call."""


class Manager:
    """A connection to one cluster, from `connect`. Tasks of one event loop can share it."""

    def __init__(self, cluster: ApiCluster) -> None:
        self._cluster: ApiCluster | None = cluster
        self._schemas = Schemas(cluster.get_raw)

    async def plan(
        self, owner: Mapping[str, Any], groups: Iterable[Group], *, service_account: str | None = None
    ) -> list[Change]:
        """What `reconcile` would change. This only reads, so it does not show what the API server would reject.

        The owner does not have to exist yet. Raises InvalidInput, InvalidOwner, Forbidden and Unavailable.
        """
        with translated(InvalidInput):
            targets, problems = await self._call(owner, groups, service_account).plan()
        failed = [Change(*_names(ref), "Fail", str(problem.reason), str(problem)) for ref, problem in problems]
        planned = [_planned(target) for target in targets if target.count not in ("unchanged", "skipped")]
        return [*dict.fromkeys(failed), *planned]  # each manifest of a duplicate target has the same problem

    async def reconcile(self, owner: Mapping[str, Any], groups: Iterable[Group], *, service_account: str | None = None) -> Result:
        """Apply the groups, prune the owner's other targets, and write its inventory and Ready condition.

        `owner` is a custom object with a status subresource. If it is being deleted, the call prunes all targets and removes the
        finalizer. `service_account` is a `namespace/name` to impersonate for the targets. A failed target is reported in the
        result. Raises InvalidInput, InvalidOwner, Forbidden and Unavailable.
        """
        call, done = self._call(owner, groups, service_account), Report()
        async with _locks.setdefault((asyncio.get_running_loop(), call.given.ref.key), asyncio.Lock()):
            with translated(InvalidInput):
                for left in reversed(range(ATTEMPTS)):
                    try:
                        await call.reconcile(done)
                        break
                    except Stale:
                        if not left:
                            raise
        return Result(
            ready=done.ready,
            reason=done.reason,
            message=done.message,
            items=[_item(record) for record in done.records],
            changes=[_written(outcome) for outcome in done.writes],
            warnings=done.warnings,
            requeue_after=done.requeue_after,
            finalized=done.finalized,
        )

    def _call(self, owner: object, groups: Iterable[Group], service_account: str | None) -> Call:
        if self._cluster is None:
            raise InvalidInput("the connection is closed: use the manager inside `async with copyhold.connect()`")
        given = list(groups) if isinstance(groups, Iterable) else [None]
        if not all(isinstance(group, Group) for group in given):
            raise InvalidInput('groups: pass a list of groups, such as [copyhold.Group("config", targets=[manifest])]')
        if service_account is not None and isinstance(self._cluster.client.endpoint.credentials, As):
            raise InvalidInput("service_account: the kubeconfig impersonates a user already: remove `as` from the kubeconfig")

        def lower(namespace: str, only_orphans: bool) -> tuple[intent.Group, ...]:
            chosen = (pair for pair in enumerate(given) if not only_orphans or pair[1].policy.deletion == "Orphan")
            return tuple(_lower(group, index, namespace) for index, group in chosen)

        return Call(self._cluster, self._schemas, given_owner(owner), lower, identity_of(service_account))


@asynccontextmanager
async def connect(kubeconfig: ConfigSource = None, *, context: str | None = None) -> AsyncIterator[Manager]:
    """Connect with `kubeconfig`, or else with the first of `$KUBECONFIG`, the Pod's ServiceAccount and `~/.kube/config`.

    Raises ConfigError, and Unavailable if a credential plugin fails.
    """
    client = Client(await endpoint_of(kubeconfig, context))
    manager = Manager(ApiCluster(client))
    try:
        yield manager
    finally:
        manager._cluster = None
        await client.close()


def _lower(group: Group, index: int, namespace: str) -> intent.Group:
    targets = tuple(manifest_of(each, ("groups", index, "targets", at), namespace) for at, each in enumerate(group.targets))
    policy = ResourcePolicy.model_validate(group.policy._values()).lower()
    return intent.Group(group.name, policy, rendered=targets, place=f"groups[{index}]")


def _names(ref: Ref) -> tuple[str, str, str, str]:
    return ref.api_version, ref.kind, ref.namespace, ref.name


def _item(record: Record) -> Item:
    return Item(*_names(record.ref), record.ok, str(record.reason), record.message, record.created)


def _written(outcome: Outcome) -> Change:
    decision = outcome.decision
    action = Verb.APPLY if decision.verb == Verb.SKIP else decision.verb  # only Copyhold's labels and annotations changed
    return Change(*_names(decision.source.ref), cast(Action, str(action)), str(decision.reason))


def _planned(target: PlannedTarget) -> Change:
    preview = target.preview
    action = "Fail" if target.count == "failed" else target.count.capitalize()
    paths = dict.fromkeys((*(change.path for change in preview.changes), *preview.taken, *preview.falls))
    owners = ", ".join(sorted(set(preview.taken.values())))
    taken = f"the fields are owned by field manager {owners}: remove them from the target, or set force=True"
    message = (target.message or taken) if action in ("Conflict", "Fail") else ""
    return Change(*_names(target.decision.source.ref), cast(Action, action), str(target.reason), message, tuple(paths))
