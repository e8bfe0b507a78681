"""Recognizes from an object's metadata that a write has changed only its status."""

from typing import NamedTuple

import orjson

from copyhold.apis.meta import Manifest


class Fingerprint(NamedTuple):
    """Hashes of one version of an object."""

    status: int  # of the entries for the status in managedFields; 0 if there are none
    rest: int  # of the other metadata
    has_generation: bool


def fingerprint(metadata: Manifest) -> Fingerprint:
    """The fingerprint, which is valid within this process."""
    entries = metadata.get("managedFields") or ()
    of_status = [entry for entry in entries if entry.get("subresource") == "status"]
    others = [entry for entry in entries if entry.get("subresource") != "status"]
    rest = orjson.dumps(metadata | {"resourceVersion": "", "managedFields": others})
    return Fingerprint(hash(orjson.dumps(of_status)) if of_status else 0, hash(rest), "generation" in metadata)


def is_status_write(group: str, before: Fingerprint, after: Fingerprint) -> bool:
    """Whether one write to an object of this API group has certainly changed nothing else.

    Two writes within a second can leave the same managedFields. The generation then decides, except in the core group: the
    scheduler changes the spec of a Pod without raising it.
    """
    if before.rest != after.rest or not after.status:
        return False
    return before.status != after.status or (bool(group) and after.has_generation)
