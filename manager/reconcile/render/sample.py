"""Renders some groups of any parent, only to find out whether they have certain targets.

For example, before a parent deletes a ConfigMap, it asks whether another parent renders that ConfigMap. For each target, the
answer is yes (`Sample.desired`), unknown because the rendering failed (`Sample.unknown`), or no.
"""

from collections.abc import Callable, Sequence, Set
from dataclasses import dataclass, field, replace
from datetime import datetime

from copyhold.apis.intent import Group, Intent, NameFilter
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.parts import item_key
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.read.plan_context import PlanContext, UnitProblem, frozen_units
from copyhold.manager.reconcile.read.sources import Inputs, Reads, Source
from copyhold.manager.reconcile.render.desired import render
from copyhold.policy.account import account
from copyhold.policy.plan.decision import Owner
from copyhold.policy.render.duplicates import distinct
from copyhold.policy.render.mentions import unit_for
from copyhold.policy.render.producers.recorded import can_reach
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import Unit, select

UNITS = 100
"""The number of units that are rendered at a time."""

_NOWHERE = NameFilter(exclude=("*",))
"""Without this filter, an empty group would cost one render job for each namespace."""


@dataclass(slots=True)
class Sample:
    """The requested targets that were rendered. `unknown` has the others that a problem prevented from being rendered."""

    desired: dict[Key, Desired] = field(default_factory=dict)
    unknown: dict[Key, Problem] = field(default_factory=dict)
    of_items: set[Key] = field(default_factory=set)  # the part of `unknown` whose only cause is a failed item of `forEach`
    sources: dict[Source, set[str]] = field(default_factory=dict)  # what the rendering has read


async def sample(
    plan_ctx: PlanContext,
    parent: Parent,
    intent: Intent,
    groups: Sequence[Group],
    keys: Set[Key],
    now: datetime,
    among: Callable[[Unit], bool] | None = None,
) -> Sample:
    """Render these groups as the parent's ServiceAccount, for the units that can have these targets and pass `among`."""
    found = Sample()
    names = {unit_for(intent, key) for key in keys}  # "" stands for any unit
    if not groups or not keys:
        return found
    try:
        selected = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).units
        candidates = selected if "" in names else sorted(names)
        units = [selected[name] for name in candidates if name in selected]
        units = list(filter(among, units))
        names = {unit.key for unit in units}
        failed = await _render(plan_ctx, parent, intent, groups, units, keys, now, found)
    except Problem as problem:
        if problem.reason == Reason.NO_TENANT:  # a parent without a Tenant renders nothing
            return found
        failed = [UnitProblem(name, problem) for name in names]
    if failed:
        await _note_unknown(found, intent, keys - found.desired.keys(), failed)
    return found


async def _note_unknown(found: Sample, intent: Intent, keys: Set[Key], failures: list[UnitProblem]) -> None:
    """Add to `found.unknown` those of the unrendered `keys` that one of the failures may concern."""
    by_unit = {"": failures}  # every failure concerns a target that any unit can render
    for failure in failures:
        if failure.unit:
            by_unit.setdefault(failure.unit, []).append(failure)

    async for key in paced(keys):
        for failure in by_unit.get(unit_for(intent, key), ()):
            is_about_other_target = failure.only not in (None, key)
            if is_about_other_target or _is_out_of_reach(key, failure, intent):
                continue
            found.unknown[key] = failure.problem
            if failure.only or not failure.item:  # it is about this very target, or about the whole unit
                found.of_items.discard(key)
                break
            found.of_items.add(key)


def _is_out_of_reach(key: Key, failure: UnitProblem, intent: Intent) -> bool:
    """Whether the target is in a namespace where the failed item cannot have targets.

    An item reaches its own namespace, its unit and cluster-scoped objects, and other namespaces only if its group allows that.
    """
    item_namespace = item_key(failure.item).namespace
    if not item_namespace or key.namespace in ("", item_namespace, failure.unit):
        return False
    return not any(can_reach(group, key.namespace) for group in intent.groups if group.for_each)


async def _render(
    plan_ctx: PlanContext,
    parent: Parent,
    whole: Intent,
    groups: Sequence[Group],
    units: Sequence[Unit],
    keys: Set[Key],
    now: datetime,
    found: Sample,
) -> list[UnitProblem]:
    """Render `groups` for the units, add the targets among `keys` to `found`, and return the problems."""
    # The other groups are emptied instead of removed, because messages name a group by its position.
    empty = Group("", namespace_names=_NOWHERE)
    intent = replace(whole, groups=tuple(group if group in groups else empty for group in whole.groups))
    actor = Actor(account(intent, parent.namespace, plan_ctx.accounts), parent.uid)
    reads = Reads()
    failed = list[UnitProblem]()
    frozen = frozen_units(plan_ctx, parent, intent)
    for start in range(0, len(units), UNITS):
        inputs = Inputs(
            plan_ctx.reader,
            plan_ctx.renderer,
            parent,
            intent,
            plan_ctx.tenancy,
            actor,
            sources=found.sources,
            common=reads,
            all_groups=whole.groups,
        )
        batch = [unit for unit in units[start : start + UNITS] if unit.key not in frozen]
        rendering = await render(plan_ctx, inputs, intent, Owner(parent.manager, parent.uid, ""), batch, {}, now)
        withheld, _ = distinct(rendering.withheld)
        wanted = withheld | rendering.desired  # a failed item gets its targets when it is corrected
        found.desired |= {key: target for key, target in wanted.items() if key in keys}
        failed += rendering.problems
    return failed
