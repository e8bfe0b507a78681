"""Finds what each cause of a removal would do to one target. The planner and the gates decide."""

from collections.abc import Iterator
from dataclasses import replace

from copyhold.apis.intent import Family, Pace
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.apis.values import value_class
from copyhold.manager.cli.explain.influence import Probe
from copyhold.manager.client.planner.plan_report import CONFIRMATION, PlannedTarget
from copyhold.manager.client.planner.prediction import Prediction
from copyhold.manager.client.planner.waits import while_cordoned
from copyhold.manager.dryrun.preview import Preview
from copyhold.manager.reconcile.plan.proposal import with_delete_budget
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.state.parent_state import pruned_of
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.prune.budget import FLOOR
from copyhold.policy.prune.containers import is_container
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.render.producers.withdrawal_causes import Cause, Trigger, deleting_tenant
from copyhold.policy.stakater.v1deletion import leave


@value_class
class Removal:
    """The result of one cause, or the problem that has prevented its prediction."""

    cause: Cause
    result: PlannedTarget | Problem
    kept_by: tuple[str, ...] = ()  # the other parents that manage the object, if it is not deleted

    @property
    def needs_confirmation(self) -> bool:
        """Whether the removal is known to wait for a confirmation."""
        return isinstance(self.result, PlannedTarget) and CONFIRMATION in self.result.waits


async def removal(probe: Probe, cause: Cause) -> Removal:
    """What a cause would do to a recorded target."""
    try:
        target = await _predict(_after(probe, cause.trigger), cause)
    except Problem as problem:
        return Removal(cause, problem)
    holdings = () if target.outcome.verb == Verb.REMOVE else target.decision.item.managed_by
    return Removal(cause, target, tuple(str(probe.plan_ctx.parent_of(hold.parent) or hold.manager) for hold in holdings))


def _after(probe: Probe, trigger: Trigger) -> Probe:
    """The probe with the deletion of its parent or its Tenant, on which the gates depend."""

    def deleted(manifest: Manifest) -> Manifest:
        return manifest | {"metadata": {"deletionTimestamp": format_time(probe.request.now)} | manifest["metadata"]}

    if trigger is Trigger.PARENT_DELETION:
        return replace(probe, parent=replace(probe.parent, object=deleted(probe.parent.object)))
    if trigger is Trigger.TENANT_DELETION:
        world, own = probe.plan_ctx.tenancy, probe.records[probe.key].tenant
        tenants = {name: deleted(tenant) if name == own else tenant for name, tenant in world.tenants.items()}
        return replace(probe, plan_ctx=replace(probe.plan_ctx, tenancy=replace(world, tenants=tenants, selected=None)))
    return probe


async def _predict(probe: Probe, cause: Cause) -> PlannedTarget:
    """The targets that leave together are planned together: they count for the delete budget, and keep no Namespace."""
    parent, key = probe.parent, probe.key
    is_collected = parent.deleting and parent.kind.family in (Family.V1, Family.LEGACY)

    async def look(decision: Decision) -> PlannedTarget:
        return PlannedTarget((leave(decision, parent) if is_collected else None) or decision, Preview())

    leaving = frozenset({key, *(record.key for record in probe.records.values() if cause.also_withdraws(record))})
    # Only a rendering shows whether the targets of an item count for the budget.
    has_budget = cause.trigger not in (Trigger.PARENT_DELETION, Trigger.ITEM)
    read = leaving if has_budget or is_container(key) else frozenset({key})
    request = replace(probe.request, recent=pruned_of(parent), only=read)
    prediction = await Prediction.of(probe.plan_ctx, parent, probe.records, request.now)
    prediction = replace(prediction, staying=probe.records.keys() - leaving)
    proposal = await propose_nothing(probe.plan_ctx, parent, prediction.records, request)
    if has_budget:
        deselects = cause.trigger in (Trigger.SELECTION, Trigger.TENANT_DELETION)
        has_left = departures(parent.intent(), probe.plan_ctx.tenancy, probe.plan_ctx.reserved)
        proposal = with_delete_budget(proposal, parent, prediction.records, request, lambda record: deselects or has_left(record))
    targets, _ = await prediction.targets(proposal, look)
    (target,) = (each for each in await prediction.with_waits(proposal, targets, look) if each.decision.key == key)
    return while_cordoned(target) if parent.is_paused else target


def removal_notes(probe: Probe) -> Iterator[str]:
    """The removals and waits that `removal` does not cover."""
    parent, namespace = probe.parent, probe.key.namespace
    owners = [f"namespace {namespace}"] if namespace else []
    if tenant := deleting_tenant(probe.key, probe.plan_ctx.tenancy):
        owners.append(f"Capsule's Tenant {tenant}")
    if owners:
        yield f"Kubernetes deletes the object with {' or '.join(owners)}, whatever its policy is"
    if parent.deleting:
        return
    if "rollout" in (parent.object.get("spec") or {}) and probe.records[probe.key].policy.rollout is Pace.WAVES:
        yield "a removal that is part of a rollout also waits for its wave: `copyhold plan` shows the wave"
    if parent.kind.prune_budget and len(probe.records) > FLOOR:
        yield "a change that also removes many other targets may need a confirmation: `copyhold plan` checks the delete budget"
