"""Copies the stored transitions of permits to the outboxes, in the background, so that no reconcile waits for it.

`status.notifyFrom` is the index of the first transition that is not in every outbox yet. The reconciler sets it in the same write
that marks a transition as reported, and removes it after the copy. A crash between the two writes therefore repeats a message
and loses none. Transitions that were reported before notifications were enabled are never sent.
"""

import asyncio
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta

import structlog

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Gone, Problem
from copyhold.manager.controller.cache import Cache
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import CONFIG_MAPS
from copyhold.manager.permits.export import bundle
from copyhold.manager.permits.notifications.known_permits import KnownPermits
from copyhold.manager.permits.notifications.outbox import Outbox
from copyhold.manager.permits.notifications.sender import Sender
from copyhold.manager.permits.signing import keys
from copyhold.manager.telemetry.notifications import NotificationMetrics
from copyhold.policy.permits.audit.summary import summarize
from copyhold.policy.permits.end.outcome import announceable
from copyhold.policy.permits.notifications.delivery import DeliveryResult, backoff
from copyhold.policy.permits.notifications.notification import Notification
from copyhold.policy.permits.notifications.reminders import continued_by
from copyhold.policy.permits.status.fields import ENDED

log = structlog.get_logger("copyhold")

CURSOR = "notifyFrom"

GRACE = timedelta(minutes=5)
"""How long an outbox that cannot be written may block the deletion of a permit, and so of its namespace."""

SENDER = "notifications"
"""Used instead of a parent's UID to choose the one replica that sends the notifications."""


class Notifier:
    """The notifications of one replica. `receivers` are the names of Secrets in the controller's `namespace`."""

    def __init__(
        self,
        cluster: Cluster,
        namespace: str,
        receivers: Sequence[str],
        keyring: keys.Keyring,
        metrics: NotificationMetrics,
        now: Callable[[], datetime],
        cluster_name: str = "",
        console_url: str = "",
    ) -> None:
        self.permits = KnownPermits(keyring)
        self.senders = {
            name: Sender(Outbox(cluster, namespace, name), self.permits, metrics, now, cluster_name, console_url)
            for name in receivers
        }
        self._cluster = cluster
        self._namespace = namespace
        self._keyring = keyring
        self._metrics = metrics
        self._now = now
        self._waiting: dict[str, Manifest] = {}  # by UID
        self._since: dict[str, datetime] = {}  # by UID: when the permit began to wait
        self._copied: dict[str, dict[str, int]] = {}  # by UID and receiver: the index of the next transition
        self._wake = asyncio.Event()
        for name in receivers:
            for result in DeliveryResult:
                metrics.count(name, result, 0)

    def cursor(self, uid: str, status: Manifest) -> int | None:
        """The value of `notifyFrom` for a status that is about to be written; None if all transitions are in the outboxes."""
        transitions = status.get("transitions") or ()
        new = (index for index, transition in enumerate(transitions) if not transition.get("eventTime"))
        first: int = status.get(CURSOR, next(new, len(transitions)))
        first = max(first, min(self._copied.get(uid, {}).values(), default=0))
        return first if first < len(transitions) else None

    def submit(self, permit: Manifest) -> None:
        """Queue the new transitions of a permit that the API server has stored. Does not wait and does not raise."""
        uid = permit["metadata"]["uid"]
        status = permit.get("status") or {}
        if CURSOR in status and status[CURSOR] < announceable(status):
            self._waiting[uid] = permit
            self._since.setdefault(uid, self._now())
            self._wake.set()
        else:
            self._stop_waiting(uid)

    def deadline(self, uid: str) -> datetime | None:
        """The time until which a deleted permit keeps its finalizer for the outboxes; None if no transition is waiting."""
        return self._since[uid] + GRACE if uid in self._since else None

    def forget(self, uid: str) -> None:
        """Forget a deleted permit. If its transitions are not in the outboxes yet, the attempts to copy them continue."""
        self._copied.pop(uid, None)

    async def run(self, holds: Callable[[str], bool], requeue: Callable[[str], None], cache: Cache) -> None:
        """Copy and send until cancelled. One replica sends for all. `requeue` triggers a reconcile of a permit."""
        self.permits.cache = cache
        async with asyncio.TaskGroup() as tasks:
            for sender in self.senders.values():
                tasks.create_task(sender.run(lambda: holds(SENDER)))
            failures = 0
            while True:
                await self._wake.wait()
                self._wake.clear()
                failures = 0 if await self.flush(requeue) else failures + 1
                if failures:
                    asyncio.get_running_loop().call_later(backoff(failures), self._wake.set)

    async def flush(self, requeue: Callable[[str], None]) -> bool:
        """Copy the transitions of all waiting permits. Returns False if some must be tried again."""
        complete = True
        for uid in list(self._waiting):
            if (permit := self._waiting.get(uid)) is None:
                continue
            try:
                await self._copy(permit)
            except Problem as problem:
                log.warning("notification not stored", permit=Ref.of(permit), message=str(problem))
            except Exception:
                log.exception("notification not stored: internal error", permit=Ref.of(permit))
            else:
                if self._waiting.get(uid) is permit:
                    self._stop_waiting(uid)
                requeue(uid)
                continue
            complete = False
            self._count(DeliveryResult.NOT_STORED)
        return complete

    def _stop_waiting(self, uid: str) -> None:
        self._waiting.pop(uid, None)
        self._since.pop(uid, None)

    async def _copy(self, permit: Manifest) -> None:
        uid, status = permit["metadata"]["uid"], permit["status"]
        transitions = status.get("transitions") or ()
        end = await self.permits.verified_end(permit)
        if end is None and not await self.permits.verifies(permit):
            self._count(DeliveryResult.UNVERIFIED)
            self._copied[uid] = dict.fromkeys(self.senders, len(transitions))
            return
        copied = self._copied.setdefault(uid, dict.fromkeys(self.senders, 0))
        for transition in transitions[max(status[CURSOR], min(copied.values()), end or 0) : announceable(status)]:
            summary = summarize(permit, transition) | ({} if end is None else {"unverified": True})
            if transition["type"] == Phase.EXPIRED:
                summary["followUp"] = continued_by(permit, self.permits.related(permit), self._now())
            if transition["type"] in ENDED:
                summary["export"] = bundle(permit, await self._public_keys())
            for name, sender in self.senders.items():
                if copied[name] <= transition["index"]:
                    if not await sender.selects(Notification.of(summary)):
                        self._metrics.count(name, DeliveryResult.SKIPPED)
                    elif await sender.outbox.add(summary):
                        sender.wake.set()
                    else:
                        log.error("notification dropped: it exceeds 1 MiB", permit=Ref.of(permit), transition=transition["index"])
                        self._metrics.count(name, DeliveryResult.DROPPED)
                    copied[name] = transition["index"] + 1

    async def _public_keys(self) -> Manifest:
        await self._keyring.refresh()  # restores the ConfigMap if it was edited or deleted
        config_map = await self._cluster.get(CONFIG_MAPS, self._namespace, keys.NAME)
        if config_map is None:
            raise Gone(f"ConfigMap {self._namespace}/{keys.NAME} was deleted: the next attempt creates it again")
        return config_map

    def _count(self, result: DeliveryResult) -> None:
        for name in self.senders:
            self._metrics.count(name, result)
