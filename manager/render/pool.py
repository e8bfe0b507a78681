"""`Renderer` sends batches of jobs to worker processes, and returns one result per job even if a template misbehaves.

The event loop never renders. If a batch times out or its worker exits, the worker is killed and each job is retried alone, so
only the faulty job returns Invalid. Workers start on demand and are replaced when they exit or use too much memory. They exit
with the controller: when their stdin closes, and on Linux also by a signal from the kernel.

Long renders (`manager.render.long_renders`) never occupy all workers. If there is only one worker, it runs one long render at a
time, and pauses it for the other requests.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from time import monotonic
from typing import Any

import orjson

from apis.intent import Engine, Group, Query
from apis.meta import Manifest, text_at
from apis.problems import Blocked, Invalid, Problem, Unavailable
from apis.reasons import Reason
from manager.common.plan_memory import check_kept
from manager.common.progress import rendering
from manager.common.turns import TURN, FairSlots
from manager.render import spare, wire
from manager.render.copies import Copier, blank_copy
from manager.render.documents import ChartJob, ChartTexts, Document, Documents, GoJob, Job, Origin, SubstitutionJob
from manager.render.godata import GoJobs
from manager.render.long_renders import BEFORE_LONG_RENDER, LongRenders
from manager.render.output import RenderedText
from manager.render.process import Ended, Overran, Worker
from manager.render.requests import (
    BatchObjects,
    Numbers,
    gotemplates_request,
    group_as_sent,
    group_to_check,
    query_texts,
    rfc3339,
    with_texts,
)
from policy.plan.apply_condition import TOO_MUCH
from policy.plan.queries import query_problems
from policy.substitution import Values

PROBLEMS: Mapping[str, type[Problem]] = {"Invalid": Invalid, "Blocked": Blocked}

TRIED = 2  # after this many jobs of a group exceed a limit, its remaining jobs get the same error
TRIED_ITEMS = 8  # the same for the items of `forEach`; TRIED then applies to each namespace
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
    ) -> None:
        """`rendered` is called for each job with "ok" or "invalid" and its share of the time.

        `restarted` is called with the reason why a worker was replaced. `has_spare` allows a `SpareWorker`.
        """
        self._limits = limits or wire.WorkerLimits()
        self._slots = FairSlots(workers)
        self._spare = spare.SpareWorker(self._limits) if has_spare else None
        self._long_slots = FairSlots(max(workers - 1, 1))
        self._shares_worker = workers == 1
        self._long_renders = LongRenders()
        self.long_seconds = 0.0  # the time that long renders have taken so far
        self._idle: list[Worker] = []
        self._busy: dict[Worker, float] = {}  # when each began its batch
        self._closed = False
        self._rendered = rendered
        self._restarted = restarted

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
            return {"op": "render", "now": rfc3339(now), "groups": groups.values, "objects": shared.values, "jobs": entries}

        rendered = iter(await self._answers([job for job in jobs if id(job) not in failed], request, lambda job: job.group))
        answers = [failed.get(id(job)) or next(rendered) for job in jobs]
        self._record_metrics(answers, started)
        copier = Copier()
        return [
            answer if isinstance(answer, Problem) else _add_copies(copier, job, answer)
            for job, answer in zip(jobs, answers, strict=True)
        ]

    async def check(self, groups: Sequence[Group]) -> list[Invalid]:
        """Return the problems in the templates and conditions of `spec.resources`, with their field paths."""
        described = [(index, group) for index, group in enumerate(groups)]
        needs = {wire.CEL for group in groups if group.policy.condition is not None or group.policy.ready_expr}
        needs |= {wire.CEL for group in groups for query in group.queries.values() if query.where}
        needs |= {wire.GOTEMPLATE for group in groups if group.engine is Engine.GOTEMPLATE}
        answers = await self._answers(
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
            return {"op": "queries", "now": "", "objects": shared.values, "queries": entries}

        answers = await self._answers(items, request, lambda item: item[0])
        return [
            answer if isinstance(answer, Problem) else with_texts(query, answer)
            for (query, _), answer in zip(items, answers, strict=True)
        ]

    async def where(self, text: str, variables: Sequence[Manifest]) -> list[bool | Problem]:
        """Evaluate the `where` of a query with each set of variables."""

        def request(batch: Sequence[Manifest]) -> Manifest:
            shared = BatchObjects()
            entries = [(text, shared.variables(values)) for values in batch]
            return {"op": "where", "objects": shared.values, "items": entries}

        return await self._answers(variables, request, lambda _values: text, needs=wire.CEL)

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
            return {"op": op, "now": now.isoformat(), "objects": shared.values, "items": entries}

        return [_verdict(answer) for answer in await self._answers(items, request, lambda item: item[0], needs=wire.CEL)]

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
        fresh = iter(await self._answers(unknown, request, lambda job: job.text, needs=wire.GOTEMPLATE))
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
        return await self._answers(
            items, lambda batch: {"op": "goparse", "items": list(batch)}, lambda item: item[1], needs=wire.GOTEMPLATE
        )

    async def manifests(self, texts: Sequence[str], title: str) -> list[list[Document] | Problem]:
        """Parse each YAML text into documents, keeping nulls. Their sources start with `title`, as in `gotemplate, line 3`.

        For a `RenderedText`, the line is that of its template.
        """

        def request(batch: Sequence[str]) -> Manifest:
            sent = [(str(one), one.lines, one.inputs) if isinstance(one, RenderedText) else (one, (), 0) for one in batch]
            return {"op": "manifests", "texts": sent, "title": title}

        answers = await self._answers(texts, request, lambda source: source, needs=wire.GOTEMPLATE)
        return [
            answer if isinstance(answer, Problem) else [_document(item, source) for item in answer]
            for source, answer in zip(texts, answers, strict=True)
        ]

    async def substituted(self, jobs: Sequence[SubstitutionJob]) -> list[list[Document] | Problem]:
        """Return the documents of each job's manifests, with their references replaced."""

        def request(batch: Sequence[SubstitutionJob]) -> Manifest:
            return _substitution("substitute", [(job.manifests, job.values) for job in batch])

        started = monotonic()
        answers = await self._answers(jobs, request, lambda job: job.manifests)
        self._record_metrics(answers, started)
        return [answer if isinstance(answer, Problem) else [_document(item) for item in answer] for answer in answers]

    async def charts(self, jobs: Sequence[ChartJob]) -> list[ChartTexts | Problem]:
        """Return the text fields of each chart, with their references replaced."""

        def request(batch: Sequence[ChartJob]) -> Manifest:
            return _substitution("charts", [(job.texts, job.values) for job in batch])

        answers = await self._answers(jobs, request, lambda job: job.texts)
        return [answer if isinstance(answer, Problem) else _texts(answer) for answer in answers]

    async def mappings(self, texts: Sequence[str], title: str) -> list[Problem | None]:
        """For each text, return Invalid unless it is a YAML map or empty, and otherwise None."""
        return await self._answers(
            texts,
            lambda batch: {"op": "mappings", "texts": list(batch), "title": title},
            lambda source: source,
            needs=wire.GOTEMPLATE,
        )

    async def warm(self) -> None:
        """Start a worker in advance, so that the first render does not wait for it."""
        async with self._slots:
            self._idle.append(await self._worker())

    async def close(self) -> None:
        """Stop the workers. Later requests are rejected."""
        self._closed = True
        idle, self._idle = self._idle, []
        await asyncio.gather(*(worker.end() for worker in idle))
        if self._spare is not None:
            await self._spare.close()

    def _record_metrics(self, answers: Sequence[Any], started: float) -> None:
        for answer in answers:
            self._rendered("invalid" if isinstance(answer, Problem) else "ok", (monotonic() - started) / len(answers))

    async def _answers(
        self, items: Sequence[Any], request: Callable[[Sequence[Any]], Manifest], kin: Callable[[Any], Any], *, needs: str = ""
    ) -> list[Any]:
        """Return one answer per item. The items are sent in batches, which run in parallel if there are several workers."""
        size = self._limits.jobs
        batches = [items[start : start + size] for start in range(0, len(items), size)]
        # With return_exceptions, no batch is left running after another has failed.
        with rendering():
            results = await asyncio.gather(
                *(self._batch(batch, request, kin, needs) for batch in batches), return_exceptions=True
            )
        answers: list[Any] = []
        for result in results:
            if isinstance(result, BaseException):
                raise result
            answers.extend(result)
        return answers

    async def _batch(
        self, items: Sequence[Any], request: Callable[[Sequence[Any]], Manifest], kin: Callable[[Any], Any], needs: str
    ) -> list[Any]:
        frame = _frame(request(items))
        if len(items) > 1 and (frame is None or self._should_split(len(frame), items, request)):
            del frame  # it may be large, and each half gets its own
            await asyncio.sleep(0)  # encoding it has blocked the event loop
            middle = len(items) // 2
            parts = (items[:middle], items[middle:])
            return [answer for part in parts for answer in await self._batch(part, request, kin, needs)]
        if frame is None:
            return [Invalid(Reason.RENDER_FAILED, "the inputs are nested deeper than 254 levels: make them flatter")]
        if len(frame) > self._limits.largest:
            return [_too_large(self._limits)]
        try:
            answers = await self._ask(frame, needs)
        except (Ended, Overran) as reason:
            self._restarted(_cause(reason))
            return await self._one_by_one(items, request, kin, needs)
        del frame
        check_kept()
        left = items[len(answers) :]
        return [*map(_problem, answers), *(await self._batch(left, request, kin, needs) if left else ())]

    def _should_split(self, size: int, items: Sequence[Any], request: Callable[[Sequence[Any]], Manifest]) -> bool:
        """Whether a batch of this size is too large.

        A large shared input does not count, because each part would send it again.
        """
        if size <= self._limits.frame:
            return False
        first = len(_frame(request(items[:1])) or b"")
        return size > min(first + self._limits.frame, self._limits.largest)

    async def _one_by_one(
        self, items: Sequence[Any], request: Callable[[Sequence[Any]], Manifest], kin: Callable[[Any], Any], needs: str
    ) -> list[Any]:
        """Retry each item alone, once. A group that keeps exceeding a limit is not retried for every namespace."""
        verdicts: dict[int, list[tuple[str, Problem]]] = {}
        answers: list[Any] = []
        for item in items:
            failed = verdicts.setdefault(id(kin(item)), [])
            origin = _item_namespace(item)
            if len(failed) >= TRIED_ITEMS or sum(namespace == origin for namespace, _ in failed) >= TRIED:
                answers.append(failed[-1][1])
                continue
            try:
                answers.append(_problem((await self._ask(orjson.dumps(request([item])), needs))[0]))
            except (Ended, Overran) as reason:
                self._restarted(_cause(reason))
                answers.append(_worker_failure(reason, self._limits))
                failed.append((origin, answers[-1]))
        return answers

    async def _long(self, job: GoJob, request: Manifest) -> Manifest:
        """The answer for a long render. It is tried twice if it stops its worker. Raises Unavailable."""
        BEFORE_LONG_RENDER.get()()
        async with self._long_slots:
            frame, stopped = orjson.dumps(request | {"long": True}), False
            for _ in range(RESTARTS):
                try:
                    answer = await self._ask_long(frame)
                except (Ended, Overran) as reason:
                    self._restarted(_cause(reason))
                    if stopped:
                        return {"failure": _worker_failure(reason, self._limits).message, "exceeded": True}
                    stopped = True
                    continue
                if answer is not None:
                    self._long_renders.keep(job, answer)
                    return answer
        raise Unavailable("other templates repeatedly stopped the render worker during a long render: fix those templates")

    async def _ask_long(self, frame: bytes) -> Manifest | None:
        """Run a long render slice by slice, each with the time limit of a batch. None if another job has ended its worker."""
        bound = wire.patience(self._limits, len(frame))
        worker: Worker | None = None
        try:
            while True:
                async with self._slots:  # the other tenants have a turn between two slices
                    if worker is None:
                        worker = await self._worker_with_engines(wire.GOTEMPLATE)
                    elif worker in self._idle:
                        self._idle.remove(worker)
                    else:
                        return None
                    started = monotonic()
                    answer = await worker.ask(wire.RESUME if worker.paused else frame, self._limits, bound)
                    while "paused" in answer and not self._shares_worker and not self._closed:
                        answer = await worker.ask(wire.RESUME, self._limits, bound)
                    self.long_seconds += monotonic() - started
                    worker.paused = "paused" in answer
                    await self._release(worker, answer)
                    if not worker.paused:
                        result: Manifest = answer["answers"][0]
                        if "problem" in result:  # it ran out of memory or stack
                            return {"failure": _problem(result).message, "exceeded": True, "repeatable": True}
                        return result
        except asyncio.CancelledError:
            if worker is not None and worker.paused:  # nothing would resume its render
                self._idle = [other for other in self._idle if other is not worker]
                await worker.end()
            raise

    async def _ask(self, frame: bytes, needs: str) -> list[Any]:
        turn = TURN.get()
        if not self._slots.try_acquire(turn) and (spared := await self._wait_for_slot(frame, needs)) is not None:
            return spared
        try:
            worker = await self._worker_with_engines(needs)
            answer = await self._ask_regular(worker, frame)
            await self._release(worker, answer)
        except (Ended, Overran):
            if self._spare is not None:
                self._spare.exclude()
            raise
        finally:
            self._slots.release(turn)
        answers: list[Any] = answer["answers"]
        return answers

    async def _ask_regular(self, worker: Worker, frame: bytes) -> Any:
        self._busy[worker] = monotonic()
        try:
            return await worker.ask(frame, self._limits, wire.patience(self._limits, len(frame)))
        finally:
            del self._busy[worker]

    async def _wait_for_slot(self, frame: bytes, needs: str) -> list[Any] | None:
        """Acquire a slot and return None, or return the answers of the spare worker."""
        turn = TURN.get()
        if self._spare is not None and self._spare.accepts(frame) and not self._slots.is_running(turn):
            while all(monotonic() - since < spare.AFTER for since in self._busy.values()):
                with suppress(TimeoutError):  # the tenant keeps its place
                    async with asyncio.timeout(spare.AFTER / 2):
                        await self._slots.acquire(turn)
                        return None
            if not self._closed and (answers := await self._spare.ask(frame, needs)) is not None:
                return answers
        await self._slots.acquire(turn)
        return None

    async def _worker_with_engines(self, needs: str) -> Worker:
        """A worker that has loaded the engines in `needs`, which are separated by spaces."""
        worker = await self._worker()
        await worker.load(needs, self._limits)
        return worker

    async def _release(self, worker: Worker, answer: Manifest) -> None:
        if self._closed or (not worker.paused and answer["worn"]):
            await worker.end()
        else:
            self._idle.append(worker)

    async def _worker(self) -> Worker:
        if self._closed:
            raise Unavailable("the renderer is closed")
        while self._idle:
            worker = self._idle.pop()
            if worker.alive:
                return worker
            await worker.end()
        try:
            return await Worker.start(self._limits)
        except (OSError, Ended, Overran) as error:
            raise Unavailable(f"cannot start a render worker ({type(error).__name__})") from error


