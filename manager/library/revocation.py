"""Ends expired access after a call that has failed or was skipped. It deletes no data, and does not write the owner.

The records stay in the inventory, until a later call finds that their targets are deleted.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import field
from datetime import datetime
from functools import partial

from copyhold.apis.intent import Group
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.interfaces import Actor, Cluster
from copyhold.manager.kube.retries import retry_on
from copyhold.manager.permits.controller.revoke import empty
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.write.executor import execute_one
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.step import MAX_ATTEMPTS
from copyhold.policy.kube.contents import grants_access
from copyhold.policy.prune.expiry import has_ended, stated_keys
from copyhold.policy.ssa.ownership import observe


@value_class
class Revocation:
    """Collects the writes, and a message for each target that remains. A failed target does not stop the others."""

    cluster: Cluster
    parent: Parent
    now: datetime
    writes: list[Outcome] = field(default_factory=list)
    failures: list[str] = field(default_factory=list)

    async def find(self, groups: Sequence[Group], actor: Actor) -> dict[Key, Record]:
        """Replace an inventory that cannot be read: the ended roles and bindings that the owner has provably applied."""
        records = {}
        for key in filter(grants_access, stated_keys(group for group in groups if has_ended(group.policy, self.now))):
            with self._reporting(key):
                if record := await self._record_of(key, actor):
                    records[record.key] = record
        return records

    async def _record_of(self, key: Key, actor: Actor) -> Record | None:
        resource = await self.cluster.any_version(key.group, key.kind)
        namespace = key.namespace if resource.namespaced else ""
        found = await self.cluster.get(resource, namespace, key.name, actor=actor, metadata=True)
        if found is None or (holding := observe(found).held_by(self.parent.manager)) is None:
            return None
        ref = Ref(key.group, resource.version, key.kind, namespace, key.name)
        created = holding.mark == "created"
        return Record(ref, resource.plural, not resource.namespaced, "", "", uid=found["metadata"]["uid"], created=created)

    async def revoke(self, plan_ctx: PlanContext, records: Mapping[Key, Record]) -> None:
        """Prune these targets, and empty the roles and bindings that a finalizer keeps."""
        await gathered(self._revoke(plan_ctx, record) for record in records.values())

    async def _revoke(self, plan_ctx: PlanContext, record: Record) -> None:
        with self._reporting(record.key):
            await retry_on(Stale, partial(self._attempt, plan_ctx, record), MAX_ATTEMPTS)

    async def _attempt(self, plan_ctx: PlanContext, record: Record) -> None:
        plan = (await propose_nothing(plan_ctx, self.parent, {record.key: record}, PlanRequest(self.now))).plan
        [decision] = plan.decisions
        if isinstance(decision.item.condition, Problem):  # the target could not be read
            raise decision.item.condition

        is_terminating = decision.reason == Reason.TERMINATING
        if decision.writes:
            outcome = await execute_one(ExecuteOptions(self.cluster, lambda: self.now, plan_ctx.exists), plan.owner, decision)
            if outcome.problem is not None:
                raise outcome.problem
            if outcome.wrote:
                self.writes.append(outcome)
            is_terminating = outcome.live is not None and outcome.live.terminating
        if is_terminating:
            await empty(self.cluster, record, plan.owner)

    @contextmanager
    def _reporting(self, key: Key) -> Iterator[None]:
        try:
            yield
        except Problem as problem:
            self.failures.append(f"{key} may still grant access after its until: {problem}")
