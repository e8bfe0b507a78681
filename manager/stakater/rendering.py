"""Instances of Templates: what each unit's share comes to, by the family that the instance is of."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from datetime import datetime

from apis.intent import Family, Group, Intent
from apis.problems import Problem
from manager.reconcile.plan_context import Surroundings
from manager.reconcile.rendered import Made
from manager.reconcile.sources import Inputs
from manager.stakater.v1 import rendering as v1
from manager.stakater.v2 import rendering as v2
from policy.tenancy import Unit

Pairs = Sequence[tuple[Unit, Group]]
Maker = Callable[[Surroundings, Inputs, Intent, Pairs, datetime], Awaitable[list[Made | Problem]]]

MAKERS: Mapping[Family, Maker] = {Family.V1: v1.made, Family.LEGACY: v1.made, Family.V2: v2.made}
"""Who renders the instances of a family; the native one has none."""


async def made(around: Surroundings, inputs: Inputs, intent: Intent, pairs: Pairs, now: datetime) -> list[Made | Problem]:
    """What the Template comes to for each unit, in their order; a Problem where a whole stage failed."""
    return await MAKERS[intent.family](around, inputs, intent, pairs, now) if pairs else []
