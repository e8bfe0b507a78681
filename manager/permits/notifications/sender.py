"""Sends the messages of one outbox to its receiver, one at a time. A message is deleted only after a 2xx response."""

import asyncio
import contextlib
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime
from urllib.parse import quote

import structlog

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Gone, Invalid, Problem, Unavailable
from copyhold.manager.kube.resources import NAMESPACES, SECRETS
from copyhold.manager.permits.notifications.known_permits import KnownPermits
from copyhold.manager.permits.notifications.outbox import REJECTED_LABEL, Outbox
from copyhold.manager.permits.notifications.receiver import Receiver, parse_receiver
from copyhold.manager.permits.notifications.reminders import Reminders
from copyhold.manager.telemetry.notifications import NotificationMetrics
from copyhold.manager.transport.webhook import post
from copyhold.policy.kube.timestamps import EARLIEST, later
from copyhold.policy.permits.notifications.delivery import (
    MAX_BACKOFF,
    DeliveryResult,
    Entry,
    backoff,
    overflow,
    result_of,
    retry_after,
    sending_order,
)
from copyhold.policy.permits.notifications.notification import Event, Notification
from copyhold.policy.permits.notifications.reminders import is_review_over
from copyhold.policy.permits.notifications.subscription import Subscription

log = structlog.get_logger("copyhold")

POLL_PERIOD = 5.0
"""Seconds between two lists of an outbox. They find the messages of other replicas, and the reminders that are due."""

BATCH = 50
"""Messages that are sent before the outbox and the receiver's Secret are read again."""


