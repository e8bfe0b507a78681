"""Renders a v1 or legacy instance for each namespace, from its Template's manifests, Go template, chart and copies."""

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Group, Intent
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance, ResolvedParameter
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.render.documents import Document
from copyhold.manager.stakater.generated.keeper import Keeper
from copyhold.manager.stakater.library import keeper_for, library
from copyhold.manager.stakater.v1.mappings import Copies, copies
from copyhold.manager.stakater.v1.releases import render_releases
from copyhold.manager.stakater.v1.request import Chosen, RenderRequest, ask, choose
from copyhold.manager.stakater.v1.sources import SourceObjects
from copyhold.manager.stakater.v1.texts import gotemplates, manifests
from copyhold.policy.stakater.dropped_texts import former_texts
from copyhold.policy.stakater.frozen import may_freeze
from copyhold.policy.stakater.v1write_options import stays, write_options
from copyhold.policy.tenancy import Unit


async def render_instances(
    plan_ctx: PlanContext, inputs: Inputs, _: Intent, pairs: Sequence[tuple[Unit, Group]], now: datetime
) -> list[RenderedInstance | Problem]:
    """Render the Template for each namespace. If a source fails, the namespace gets its problem and no documents.

    A failed mapping is the exception: it is reported separately, and the rest is applied.
    """
    groups = {id(group): group for _, group in pairs}
    chosen = {known: _choose_template(plan_ctx, group) for known, group in groups.items()}
    prepared = [_render_request(chosen[id(group)], unit, inputs) for unit, group in pairs]
    asks = [one for one in prepared if isinstance(one, RenderRequest)]
    originals = SourceObjects(inputs, plan_ctx.reserved)
    frozen = may_freeze(inputs.parent, inputs.intent)
    keeper = keeper_for(plan_ctx, inputs, asks[0].chosen.manifest, now, frozen=frozen) if asks else None
    sources = (
        await manifests(plan_ctx.renderer, asks),
        await gotemplates(plan_ctx.renderer, asks, now, keeper),
        await render_releases(plan_ctx, originals, asks, keeper),
    )
    with inputs.step(plan_ctx.budget):
        mapped = await copies(originals, asks)
    rendered = [_join_sources(parts) for parts in zip(*sources, strict=True)]
    wide = await _cluster_scoped(plan_ctx.reader, rendered)
    found = zip(asks, rendered, mapped, strict=True)
    answers = (_rendered_instance(one, documents, copied, inputs, wide, keeper) for one, documents, copied in found)
    return [next(answers) if isinstance(one, RenderRequest) else one for one in prepared]


def _choose_template(plan_ctx: PlanContext, group: Group) -> Chosen | Problem:
    if group.instance is None:
        return Invalid(Reason.INVALID, "spec.template: required: add the name of a Template")
    try:
        return choose(library(plan_ctx).templates, group.instance)
    except Problem as problem:
        return problem


def _render_request(chosen: Chosen | Problem, unit: Unit, inputs: Inputs) -> RenderRequest | Problem:
    return chosen if isinstance(chosen, Problem) else ask(chosen, unit, inputs.tenancy)


def _join_sources(parts: Iterable[list[Document] | Problem]) -> list[Document] | Problem:
    """The documents of all sources of a Template, or the first problem among them."""
    documents: list[Document] = []
    for part in parts:
        if isinstance(part, Problem):
            return part
        documents += part
    return documents


async def _cluster_scoped(reader: ClusterReader, rendered: Iterable[list[Document] | Problem]) -> frozenset[tuple[str, str]]:
    """The rendered (apiVersion, kind) pairs that are cluster-scoped. An unserved kind is reported later, at placement."""
    documents = (document.manifest for answer in rendered if not isinstance(answer, Problem) for document in answer)
    kinds = list({(manifest["apiVersion"], manifest["kind"]) for manifest in documents})
    answers = await asyncio.gather(*(reader.resource(*kind) for kind in kinds), return_exceptions=True)
    for answer in answers:
        if isinstance(answer, BaseException) and not isinstance(answer, Problem):
            raise answer
    found = zip(kinds, answers, strict=True)
    return frozenset(kind for kind, answer in found if isinstance(answer, Resource) and not answer.namespaced)


def _rendered_instance(
    one: RenderRequest,
    rendered: list[Document] | Problem,
    mapped: Copies,
    inputs: Inputs,
    wide: frozenset[tuple[str, str]],
    keeper: Keeper | None,
) -> RenderedInstance | Problem:
    if isinstance(rendered, Problem):
        return rendered
    keeps_keys = keeps(inputs.parent.object, OldBehaviour.KEEPS_DROPPED_KEYS, one.chosen.manifest)
    kept = former_texts(one.chosen.manifest, one.chosen.given) if keeps_keys else None

    def written(document: Document, *, retain: bool) -> Document:
        manifest = document.manifest
        scoped = (manifest["apiVersion"], manifest["kind"]) in wide
        how = write_options(manifest, inputs.parent, one.chosen.manifest, cluster_scoped=scoped, retain=retain)
        given = document.write_options
        how = replace(how, crd_file=given.crd_file, stays=retain and stays(manifest, crd_file=given.crd_file))
        return replace(document, write_options=replace(how, kept_values=kept, generated=given.generated, secret=given.secret))

    # A copy follows its source, so that a key that was removed there, such as a revoked password, is removed here too.
    # The annotations of the source do not keep it.
    documents = [written(document, retain=True) for document in rendered]
    documents += [written(document, retain=False) for document in mapped.documents]
    parameters = [ResolvedParameter(name, value) for name, value in one.chosen.given.items()]
    space = (inputs.tenancy.namespaces.get(one.unit.namespace) or {}).get("metadata", {}).get("uid", "")
    generated = keeper.results.get(one.unit.key) if keeper else None
    return RenderedInstance(
        one.chosen.manifest, documents, parameters, mapped.mapped, mapped.problems, space, generated=generated
    )
