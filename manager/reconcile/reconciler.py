"""The path: propose, remember, execute, report. One parent, one pass.

1. What holds the parent: deletion, cordon, an invalid spec, its account, its dependencies, its scope.
2. Propose a plan (reads only).
3. Remember: finalizer first, then records that are wider than what will be made.
4. Execute; what turned out to be stale is read and decided again.
5. Report: records and conditions in one write, and only when something differs.
"""

import random

from apis.meta import Key, Manifest
from apis.problems import Invalid, Problem
from apis.reasons import Reason
from apis.record import SHARED
from manager.reconcile.apply import Round, carry_out, contested, patient, set_finalizer, unit_of
from manager.reconcile.context import Desk, Next
from manager.reconcile.executor import Between
from manager.reconcile.hooks import NATIVE, Course
from manager.reconcile.plan_context import Request
from manager.reconcile.planner import Proposal, check_templates, propose
from manager.reconcile.state import WHOLE, Tenure
from manager.reconcile.status import Standing
from policy.account import account
from policy.kube.timestamps import stamp
from policy.plan.backoff import backoff
from policy.plan.dependencies import check_dependencies
from policy.plan.order import Plan


async def reconcile(desk: Desk, tenure: Tenure, units: frozenset[str] | None = None, course: Course = NATIVE) -> Next:
    """One pass over a parent, or over some of its units; `course` is what its family does in its own way.

    Raises Stale when another replica wrote its memory, and the problems of writing memory; problems of targets are in the status.
    """
    parent = tenure.parent
    if parent.deleting:
        return await _take_down(desk, tenure, course)
    if parent.cordoned:
        await _write(desk, tenure, course, cordoned=True)
        return Next()
    try:
        await _check(desk, tenure)
        await course.inherit(desk, tenure)
        proposal = await _part(desk, tenure, units) if units is not None and tenure.covered == parent.generation else None
        if proposal is None:
            units, tenure.covered = None, 0
            proposal = await _propose(desk, tenure, units)
    except Problem as problem:
        return await _held(desk, tenure, course, problem)
    following = await _realize(desk, tenure, course, proposal, units)
    tenure.covered = parent.generation
    _learn(tenure, ended=True)
    return following


async def _realize(desk: Desk, tenure: Tenure, course: Course, proposal: Proposal, units: frozenset[str] | None) -> Next:
    """Remember, execute, report. A nested pass gives no verdict: the one around it has not ended."""
    _take_in(tenure, proposal, units)
    desk.watch(proposal)
    following = Next()
    plan = _paced(desk, tenure, proposal.plan, following)
    between = None if tenure.nested else _yielding(desk, tenure, course, plan, following)
    await carry_out(desk, tenure, plan, following, _round(desk, tenure, course, units, between))
    _schedule_troubles(tenure, proposal, following)
    _note_blocked(tenure, proposal)
    await _write(desk, tenure, course, working=tenure.nested or bool(tenure.unwanted))
    following.soon(WHOLE, proposal.look_again)
    return following


async def _propose(desk: Desk, tenure: Tenure, units: frozenset[str] | None) -> Proposal:
    request = Request(desk.now(), units, recent=tenure.pruned)
    return await propose(desk.around(tenure.parent), tenure.parent, tenure.records, request)


async def _part(desk: Desk, tenure: Tenure, units: frozenset[str]) -> Proposal | None:
    """The proposal for these units alone; None where they concern others, so that all have to be looked at."""
    if tenure.shared:
        return None
    proposal = await _propose(desk, tenure, units)
    return None if proposal.narrow else proposal


async def _check(desk: Desk, tenure: Tenure) -> None:
    """What holds a parent, in this order: its spec, its account, its dependencies."""
    parent = tenure.parent
    intent, around = parent.intent(), desk.around(parent)
    if tenure.checked != parent.generation:
        await check_templates(around, parent, intent)
        tenure.checked = parent.generation
    account(intent, parent.namespace, around.accounts)
    if intent.depends_on:
        graph, ready = desk.dependencies(parent)
        check_dependencies(parent.name, intent.depends_on, graph, ready)


