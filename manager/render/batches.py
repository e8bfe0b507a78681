"""Divides jobs into batches that fit a frame, and finds the job that stops a worker.

If a batch times out or its worker exits, each job is retried alone, so only the faulty job returns Invalid.

A reconcile encodes a frame only when a worker could take it. Its frames therefore need a bounded multiple of its sources,
however many of its jobs wait.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from typing import Any
from weakref import WeakValueDictionary

import orjson

from copyhold.apis.advice import with_remedy
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common.plan_memory import check_kept
from copyhold.manager.common.progress import rendering
from copyhold.manager.common.turns import TURN, Turn
from copyhold.manager.render import wire
from copyhold.manager.render.dispatch import Dispatcher
from copyhold.manager.render.documents import Job
from copyhold.manager.render.process import Ended, Overran
from copyhold.policy.kube.deep_json import is_depth_error

PROBLEMS: Mapping[str, type[Problem]] = {"Invalid": Invalid, "Blocked": Blocked}

TOO_DEEP = "the inputs are nested deeper than 254 levels: make them flatter"

TRIED = 2  # after this many jobs of a group exceed the time limit, its remaining jobs are skipped
TRIED_ITEMS = 8  # the same for the items of `forEach`; TRIED then applies to each namespace

_SKIPPED = (
    "rendering was skipped, because it took longer than the time limit for other namespaces or items: simplify the templates"
)


GROWTH = 4
"""A batch grows by this factor until it no longer fits a frame."""


@value_class
class _Operation:
    request: Callable[[Sequence[Any]], Manifest]
    template_of: Callable[[Any], Any]  # the template or expression that an item shares with others
    needs: str


class Batches:
    """`restarted` is called with the reason why a worker was replaced. A reconcile has at most `frames` frames at a time."""

    def __init__(self, dispatcher: Dispatcher, limits: wire.WorkerLimits, restarted: Callable[[str], None], frames: int) -> None:
        self._dispatcher = dispatcher
        self._limits = limits
        self._restarted = restarted
        self._frames = frames
        self._sending: WeakValueDictionary[Turn, asyncio.Semaphore] = WeakValueDictionary()

    async def answers(
        self,
        items: Sequence[Any],
        request: Callable[[Sequence[Any]], Manifest],
        template_of: Callable[[Any], Any],
        *,
        needs: str = "",
    ) -> list[Any]:
        """Return one answer per item. The items are sent in batches, which run in parallel if there are several workers."""
        operation = _Operation(request, template_of, needs)
        size = self._limits.jobs
        batches = [items[start : start + size] for start in range(0, len(items), size)]
        # With return_exceptions, no batch is left running after another has failed.
        with rendering():
            results = await asyncio.gather(*(self._batch(batch, operation) for batch in batches), return_exceptions=True)
        answers: list[Any] = []
        for result in results:
            if isinstance(result, BaseException):
                raise result
            answers.extend(result)
        return answers

    async def _batch(self, items: Sequence[Any], operation: _Operation) -> list[Any]:
        answers: list[Any] = []
        while left := items[len(answers) :]:
            try:
                answers += await self._send(left, operation)
            except (Ended, Overran) as reason:
                self._restarted(restart_cause(reason))
                break
        return answers + await self._one_by_one(left, operation)

    async def _send(self, items: Sequence[Any], operation: _Operation) -> list[Any]:
        """The answers for the first items, and for at least one. Raises Ended and Overran."""
        async with self._sending.setdefault(TURN.get(), asyncio.Semaphore(self._frames)):
            check_kept()  # the plan may have been given up during the wait
            frame = await self._fill(items, operation)
            if isinstance(frame, Problem):
                return [frame]
            answers = await self._dispatcher.ask(frame, operation.needs)
        del frame  # the traceback of the next check would keep it
        check_kept()
        return list(map(as_problem, answers))

    async def _fill(self, items: Sequence[Any], operation: _Operation) -> bytes | Problem:
        """A frame with the first items, or the reason why the first one cannot be sent.

        The inputs of the first item do not count towards the size of the frame, because the others usually share them.
        """
        frame = _frame(operation.request(items[:1]))
        if isinstance(frame, Problem):
            return frame
        if len(frame) > self._limits.largest:
            return _too_large(self._limits)

        most = min(len(frame) + self._limits.frame, self._limits.largest)
        count = 1
        while count < len(items):
            if len(frame) > wire.MIB:
                await asyncio.sleep(0)  # encoding it has blocked the event loop
            count *= GROWTH
            larger = _frame(operation.request(items[:count]))
            if isinstance(larger, Problem) or len(larger) > most:
                break
            frame = larger
        return frame

    async def _one_by_one(self, items: Sequence[Any], operation: _Operation) -> list[Any]:
        """Retry each item alone, once. A group that keeps exceeding the time limit is not retried for every namespace."""
        overruns: dict[int, list[str]] = {}  # the namespaces of the items, by group
        answers: list[Any] = []
        for item in items:
            slow = overruns.setdefault(id(operation.template_of(item)), [])
            origin = _item_namespace(item)
            if len(slow) >= TRIED_ITEMS or slow.count(origin) >= TRIED:
                answers.append(Invalid(Reason.RENDER_FAILED, _SKIPPED))
                continue
            try:
                answers += await self._send([item], operation)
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
        kind, reason, message, remedy = answer["problem"]
        return PROBLEMS[kind](Reason(reason), with_remedy(message, remedy))
    return answer


def _frame(request: Manifest) -> bytes | Invalid:
    try:
        return orjson.dumps(request)
    except orjson.JSONEncodeError as error:
        if is_depth_error(error):
            return Invalid(Reason.RENDER_FAILED, TOO_DEEP)
        return Invalid(Reason.RENDER_FAILED, "the inputs contain a number or a character that JSON cannot represent: remove it")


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
