"""Validates a v2 Template without an instance. It is also rendered with its defaults, and a chart with placeholders too."""

import re
from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime
from typing import Any, Final

from copyhold.apis.intent import Family
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import KIND, Helm, ParameterType, TemplateSpec
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.stakater.library import library
from copyhold.manager.stakater.v2.documents import GOTEMPLATE, VALUES, Engines, TemplateData
from copyhold.manager.stakater.v2.values import check_secrets
from copyhold.policy.account import of_family
from copyhold.policy.stakater.v2labels import write_options
from copyhold.policy.stakater.v2parameters import check_literals, literals
from copyhold.policy.stakater.v2template import TemplateVerdict

INSTANCE: Final = "instance"
"""The name of the instance in a dry run."""

PLACEHOLDERS: Final[Mapping[ParameterType | None, Any]] = {
    None: "placeholder",
    ParameterType.STRING: "placeholder",
    ParameterType.NUMBER: "1",
    ParameterType.BOOL: "true",
    ParameterType.ARRAY: [],
    ParameterType.OBJECT: {},
}
"""The value of a parameter without a default in the dry run of a chart, by the parameter's type."""

_LABEL: Final = re.compile(r"\.labels\.(\w+)")


async def check_template(plan_ctx: PlanContext, template: Manifest, now: datetime) -> TemplateVerdict:
    """Validate a Template without applying anything. Raises Unavailable for a temporary error."""
    try:
        spec: TemplateSpec = KIND.parse(template).spec
        check_literals(spec.parameters)
        write_options(spec.sync)
    except Invalid as problem:
        return TemplateVerdict(invalid=str(problem), structural=True, bad_default=problem.reason is Reason.INVALID_PARAMETER)
    name, text = (GOTEMPLATE, spec.gotemplate) if spec.helm is None else (VALUES, spec.helm.values_template)
    (unreadable,) = await plan_ctx.renderer.goparse([(name, text or "")])
    if unreadable is not None:
        return TemplateVerdict(invalid=_message_unless_transient(unreadable), bad_values=spec.helm is not None)
    engines = _engines(plan_ctx, template, now)
    context = _context(spec, template, text or "")
    if spec.helm is not None:
        return await _check_chart(engines, spec, spec.helm, context)
    if _parameters_without_default(spec):
        return TemplateVerdict(open_parameters=_parameters_without_default(spec))
    failure = await _dry_run(engines, spec, context)
    # A missing key does not make the Template invalid, because an instance may set a map that has it.
    if failure and not await _dry_run(engines, spec, replace(context, missing_error=False)):
        return TemplateVerdict(dry_run="", warning=failure)
    return TemplateVerdict(dry_run=failure)


async def _check_chart(engines: Engines, spec: TemplateSpec, helm: Helm, context: TemplateData) -> TemplateVerdict:
    """Check the values, pull the chart, and render it. A failure that a placeholder may have caused is only a warning."""
    guessed = _parameters_without_default(spec)
    if not guessed:
        try:
            await engines.values(helm, context)
        except Problem as problem:
            return TemplateVerdict(invalid=_message_unless_transient(problem), bad_values=True)
    try:
        charts, chart = await engines.chart(helm)
        await charts.check(chart)
    except Problem as problem:
        return TemplateVerdict(source=f"source access failed: {problem}")
    failure = await _dry_run(engines, spec, context)
    if failure and guessed:
        return TemplateVerdict(source="", open_parameters=guessed, warning=failure)
    return TemplateVerdict(source="", dry_run=failure)


async def _dry_run(engines: Engines, spec: TemplateSpec, context: TemplateData) -> str:
    try:
        await engines.documents(spec, context)
    except Problem as problem:
        return _message_unless_transient(problem)
    return ""


def _message_unless_transient(problem: Problem) -> str:
    """Raises Unavailable again, because a temporary error does not make the Template invalid."""
    if isinstance(problem, Unavailable):
        raise problem
    return str(problem)


def _parameters_without_default(spec: TemplateSpec) -> tuple[str, ...]:
    return tuple(one.name for one in spec.parameters if one.value is None)


def _context(spec: TemplateSpec, template: Manifest, text: str) -> TemplateData:
    """The data of a dry run: the defaults or placeholders, and an instance with every label that the text reads."""
    labels = dict.fromkeys(_LABEL.findall(text), INSTANCE)
    values = literals(spec.parameters) | {one.name: PLACEHOLDERS[one.type] for one in spec.parameters if one.value is None}
    return TemplateData(values, INSTANCE, template["metadata"].get("namespace") or "", labels)


def _engines(plan_ctx: PlanContext, template: Manifest, now: datetime) -> Engines:
    """Chart credentials are read as the ServiceAccount of the v2 API group."""
    namespace = template["metadata"].get("namespace") or ""

    async def secret(name: str) -> Manifest | None:
        check_secrets(namespace, plan_ctx.reserved)
        actor = Actor(of_family(Family.V2, plan_ctx.accounts), template["metadata"].get("uid") or "")
        resource = await plan_ctx.reader.resource("v1", "Secret")
        return await plan_ctx.reader.get(resource, namespace, name, actor=actor)

    return Engines(plan_ctx.renderer, library(plan_ctx).charts, secret, now, library(plan_ctx))
