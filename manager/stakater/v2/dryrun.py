"""Sends the writes of a v2 instance as a server-side dry run, so that it applies either all objects or none."""

import asyncio
from collections.abc import Collection, Iterator

from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked, Gone, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.context import ReconcileContext, Wait
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.write.ssa import dry_run as ask
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan

WAITS = frozenset({Reason.FOREIGN, Reason.PROTECTED, Reason.TAKEN_OVER})
"""Conflicts that end when the object changes. Copyhold's regular watches do not report that change."""


@value_class
class DryRunVerdict:
    """The result of a dry run. `refused` has the problems that prevent the apply.

    `later` has the problems that this apply resolves, so that another reconcile is needed. `stale` has the targets that have
    changed since they were planned.
    """

    refused: tuple[Problem, ...] = ()
    later: tuple[Problem, ...] = ()
    lines: tuple[str, ...] = ()
    waits: frozenset[Wait] = frozenset()
    stale: frozenset[Key] = frozenset()


async def dry_run(ctx: ReconcileContext, plan: Plan, proposal: Proposal) -> DryRunVerdict:
    """Check the plan for known problems. If there are none, send each write as a server-side dry run."""
    coming = _kinds_from_crds(plan)
    later = [unit_problem for unit_problem in proposal.problems if _waits_for_own_crd(unit_problem, coming)]
    refused = [
        (f"{unit_problem.source}: {unit_problem.problem}", unit_problem.problem)
        for unit_problem in proposal.problems
        if unit_problem not in later and unit_problem.problem.reason != Reason.EDIT_WAITING  # the earlier rendering is applied
    ]
    conflicts = [decision for decision in plan.decisions if decision.verb is Verb.CONFLICT]
    refused += [(f"{each.key}: {each.reason}: {each.message}", Blocked(each.reason, each.message)) for each in conflicts]
    refused += [(f"{key}: {problem}", problem) for key, problem in _unreadable_targets(plan)]
    stale: list[Key] = []
    if not refused:
        for key, problem in await _dry_run(ctx, plan):
            if isinstance(problem, Stale) and not isinstance(problem, Gone):
                stale.append(key)
            else:
                refused.append((f"{key}: {problem.reason}: {problem}", _gone_as_blocked(problem)))
    return DryRunVerdict(
        refused=tuple(problem for _, problem in refused),
        later=tuple(unit_problem.problem for unit_problem in later),
        lines=tuple(line for line, _ in refused)
        or tuple(f"{unit_problem.source}: {unit_problem.problem}" for unit_problem in later),
        waits=frozenset(_waits(conflicts)),
        stale=frozenset(stale),
    )


def _gone_as_blocked(problem: Problem) -> Problem:
    """A missing namespace or kind is not a temporary error, because a user must create it."""
    return Blocked(problem.reason, str(problem)) if isinstance(problem, Gone) else problem


def _unreadable_targets(plan: Plan) -> Iterator[tuple[Key, Problem]]:
    for decision in plan.decisions:
        if decision.item.desired is not None and isinstance(decision.item.condition, Problem):
            yield decision.key, decision.item.condition


def _waits(conflicts: Collection[Decision]) -> Iterator[Wait]:
    for decision in conflicts:
        desired = decision.item.desired
        if desired is not None and decision.reason in WAITS:
            yield Wait(resource_of(desired), desired.ref.namespace, desired.ref.name, desired.unit)


def _kinds_from_crds(plan: Plan) -> frozenset[tuple[str, str]]:
    definitions = [
        decision.item.desired.manifest["spec"]
        for decision in plan.decisions
        if decision.item.desired is not None and decision.key.kind == "CustomResourceDefinition"
    ]
    return frozenset((spec.get("group", ""), (spec.get("names") or {}).get("kind", "")) for spec in definitions)


def _waits_for_own_crd(unit_problem: UnitProblem, coming: frozenset[tuple[str, str]]) -> bool:
    """Whether the only problem is an unserved kind whose CRD is in the same rendering."""
    ref = unit_problem.ref
    return unit_problem.problem.reason == Reason.KIND_UNKNOWN and ref is not None and (ref.group, ref.kind) in coming


def _new_namespaces(plan: Plan) -> frozenset[str]:
    return frozenset(
        decision.key.name
        for decision in plan.decisions
        if (decision.key.group, decision.key.kind, decision.verb) == ("", "Namespace", Verb.CREATE)
    )


async def _dry_run(ctx: ReconcileContext, plan: Plan) -> list[tuple[Key, Problem]]:
    """Return each target that the API server refuses, with its error."""
    spaces = _new_namespaces(plan)
    writes = [each for each in plan.writes if each.item.desired is not None and each.verb is not Verb.REMOVE]
    asked = [each for each in writes if each.key.namespace not in spaces and not each.keeps_content]
    lanes, denials = asyncio.Semaphore(ctx.settings.width), Denials()

    async def answer(decision: Decision) -> Problem | None:
        async with lanes:
            try:
                await ask(ctx.cluster, plan.owner, decision)
            except Problem as problem:
                return await denials.explain_write(ctx.cluster, problem, decision, plan.owner)
        return None

    answers = await asyncio.gather(*(answer(decision) for decision in asked))
    return [(decision.key, problem) for decision, problem in zip(asked, answers, strict=True) if problem is not None]
