"""Reads the permits of a namespace to warn of those that grant the same access."""

import asyncio

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.session import Session
from copyhold.manager.client.permits.watch import watch_until
from copyhold.manager.permits.status import obstacle, phase_of
from copyhold.policy.permits.request.overlap import overlap_warnings
from copyhold.policy.permits.status.fields import GIVING

RENDER_SECONDS = 3.0
"""How long a request waits for the grants of the new permit, which are needed to compare it with other templates."""


async def warnings_about(connection: Session, permit: Manifest, *, stored: bool = True) -> list[str]:
    """The warnings, or a warning that the check failed. A permit that is not `stored` comes from a dry run."""
    try:
        others = await client.list_permits(connection, everywhere=False)
    except Problem as problem:
        return [f"could not check whether another permit grants the same access: {problem}"]
    granting = (each for each in others if phase_of(each) in GIVING and each["metadata"]["name"] != permit["spec"].get("extends"))
    if stored and not phase_of(permit) and any(granting):
        permit = await wait_until_rendered(connection, permit)
    return list(overlap_warnings(permit, others, connection.now()))


async def wait_until_rendered(connection: Session, permit: Manifest) -> Manifest:
    """The permit after its dry run, or unchanged if the controller takes longer than `RENDER_SECONDS`."""
    try:
        async with asyncio.timeout(RENDER_SECONDS):
            return await watch_until(connection, permit, lambda seen: phase_of(seen) != Phase.CREATED or bool(obstacle(seen)))
    except TimeoutError, Problem:  # the request has succeeded, and its template and parameters can still be compared
        return permit
