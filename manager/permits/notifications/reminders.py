"""Keeps the reminders of one receiver in its outbox (`policy.permits.notifications.reminders`).

An entry has no payload, because the message is built from the permit when it is sent. The entry then stays until the permit's
wait is over, so that neither a restart nor another replica repeats the message.
"""

from collections.abc import Callable, Sequence
from datetime import datetime

import structlog

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.values import value_class
from copyhold.manager.common.pacing import paced
from copyhold.manager.permits.notifications.known_permits import KnownPermits
from copyhold.manager.permits.notifications.outbox import Outbox
from copyhold.policy.permits.notifications.delivery import Entry
from copyhold.policy.permits.notifications.notification import REMINDERS, Notification
from copyhold.policy.permits.notifications.reminders import Reminder, anchor_of, due_reminder
from copyhold.policy.permits.notifications.subscription import Subscription

log = structlog.get_logger("copyhold")


@value_class
class Reminders:
    """The reminders of one receiver. Each method raises the errors of the API server."""

    outbox: Outbox
    permits: KnownPermits
    now: Callable[[], datetime]

    async def update(self, entries: Sequence[Entry], subscription: Subscription) -> bool:
        """Delete the entries whose wait is over, and add the reminders that are due. Returns whether the outbox has changed."""
        stored = {(entry.permit, entry.index, entry.reminder): entry for entry in entries if entry.reminder}
        outdated = [entry for entry in stored.values() if self._is_over(entry)]
        for entry in outdated:
            await self.outbox.remove(entry)
        changed = bool(outdated)
        async for permit in paced(self.permits.all() if subscription.events & REMINDERS else []):
            uid, due = permit["metadata"]["uid"], self._due(permit, subscription)
            if due and (uid, due.anchor["index"], due.event) not in stored and await self.permits.verifies(permit):
                await self.outbox.add_reminder(uid, due)
                changed = True
        return changed

    async def read(self, entry: Entry, subscription: Subscription) -> Notification | None:
        """The message of an entry, or None if the reminder no longer applies."""
        permit = self.permits.get(entry.permit)
        if permit is None or (due := self._due(permit, subscription)) is None:
            return None
        current = (due.anchor["index"], due.event) == (entry.index, entry.reminder)
        return due.notification(permit) if current and await self.permits.verifies(permit) else None

    def _is_over(self, entry: Entry) -> bool:
        """The cache of a replica that has just become the sender may still show an earlier transition."""
        permit = self.permits.get(entry.permit)
        return permit is None or (anchor_of(permit) or {}).get("index", 0) > entry.index

    def _due(self, permit: Manifest, subscription: Subscription) -> Reminder | None:
        try:
            return due_reminder(permit, self.permits.related(permit), subscription, self.now())
        except KeyError, TypeError, ValueError:  # one forged status must not stop the messages of all permits
            log.warning("reminder not sent: the status is malformed; run `copyhold permit verify`", permit=Ref.of(permit))
            return None
