"""Recognises the Leases of older replicas, with which a current one shares no shards."""

from collections.abc import Mapping

from copyhold.apis.meta import GROUP

PROTOCOL = f"{GROUP}/protocol"
"""An annotation on every Lease. Release 0.1.0 does not write it."""

CURRENT_PROTOCOL = "4"

UPGRADE_FIRST = "a replica of a release before 0.4.0 replaces generated passwords when it gains a shard: upgrade to 0.7.0 first"


def is_outdated(annotations: Mapping[str, str]) -> bool:
    """Whether the writer of a Lease is of a release up to 0.7.0, which would misread today's statuses."""
    return annotations.get(PROTOCOL) in (None, "2", "3")


def replaces_passwords(annotations: Mapping[str, str]) -> bool:
    """Whether the writer of a Lease is of a release before 0.4.0."""
    return annotations.get(PROTOCOL) in (None, "2")
