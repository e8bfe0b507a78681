"""Instances of v2: which Template, whether their namespace may use it, what its parameters are, what it comes to."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import Any

from apis.intent import Group, Instance, Intent, Parameter
from apis.meta import Manifest, Ref
from apis.problems import Blocked, Invalid, Problem
from apis.reasons import Reason
from apis.stakater.v2template import KIND, TemplateSpec
from manager.reconcile.plan_context import Surroundings
from manager.reconcile.rendered import Made, Resolved
from manager.reconcile.sources import Inputs
from manager.render.documents import Document
from manager.stakater.v2.documents import Context, Engines, executing
from manager.stakater.v2.values import SECRETS, Reader
from policy.stakater.v2labels import manner, stamped
from policy.stakater.v2parameters import check, resolve
from policy.stakater.v2targets import check_output, check_target
from policy.tenancy import Unit, labels_of


async def made(
    around: Surroundings, inputs: Inputs, intent: Intent, pairs: Sequence[tuple[Unit, Group]], now: datetime
) -> list[Made | Problem]:
    """What the Template comes to for each unit; the Problem of the first stage that failed, which its reason names.

    The stages are TemplateNotFound, NamespaceNotPermitted, the parameters, TemplateExecutionFailed.
    """
    del intent
    return await asyncio.gather(*(_made(around, inputs, unit, group.instance, now) for unit, group in pairs))


async def _made(around: Surroundings, inputs: Inputs, unit: Unit, instance: Instance | None, now: datetime) -> Made | Problem:
    if instance is None:
        raise ValueError("a group of an instance names its Template")
    try:
        template, spec = _template(around, instance.template)
        labels = labels_of(around.tenancy.namespaces.get(unit.namespace) or {"metadata": {}})
        check_target(spec.target_namespaces, instance.template, unit.namespace, labels)
        reader = Reader(inputs, unit.namespace, around.reserved)
        parameters = await _parameters(reader, spec, instance)
        documents = await _documents(around, reader, spec, instance, parameters, now)
    except Problem as problem:
        return problem
    return Made(template, documents, tuple(_resolved(inputs, parameters)), unserved=inputs.unserved)


def _template(around: Surroundings, ref: Ref) -> tuple[Manifest, TemplateSpec]:
    template = around.templates(ref)
    if template is None:
        message = f"Template {ref.namespace}/{ref.name} is not there: create it, or correct spec.templateRef"
        raise Blocked(Reason.TEMPLATE_NOT_FOUND, message)
    try:
        spec: TemplateSpec = KIND.parse(template).spec
        manner(spec.sync)
    except Invalid as problem:
        raise executing(problem) from problem
    return template, spec


async def _parameters(reader: Reader, spec: TemplateSpec, instance: Instance) -> dict[str, Any]:
    """Checked before anything is read: what is wrong with the spec needs no object to be seen."""
    check(spec.parameters, instance.parameters, f"{instance.template.namespace}/{instance.template.name}")
    return resolve(spec.parameters, instance.parameters, await reader.values(instance.parameters))


async def _documents(
    around: Surroundings,
    reader: Reader,
    spec: TemplateSpec,
    instance: Instance,
    parameters: Mapping[str, Any],
    now: datetime,
) -> Sequence[Document]:
    """Credentials of charts are read as the account of the family, and never leave the Template's namespace."""
    parent = reader.inputs.parent
    secrets = [parameters[one.name] for one in instance.parameters if _secret(one)]
    context = Context(parameters, parent.name, reader.home, parent.labels, bool(secrets), frozenset(_texts(secrets)))
    engines = Engines(around.renderer, around.charts, partial(reader.secret, instance.template.namespace), now)
    documents = await engines.documents(spec, context)
    for document in documents:
        check_output(Ref.of(document.manifest), around.reserved, document.source)
    return [
        replace(
            document,
            manifest=stamped(document.manifest, parent.object, spec.mode),
            manner=manner(spec.sync, secret=bool(secrets)),
        )
        for document in documents
    ]


def _secret(parameter: Parameter) -> bool:
    """May its value be one that no message quotes? That of a literal and of any other object may be shown."""
    return parameter.source is not None and parameter.source.kind == SECRETS[1]


def _texts(value: Any) -> Iterator[str]:
    """All texts in a value."""
    match value:
        case str() if value:
            yield value
        case list():
            for item in value:
                yield from _texts(item)
        case dict():
            for item in value.values():
                yield from _texts(item)


def _resolved(inputs: Inputs, parameters: Mapping[str, Any]) -> Iterator[Resolved]:
    given = (inputs.parent.object.get("spec") or {}).get("parameters") or ()
    sources = {one.get("name"): one.get("valueFrom") for one in given}
    for name, value in parameters.items():
        yield Resolved(name, value, sources.get(name))