async def _held(desk: Desk, tenure: Tenure, course: Course, problem: Problem) -> Next:
    """Something holds the whole parent: say so, and come back when that may have changed."""
    following = Next()
    tenure.troubles.clear()
    tenure.covered = 0
    following.soon(WHOLE, backoff(problem, tenure.attempt(WHOLE), random.random()))  # noqa: S311 - spreads load
    await _write(desk, tenure, course, hold=problem)
    return following


def _take_in(tenure: Tenure, proposal: Proposal, units: frozenset[str] | None) -> None:
    """What the proposal showed becomes what the tenure knows; a partial pass replaces only its part."""
    looked_at = frozenset(proposal.selection.units) if units is None else units
    if units is None:
        tenure.troubles.clear()
        tenure.sources = dict(proposal.sources)
        tenure.wanted.clear()
    else:
        for unit in looked_at:
            tenure.troubles.pop(unit, None)
        for source, of in proposal.sources.items():
            tenure.sources[source] = tenure.sources.get(source, frozenset()) | of
        tenure.wanted -= {key for key, record in tenure.records.items() if record.unit in looked_at}
    for trouble in proposal.troubles:
        tenure.troubles[trouble.unit] = (*tenure.troubles.get(trouble.unit, ()), trouble)
    tenure.records.update(proposal.noted)
    tenure.wanted.update(proposal.noted)
    tenure.wanted.update(decision.key for decision in proposal.plan.decisions if decision.item.desired is not None)
    if proposal.frozen:
        still = proposal.frozen | {SHARED}
        tenure.wanted.update(key for key, record in tenure.records.items() if record.unit in still)
    kept = proposal.selection.units.keys() - (looked_at - proposal.frozen)
    tenure.made = {unit: made for unit, made in tenure.made.items() if unit in kept} | dict(proposal.made)
    tenure.units = frozenset(proposal.selection.units)
    tenure.tenants = proposal.selection.tenants
    tenure.identity = proposal.identity
    tenure.attempts.pop(WHOLE, None)


def _paced(desk: Desk, tenure: Tenure, plan: Plan, following: Next) -> Plan:
    return patient(desk, tenure, contested(desk, tenure, plan, following), following)


def _round(desk: Desk, tenure: Tenure, course: Course, units: frozenset[str] | None, between: Between | None) -> Round:
    async def again(stale: frozenset[Key]) -> Plan:
        request = Request(desk.now(), units, fresh=stale, only=stale)
        return (await propose(desk.around(tenure.parent), tenure.parent, tenure.records, request)).plan

    return Round(lambda: _write(desk, tenure, course, working=True), again, between)


def _yielding(desk: Desk, tenure: Tenure, course: Course, plan: Plan, following: Next) -> Between:
    """A full pass yields to single units: a namespace that joins waits for nobody.

    A unit in which the plan has still to write waits for that, or the older decision would be carried out after the newer one.
    """
    writes: dict[str, list[Key]] = {}
    for decision in plan.writes:
        writes.setdefault(unit_of(decision), []).append(decision.key)

    def free(unit: str) -> bool:
        return tenure.in_flight.isdisjoint(writes.get(unit, ()))

    async def between() -> None:
        if tenure.nested:
            return
        units = desk.urgent(tenure.parent, free)
        if not units:
            return
        tenure.nested = True
        try:
            following.join(await _nested(desk, tenure, course, units))
        finally:
            tenure.nested = False

    return between


async def _nested(desk: Desk, tenure: Tenure, course: Course, units: frozenset[str]) -> Next:
    """A pass over some units in the middle of another. What concerns the whole parent is left to a full pass after both."""
    try:
        await _check(desk, tenure)
        await course.inherit(desk, tenure)
        proposal = await _part(desk, tenure, units)
    except Problem:
        proposal = None  # the full pass meets it again, and reports it
    return Next({WHOLE: 0.0}) if proposal is None else await _realize(desk, tenure, course, proposal, units)


