"""The step "report": gathers the facts for the status of a parent, and saves it."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import chain

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.report.causes import listing
from copyhold.manager.reconcile.report.events import emit_ready_event
from copyhold.manager.reconcile.report.failures import failures_field
from copyhold.manager.reconcile.report.ready import is_waiting
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.manager.reconcile.rollout.waves import progress_of
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.account import exposure
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.plan.old_scope import skipped_named_namespaces, skipped_selected_namespaces
from copyhold.policy.prune.access import describe_revocations
from copyhold.policy.rbac.prune_roles import describe_wait
from copyhold.policy.rbac.watch_roles import SECRETS
from copyhold.policy.render.source_hints import health_hints, missing_source_hints, source_hints
from copyhold.policy.report.watches import PolledSource, describe_sources, describe_targets
from copyhold.policy.wording.lists import some


def status_facts(ctx: ReconcileContext, state: ParentState) -> StatusInput:
    """The facts for the status of a parent whose reconcile is complete."""
    last = state.last_plan
    return StatusInput(
        parent=state.parent,
        records=state.records,
        now=format_time(ctx.clock.now()),
        drift=state.drift,
        problems=tuple(last.all_problems()),
        identity=last.identity,
        tenants=last.tenants,
        pruned=state.pruned,
        warnings=_warnings(ctx, state),
        leaving=state.leaving,
        hints=(
            *last.hints.unexpected,
            *last.hints.unmatched,
            *source_hints(chain.from_iterable(last.findings.values())),
            *health_hints(state.records),
        ),
        units=last.units,
        instances=last.instances,
        namespaces=ctx.scheduler.plan_context(state.parent).tenancy.namespaces,
        orphan_groups=last.orphan_groups,
        orphans=tuple(state.orphans),
        answered=state.request.completed,
        rotated=state.rotated,
        tolerated=state.tolerated,
        rollout=progress_of(state),
        rollout_hints=state.rollout.survey.fleet.hints if state.rollout else (),
    )


async def save_status(
    ctx: ReconcileContext, state: ParentState, facts: StatusInput, build: Callable[[StatusInput], Manifest]
) -> None:
    """Save the records together with the status from `build`."""
    status = build(facts)
    status |= failures_field(facts, status)
    if not facts.working:  # a target that is still being applied has not failed
        state.note_tolerated(status)
    await state.save(status, keep_generation=True)

    emit_ready_event(ctx, state, status)
    ready = status["conditions"][0]
    if is_waiting(facts) and ready["status"] == "Unknown":
        state.note_ready("Unknown", "")  # a wait can be long, so the metrics must not keep showing Ready


def _warnings(ctx: ReconcileContext, state: ParentState) -> tuple[tuple[Reason, str], ...]:
    """The additional conditions that warn without failing the parent."""
    found = []
    # If the last plan could not decide about the blocked targets, only their records have the message.
    if blocked := next(state.records.with_reason(Reason.PRUNE_BLOCKED), None):
        found.append((Reason.PRUNE_BLOCKED, state.last_plan.budget_message or blocked.message))
    if state.revocations:
        found.append((Reason.REVOCATION_PENDING, describe_revocations(state.revocations)))
    if left_out := state.last_plan.hints.left_out:
        found.append((Reason.NAMESPACES_LEFT_OUT, listing(left_out)))
    if missing := missing_source_hints(chain.from_iterable(state.last_plan.findings.values())):
        found.append((Reason.SOURCE_MISSING, listing(missing)))

    plan_ctx = ctx.scheduler.plan_context(state.parent)
    with suppress(Invalid):  # Ready reports it, and only an edit corrects it
        found.extend((Reason.CLOSED_SINCE_UPGRADE, message) for message in _skipped_since_upgrade(state, plan_ctx))
    if exposed := exposure(state.parent, plan_ctx.tenancy.owner, plan_ctx.accounts):
        found.append((Reason.ACCOUNT_EXPOSED, exposed))
    if roles := plan_ctx.deleted_roles(state.parent):
        found.append((Reason.ROLE_DELETION_PENDING, describe_wait(roles)))
    return (*found, *_watch_warnings(ctx, state))


def _skipped_since_upgrade(state: ParentState, plan_ctx: PlanContext) -> Iterator[str]:
    """The messages about namespaces that were skipped before an upgrade, and that stay skipped until the spec is edited."""
    if named := skipped_named_namespaces(state.parent, state.records.units):
        message = f"as before the upgrade, nothing is applied to {', '.join(sorted(named))}: the next edit of spec applies it"
        yield f"{message}, unless you add these names to namespaceNames.exclude"

    if not state.parent.template:  # only a Template instance has `spec.selector`
        return
    if selected := skipped_selected_namespaces(state.parent.intent(), plan_ctx.tenancy, plan_ctx.reserved):
        message = f"as before the upgrade, nothing is applied to {some(selected)}: the next edit of spec applies it"
        yield f"{message}, unless spec.selector excludes these namespaces"


def _watch_warnings(ctx: ReconcileContext, state: ParentState) -> Iterator[tuple[Reason, str]]:
    """The conditions about sources and targets whose changes the controller does not see, because it may not watch them."""
    argument = state.parent.argument
    unwatched = set(ctx.scheduler.unwatched_sources(state.last_plan.sources))
    sources = [source for source in state.last_plan.sources if str(source) in unwatched] if unwatched else []
    polled = [
        PolledSource(str(source), (source.resource.group, source.resource.plural) == SECRETS, bool(source.name))
        for source in sources
    ]
    of_sources = list(describe_sources(polled, argument))
    if messages := [*of_sources, *describe_targets(ctx.scheduler.unwatched(state), argument)]:
        yield Reason.WATCH_FORBIDDEN, "; ".join(messages)
    if of_sources:
        yield Reason.SOURCE_POLLED, "; ".join(of_sources)
