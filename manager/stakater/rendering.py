"""Instances of Templates: what each unit's share comes to, by the family that the instance is of."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from datetime import datetime

from apis.intent import Family, Group, Intent
from apis.problems import Problem
from manager.reconcile.plan_context import PlanContext
from manager.reconcile.rendered import RenderedInstance
from manager.reconcile.sources import Inputs
from manager.stakater.v1 import rendering as v1
from manager.stakater.v2 import rendering as v2
from policy.tenancy import Unit

Pairs = Sequence[tuple[Unit, Group]]
Maker = Callable[[PlanContext, Inputs, Intent, Pairs, datetime], Awaitable[list[RenderedInstance | Problem]]]

MAKERS: Mapping[Family, Maker] = {
    Family.V1: v1.render_instances,
    Family.LEGACY: v1.render_instances,
    Family.V2: v2.render_instances,
}
"""Who renders the instances of a family; the native one has none."""


async def render_instances(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, pairs: Pairs, now: datetime
) -> list[RenderedInstance | Problem]:
    """What the Template comes to for each unit, in their order; a Problem where a whole stage failed."""
    return await MAKERS[intent.family](plan_ctx, inputs, intent, pairs, now) if pairs else []
