"""`Renderer` converts jobs to requests for worker processes, and returns one result per job even if a template misbehaves.

The event loop never renders. Long renders (`manager.render.long_renders`) run one at a time, or leave one worker free.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime
from functools import partial
from time import monotonic
from typing import Any

import orjson

from copyhold.apis.intent import Engine, Group, Query
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.common.progress import rendering
from copyhold.manager.common.turns import FairSlots
from copyhold.manager.render import wire
from copyhold.manager.render.batches import TOO_DEEP, TRIED, Batches, as_problem, restart_cause, worker_failure
from copyhold.manager.render.copies import Copier, blank_copy
from copyhold.manager.render.dispatch import Dispatcher
from copyhold.manager.render.documents import ChartJob, ChartTexts, Document, Documents, GoJob, Job, Origin, SubstitutionJob
from copyhold.manager.render.godata import GoJobs
from copyhold.manager.render.long_renders import BEFORE_LONG_RENDER, LongRenders
from copyhold.manager.render.output import RenderedText
from copyhold.manager.render.process import Ended, Overran
from copyhold.manager.render.requests import (
    BatchObjects,
    Numbers,
    gotemplates_request,
    group_as_sent,
    group_to_check,
    query_texts,
    rfc3339,
    with_texts,
)
from copyhold.policy.cel.conditions import FAILED, TOO_MUCH
from copyhold.policy.read.queries import query_problems
from copyhold.policy.substitution import Values

RESTARTS = 5  # the maximum attempts of a long render whose worker is stopped by other jobs


class Renderer:
    """Renders in at most `workers` processes. One or two are enough: each renders more than 10,000 documents a second."""

    def __init__(
        self,
        *,
        workers: int = 1,
        limits: wire.WorkerLimits | None = None,
        rendered: Callable[[str, float], None] = lambda _result, _seconds: None,
        restarted: Callable[[str], None] = lambda _cause: None,
        has_spare: bool = False,
        dispatcher: Dispatcher | None = None,
    ) -> None:
        """`rendered` is called for each job with "ok" or "invalid" and its share of the time.

        `restarted` is called with the reason why a worker was replaced. `has_spare` allows a `SpareWorker`.
        With a `dispatcher`, the renderer uses its workers and starts none.
        """
        self._limits = limits or wire.WorkerLimits()
        self._dispatcher = dispatcher or Dispatcher(self._limits, workers, has_spare=has_spare)
        self._batches = Batches(self._dispatcher, self._limits, restarted, frames=workers)
        self._long_slots = FairSlots(max(workers - 1, 1))
        self._long_renders = LongRenders()
        self._rendered = rendered
        self._restarted = restarted

    @property
    def long_seconds(self) -> float:
        """The time that long renders have taken so far."""
        return self._dispatcher.long_seconds

    async def render(self, jobs: Sequence[Job], now: datetime) -> list[list[Document] | Problem]:
        """Return the documents or the problem of each job, in order. `now` is the time for templates that may use it."""
        started = monotonic()
        # Go templates run first, because they can be long renders. Their output is then read with the rest of the group.
        converter = GoJobs()
        gojobs = {id(job): gojob for job in jobs if (gojob := converter.of(job))}
        texts = dict(zip(gojobs, await self._gotexts(list(gojobs.values()), now), strict=True)) if gojobs else {}
        failed = {key: text for key, text in texts.items() if isinstance(text, Problem)}

        def request(batch: Sequence[Job]) -> Manifest:
            shared = BatchObjects()
            places = {id(job.group): job.place for job in batch}
            groups = Numbers(lambda group: group_as_sent(group) | {"path": places[id(group)]})
            entries = [
                {
                    "group": groups.number(job.group),
                    "variables": shared.variables(job.variables),
                    "copies": blank_copy(job),
                    "gotext": texts.get(id(job)),
                }
                for job in batch
            ]
            return {"op": "render", "now": rfc3339(now), "groups": groups.values, **shared.as_sent(), "jobs": entries}

        rendered = iter(
            await self._batches.answers([job for job in jobs if id(job) not in failed], request, lambda job: job.group)
        )
        answers = [failed.get(id(job)) or next(rendered) for job in jobs]
        self._record_metrics(answers, started)
        copier = Copier()
        return [
            answer if isinstance(answer, Problem) else _add_copies(copier, job, answer, texts.get(id(job)))
            for job, answer in zip(jobs, answers, strict=True)
        ]

    async def check(self, groups: Sequence[Group]) -> list[Invalid]:
        """Return the problems in the templates and conditions of `spec.resources`, with their field paths."""
        described = [(index, group) for index, group in enumerate(groups)]
        needs = {wire.CEL for group in groups if group.policy.condition is not None or group.policy.ready_expr}
        needs |= {wire.CEL for group in groups for query in group.queries.values() if query.where}
        needs |= {wire.GOTEMPLATE for group in groups if group.engine is Engine.GOTEMPLATE}
        answers = await self._batches.answers(
            described,
            lambda batch: {"op": "check", "groups": [group_to_check(index, group) for index, group in batch]},
            lambda item: item[1],
            needs=" ".join(needs),
        )
        found: list[Invalid] = []
        for (index, group), answer in zip(described, answers, strict=True):
            found += query_problems(group, f"spec.resources[{index}]")
            if isinstance(answer, Problem):
                found.append(Invalid(answer.reason, f"spec.resources[{index}]: {answer.message}"))
            else:
                found.extend(Invalid(Reason(reason), message) for reason, message in answer)
        return found

    async def queries(self, items: Sequence[tuple[Query, Manifest]]) -> list[Query | Problem]:
        """Render the strings of each query with its variables.

        Pass a returned problem to `query_problem` to add its field path.
        """

        def request(batch: Sequence[tuple[Query, Manifest]]) -> Manifest:
            shared = BatchObjects()
            entries = [{"variables": shared.variables(variables), "texts": query_texts(query, "")} for query, variables in batch]
            return {"op": "queries", "now": "", **shared.as_sent(), "queries": entries}

        answers = await self._batches.answers(items, request, lambda item: item[0])
        return [
            answer if isinstance(answer, Problem) else with_texts(query, answer)
            for (query, _), answer in zip(items, answers, strict=True)
        ]

    async def where(self, text: str, variables: Sequence[Manifest]) -> list[bool | Problem]:
        """Evaluate the `where` of a query with each set of variables."""

        def request(batch: Sequence[Manifest]) -> Manifest:
            shared = BatchObjects()
            entries = [(text, shared.variables(values)) for values in batch]
            return {"op": "where", **shared.as_sent(), "items": entries}

        return await self._batches.answers(variables, request, lambda _values: text, needs=wire.CEL)

    async def conditions(self, items: Sequence[tuple[str, Manifest | None]], now: datetime) -> list[bool | Problem]:
        """Evaluate each (condition, live object or None)."""
        return await self._verdicts("conditions", items, now)

    async def readiness(self, items: Sequence[tuple[str, Manifest]], now: datetime) -> list[bool | Problem]:
        """Evaluate each (readyExpr, live object)."""
        return await self._verdicts("readiness", items, now)

    async def _verdicts(self, op: str, items: Sequence[tuple[str, Manifest | None]], now: datetime) -> list[bool | Problem]:
        def request(batch: Sequence[tuple[str, Manifest | None]]) -> Manifest:
            shared = BatchObjects()
            entries = [(text, None if live is None else shared.number(live)) for text, live in batch]
            return {"op": op, "now": now.isoformat(), **shared.as_sent(), "items": entries}

        return [_verdict(answer) for answer in await self._batches.answers(items, request, lambda item: item[0], needs=wire.CEL)]

    async def gotemplates(self, jobs: Sequence[GoJob], now: datetime) -> list[RenderedText | Problem]:
        """Return the output of each Go template, or Invalid with the template's line.

        `now` is the time for its functions. A long render is not repeated while its job is unchanged.
        """
        started = monotonic()
        texts = await self._gotexts(jobs, now)
        self._record_metrics(texts, started)
        return texts

    async def _gotexts(self, jobs: Sequence[GoJob], now: datetime) -> list[RenderedText | Problem]:
        request = partial(gotemplates_request, now=now)
        known = self._long_renders.find(jobs)
        unknown = [job for job, answer in zip(jobs, known, strict=True) if answer is None]
        fresh = iter(await self._batches.answers(unknown, request, lambda job: job.text, needs=wire.GOTEMPLATE))
        exceeded: dict[str, list[Manifest]] = {}
        texts: list[RenderedText | Problem] = []
        for job, remembered in zip(jobs, known, strict=True):
            answer = remembered or next(fresh)
            was_long = remembered is not None or answer == wire.LONG
            failed = exceeded.setdefault(job.text, [])
            if answer == wire.LONG:
                self._long_renders.keep(job, wire.LONG)
                # A runaway template must not use all of its steps once for each namespace.
                with rendering():
                    answer = failed[-1] if len(failed) >= TRIED else await self._long(job, request([job]))
            if was_long and answer.get("exceeded"):
                failed.append(answer)
            texts.append(_rendered(answer))
        return texts

    async def goparse(self, items: Sequence[tuple[str, str]]) -> list[Problem | None]:
        """For each (name, text), return Invalid if the text is not a valid Go template, and otherwise None."""
        return await self._batches.answers(
            items, lambda batch: {"op": "goparse", "items": list(batch)}, lambda item: item[1], needs=wire.GOTEMPLATE
        )

    async def manifests(self, texts: Sequence[str], title: str) -> list[list[Document] | Problem]:
        """Parse each YAML text into documents, keeping nulls. Their sources start with `title`, as in `gotemplate, line 3`.

        For a `RenderedText`, the line is that of its template.
        """

        def request(batch: Sequence[str]) -> Manifest:
            sent = [(str(one), one.lines, one.inputs) if isinstance(one, RenderedText) else (one, (), 0) for one in batch]
            return {"op": "manifests", "texts": sent, "title": title}

        answers = await self._batches.answers(texts, request, lambda source: source, needs=wire.GOTEMPLATE)
        return [
            answer if isinstance(answer, Problem) else [_document(item, source) for item in answer]
            for source, answer in zip(texts, answers, strict=True)
        ]

    async def substituted(self, jobs: Sequence[SubstitutionJob]) -> list[list[Document] | Problem]:
        """Return the documents of each job's manifests, with their references replaced."""

        def request(batch: Sequence[SubstitutionJob]) -> Manifest:
            return _substitution("substitute", [(job.manifests, job.values) for job in batch])

        started = monotonic()
        answers = await self._batches.answers(jobs, request, lambda job: job.manifests)
        self._record_metrics(answers, started)
        return [answer if isinstance(answer, Problem) else [_document(item) for item in answer] for answer in answers]

    async def charts(self, jobs: Sequence[ChartJob]) -> list[ChartTexts | Problem]:
        """Return the text fields of each chart, with their references replaced."""

        def request(batch: Sequence[ChartJob]) -> Manifest:
            return _substitution("charts", [(job.texts, job.values) for job in batch])

        answers = await self._batches.answers(jobs, request, lambda job: job.texts)
        return [answer if isinstance(answer, Problem) else _texts(answer) for answer in answers]

    async def mappings(self, texts: Sequence[str], title: str) -> list[Problem | None]:
        """For each text, return Invalid unless it is a YAML map or empty, and otherwise None."""
        return await self._batches.answers(
            texts,
            lambda batch: {"op": "mappings", "texts": list(batch), "title": title},
            lambda source: source,
            needs=wire.GOTEMPLATE,
        )

    async def warm(self) -> None:
        """Start a worker in advance, so that the first render does not wait for it."""
        await self._dispatcher.warm()

    async def close(self) -> None:
        """Stop the workers. Later requests are rejected."""
        await self._dispatcher.close()

    def _record_metrics(self, answers: Sequence[Any], started: float) -> None:
        for answer in answers:
            self._rendered("invalid" if isinstance(answer, Problem) else "ok", (monotonic() - started) / len(answers))

    async def _long(self, job: GoJob, request: Manifest) -> Manifest:
        """The answer for a long render. It is tried twice if it stops its worker. Raises Unavailable."""
        BEFORE_LONG_RENDER.get()()
        async with self._long_slots:
            frame, stopped = orjson.dumps(request | {"long": True}), False
            for _ in range(RESTARTS):
                try:
                    answer = await self._dispatcher.ask_long(frame)
                except (Ended, Overran) as reason:
                    self._restarted(restart_cause(reason))
                    if stopped:
                        return {"failure": worker_failure(reason, self._limits).message, "exceeded": True}
                    stopped = True
                    continue
                if answer is not None:
                    if "problem" in answer:  # it ran out of memory or stack
                        answer = {"failure": as_problem(answer).message, "exceeded": True, "repeatable": True}
                    self._long_renders.keep(job, answer)
                    return answer
        raise Unavailable("other templates repeatedly stopped the render worker during a long render: fix those templates")