def _schedule_troubles(tenure: Tenure, proposal: Proposal, following: Next) -> None:
    for trouble in proposal.troubles:
        if not isinstance(trouble.problem, Invalid):
            attempt = tenure.attempt(trouble.unit)
            following.soon(trouble.unit, backoff(trouble.problem, attempt, random.random()))  # noqa: S311 - spreads load


def _note_blocked(tenure: Tenure, proposal: Proposal) -> None:
    """The condition PruneBlocked stands for as long as a removal is held, whatever part of the parent was looked at."""
    held = any(record.reason == Reason.PRUNE_BLOCKED for record in tenure.records.values())
    tenure.blocked = (proposal.prune_message or tenure.blocked) if held else ""


def _warnings(desk: Desk, tenure: Tenure) -> tuple[tuple[Reason, str], ...]:
    """What a user should know although it is no failure."""
    found: list[tuple[Reason, str]] = []
    if tenure.blocked:
        found.append((Reason.PRUNE_BLOCKED, tenure.blocked))
    unwatched = desk.unwatched(tenure)
    if unwatched:
        message = (
            f"the manager may not watch {', '.join(unwatched)}: changes of these targets are only seen at the resync; give it "
            'list and watch with a ClusterRole labelled rbac.copyhold.dev/aggregate-to-watch: "true"'
        )
        found.append((Reason.WATCH_FORBIDDEN, message))
    return tuple(found)


# Taking down.


async def _take_down(desk: Desk, tenure: Tenure, course: Course) -> Next:
    """The parent is being deleted: everything is taken back, from memory alone; the finalizer goes last."""
    following = Next()
    if tenure.parent.kind.finalizer not in tenure.parent.finalizers:
        return Next(finished=True)
    await course.take_down(desk, tenure, following, lambda: _write(desk, tenure, course, working=True))
    if tenure.records:
        await _write(desk, tenure, course)
        return following
    await tenure.memory.forget()
    await set_finalizer(desk, tenure, present=False)
    return Next(finished=True)


# Writing down.


async def _write(
    desk: Desk,
    tenure: Tenure,
    course: Course,
    *,
    hold: Problem | None = None,
    cordoned: bool = False,
    working: bool = False,
) -> None:
    """Records and conditions, if they differ from what is written."""
    standing = Standing(
        parent=tenure.parent,
        records=tenure.records,
        now=stamp(desk.now()),
        hold=hold,
        cordoned=cordoned,
        working=working,
        troubles=tuple(tenure.all_troubles()),
        identity=tenure.identity,
        tenants=tenure.tenants,
        pruned=tenure.pruned,
        warnings=_warnings(desk, tenure),
        leaving=frozenset(key for key in tenure.records if key not in tenure.wanted),
        units=tenure.units,
        made=tenure.made,
        spaces=desk.around(tenure.parent).tenancy.namespaces,
    )
    status = course.report(standing)
    tenure.memory.see(tenure.parent)
    await tenure.memory.write(tenure.records, status)
    _learn(tenure)
    _announce_ready(desk, tenure, status)


def _learn(tenure: Tenure, *, ended: bool = False) -> None:
    """What was just written is what comes next stands on (of Templates: what is frozen), however far behind the watch is.

    A spec that is newer than the one of this pass is the next one's: this pass says of which generation it speaks.
    """
    latest = tenure.memory.after(tenure.parent)
    if ended or latest.generation == tenure.parent.generation:
        tenure.parent = latest


def _announce_ready(desk: Desk, tenure: Tenure, status: Manifest) -> None:
    """An Event when the state of the parent changed, not when it was merely looked at."""
    ready = next(condition for condition in status["conditions"] if condition["type"] == "Ready")
    told = (ready["status"], ready["message"])
    if ready["status"] == "Unknown" or told == tenure.told:
        return
    tenure.told = told
    desk.tell(tenure.parent, "Normal" if ready["status"] == "True" else "Warning", Reason(ready["reason"]), ready["message"])
