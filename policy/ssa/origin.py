"""The origin annotation, which names a target's parent by kind, namespace and name. Unlike a UID, these survive a restore.

    origin.copyhold.dev/<uid>: Secret./solar-dev/db created Object TenantResource/solar-dev/database

The value names the object itself, so that a copy on another object means nothing. On an object with the label
`copyhold.dev/managed`, admission lets only the controller and an administrator set it (`manager/admission/origin.py`).

A deleted parent that leaves unconfirmed data behind writes `LeftBehind` in place of its `policy.protection`. The next parent of
that name takes the object over like a restored one. If the whole object was protected, a colon and a digest of it follow.

A permit never takes over a restored target. Its origin tells the controller how to revoke the target without the permit, and has
the word `orphan` in place of `created` or `adopted` for `deletion: Orphan`. It counts only while the object has that permit's
label, because `kubectl rollout undo` brings back the annotations of an ended permit.
"""

from collections.abc import Iterable, Iterator

from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    GROUP,
    MANAGED,
    ORIGIN_PREFIX,
    OVERRIDDEN_PREFIX,
    PARENT_PREFIX,
    TARGET_PREFIX,
    Key,
    Manifest,
)
from copyhold.apis.values import value_class
from copyhold.policy.upgrade.annotations import earlier_permits, has_field_list, unnamed_permits, untitled_origins

PERMIT_TITLE = "ResourcePermit/"
PERMIT_MANAGER = f"{GROUP}/resourcepermit/"
"""The prefixes of a permit's title and of its field manager."""

LOCAL_TITLE = "TenantResource/"
"""The prefix of the titles that only local parents have."""

LEFT = "LeftBehind"


@value_class
class Origin:
    """The origin of an object for one parent. It has no `title` if it is derived from other annotations."""

    parent: str  # the UID
    target: str  # the object that the metadata names
    created: bool
    title: str = ""  # `<Kind>/<namespace>/<name>` of the parent
    user: str = ""  # the user name of the parent's ServiceAccount, if there is no title
    orphan: bool = False
    has_field_list: bool = False  # a permit's record lists fields without their earlier values
    is_left: bool = False  # the parent was deleted before a user confirmed the deletion of the object
    digest: str = ""  # the `locked_digest` of the object that was left behind

    def names(self, key: Key, title: str, user: str) -> bool:
        """Whether it names this object and a parent with this title. Without a title, the ServiceAccount must match."""
        return self.is_about(key) and (self.title == title if self.title else self.user == user)

    def is_about(self, key: Key) -> bool:
        """Whether it names this object. Another tool may have copied it from a target."""
        return self.target == (_target(key) if self.title else f"{key.kind}.{key.group}/{key.name}")


def origin_value(key: Key, title: str, protection: str, *, created: bool, orphan: bool = False) -> str:
    """The value of the annotation."""
    word = "orphan" if orphan and title.startswith(PERMIT_TITLE) else "created" if created else "adopted"
    return f"{_target(key)} {word} {protection} {title}"


def protection_in(value: str) -> str:
    """The `policy.protection` that an origin annotation states, or "" if it is malformed."""
    parts = _parts(value)
    return parts[2] if parts else ""


def is_ended_permit(metadata: Manifest, uid: str) -> bool:
    """Whether the object has the origin of this permit without its label. Any user may write such annotations."""
    if PARENT_PREFIX + uid in (metadata.get("labels") or {}):
        return False
    return f" {PERMIT_TITLE}" in (metadata.get("annotations") or {}).get(ORIGIN_PREFIX + uid, "")


def origins(metadata: Manifest) -> Iterator[Origin]:
    """The origins on an object that admission guards."""
    labels, annotations = metadata.get("labels") or {}, metadata.get("annotations") or {}
    if MANAGED not in labels:
        return
    for key, value in annotations.items():
        if key.startswith(ORIGIN_PREFIX) and (parts := _parts(value)):
            target, word, protection, title = parts
            if is_ended_permit(metadata, key.removeprefix(ORIGIN_PREFIX)):
                continue
            protection, _, digest = protection.partition(":")
            yield Origin(
                key.removeprefix(ORIGIN_PREFIX),
                target,
                word == "created",
                title=title,
                orphan=word == "orphan",
                has_field_list=has_field_list(word),
                is_left=protection == LEFT,
                digest=digest,
            )
    for untitled in untitled_origins(metadata):
        yield Origin(untitled.parent, untitled.target, untitled.created, user=untitled.user)


def permits_without_origin(metadata: Manifest) -> list[str]:
    """The UIDs of the permits that have no origin on an object, although other metadata that admission guards names them."""
    return earlier_permits(metadata)


def left_origin(key: Key, stated: Iterable[Origin]) -> Origin | None:
    """The origin of the deleted parent that has left this object behind, if any."""
    return next((origin for origin in stated if origin.is_left and origin.is_about(key)), None)


def forgeable_annotations(metadata: Manifest) -> list[str]:
    """The annotations that any user may have written: those of a parent without its label, and the origins without MANAGED."""
    labels, annotations = metadata.get("labels") or {}, metadata.get("annotations") or {}
    named = {key.rpartition("/")[2] for key in annotations if key.startswith((ORIGIN_PREFIX, OVERRIDDEN_PREFIX, TARGET_PREFIX))}
    prefixes = () if MANAGED in labels else (ORIGIN_PREFIX, *(ACCOUNT_PREFIX + uid for uid in unnamed_permits(metadata)))
    suffixes = tuple(f".{GROUP}/{uid}" for uid in named if PARENT_PREFIX + uid not in labels)
    return [key for key in annotations if key.startswith(prefixes) or key.endswith(suffixes)]


def display_title(title: str) -> str:
    """The title of an origin as messages show it: `<Kind> <namespace>/<name>`."""
    return title.replace("//", "/").replace("/", " ", 1)


def _target(key: Key) -> str:
    return f"{key.kind}.{key.group}/{key.namespace}/{key.name}"


def _parts(value: str) -> list[str]:
    parts = value.rsplit(" ", 3)  # the name of a Role may contain spaces
    return parts if len(parts) == 4 else []
