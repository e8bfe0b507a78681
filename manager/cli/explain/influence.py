"""Finds the Template parameters that affect an object or a field, by changing each one and comparing the renderings.

This works for every type of Template. The effect of a parameter stays unknown if no other value renders.
"""

import json
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from dataclasses import replace
from enum import StrEnum
from typing import Any

from copyhold.apis.intent import Family, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.parts import is_single
from copyhold.apis.problems import Problem
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.dryrun.preview import changes
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.plan.decisions import owner_of
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.reconcile.render.desired import render
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.manager.stakater.library import library
from copyhold.manager.stakater.rendering import TemplateSource
from copyhold.policy.account import account
from copyhold.policy.kube.deep_json import expanded
from copyhold.policy.kube.goscalars import is_bool, is_float
from copyhold.policy.render.mentions import unit_for
from copyhold.policy.ssa.fields import Path, at
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import select


class Effect(StrEnum):
    """The effect that changing a parameter has on a field."""

    REACHES = "affects it"
    DECIDES = "decides its name, or whether it is created"
    NOT = "does not affect it"
    UNCLEAR = "may affect it: the Template did not render with any other value that was tried"


@value_class
class Influence:
    """The origin and the effect of one parameter. `paths` are the fields that it changes, if no field was specified."""

    name: str
    origin: str
    reach: Effect
    paths: tuple[str, ...] = ()


@value_class
class Probe:
    """Renders one parent for the unit of one target."""

    plan_ctx: PlanContext
    parent: Parent
    key: Key
    unit: str
    records: Mapping[Key, Record]
    request: PlanRequest

    async def rendered(self, intent: Intent, template: Manifest | None = None) -> Rendering:
        """Render the unit.

        `template` replaces the Template that the instance names. Raises the problem that blocks the parent.
        """
        sources = library(self.plan_ctx)
        source = TemplateSource(lambda _ref: template, charts=sources.charts, capabilities=sources.capabilities)
        plan_ctx = self.plan_ctx if template is None else replace(self.plan_ctx, instances=source)
        identity = account(intent, self.parent.namespace, plan_ctx.accounts)
        selection = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved)
        own = self.unit if self.key in self.records or intent.instance else unit_for(intent, self.key)
        units = [unit for key, unit in selection.units.items() if key == own] or list(selection.units.values())
        actor = Actor(identity, self.parent.uid)
        inputs = Inputs(plan_ctx.reader, plan_ctx.renderer, self.parent, intent, plan_ctx.tenancy, actor, plan_ctx.note)
        owner = owner_of(self.parent, identity)
        return await render(plan_ctx, inputs, intent, owner, units, self.records, self.request.now)


async def render_target(trial: Probe) -> tuple[Desired | None, Rendering]:
    """Render the target, and return it with the rendering of its unit. Raises the problem that prevents rendering it."""
    rendering = await trial.rendered(trial.parent.intent())
    desired = rendering.desired.get(trial.key)
    record = trial.records.get(trial.key)
    for found in rendering.problems if desired is None else ():
        if not found.item:
            raise found.problem
        if record is None or not is_single(record.item) or record.item == found.item:
            raise found.problem.reworded(f"{found.item}: {found.problem}")
    return desired, rendering


async def influences(trial: Probe, desired: Desired, rendering: Rendering, path: Path) -> list[Influence]:
    """The effect of each parameter of the Template on one field, or on the whole target if `path` is empty."""
    made = next(iter(rendering.instances.values()), None)
    if made is None:
        return []
    found = []
    for parameter in made.parameters:
        tried = [one async for one in _render_alternatives(trial, made.template, parameter.name, parameter.value)]
        reach, paths = _strongest([_effect(desired, one, path) for one in tried])
        found.append(Influence(parameter.name, _origin(trial.parent, parameter.name, made.template), reach, paths))
    return found


async def _render_alternatives(trial: Probe, template: Manifest, name: str, value: Any) -> AsyncIterator[Rendering]:
    """Render with other values of a parameter. For a list or a map it tries all, and otherwise stops at the first success."""
    intent = _without_parameter(trial.parent.intent(), name)
    for candidate in others(value):
        try:
            rendering = await trial.rendered(intent, with_parameter(template, intent.family, name, candidate))
        except Problem:
            continue
        if rendering.problems:
            continue
        yield rendering
        if not isinstance(value, list | dict):
            return


def _effect(desired: Desired, after: Rendering, path: Path) -> tuple[Effect, tuple[str, ...]]:
    other = after.desired.get(desired.key)
    if other is None:
        return Effect.DECIDES, ()
    if path:
        return (Effect.NOT if at(desired.manifest, path) == at(other.manifest, path) else Effect.REACHES), ()
    paths = tuple(change.path for change in changes(desired.manifest, other.manifest))
    return (Effect.REACHES if paths else Effect.NOT), paths


def _strongest(found: Sequence[tuple[Effect, tuple[str, ...]]]) -> tuple[Effect, tuple[str, ...]]:
    """The most informative effect: changed fields first, then a target that is no longer rendered, then no change."""
    order = (Effect.REACHES, Effect.DECIDES, Effect.NOT)
    return min(found, key=lambda one: order.index(one[0]), default=(Effect.UNCLEAR, ()))


def _without_parameter(intent: Intent, name: str) -> Intent:
    """The intent of the instance without its value for this parameter."""
    groups = []
    for group in intent.groups:
        if group.instance is not None:
            kept = tuple(one for one in group.instance.parameters if one.name != name)
            group = replace(group, instance=replace(group.instance, parameters=kept))
        groups.append(group)
    return replace(intent, groups=tuple(groups))


def _origin(parent: Parent, name: str, template: Manifest) -> str:
    given = [one for group in parent.intent().groups if group.instance for one in group.instance.parameters if one.name == name]
    if not given:
        return f"the value of Template {template['metadata']['name']}"
    return "set by the instance" if given[0].source is None else "read from the source that the instance names"


def with_parameter(template: Manifest, family: Family, name: str, value: Any) -> Manifest:
    """A copy of the Template in which the parameter has this value and no constraints."""
    given = {"value": json.dumps(value, default=expanded) if isinstance(value, list | dict) else value}
    if isinstance(value, list | dict):
        given["type"] = "array" if isinstance(value, list) else "object"
    place = template.get("spec") or {} if family is Family.V2 else template
    parameters = [
        {key: part for key, part in one.items() if key not in _CONSTRAINTS} | given if one.get("name") == name else one
        for one in place.get("parameters") or ()
    ]
    return template | ({"spec": place | {"parameters": parameters}} if family is Family.V2 else {"parameters": parameters})


_CONSTRAINTS = frozenset({"required", "validation", "disableOverride"})


def others(value: Any) -> Iterator[Any]:
    """Values that are similar to this one but different. The one that is most likely to render comes first."""
    if isinstance(value, list):
        yield [next(others(item)) for item in value] or ["other"]
        if value:
            yield [*value, next(others(value[-1]))]
    elif isinstance(value, dict):
        yield {key: next(others(part)) for key, part in value.items()} or {"other": "other"}
        if value:
            yield {f"{key}x": part for key, part in value.items()}
    else:
        yield from _texts("" if value is None else str(value))


def _texts(text: str) -> Iterator[str]:
    if text.isdecimal():
        yield str(int(text) + 1)
    elif is_bool(text):
        yield "false" if text in ("t", "T", "TRUE", "true", "True") else "true"
    elif is_float(text):
        yield f"{text}1" if "." in text and "e" not in text.lower() else "1.5"
    yield f"{text}x"
    yield f"x{text}"
    yield ""
