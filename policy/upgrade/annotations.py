"""Reads the annotations that earlier releases wrote on targets, and accounts for those that they did not write."""

from collections.abc import Iterator
from typing import NamedTuple

from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    ACTIVE_UNTIL_PREFIX,
    MANAGED,
    ORIGIN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    TARGET_PREFIX,
    Manifest,
)

_PERMIT_MANAGER = "copyhold.dev/resourcepermit/"
"""The prefix of a permit's field manager, as the releases without an origin wrote it."""


class UntitledOrigin(NamedTuple):
    """The part of an origin that the other labels and annotations of a protected target show."""

    parent: str  # the UID
    target: str  # `<Kind>.<group>/<name>`
    created: bool
    user: str  # the user name of the parent's ServiceAccount


def untitled_origins(metadata: Manifest) -> Iterator[UntitledOrigin]:
    """The parents of a protected target of release 0.1.0, which wrote no origin annotation."""
    labels, annotations = metadata.get("labels") or {}, metadata.get("annotations") or {}
    if PROTECTED not in labels:
        return
    for key, target in annotations.items():
        uid = key.removeprefix(TARGET_PREFIX)
        if key.startswith(TARGET_PREFIX) and f"{ORIGIN_PREFIX}{uid}" not in annotations:
            created = labels.get(f"{PARENT_PREFIX}{uid}") == "created"
            yield UntitledOrigin(uid, target, created, annotations.get(f"{ACCOUNT_PREFIX}{uid}", ""))


def unnamed_permits(metadata: Manifest) -> list[str]:
    """The UIDs of the permits that an object shows without an origin, as in earlier releases: by an end or a field manager."""
    keys = [key for key in metadata.get("annotations") or () if key.startswith(ACTIVE_UNTIL_PREFIX)]
    managers = (entry.get("manager", "") for entry in metadata.get("managedFields") or ())
    uids = [name.removeprefix(_PERMIT_MANAGER) for name in managers if name.startswith(_PERMIT_MANAGER)]
    return sorted({*uids, *(key.removeprefix(ACTIVE_UNTIL_PREFIX) for key in keys)})


def earlier_permits(metadata: Manifest) -> list[str]:
    """Those of the unnamed permits whose metadata admission guards."""
    labels, annotations = metadata.get("labels") or {}, metadata.get("annotations") or {}
    uids = unnamed_permits(metadata) if MANAGED in labels else ()
    return [uid for uid in uids if f"{ACCOUNT_PREFIX}{uid}" in annotations and f"{ORIGIN_PREFIX}{uid}" not in annotations]


def has_field_list(word: str) -> bool:
    """Whether this word of a permit's origin confirms its list of added fields.

    Releases 0.4.0 and 0.5.0 wrote `amended` in place of `adopted`. Without that word, a user may have written the list before
    admission guarded it.
    """
    return word == "amended"