class Sender:
    """The delivery to one receiver."""

    def __init__(
        self,
        outbox: Outbox,
        permits: KnownPermits,
        metrics: NotificationMetrics,
        now: Callable[[], datetime],
        cluster_name: str,
        console_url: str = "",
    ) -> None:
        self.outbox = outbox
        self.wake = asyncio.Event()
        self._permits = permits
        self._reminders = Reminders(outbox, permits, now)
        self._metrics = metrics
        self._now = now
        self._cluster_name = cluster_name
        self._console_url = console_url
        self._name = outbox.receiver
        self._failures = 0  # in a row
        self._failures_by_permit: Counter[str] = Counter()
        self._not_before = EARLIEST
        self._logged_warnings: set[str] = set()  # warnings about the Secret, so that each is logged once
        self._delivered: set[str] = set()  # UIDs of entries, so that a failed delete does not repeat a message
        self._subscription: Subscription | None = None
        self._subscription_expires = EARLIEST

    async def selects(self, message: Notification) -> bool:
        """Whether to store a message. Without a usable Secret, all are stored, and the selection applies when they are sent."""
        if self._now() >= self._subscription_expires:
            try:
                secret = await self.outbox.cluster.get(SECRETS, self.outbox.namespace, self._name)
                self._subscription = parse_receiver(secret, self._name).subscription
            except Problem:  # the replica that sends reports it
                self._subscription = None
            self._subscription_expires = later(self._now(), POLL_PERIOD)
        return self._subscription is None or self._subscription.wants(message)

    async def run(self, leads: Callable[[], bool]) -> None:
        """Send while `leads` is true, until cancelled. `wake` ends an idle wait, but not a back-off."""
        while True:
            self.wake.clear()
            if pause := await self.deliver(leads):
                await asyncio.sleep(pause)
                continue
            with contextlib.suppress(TimeoutError):  # it is time to list the outbox
                async with asyncio.timeout(POLL_PERIOD):
                    await self.wake.wait()

    async def deliver(self, leads: Callable[[], bool]) -> float:
        """Send a batch of messages, up to the first failure. Returns the seconds to wait; 0 if nothing failed."""
        if not leads():
            self._metrics.forget(self._name)
            return 0.0
        try:
            await self._send_batch(leads)
        except Problem as problem:
            self._failures += 1
            report = log.error if isinstance(problem, Invalid) else log.warning
            report("notifications are delayed", receiver=self._name, message=str(problem), failures=self._failures)
        except Exception:
            self._failures += 1
            log.exception("notifications are delayed by an internal error", receiver=self._name)
        else:
            self._failures = 0
        asked = (self._not_before - self._now()).total_seconds()
        return min(max(asked, backoff(self._failures) if self._failures else 0.0), MAX_BACKOFF)

    async def _send_batch(self, leads: Callable[[], bool]) -> None:
        entries = await self._entries()
        receiver = await self._receiver()
        if await self._remind(entries, receiver):
            entries = await self._entries()
        pending = sending_order(entries, self._failures_by_permit)
        self._not_before = max([self._not_before, *(entry.not_before for entry in pending if entry.not_before)])
        for entry in pending[:BATCH]:
            if not leads() or self._now() < self._not_before:
                return
            self._failures_by_permit[entry.permit] += 1
            await self._send(receiver, entry)
            del self._failures_by_permit[entry.permit]
            self._failures = 0
            self.wake.set()  # for the next batch, and for the metrics

    async def _entries(self) -> list[Entry]:
        """The messages that remain after a full outbox has been cut to its limits. Updates the gauges."""
        entries = await self.outbox.entries()
        self._delivered &= {entry.uid for entry in entries}
        self._failures_by_permit = Counter({entry.permit: self._failures_by_permit[entry.permit] for entry in entries})
        dropped = set(overflow(entries))
        for entry in dropped:
            await self.outbox.remove(entry)
            self._metrics.count(self._name, DeliveryResult.DROPPED)
            log.error("notification dropped: the outbox is full", receiver=self._name, uid=entry.permit, transition=entry.index)
        entries = [entry for entry in entries if entry not in dropped]
        pending = sending_order(entries, {})
        delay = max([0.0, *((self._now() - entry.created).total_seconds() for entry in pending)])
        self._metrics.outbox(self._name, pending=len(pending), rejected=sum(entry.rejected for entry in entries), delay=delay)
        return entries

    async def _remind(self, entries: list[Entry], receiver: Receiver) -> bool:
        """Returns whether the outbox may have changed. A failure does not stop the sending, which frees a ResourceQuota."""
        try:
            return await self._reminders.update(entries, receiver.subscription)
        except Problem as problem:
            log.warning("notification not stored", receiver=self._name, message=str(problem))
            self._metrics.count(self._name, DeliveryResult.NOT_STORED)
            return True

    async def _receiver(self) -> Receiver:
        secret = await self.outbox.cluster.get(SECRETS, self.outbox.namespace, self._name)
        place = f"{self.outbox.namespace}/{self._name}"
        try:
            receiver = parse_receiver(secret, place)
        except Invalid:
            self._metrics.configured(self._name, valid=False)
            raise
        self._metrics.configured(self._name, valid=True)
        doubts = {f"Secret {place}: {doubt}" for doubt in receiver.doubts(self._permits.cache)}
        for doubt in sorted(doubts - self._logged_warnings):
            log.error("notifications may be misconfigured", receiver=self._name, message=doubt)
        self._logged_warnings = doubts
        return receiver

    async def _cluster(self) -> str:
        """The name of the cluster. Kubernetes has none, so the default is the UID that monitoring tools use as its ID."""
        if not self._cluster_name:
            namespace = await self.outbox.cluster.get(NAMESPACES, "", "kube-system", metadata=True)
            self._cluster_name = namespace["metadata"]["uid"] if namespace else "unknown"
        return self._cluster_name

    def _with_link(self, message: Notification) -> Notification:
        """The message with a link to its permit, if there is a console."""
        if not self._console_url:
            return message
        namespace, name, uid = (quote(message.data["permit"][key], safe="") for key in ("namespace", "name", "uid"))
        return message.with_link(f"{self._console_url}/permits/{namespace}/{name}?uid={uid}")

    async def _send(self, receiver: Receiver, entry: Entry) -> None:
        if entry.uid not in self._delivered:
            try:
                message = await self._read(entry, receiver)
                if message is None or not receiver.subscription.wants(message):
                    await self.outbox.remove(entry)
                    self._metrics.count(self._name, DeliveryResult.SKIPPED)
                    return
                message = self._with_link(message.in_cluster(await self._cluster()))
                # Ranking the grants of a large permit would block the event loop.
                body, headers = await asyncio.to_thread(receiver.request, message, int(time.time()))
            except KeyError, ValueError:
                await self._reject(entry, "damaged")
                return
            status = await self._post(receiver, entry, body, headers)
            if result_of(status) is DeliveryResult.REJECTED:
                await self._reject(entry, str(status))
                return
            self._metrics.count(self._name, DeliveryResult.DELIVERED)
            self._delivered.add(entry.uid)
        await self.outbox.complete(entry)

    async def _read(self, entry: Entry, receiver: Receiver) -> Notification | None:
        if entry.reminder:
            return await self._reminders.read(entry, receiver.subscription)
        summary = await self.outbox.read(entry)
        if summary is None:
            return None
        message = Notification.of(summary)
        if receiver.subscription.chat and message.event is Event.REQUESTED:
            return replace(message, outdated=is_review_over(await self._permit(summary["permit"]), entry.index))
        return message

    async def _permit(self, named: Manifest) -> Manifest | None:
        """The permit of a message, or None if it is deleted. A new permit of another shard may not be cached yet."""
        if cached := self._permits.get(named["uid"]):
            return cached
        cluster = self.outbox.cluster
        try:
            live = await cluster.get(await cluster.resource(KIND.api_version, KIND.kind), named["namespace"], named["name"])
        except Blocked, Gone:  # the CRD is deleted, which must not block the outbox
            return None
        return live if live and live["metadata"]["uid"] == named["uid"] else None

    async def _post(self, receiver: Receiver, entry: Entry, body: bytes, headers: dict[str, str]) -> int:
        """Return the status of a final response. Raises Unavailable if the message must be sent again."""
        try:
            status, header = await post(receiver.url, body, headers, tls=receiver.tls, proxy=receiver.proxy)
        except Unavailable:
            self._metrics.count(self._name, DeliveryResult.FAILED)
            raise
        if result_of(status) is not DeliveryResult.FAILED:
            return status
        self._metrics.count(self._name, DeliveryResult.FAILED)
        if seconds := retry_after(header, self._now()):
            self._not_before = later(self._now(), seconds)
            await self.outbox.postpone(entry, self._not_before)
        remedy = "check `url` and `key` in its Secret" if status < 500 and status != 429 else "the message is sent again"
        raise Unavailable(f"the receiver responded with status {status}: {remedy}")

    async def _reject(self, entry: Entry, why: str) -> None:
        await self.outbox.reject(entry, why)
        self._metrics.count(self._name, DeliveryResult.REJECTED)
        remedy = f"to send it again, run: kubectl label secret -n {self.outbox.namespace} {entry.name} {REJECTED_LABEL}-"
        log.error(
            "notification rejected", receiver=self._name, uid=entry.permit, transition=entry.index, status=why, message=remedy
        )
