"""Connects the planner to the renderers of Template Operator's API groups."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Family, Group, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.common.plan_memory import advise
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.stakater.library import Library
from copyhold.manager.stakater.v1 import rendering as v1
from copyhold.manager.stakater.v2 import rendering as v2
from copyhold.policy.stakater.frozen import frozen_namespaces, may_freeze
from copyhold.policy.tenancy import Unit

Pairs = Sequence[tuple[Unit, Group]]


async def render_instances(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, pairs: Pairs, now: datetime
) -> list[RenderedInstance | Problem]:
    """Render the Template for each unit, in order. A unit gets a Problem if a whole stage failed."""
    api = v2 if intent.family is Family.V2 else v1
    advise("spec.templateRef" if api is v2 else "spec.template", "divide the Template, or use smaller sources")
    rendered: list[RenderedInstance | Problem] = await api.render_instances(plan_ctx, inputs, intent, pairs, now) if pairs else []
    return rendered


class TemplateSource(Library):
    """The `InstanceSource` of Template Operator's API groups."""

    render = staticmethod(render_instances)
    may_freeze = staticmethod(may_freeze)

    def frozen(self, parent: Parent, intent: Intent, namespaces: Mapping[str, Manifest]) -> frozenset[str]:
        """The units whose targets are left unchanged."""
        template = self.templates(intent.instance.template) if intent.instance else None
        return frozen_namespaces(parent, intent, template, namespaces)

    def with_texts(self, group: Group) -> Group:
        """The group with the manifests and the Go template of its Template, for `Mentions`."""
        template = self.templates(group.instance.template) if group.instance else None
        if template is None:
            return group
        sources = template.get("spec") or template.get("resources") or {}
        return replace(group, targets=tuple(sources.get("manifests") or ()), template=sources.get("gotemplate") or "")

    async def sync(self, parent: Parent, intent: Intent) -> None:
        """Wait for the cache before a final rendering, and before reporting a Template as missing (ADR 31)."""
        if intent.instance and self.catch_up and (may_freeze(parent, intent) or not self.templates(intent.instance.template)):
            await self.catch_up(intent.instance.template)
