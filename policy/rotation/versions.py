"""Decides what a write of a generated Secret saves, what an undo restores, and when a saved version ends.

Each target has two *slots*, which are Secrets in the controller's namespace. Its stamp names the slot with its previous version.
A write first saves the live data in the other slot, and then applies the new data together with the new stamp. A crash or a
refused apply therefore loses neither version, and an undo is an exchange.
"""

from collections.abc import Mapping
from dataclasses import field, replace
from datetime import datetime, timedelta
from hashlib import sha256

from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, Key, Manifest, text_at
from copyhold.apis.record import Record
from copyhold.apis.rotation import Request, Rotation, Stamp
from copyhold.apis.values import value_class
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.kube.velero import EXCLUDE_LABEL
from copyhold.policy.memory import MIB
from copyhold.policy.ssa.payload import Desired, digest_of

TYPE = f"{GROUP}/previous-version.v1"
PREFIX = f"previous.{GROUP}/"
PARENT = f"{PREFIX}parent"
"""The label with the UID of the parent."""
QUOTA = f"{PREFIX}quota"
"""The label that all versions share which count against one limit."""
EXPIRES = f"{PREFIX}expires"

KEEP_FOR = timedelta(days=7)

MAX_BYTES = 16 * MIB
OVERHEAD = 2048
"""The bytes that a saved version counts besides its data."""


@value_class
class Subject:
    """Whose data a version is. It is restored only if all of this is unchanged."""

    namespace: str
    name: str
    uid: str  # of the target
    tenant: str
    account: str  # the ServiceAccount that has read the data

    @property
    def key(self) -> Key:
        """The identity of the target."""
        return Key("", "Secret", self.namespace, self.name)


@value_class
class Version:
    """A saved version. One that was read as metadata has no data."""

    subject: Subject
    data: Mapping[str, str] = field(repr=False)
    rollout: str = ""  # the rollout that was unfinished when it was saved
    expires: str = ""  # empty until that rollout has ended

    @classmethod
    def of(cls, secret: Manifest) -> Version:
        """Read it from its Secret."""

        def text(name: str) -> str:
            return text_at(secret, "metadata", "annotations", PREFIX + name)

        namespace, _, name = text("secret").partition("/")
        subject = Subject(namespace, name, text("uid"), text("tenant"), text("service-account"))
        return cls(subject, secret.get("data") or {}, text("rollout"), text("expires"))

    @property
    def size(self) -> int:
        """The bytes that count against the limit."""
        return OVERHEAD + sum(len(key) + len(value) for key, value in self.data.items())

    def as_secret(self, parent: Parent, slot: str, namespace_uid: str) -> Manifest:
        """Its Secret, which Kubernetes deletes with the namespace of the target."""
        subject = self.subject
        facts = {
            "secret": f"{subject.namespace}/{subject.name}",
            "uid": subject.uid,
            "tenant": subject.tenant,
            "service-account": subject.account,
            "rollout": self.rollout,
            "expires": self.expires,
            "size": str(self.size),
        }
        owner = {"apiVersion": "v1", "kind": "Namespace", "name": subject.namespace, "uid": namespace_uid}
        metadata = {
            "name": slot_name(parent, subject, slot),
            # A restored parent has another UID, so a backup could only spread the data.
            "labels": {PARENT: parent.uid, QUOTA: quota_of(parent, subject), EXCLUDE_LABEL: "true"},
            "annotations": {PREFIX + name: value for name, value in facts.items() if value},
            "ownerReferences": [owner] if namespace_uid else [],
        }
        return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": TYPE, "data": dict(self.data)}


def slot_name(parent: Parent, subject: Subject, slot: str) -> str:
    """The name of the Secret of a slot."""
    return f"copyhold-previous-{sha256(f'{parent.uid}/{subject.uid}'.encode()).hexdigest()[:32]}-{slot}"


def quota_of(parent: Parent, subject: Subject) -> str:
    """A Tenant's own parents share one limit. Each parent of the platform has another one there, which they cannot use up."""
    return digest_of(["" if parent.is_local else parent.uid, subject.tenant, "" if subject.tenant else subject.namespace])


