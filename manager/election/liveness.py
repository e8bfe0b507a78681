"""Tells from one list of Leases which replicas are running."""

from collections.abc import Iterable
from datetime import datetime, timedelta

from copyhold.apis.meta import Manifest
from copyhold.policy.election.leases import MEMBER_PREFIX, SHARD_PREFIX

SKEW = 30.0
"""Seconds by which the clocks of this machine and of the controller may differ."""


def alive(leases: Iterable[Manifest], now: datetime) -> list[str]:
    """The holders of Copyhold's Leases that were renewed within their duration plus `SKEW`."""
    found = set()
    for lease in leases:
        spec = lease.get("spec") or {}
        if not lease["metadata"]["name"].startswith((SHARD_PREFIX, MEMBER_PREFIX)) or not spec.get("holderIdentity"):
            continue
        renewed = spec.get("renewTime")
        bound = timedelta(seconds=(spec.get("leaseDurationSeconds") or 0) + SKEW)
        if renewed and now - datetime.fromisoformat(renewed) <= bound:
            found.add(spec["holderIdentity"])
    return sorted(found)
