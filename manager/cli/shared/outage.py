"""Says that the controller is down, before the other output of a command that needs it."""

from __future__ import annotations

import time
from datetime import UTC, datetime
from typing import TYPE_CHECKING

import click

from copyhold.apis.problems import Problem, Unavailable

if TYPE_CHECKING:
    from collections.abc import Callable

    from copyhold.manager.kube.clock import ServerTime
    from copyhold.manager.kube.interfaces import ClusterReader

_REPORTED = f"{__name__}.reported"
_EFFECT = "nothing is applied or revoked until it runs"


def server_time() -> ServerTime:
    """A clock for `connect`. With a wrong local clock, current Leases would look expired."""
    from copyhold.manager.kube.clock import ServerTime

    return ServerTime(lambda: datetime.now(UTC), time.monotonic)


async def warn_of_outage(reader: ClusterReader, now: Callable[[], datetime]) -> None:
    """Print a warning if the controller is known to be down. The command continues, because the controller may be starting."""
    from copyhold.manager.cli.shared.terminal import say
    from copyhold.manager.client.overview.controller_health import Health, read_health

    try:
        controller = await read_health(reader, now(), count_replicas=False)
        if controller.health is Health.DOWN:  # the responses have set the clock
            controller = await read_health(reader, now(), count_replicas=False)
    except Problem:  # the health is unknown, and the command's own requests report a fault of the connection
        return
    # Missing settings alone prove nothing: a controller with custom roles may be unable to publish them.
    if controller.health is Health.DOWN and (controller.version or controller.obstacle):
        say(f"copyhold: warning: the controller is down ({controller.detail}): {_EFFECT}: {controller.remedy}")
        _meta()[_REPORTED] = True


def error_lines(problem: Problem) -> list[str]:
    """The text of an error. If Copyhold's own webhook has failed, the controller comes first."""
    from copyhold.apis.meta import GROUP

    call = problem.failed_call if isinstance(problem, Unavailable) else None
    if call is None or not call.webhook.endswith(f".{GROUP}"):
        return [str(problem)]
    refused = str(problem).replace(call.text, "the API server refuses the request while the controller is down")
    if _meta().get(_REPORTED):
        return [refused]
    remedy = "try again in a minute, and then ask an administrator to run `copyhold status`"
    if call.has_no_endpoints:
        return [f"the controller is down (its webhook has no ready Pod): {_EFFECT}: {remedy}", refused]
    return [f"the API server cannot reach the controller, which may be down or behind a firewall: {remedy}", str(problem)]


def _meta() -> dict[str, object]:
    context = click.get_current_context(silent=True)
    return context.meta if context else {}