def _item_namespace(work: Any) -> str:
    """The namespace of the item in a job or in the variables of `where`. One team's items must not make the others fail."""
    return text_at(work.variables if isinstance(work, Job) else work, "item", "metadata", "namespace")


def _substitution(op: str, jobs: Sequence[tuple[Any, Values]]) -> Manifest:
    """Build a substitution request, in which a template that several jobs share is sent once."""
    templates = Numbers()
    entries = [{"template": templates.number(template), "values": values} for template, values in jobs]
    return {"op": op, "templates": templates.values, "jobs": entries}


def _texts(answer: Manifest) -> ChartTexts:
    return ChartTexts(
        answer["plain"], answer["guarded"], answer["values"], tuple((name, value) for name, value in answer["sets"])
    )


def _add_copies(copier: Copier, job: Job, answer: Manifest) -> list[Document] | Problem:
    documents = copier.complete(job, [_document(item) for item in answer["documents"]])
    return documents if isinstance(documents, Problem) else Documents(documents, map(tuple, answer["warnings"]))


def _document(item: Manifest, text: str = "") -> Document:
    scalars = tuple(map(tuple, item["scalars"]))
    origin = Origin(text, item["position"]) if isinstance(text, RenderedText) else None
    return Document(item["manifest"], item["source"], scalars, origin=origin)


