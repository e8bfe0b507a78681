"""Renders the documents of each `Subject`, which is a group in a unit: from a Template, from stored manifests, or by a job."""

from collections.abc import Sequence
from datetime import datetime
from itertools import chain, groupby

from copyhold.apis.intent import Group, Intent
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.reconcile.read.subject import Subject
from copyhold.manager.reconcile.render.jobs import Jobs, Origin
from copyhold.manager.render.documents import Document, Job
from copyhold.policy.agenda.list_sizes import lists_own_namespace, units_per_step

Answer = RenderedInstance | list[Document] | Problem
"""The result of rendering one group for one unit or item."""


async def render_in_steps(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, subjects: Sequence[Subject], now: datetime
) -> list[tuple[Origin, Answer]]:
    """Render the subjects. If each unit lists its own namespace, only a few of these lists are in memory at a time.

    The first step has one unit, and the size of its lists determines how many units the next step takes.
    """
    if intent.instance is not None:  # its units are rendered together
        return await _render_subjects(plan_ctx, inputs, intent, subjects, now)
    if not lists_own_namespace(intent):
        with inputs.step(plan_ctx.budget):
            return await _render_subjects(plan_ctx, inputs, intent, subjects, now)

    waiting = [list(own) for _, own in groupby(subjects, key=lambda subject: subject.unit.key)]
    answers = []
    count = 1
    while waiting:
        units = waiting[:count]
        with inputs.step(plan_ctx.budget) as step:
            rendered = await _render_subjects(plan_ctx, inputs, intent, list(chain.from_iterable(units)), now)
        # If several units exceed the budget together, they are tried again: each of them may fit alone.
        if len(units) == 1 or not step.is_exceeded:
            answers += rendered
            del waiting[:count]
        count = 1 if step.is_exceeded else units_per_step(len(units), step.size)
    return answers


async def _render_subjects(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, subjects: Sequence[Subject], now: datetime
) -> list[tuple[Origin, Answer]]:
    """The documents or the problem for each subject, or for each of its items."""
    answers: list[tuple[Origin, Answer]] = []

    # Instances of a Template.
    instances = [subject for subject in subjects if subject.group.instance is not None]
    if instances:
        if plan_ctx.instances is None:
            raise Invalid(Reason.INVALID, f"{inputs.parent}: Templates cannot be rendered: the PlanContext has no `instances`")
        rendered_instances = await plan_ctx.instances.render(
            plan_ctx, inputs, intent, [(subject.unit, subject.group) for subject in instances], now
        )
        answers += zip(map(Origin, instances), rendered_instances, strict=True)

    # Groups whose manifests were rendered earlier.
    answers += [(Origin(subject), _prerendered_documents(subject.group)) for subject in subjects if subject.group.rendered]

    # All other groups. A subject whose sources could not be read has a Problem in place of its job.
    others = [subject for subject in subjects if not subject.group.rendered and subject.group.instance is None]
    jobs = await Jobs(inputs).prepare(others)
    rendered = iter(await plan_ctx.renderer.render([job for _, job in jobs if isinstance(job, Job)], now))
    answers += [(origin, next(rendered) if isinstance(job, Job) else job) for origin, job in jobs]
    return answers


def _prerendered_documents(group: Group) -> list[Document]:
    """Wrap manifests that were rendered earlier. They are never evaluated as templates again."""
    return [Document(manifest, f"targets[{number}]") for number, manifest in enumerate(group.rendered)]
