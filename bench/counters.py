"""Parses Prometheus metrics, and the byte counts of sockets that `ss` prints."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping

READS = ("GET", "LIST")

Sockets = Mapping[str, tuple[int, int]]
"""The sent and the received bytes of each connection, by its local address."""


def series(metrics: str, name: str) -> Iterator[tuple[dict[str, str], float]]:
    """The labels and the value of each series of one metric."""
    for labels, value in re.findall(rf"^{name}(?:\{{(.*)\}})? (\S+)$", metrics, re.MULTILINE):
        yield dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value)


def requests(metrics: str) -> Counter[tuple[str, str]]:
    """The API server's requests, by "read" or "write" and by resource. A dry run and a review store nothing, and are reads.

    Watches, Leases and paths without a resource are left out, because their number depends on the time and not on the work.
    """
    found: Counter[tuple[str, str]] = Counter()
    for labels, value in series(metrics, "apiserver_request_total"):
        resource = labels["resource"]
        if labels["verb"] != "WATCH" and resource not in ("", "leases"):
            reads = labels["verb"] in READS or labels["dry_run"] or resource.endswith("reviews")
            found["read" if reads else "write", f"{resource}/{labels['subresource']}".rstrip("/")] += int(value)
    return found


def sockets(listing: str, pid: int) -> Sockets:
    """The connections of one process in the output of `ss -HOtinp`. It omits a counter that is zero."""
    found = {}
    for line in listing.splitlines():
        if f",pid={pid}," in line:
            counts = {name: int(count) for name, count in re.findall(r"\bbytes_(\w+):(\d+)", line)}
            found[line.split()[3]] = counts.get("sent", 0) - counts.get("retrans", 0), counts.get("received", 0)
    return found


def transferred(before: Sockets, after: Sockets) -> tuple[int, int]:
    """The bytes that were sent and received in between. A connection that was closed meanwhile is not counted."""
    sent, received = (sum(counts[side] - before.get(key, (0, 0))[side] for key, counts in after.items()) for side in (0, 1))
    return sent, received