def _problem(answer: Any) -> Any:
    """Convert a problem answer to its exception. Other answers are returned unchanged."""
    if isinstance(answer, dict) and "problem" in answer:
        kind, reason, message = answer["problem"]
        return PROBLEMS[kind](Reason(reason), message)
    return answer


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
        return Invalid(Reason.CONDITION_FAILED, TOO_MUCH)
    return answer


def _frame(request: Manifest) -> bytes | None:
    """Encode a request, or return None if it is nested too deeply for orjson."""
    try:
        return orjson.dumps(request)
    except orjson.JSONEncodeError:
        return None


def _cause(reason: Exception) -> str:
    return "time" if isinstance(reason, Overran) else "died"


def _worker_failure(reason: Exception, limits: wire.WorkerLimits) -> Invalid:
    if isinstance(reason, Overran):
        return Invalid(Reason.RENDER_FAILED, f"rendering took longer than {reason.bound:.2g} s twice: simplify the templates")
    memory = limits.memory // wire.MIB
    return Invalid(Reason.RENDER_FAILED, f"the render worker stopped twice: a template may use at most {memory} MiB")


def _too_large(limits: wire.WorkerLimits) -> Invalid:
    most = limits.largest // wire.MIB
    return Invalid(
        Reason.RENDER_FAILED,
        f"the inputs have more than {most} MiB: select fewer objects as context, or copy them with namespacedItems",
    )
