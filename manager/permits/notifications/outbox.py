"""Stores the undelivered messages of one receiver, each in a Secret of the controller's namespace.

The Secrets outlive the permit and its namespace. They are Secrets because the controller can already manage those, and
because a message has the parameters of a permit.
"""

import contextlib
import gzip
import json
import zlib
from base64 import b64decode, b64encode
from datetime import datetime

import orjson

from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import AlreadyExists, Gone
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import SECRETS
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.notifications.delivery import Entry
from copyhold.policy.permits.notifications.reminders import Reminder

RECEIVER_LABEL = f"notification.{GROUP}/receiver"
REJECTED_LABEL = f"notification.{GROUP}/rejected"
"""The value is the HTTP status. An administrator removes the label to send the message again."""

_ENTRY = f"notification.{GROUP}/entry"
_NOT_BEFORE = f"notification.{GROUP}/not-before"
_SENT = f"notification.{GROUP}/sent"
_PAYLOAD = "message.json.gz"
_MAX_PAYLOAD = 1 << 20


@value_class
class Outbox:
    """The outbox of the receiver whose Secret is named `receiver`. Each method raises the errors of the API server."""

    cluster: Cluster
    namespace: str
    receiver: str

    async def add(self, summary: Manifest) -> bool:
        """Store a message, unless it is stored already. Returns False if it is too large for a Secret."""
        transition = summary["transition"]
        payload = gzip.compress(json.dumps(summary).encode(), compresslevel=6)  # orjson refuses deeply nested parameters
        if len(payload) > _MAX_PAYLOAD:
            return False
        entry = {"permit": summary["permit"]["uid"], "size": len(payload), "final": "export" in summary}
        await self._create(transition, "", entry, {_PAYLOAD: b64encode(payload).decode()})
        return True

    async def add_reminder(self, permit: str, reminder: Reminder) -> None:
        """Store that a reminder is due for the permit with this UID. Releases without reminders ignore the entry."""
        await self._create(reminder.anchor, f"-{reminder.event}", {"permit": permit, "reminder": reminder.event}, {})

    async def _create(self, transition: Manifest, suffix: str, entry: Manifest, data: Manifest) -> None:
        metadata = {
            "namespace": self.namespace,
            "name": f"notification-{self.receiver}-{transition['hash'].removeprefix('sha256:')[:32]}{suffix}",
            "labels": {RECEIVER_LABEL: self.receiver},
            "annotations": {_ENTRY: orjson.dumps(entry | {"index": transition["index"]}).decode()},
        }
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": f"{GROUP}/notification", "immutable": True}
        with contextlib.suppress(AlreadyExists):  # an earlier attempt, or the previous owner of the shard, stored it
            await self.cluster.create(SECRETS, self.namespace, secret | {"data": data})

    async def entries(self) -> list[Entry]:
        """All messages, without their payloads."""
        listing = await self.cluster.list(SECRETS, self.namespace, labels=f"{RECEIVER_LABEL}={self.receiver}", metadata=True)
        return [entry for item in listing.items if (entry := _entry(item["metadata"])) is not None]

    async def read(self, entry: Entry) -> Manifest | None:
        """The message, or None if it is deleted. Raises ValueError if it is damaged."""
        secret = await self.cluster.get(SECRETS, self.namespace, entry.name)
        try:
            return None if secret is None else dict(orjson.loads(gzip.decompress(b64decode(secret["data"][_PAYLOAD]))))
        except (KeyError, TypeError, OSError, EOFError, zlib.error) as error:
            raise ValueError(f"Secret {self.namespace}/{entry.name} contains no message") from error

    async def remove(self, entry: Entry) -> None:
        """Delete a message."""
        with contextlib.suppress(Gone):  # it is deleted already
            await self.cluster.delete(SECRETS, self.namespace, entry.name, uid=entry.uid, resource_version="")

    async def complete(self, entry: Entry) -> None:
        """Delete a delivered message, or record that a reminder was sent."""
        await (self._patch(entry, {"annotations": {_SENT: "true"}}) if entry.reminder else self.remove(entry))

    async def reject(self, entry: Entry, why: str) -> None:
        """Keep a message without sending it again."""
        await self._patch(entry, {"labels": {REJECTED_LABEL: why}})

    async def postpone(self, entry: Entry, until: datetime) -> None:
        """Record a `Retry-After`, so that a restarted controller and other replicas obey it too."""
        await self._patch(entry, {"annotations": {_NOT_BEFORE: until.isoformat()}})

    async def _patch(self, entry: Entry, metadata: Manifest) -> None:
        await self.cluster.merge_patch(SECRETS, self.namespace, entry.name, {"metadata": metadata})


def _entry(metadata: Manifest) -> Entry | None:
    annotations = metadata.get("annotations") or {}
    try:
        return Entry(
            name=metadata["name"],
            uid=metadata["uid"],
            created=parse_time(metadata["creationTimestamp"]),
            rejected=REJECTED_LABEL in metadata["labels"],
            sent=_SENT in annotations,
            not_before=parse_time(annotations[_NOT_BEFORE]) if _NOT_BEFORE in annotations else None,
            **orjson.loads(annotations[_ENTRY]),
        )
    except KeyError, TypeError, ValueError:
        return None  # Copyhold did not write this Secret, so it neither sends nor deletes it
