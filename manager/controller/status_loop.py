"""A work queue for objects that have a status or a finalizer but no targets: Tenants, templates and generated roles."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable
from datetime import datetime
from time import monotonic

import structlog

from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Gone, Invalid, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.queue import Queue
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.context import Observer
from copyhold.policy.kube.conditions import not_ready, unsaved
from copyhold.policy.kube.timestamps import format_time

log = structlog.get_logger("copyhold")

RETRY_DELAY = 1.0
"""Seconds until an object is reconciled again after a failure."""


class StatusLoop[K: Hashable](ABC):
    """Reconciles each changed object of this replica's shards. A failure of one object does not stop the others."""

    noun = "template"  # the name of the object in the log
    failure = "template status not written"  # the log message of a failure
    workers = 1
    observer = Observer()  # receives the Events

    def __init__(self, cluster: Cluster, cache: Cache, elector: Elector, now: Callable[[], datetime]) -> None:
        self._cluster = cluster
        self._cache = cache
        self._elector = elector
        self._now = now
        self._queue: Queue[K] = Queue()

    @abstractmethod
    def _get(self, key: K) -> Manifest | None:
        """The cached object, or None if it is deleted."""

    @abstractmethod
    async def _settle(self, key: K, manifest: Manifest) -> None:
        """Reconcile one object. A raised Problem causes a retry."""

    def _forget(self, key: K) -> None:  # noqa: B027 - optional
        """Discard the state of a deleted object."""

    def _observe(self, key: K, failed: bool, seconds: float) -> None:  # noqa: B027 - optional
        """Called after each reconcile."""

    def _title(self, key: K) -> str:
        return str(key)

    def changed(self, key: K) -> None:
        """Queue an object."""
        self._queue.add(key)

    def later(self, key: K, seconds: float) -> None:
        """Queue an object after a delay."""
        self._queue.later(key, None, seconds)

    async def wait_until_idle(self) -> None:
        """Wait until the queue is empty."""
        await self._queue.wait_until_idle()

    async def run(self) -> None:
        """Run the workers until cancelled."""
        try:
            async with asyncio.TaskGroup() as tasks:
                for _ in range(self.workers - 1):
                    tasks.create_task(self._work())
                await self._work()
        finally:
            self._queue.stop()

    async def _work(self) -> None:
        while True:
            key, _ = await self._queue.take()
            try:
                await self._reconcile(key)
            except Exception:
                log.exception(f"{self.noun} failed with an internal error", **{self.noun: self._title(key)})
            finally:
                self._queue.done(key)

    async def _reconcile(self, key: K) -> None:
        manifest = self._get(key)
        if manifest is None:
            self._forget(key)
            self._queue.forget(key)
            return

        uid = manifest["metadata"]["uid"]
        if not self._elector.holds(uid):
            return

        started = monotonic()
        failed = True
        try:
            with self._elector.writing(uid):
                await self._settle(key, manifest)
            failed = False
        except Gone as problem:
            failed = False  # the watch will report the deletion
            if problem.what == "kind":
                self.later(key, RETRY_DELAY)
        except Stale:
            # The watch will deliver a newer version, but that queues nothing if only the status differs.
            self.later(key, RETRY_DELAY)
        except Problem as problem:
            log.warning(self.failure, **{self.noun: self._title(key)}, reason=str(problem.reason), message=str(problem))
            self.later(key, RETRY_DELAY)
        finally:
            self._observe(key, failed, monotonic() - started)

    async def _write_status(self, kind: Kind, manifest: Manifest, status: Manifest) -> None:
        """Write the status, or report on the object why it was refused. Raises Stale if the cached object is outdated."""
        try:
            await self._patch_status(kind, manifest, status)
        except (Invalid, Blocked) as problem:
            subject = Parent(kind, manifest)
            reason = Reason.STATUS_NOT_WRITTEN
            stored = manifest.get("status") or {}
            self.observer.event(subject, "Warning", reason, unsaved(problem))
            conditions = not_ready(stored, reason, unsaved(problem), generation=subject.generation, now=format_time(self._now()))
            await self._patch_status(kind, manifest, stored | conditions)
            raise

    async def _patch_status(self, kind: Kind, manifest: Manifest, status: Manifest) -> None:
        if status != manifest.get("status"):
            metadata = manifest["metadata"]
            patch = {"metadata": {"uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]}, "status": status}
            resource = await self._cluster.resource(kind.api_version, kind.kind)
            await self._cluster.merge_patch(
                resource, metadata.get("namespace") or "", metadata["name"], patch, subresource="status"
            )
