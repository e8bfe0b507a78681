"""Saves the previous version of each generated Secret before a plan replaces it (`policy.rotation.versions`).

The versions are Secrets in the controller's namespace, which no tenant can read. `prepare` runs before the writes of a plan,
`add` gets each outcome, and `clean_up` follows the writes.
"""

import asyncio
from contextlib import suppress
from dataclasses import replace

from copyhold.apis.advice import advised
from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.apis.problems import Forbidden, Gone, Problem, Stale, Unavailable
from copyhold.apis.record import Record
from copyhold.apis.rotation import Rotation
from copyhold.manager.common.logs import logger
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import SECRETS
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.memory import MIB
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.rotation import versions
from copyhold.policy.rotation.requests import Received
from copyhold.policy.rotation.versions import MAX_BYTES, PARENT, QUOTA, Subject, Version
from copyhold.policy.ssa.payload import Desired

_APPLIES = (Verb.CREATE, Verb.ADOPT, Verb.APPLY)

_NOT_SAVED = "the Secret is not changed, because its previous version cannot be stored"


class Versions:
    """The saved versions during one execution of a plan."""

    def __init__(self, ctx: ReconcileContext, state: ParentState) -> None:
        self._ctx = ctx
        self._state = state
        self._namespace = ctx.settings.namespace
        self._requests = asyncio.Semaphore(ctx.settings.width)
        self._counting = asyncio.Lock()
        self._sizes: dict[str, dict[str, int]] = {}  # by quota and name
        self._replaced: dict[Key, Manifest] = {}  # the slots that a successful write leaves unused
        self._unused: list[Manifest] = []
        self._has_ended_targets = False

    async def prepare(self, plan: Plan) -> Plan:
        """Save what the plan replaces, and give its generated Secrets their stamps. An undo also gets its data."""
        applies = [
            (decision, desired, desired.rotation)
            for decision in plan.writes
            if (desired := decision.item.desired) and desired.rotation and decision.verb in _APPLIES
            if not decision.metadata_only
        ]
        if not applies:
            return plan
        prepared = {each.key: each for each in await gathered(self._prepare(plan.owner.account, *each) for each in applies)}
        return plan.having(prepared.get(decision.key, decision) for decision in plan.decisions)

    async def _prepare(self, account: str, decision: Decision, desired: Desired, rotation: Rotation) -> Decision:
        key = decision.key
        live = decision.item.live
        tenancy = self._ctx.scheduler.plan_context(self._state.parent).tenancy
        subject = Subject(key.namespace, key.name, live.uid if live else "", versions.tenant_of(desired, tenancy.owner), account)
        rollout = self._state.rollout.progress.unfinished_id if self._state.rollout else ""
        try:
            async with self._requests:
                has_slot = rotation.stamp.slot and versions.touches_versions(desired, rotation)
                stored = await self._read(subject, rotation.stamp.slot) if has_slot else None
                previous = Version.of(stored) if stored else None
                desired, saved = versions.exchange(desired, subject, previous, rollout, self._ctx.clock.now())
                if saved is not None and desired.rotation is not None:
                    namespace_uid = text_at(tenancy.namespaces.get(key.namespace) or {}, "metadata", "uid")
                    await self._save(saved, saved.as_secret(self._state.parent, desired.rotation.stamp.slot, namespace_uid))
                    if stored is not None:
                        self._replaced[key] = stored
        except Problem as problem:
            desired = replace(desired, rotation=replace(rotation, problem=self._explained(problem)))
        return replace(decision, item=replace(decision.item, desired=desired))

    async def _read(self, subject: Subject, slot: str) -> Manifest | None:
        return await self._ctx.cluster.get(SECRETS, self._namespace, versions.slot_name(self._state.parent, subject, slot))

    async def _save(self, version: Version, secret: Manifest) -> None:
        cluster = self._ctx.cluster
        metadata = secret["metadata"] | {"namespace": self._namespace}
        await self._reserve(metadata["labels"][QUOTA], metadata["name"], version.size)
        try:
            await cluster.create(SECRETS, self._namespace, secret | {"metadata": metadata})
        except Stale:  # an earlier attempt has filled the slot
            found = await cluster.get(SECRETS, self._namespace, metadata["name"], metadata=True)
            if found is None:
                raise
            metadata["resourceVersion"] = found["metadata"]["resourceVersion"]
            await cluster.replace(SECRETS, secret | {"metadata": metadata})

    async def _reserve(self, quota: str, name: str, size: int) -> None:
        """Count a version against its limit. It takes the place of the target's present one, in either slot."""
        async with self._counting:
            if quota not in self._sizes:
                listing = await self._ctx.cluster.list(SECRETS, self._namespace, labels=f"{QUOTA}={quota}", metadata=True)
                self._sizes[quota] = {each["metadata"]["name"][:-1]: versions.stored_size(each) for each in listing.items}
        sizes = self._sizes[quota]
        if sum(sizes.values()) - sizes.get(name[:-1], 0) + size > MAX_BYTES:
            cause = f"the saved versions of its Tenant or namespace would exceed {MAX_BYTES // MIB} MiB"
            command = f"kubectl delete secrets --namespace {self._namespace} --selector {QUOTA}={quota}"
            remedy = f"wait until some expire, or have an administrator delete all with `{command}`, after which no undo works"
            raise _LimitReached(advised(f"{_NOT_SAVED}: {cause}", remedy))
        sizes[name[:-1]] = size

    def _explained(self, problem: Problem) -> Problem:
        """The problem for the target's record. It is retried, because no watch shows the controller's namespace."""
        if isinstance(problem, _LimitReached):
            return problem
        # An admission webhook could quote the data, so only the reason is reported.
        remedy = f"have an administrator check that the controller can write Secrets in namespace {self._namespace}"
        return Unavailable(advised(f"{_NOT_SAVED} ({problem.reason})", remedy))

    def add(self, outcome: Outcome, before: Record | None) -> None:
        """Note which requests a target has received, and which version it no longer needs."""
        decision = outcome.decision
        key = decision.key
        self._has_ended_targets |= versions.may_end_version(before, outcome.record)
        desired = decision.item.desired
        if desired is None or (rotation := desired.rotation) is None:
            return
        is_applied = outcome.wrote and outcome.problem is None and not decision.metadata_only
        if is_applied and key in self._replaced:
            self._unused.append(self._replaced.pop(key))
        if not rotation.seen:
            self._state.rotated.pop(key, None)
        elif is_applied or (rotation.due is None and not isinstance(decision.item.condition, Problem)):
            self._state.rotated[key] = Received(rotation.seen, rotation.stamp)

    async def clean_up(self) -> None:
        """Delete the versions that have ended with this plan. The periodic sweep deletes those that are missed here."""
        if not self._state.parent.traits.is_resource or not (self._unused or self._has_ended_targets):
            return
        cluster = self._ctx.cluster
        parent = self._state.parent
        try:
            if self._has_ended_targets:
                listing = await cluster.list(SECRETS, self._namespace, labels=f"{PARENT}={parent.uid}", metadata=True)
                owners = self._ctx.scheduler.plan_context(parent).tenancy.owner
                records = self._state.records
                self._unused += [each for each in listing.items if not versions.has_target(Version.of(each), records, owners)]
            await gathered(map(self._delete, self._unused))
        except Problem as problem:
            logger().warning("previous versions not deleted", parent=str(parent), reason=str(problem.reason))

    async def _delete(self, secret: Manifest) -> None:
        async with self._requests:
            await delete_version(self._ctx.cluster, secret)


class _LimitReached(Forbidden):
    """The saved versions of a Tenant have reached `MAX_BYTES`."""


async def delete_version(cluster: Cluster, secret: Manifest) -> None:
    """Delete the Secret of a slot, as it was read."""
    metadata = secret["metadata"]
    with suppress(Gone, Stale):  # it was deleted with its namespace, or a later write has filled the slot again
        await cluster.delete(
            SECRETS, metadata["namespace"], metadata["name"], uid=metadata["uid"], resource_version=metadata["resourceVersion"]
        )