def _substitution(op: str, jobs: Sequence[tuple[Any, Values]]) -> Manifest:
    """Build a substitution request, in which a template that several jobs share is sent once."""
    templates = Numbers()
    entries = [{"template": templates.number(template), "values": values} for template, values in jobs]
    return {"op": op, "templates": templates.values, "jobs": entries}


def _texts(answer: Manifest) -> ChartTexts:
    return ChartTexts(
        answer["plain"], answer["guarded"], answer["values"], tuple((name, value) for name, value in answer["sets"])
    )


def _add_copies(copier: Copier, job: Job, answer: Manifest, gotext: RenderedText | Problem | None) -> list[Document] | Problem:
    documents = copier.complete(job, [_document(item) for item in answer["documents"]])
    if isinstance(documents, Problem):
        return documents
    if answer["varies"] or (isinstance(gotext, RenderedText) and (gotext.uses_time or gotext.uses_random)):
        documents = [replace(each, write_options=replace(each.write_options, varies=True)) for each in documents]
    return Documents(documents, map(tuple, answer["warnings"]))


def _document(item: Manifest, text: str = "") -> Document:
    scalars = tuple(map(tuple, item["scalars"]))
    origin = Origin(text, item["position"]) if isinstance(text, RenderedText) else None
    return Document(item["manifest"], item["source"], scalars, origin=origin)


def _rendered(answer: Manifest | Problem) -> RenderedText | Problem:
    """The text or the problem in the answer for a Go template."""
    if isinstance(answer, Problem):
        return answer
    if "failure" in answer:
        return Invalid(Reason.RENDER_FAILED, answer["failure"])
    text = RenderedText(answer["text"], answer["lines"], answer["inputs"])
    text.uses_time = answer["time"]
    text.uses_random = answer["random"]
    return text


def _verdict(answer: bool | Problem) -> bool | Problem:
    """Report a condition that exceeded a limit as ConditionFailed, not as RenderFailed."""
    if isinstance(answer, Problem) and answer.reason == Reason.RENDER_FAILED:
        return Invalid(Reason.CONDITION_FAILED, f"{FAILED}: {answer}" if str(answer) == TOO_DEEP else TOO_MUCH)
    return answer
