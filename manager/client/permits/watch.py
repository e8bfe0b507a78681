"""Watches one permit until it reaches a state."""

from collections.abc import Callable

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.session import Session
from copyhold.manager.kube.first_version import first_version
from copyhold.manager.permits.status import phase_of, place_of


async def watch_until(
    connection: Session, permit: Manifest, done: Callable[[Manifest], bool], seen: Callable[[Manifest], None] = lambda _: None
) -> Manifest:
    """The first version of the permit for which `done` is true. Raises Gone if it is deleted before, and Forbidden."""

    def check(version: Manifest) -> bool:
        if not phase_of(version):  # a permit that was deleted while the watch was down has no status
            return False
        seen(version)
        return done(version)

    found = await first_version(connection.cluster, await client.resource(connection), permit, check, connection.on_retry)
    if found is None:
        why = "it was deleted before its outcome could be read"
        remedy = f"see `kubectl events --for resourcepermit/{permit['metadata']['name']}`"
        raise Gone(f"ResourcePermit {place_of(permit)} no longer exists: {why}: {remedy}")
    return found
