"""Recognises the Leases of replicas that must not gain a shard. `policy/election/placeholders.py` keeps shards from them."""

from collections.abc import Mapping

from copyhold.apis.meta import GROUP

PROTOCOL = f"{GROUP}/protocol"
"""An annotation on every Lease. Release 0.1.0 does not write it."""

CURRENT_PROTOCOL = "3"

_OUTDATED_PROTOCOLS = (None, "2")
"""Releases 0.1.0 to 0.3.0. They generate a chart's passwords again when they gain a shard."""


def is_outdated(annotations: Mapping[str, str]) -> bool:
    """Whether the replica that wrote a Lease with these annotations must not gain a shard."""
    return annotations.get(PROTOCOL) in _OUTDATED_PROTOCOLS
