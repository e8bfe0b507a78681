"""Caches the results of long renders, so that a reconcile with unchanged inputs does not repeat the work.

A long render is a Go template that needs more than `WorkerLimits.short_steps` steps, or a fifth of a batch's time. The worker
stops its first attempt. The pool then sends it again on its own, and the worker pauses it for other requests.
"""

import hashlib
from collections.abc import Callable, Sequence
from contextvars import ContextVar

import orjson

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.common.lru import LruCache
from copyhold.manager.render import wire
from copyhold.manager.render.documents import GoJob
from copyhold.manager.render.requests import gojob_as_sent

BEFORE_LONG_RENDER: ContextVar[Callable[[], None]] = ContextVar("before_long_render", default=lambda: None)
"""Called before a task waits for a long render. It can raise Unavailable to postpone the render."""

KEPT = 32 * wire.MIB
"""The approximate size of all cached results, in bytes."""

_ENTRY = 1024  # bytes of an entry without its text


@value_class
class _Entry:
    template: int  # the hash of the template's text
    answer: Manifest
    size: int


class LongRenders:
    """The worker's answers for the most recently used long jobs."""

    def __init__(self, most: int = KEPT) -> None:
        self._cache: LruCache[bytes, _Entry] = LruCache(most, size=lambda _, entry: entry.size)

    def find(self, jobs: Sequence[GoJob]) -> list[Manifest | None]:
        """For each job, the cached answer or None. Only the inputs of templates that were long before are hashed."""
        templates = {entry.template for entry in self._cache.entries.values()}
        return [self._find(job) if hash(job.text) in templates else None for job in jobs]

    def keep(self, job: GoJob, answer: Manifest) -> None:
        """Cache an answer. If it depends on the time or on random values, record only that the job is long."""
        kept: Manifest = answer if answer.get("repeatable") else wire.LONG
        entry = _Entry(hash(job.text), kept, _ENTRY + len(kept.get("text", "")) + 40 * len(kept.get("lines", ())))
        self._cache.put(_digest(job), entry)

    def _find(self, job: GoJob) -> Manifest | None:
        try:
            key = _digest(job)
        except orjson.JSONEncodeError:
            return None  # the pool reports such inputs
        entry = self._cache.get(key)
        return None if entry is None else entry.answer


def _digest(job: GoJob) -> bytes:
    return hashlib.sha256(orjson.dumps(gojob_as_sent(job), option=orjson.OPT_SORT_KEYS)).digest()
