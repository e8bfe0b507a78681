"""Reads PermitRecords, which keep the permits of deleted namespaces."""

from collections.abc import Iterable, Sequence

from copyhold.apis.copyhold.permitrecord import KIND, NAMESPACE_LABEL
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone
from copyhold.apis.reasons import Reason
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.session import Session
from copyhold.manager.permits.status import place_of

FORBIDDEN = (
    "The permits of deleted namespaces are missing, because you may not list PermitRecords. "
    "Ask for a ClusterRoleBinding to copyhold-auditor."
)
NOT_INSTALLED = (
    "The permits of deleted namespaces are missing, because the cluster has no CRD for PermitRecords. "
    "Ask an administrator to upgrade Copyhold and its CRDs."
)


def unwrapped(one: Manifest) -> Manifest:
    """The permit in a record. Any other object is returned unchanged."""
    return one["permit"] if one.get("kind") == KIND.kind and isinstance(one.get("permit"), dict) else one


def with_records(permits: Sequence[Manifest], records: Iterable[Manifest]) -> list[Manifest]:
    """The permits, and the records of other permits. A permit exists beside its record until its namespace is deleted."""
    live = {each["metadata"]["uid"] for each in permits}
    return [*permits, *(each for each in records if unwrapped(each)["metadata"]["uid"] not in live)]


def gap_of(problem: Blocked | Gone) -> str:
    """Why the records are missing. Raises any other problem."""
    if isinstance(problem, Gone) or problem.reason == Reason.KIND_UNKNOWN:
        return NOT_INSTALLED
    if isinstance(problem, Forbidden) and not problem.unauthenticated:
        return FORBIDDEN
    raise problem


async def recorded_permits(connection: Session, namespace: str = "") -> tuple[list[Manifest], str]:
    """The permits in the records of one or all namespaces, and why they are missing.

    Call it after reading the live permits, so that a permit is not lost if it is deleted in between.
    """
    try:
        kind = await client.resource(connection, KIND)
        listing = await connection.cluster.list(kind, labels=namespace and f"{NAMESPACE_LABEL}={namespace}")
    except (Blocked, Gone) as problem:
        return [], gap_of(problem)
    return [each["permit"] for each in listing.items], ""


async def all_permits(connection: Session, *, everywhere: bool) -> tuple[list[Manifest], str]:
    """Like `client.list_permits`, with the recorded permits, and why those are missing."""
    permits = await client.list_permits(connection, everywhere=everywhere)
    recorded, gap = await recorded_permits(connection, "" if everywhere else connection.namespace)
    return with_records(permits, recorded), gap


def newest(permits: Iterable[Manifest], place: str) -> Manifest | None:
    """The last permit with this namespace and name. A namespace can be deleted several times."""
    named = (each for each in permits if place_of(each) == place)
    return max(named, key=lambda each: each["metadata"]["creationTimestamp"], default=None)


async def fetch(connection: Session, name: str) -> Manifest:
    """The permit of that name, or else its record. Raises Gone."""
    try:
        return await client.fetch(connection, name)
    except Gone as gone:
        recorded, gap = await recorded_permits(connection, connection.namespace)
        if found := newest(recorded, f"{connection.namespace}/{name}"):
            return found
        raise (gone.reworded(f"{gone}. {gap}") if gap else gone) from None
