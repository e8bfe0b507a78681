"""Verifies and describes the entries of a permit's audit trail."""

from collections.abc import Mapping, Sequence

from copyhold.apis.meta import Manifest
from copyhold.manager.client.permits.export import keys_in, keys_place, read_public_keys
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.permits.signing.verify import Finding, FindingPart, check
from copyhold.manager.permits.status import status_of, who


async def cluster_keys(reader: ClusterReader, keys_namespace: str) -> Mapping[str, bytes]:
    """The cluster's public keys by ID. Raises a Problem if they cannot be read."""
    return keys_in([await read_public_keys(reader, keys_namespace)], keys_place(keys_namespace))


def check_entries(permit: Manifest, public: Mapping[str, bytes], *, known: str = "") -> tuple[list[Finding], dict[int, str]]:
    """The verification errors, and `ok`, `BROKEN` or `-` for each entry of the audit trail. Pure."""
    # An error in the audit trail comes first, because the other checks depend on the trail.
    findings = sorted(check(permit, public, known=known), key=lambda each: each.part != FindingPart.TRAIL)
    broken = next((each.index for each in findings if each.part == FindingPart.TRAIL), None)
    count = len(transitions_of(permit))
    words = {index: "ok" if broken is None or index < broken else "BROKEN" if index == broken else "-" for index in range(count)}
    return findings, words


def transitions_of(permit: Manifest) -> Sequence[Manifest]:
    """The entries of the audit trail. An archive file may have any value in their place."""
    found = status_of(permit).get("transitions")
    return found if isinstance(found, list) else ()


def describe_transition(transition: object) -> str:
    """Format a transition as one line. It may be any value, because it can come from an archive file."""
    if not isinstance(transition, dict):
        return "no transition"
    message = f": {transition['message']}" if transition.get("message") else ""
    by = who(transition["actor"] if isinstance(transition.get("actor"), dict) else None)
    return f"{transition.get('timestamp', '')} {transition.get('type', '')} by {by}: {transition.get('reason', '')}{message}"
