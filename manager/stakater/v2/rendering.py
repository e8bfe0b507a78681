"""Renders a v2 instance: finds its Template, checks that its namespace may use it, and resolves the parameters."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import Any

from copyhold.apis.intent import Group, Instance, Intent, ParameterValue
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import KIND, TemplateSpec
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance, ResolvedParameter
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.render.documents import Document
from copyhold.manager.stakater.library import keeper_for, library
from copyhold.manager.stakater.v2.documents import Engines, TemplateData, executing
from copyhold.manager.stakater.v2.values import SECRETS, ValueReader
from copyhold.policy.stakater.v2labels import add_labels, check_deletion_policy, write_options
from copyhold.policy.stakater.v2lineage import Ancestry
from copyhold.policy.stakater.v2parameters import check, fallback, resolve
from copyhold.policy.stakater.v2targets import check_confined, check_output, check_target, may_be_confined
from copyhold.policy.tenancy import Unit, labels_of
from copyhold.policy.withheld import withhold


async def render_instances(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, pairs: Sequence[tuple[Unit, Group]], now: datetime
) -> list[RenderedInstance | Problem]:
    """Render the Template for each unit, or return the Problem of the first stage that failed.

    The reason identifies the stage. The stages are TemplateNotFound, NamespaceNotPermitted, the parameters, and
    TemplateExecutionFailed.
    """
    del intent
    return await asyncio.gather(*(_render_unit(plan_ctx, inputs, unit, group.instance, now) for unit, group in pairs))


async def _render_unit(
    plan_ctx: PlanContext, inputs: Inputs, unit: Unit, instance: Instance | None, now: datetime
) -> RenderedInstance | Problem:
    if instance is None:
        raise ValueError("a group of an instance names its Template")
    withheld: frozenset[str] = frozenset()
    try:
        template, spec = _template(plan_ctx, instance.template)
        labels = labels_of(plan_ctx.tenancy.namespaces.get(unit.namespace) or {"metadata": {}})
        targets = spec.target_namespaces
        if targets is not None and keeps(template, OldBehaviour.ALLOWS_NO_NAMESPACE):
            targets = targets.model_copy(update={"explicit": None})
        check_target(targets, instance.template, unit.namespace, labels)
        nested = keeps(inputs.parent.object, OldBehaviour.NESTS_LISTS, template)
        reader = ValueReader(inputs, unit.namespace, plan_ctx.reserved, nested=nested)
        check(spec.parameters, instance.parameters, f"{instance.template.namespace}/{instance.template.name}")
        own = await reader.as_account(instance.reader, plan_ctx.accounts) if instance.reader else reader
        with own.inputs.step(plan_ctx.budget):
            read = await own.values(instance.parameters)
        ancestry = Ancestry(own.sources())
        parameters = resolve(spec.parameters, instance.parameters, read)
        secrets = [parameters[one.name] for one in instance.parameters if _is_from_secret(one)]
        withheld = frozenset(_texts(secrets))
        context = TemplateData(parameters, inputs.parent.name, unit.namespace, inputs.parent.labels, bool(secrets), withheld)
        options = write_options(spec.sync)
        keeper = keeper_for(plan_ctx, inputs, template, now, frozen=options.once, ignored=options.ignore)
        keep = partial(keeper.render, unit) if keeper else None
        # Chart credentials are read only from the Template's namespace, as the ServiceAccount of the v2 API group.
        credentials = partial(reader.secret, instance.template.namespace)
        engines = Engines(plan_ctx.renderer, library(plan_ctx).charts, credentials, now, library(plan_ctx), keep)
        documents, hooks = await _documents(plan_ctx, engines, spec, inputs.parent, context)
        await _check_places(plan_ctx, instance.template, unit.namespace, documents)
        documents = [replace(each, lineage=ancestry.lineage(_key(each, unit), inputs.records)) for each in documents]
    except Problem as problem:
        return problem.reworded(withhold(problem.message, withheld))  # an object's name may come from a Secret
    resolved = tuple(_resolved_parameters(inputs, instance, parameters, read))
    generated = keeper.results.get(unit.key) if keeper else None
    return RenderedInstance(
        template, documents, resolved, unserved=own.inputs.unserved, hooks=hooks, withheld=withheld, generated=generated
    )


def _key(document: Document, unit: Unit) -> Key:
    key = Ref.of(document.manifest).key
    return key._replace(namespace=key.namespace or unit.namespace)


def _template(plan_ctx: PlanContext, ref: Ref) -> tuple[Manifest, TemplateSpec]:
    template = library(plan_ctx).templates(ref)
    if template is None:
        message = f"Template {ref.namespace}/{ref.name} does not exist: create it, or correct spec.templateRef"
        raise Blocked(Reason.TEMPLATE_NOT_FOUND, message)
    try:
        spec: TemplateSpec = KIND.parse(template).spec
        write_options(spec.sync)
    except Invalid as problem:
        raise executing(problem) from problem
    return template, spec


async def _documents(
    plan_ctx: PlanContext, engines: Engines, spec: TemplateSpec, parent: Parent, context: TemplateData
) -> tuple[Sequence[Document], Sequence[Ref]]:
    documents, hooks = await engines.render(spec, context)
    for document in documents:
        check_output(Ref.of(document.manifest), plan_ctx.reserved, document.source)
        check_deletion_policy(document.manifest, document.source)
    return [
        replace(
            document,
            manifest=add_labels(document.manifest, parent.object, spec.mode),
            write_options=replace(
                write_options(spec.sync, secret=context.secret or document.write_options.secret, manifest=document.manifest),
                generated=document.write_options.generated,
                crd_file=document.write_options.crd_file,
            ),
        )
        for document in documents
    ], hooks


async def _check_places(plan_ctx: PlanContext, template: Ref, home: str, documents: Sequence[Document]) -> None:
    """Raise Blocked if a tenant's Template renders an object elsewhere. The instance then writes and prunes nothing."""
    for document in documents if may_be_confined(template, plan_ctx.tenancy) else ():
        ref = Ref.of(document.manifest)
        namespace = (ref.namespace or home) if await _is_namespaced(plan_ctx, ref) else ""
        check_confined(replace(ref, namespace=namespace), template, home, plan_ctx.tenancy, document.source)


async def _is_namespaced(plan_ctx: PlanContext, ref: Ref) -> bool:
    try:
        return (await plan_ctx.reader.resource(ref.api_version, ref.kind)).namespaced
    except Blocked as problem:
        if problem.reason != Reason.KIND_UNKNOWN:
            raise
        return True  # the planner reports the kind, and applies nothing


def _is_from_secret(parameter: ParameterValue) -> bool:
    """A value from a Secret must not appear in messages. Literals and values from other objects may."""
    return parameter.source is not None and parameter.source.kind == SECRETS[1]


def _texts(value: Any) -> Iterator[str]:
    """Yield all non-empty strings in a value."""
    match value:
        case str() if value:
            yield value
        case list():
            for item in value:
                yield from _texts(item)
        case dict():
            for item in value.values():
                yield from _texts(item)


def _resolved_parameters(
    inputs: Inputs, instance: Instance, parameters: Mapping[str, Any], read: Mapping[str, Any]
) -> Iterator[ResolvedParameter]:
    given = (inputs.parent.object.get("spec") or {}).get("parameters") or ()
    sources = {one.get("name"): one.get("valueFrom") for one in given}
    fallbacks = {one.name: fallback(one, read) for one in instance.parameters}
    for name, value in parameters.items():
        yield ResolvedParameter(name, value, sources.get(name), fallbacks.get(name) or "")
