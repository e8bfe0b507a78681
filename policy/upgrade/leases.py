"""Recognises the Leases of replicas that must not gain a shard."""

from collections.abc import Mapping

from copyhold.apis.meta import GROUP

PROTOCOL = f"{GROUP}/protocol"
"""An annotation on every Lease. Release 0.1.0 does not write it."""

CURRENT_PROTOCOL = "3"

OUTDATED = "a replica of a release before 0.4.0 replaces generated passwords when it gains a shard: upgrade to 0.7.0 first"

_OUTDATED_PROTOCOLS = (None, "2")


def is_outdated(annotations: Mapping[str, str]) -> bool:
    """Whether the replica that wrote a Lease with these annotations must not gain a shard."""
    return annotations.get(PROTOCOL) in _OUTDATED_PROTOCOLS
