"""Divides jobs into batches that fit a frame, and finds the job that stops a worker.

If a batch times out or its worker exits, each job is retried alone, so only the faulty job returns Invalid.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import orjson

from apis.meta import Manifest, text_at
from apis.problems import Blocked, Invalid, Problem
from apis.reasons import Reason
from manager.common.plan_memory import check_kept
from manager.common.progress import rendering
from manager.render import wire
from manager.render.dispatch import Dispatcher
from manager.render.documents import Job
from manager.render.process import Ended, Overran

PROBLEMS: Mapping[str, type[Problem]] = {"Invalid": Invalid, "Blocked": Blocked}

TRIED = 2  # after this many jobs of a group exceed the time limit, its remaining jobs are skipped
TRIED_ITEMS = 8  # the same for the items of `forEach`; TRIED then applies to each namespace

_SKIPPED = (
    "rendering was skipped, because it took longer than the time limit for other namespaces or items: simplify the templates"
)


class Batches:
    """`restarted` is called with the reason why a worker was replaced."""

    def __init__(self, dispatcher: Dispatcher, limits: wire.WorkerLimits, restarted: Callable[[str], None]) -> None:
        self._dispatcher = dispatcher
        self._limits = limits
        self._restarted = restarted

    async def answers(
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
            answers = await self._dispatcher.ask(frame, needs)
        except (Ended, Overran) as reason:
            self._restarted(restart_cause(reason))
            return await self._one_by_one(items, request, kin, needs)
        del frame
        check_kept()
        left = items[len(answers) :]
        return [*map(as_problem, answers), *(await self._batch(left, request, kin, needs) if left else ())]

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
        """Retry each item alone, once. A group that keeps exceeding the time limit is not retried for every namespace."""
        overruns: dict[int, list[str]] = {}  # the namespaces of the items, by group
        answers: list[Any] = []
        for item in items:
            slow = overruns.setdefault(id(kin(item)), [])
            origin = _item_namespace(item)
            if len(slow) >= TRIED_ITEMS or slow.count(origin) >= TRIED:
                answers.append(Invalid(Reason.RENDER_FAILED, _SKIPPED))
                continue
            try:
                answers.append(as_problem((await self._dispatcher.ask(orjson.dumps(request([item])), needs))[0]))
            except (Ended, Overran) as reason:
                self._restarted(restart_cause(reason))
                answers.append(worker_failure(reason, self._limits))
                if isinstance(reason, Overran):
                    slow.append(origin)
        return answers


def _item_namespace(work: Any) -> str:
    """The namespace of the item in a job or in the variables of `where`. One team's items must not make the others fail."""
    return text_at(work.variables if isinstance(work, Job) else work, "item", "metadata", "namespace")


def as_problem(answer: Any) -> Any:
    """Convert a problem answer to its exception. Other answers are returned unchanged."""
    if isinstance(answer, dict) and "problem" in answer:
        kind, reason, message = answer["problem"]
        return PROBLEMS[kind](Reason(reason), message)
    return answer


def _frame(request: Manifest) -> bytes | None:
    """Encode a request, or return None if it is nested too deeply for orjson."""
    try:
        return orjson.dumps(request)
    except orjson.JSONEncodeError:
        return None


def restart_cause(reason: Exception) -> str:
    """The label of the metric that counts the replaced workers."""
    return "time" if isinstance(reason, Overran) else "died"


def worker_failure(reason: Exception, limits: wire.WorkerLimits) -> Invalid:
    """The error of a job that has stopped two workers."""
    if isinstance(reason, Overran):
        return Invalid(Reason.RENDER_FAILED, f"rendering took longer than {reason.bound:.2g} s twice: simplify the templates")
    cause = f"possibly at its limit of {limits.memory // wire.MIB} MiB or of {limits.cpu} s of CPU time"
    return Invalid(
        Reason.RENDER_FAILED, f"the render worker stopped twice, {cause}: simplify the templates, or reduce their inputs"
    )


def _too_large(limits: wire.WorkerLimits) -> Invalid:
    most = limits.largest // wire.MIB
    return Invalid(
        Reason.RENDER_FAILED,
        f"the inputs have more than {most} MiB: select fewer objects as context, or copy them with namespacedItems",
    )