def stored_size(secret: Manifest) -> int:
    """`Version.size`, from the metadata of its Secret."""
    size = text_at(secret, "metadata", "annotations", f"{PREFIX}size")
    return int(size) if size.isdecimal() else OVERHEAD


def expiry(now: datetime) -> str:
    """The end of a version whose rollout is over."""
    return format_time(now + KEEP_FOR)


def touches_versions(desired: Desired, rotation: Rotation) -> bool:
    """Whether an apply may restore or replace data."""
    return rotation.undo is not None or _replaces(desired, rotation)


def _replaces(desired: Desired, rotation: Rotation) -> bool:
    rendered = desired.manifest.get("data") or {}
    return any(rendered.get(key) != value for key, value in rotation.live_data.items())


def exchange(
    desired: Desired, subject: Subject, previous: Version | None, rollout: str, now: datetime
) -> tuple[Desired, Version | None]:
    """The target as it is applied, and the version to save first, in the slot of its new stamp.

    `previous` is the version in the slot of the live stamp, and `rollout` the ID of the unfinished rollout, if any.
    """
    rotation = desired.rotation
    assert rotation is not None  # noqa: S101 - only a generated Secret has versions
    if previous is not None and previous.subject != subject:
        previous = None

    saved = None
    if undo := rotation.undo:
        is_changed = previous is not None and _is_undone(previous, rotation.stamp, undo, now)
        if previous is not None and is_changed:
            desired = replace(desired, manifest=desired.manifest | {"data": dict(previous.data)})
            # It belongs to no rollout, so that the next write of that rollout saves the restored data.
            saved = Version(subject, rotation.live_data, expires=expiry(now))
    else:
        is_changed = _replaces(desired, rotation)
        keeps_previous = previous is not None and bool(rollout) and previous.rollout == rollout
        if is_changed and not keeps_previous:
            # The undo of a rollout must not bring back a value that a user has rotated beside it, perhaps after a leak.
            of_rollout = "" if rotation.skips_waves else rollout
            saved = Version(subject, rotation.live_data, of_rollout, "" if of_rollout else expiry(now))

    stamp = rotation.stamp
    if rotation.due is not None:
        stamp = stamp._replace(request=rotation.due.number, changed=is_changed or not subject.uid)  # a create counts too
    elif is_changed:
        stamp = stamp._replace(changed=True)
    if saved is not None:
        stamp = stamp._replace(slot="b" if stamp.slot == "a" else "a")
    return replace(desired, rotation=replace(rotation, stamp=stamp)), saved


def _is_undone(previous: Version, stamp: Stamp, undo: Request, now: datetime) -> bool:
    """Whether an undo restores this version. One from an earlier change stays where it is."""
    if has_expired(previous, now):
        return False
    if undo.of_rollout:
        return previous.rollout == undo.of_rollout
    return not undo.of_request or (stamp.request == undo.of_request and stamp.changed)


def has_expired(version: Version, now: datetime) -> bool:
    """Whether its seven days are over."""
    return bool(version.expires) and version.expires <= format_time(now)


def tenant_of(target: Desired | Record, owners: Mapping[str, str]) -> str:
    """The Tenant of a target's namespace, or else the one that it is rendered for. `owners` has the Tenants by namespace."""
    return owners.get(target.key.namespace) or target.tenant


def has_target(version: Version, records: Mapping[Key, Record], owners: Mapping[str, str]) -> bool:
    """Whether the parent still has the same Secret for the same Tenant. A pending record may not have the UID yet."""
    subject = version.subject
    record = records.get(subject.key)
    if record is None or record.gone:
        return False
    return (record.uid == subject.uid or record.pending) and tenant_of(record, owners) == subject.tenant


def may_end_version(before: Record | None, after: Record | None) -> bool:
    """Whether a generated Secret has ended, or has changed its Tenant, between two of its records."""
    if before is None or not before.generated or before.ref.kind != "Secret" or not before.uid:
        return False
    return after is None or bool(after.gone) or (after.uid, after.tenant) != (before.uid, before.tenant)
