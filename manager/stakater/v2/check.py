"""Validates a v2 Template without an instance. It is also rendered if its literal values are sufficient."""

import re
from datetime import datetime
from typing import Final

from apis.intent import Family
from apis.meta import Manifest
from apis.problems import Invalid, Problem, Unavailable
from apis.stakater.v2template import KIND, Helm, TemplateSpec
from manager.kube.interfaces import Actor
from manager.reconcile.plan_context import PlanContext
from manager.stakater.library import library
from manager.stakater.v2.documents import GOTEMPLATE, VALUES, Engines, TemplateData
from manager.stakater.v2.values import check_secrets
from policy.account import of_family
from policy.stakater.v2labels import write_options
from policy.stakater.v2parameters import check_literals, literals
from policy.stakater.v2template import TemplateVerdict

INSTANCE: Final = "instance"
"""Who instantiates in a dry run."""

_LABEL: Final = re.compile(r"\.labels\.(\w+)")


async def check_template(plan_ctx: PlanContext, template: Manifest, now: datetime) -> TemplateVerdict:
    """What is wrong with a Template (specification, 4.6 and 4.7); nothing is applied.

    A dry run needs a literal for every parameter; a chart is pulled in any case. Raises Unavailable for what passes by itself.
    """
    try:
        spec: TemplateSpec = KIND.parse(template).spec
        check_literals(spec.parameters)
        write_options(spec.sync)
    except Invalid as problem:
        return TemplateVerdict(invalid=str(problem), structural=True)
    name, text = (GOTEMPLATE, spec.gotemplate) if spec.helm is None else (VALUES, spec.helm.values_template)
    (unreadable,) = await plan_ctx.renderer.goparse([(name, text or "")])
    if unreadable is not None:
        return TemplateVerdict(invalid=_said(unreadable))
    engines = _engines(plan_ctx, template, now)
    context = _context(spec, template, text or "")
    if spec.helm is not None:
        return await _chart(engines, spec, spec.helm, context)
    if context is None:
        return TemplateVerdict(open_parameters=_open(spec))
    return TemplateVerdict(dry_run=await _dry_run(engines, spec, context))


async def _chart(engines: Engines, spec: TemplateSpec, helm: Helm, context: TemplateData | None) -> TemplateVerdict:
    if context is not None:
        try:
            await engines.values(helm, context)
        except Problem as problem:
            return TemplateVerdict(invalid=_said(problem))
    try:
        charts, chart = await engines.chart(helm)
        await charts.check(chart)
    except Problem as problem:
        return TemplateVerdict(source=f"source access failed: {problem}")
    if context is None:
        return TemplateVerdict(source="", open_parameters=_open(spec))
    return TemplateVerdict(source="", dry_run=await _dry_run(engines, spec, context))


async def _dry_run(engines: Engines, spec: TemplateSpec, context: TemplateData) -> str:
    try:
        await engines.documents(spec, context)
    except Problem as problem:
        return _said(problem)
    return ""


def _said(problem: Problem) -> str:
    """What is wrong; trouble that passes by itself says nothing about the Template. Raises Unavailable."""
    if isinstance(problem, Unavailable):
        raise problem
    return str(problem)


def _open(spec: TemplateSpec) -> tuple[str, ...]:
    return tuple(one.name for one in spec.parameters if one.value is None)


def _context(spec: TemplateSpec, template: Manifest, text: str) -> TemplateData | None:
    """An instance that gives nothing and has every label that the text names; None where a parameter has no literal."""
    if _open(spec):
        return None
    labels = dict.fromkeys(_LABEL.findall(text), INSTANCE)
    return TemplateData(literals(spec.parameters), INSTANCE, template["metadata"].get("namespace") or "", labels)


def _engines(plan_ctx: PlanContext, template: Manifest, now: datetime) -> Engines:
    """Credentials are read as the account of the family."""
    namespace = template["metadata"].get("namespace") or ""

    async def secret(name: str) -> Manifest | None:
        check_secrets(namespace, plan_ctx.reserved)
        actor = Actor(of_family(Family.V2, plan_ctx.accounts), template["metadata"].get("uid") or "")
        resource = await plan_ctx.reader.resource("v1", "Secret")
        return await plan_ctx.reader.get(resource, namespace, name, actor=actor)

    return Engines(plan_ctx.renderer, library(plan_ctx).charts, secret, now)
