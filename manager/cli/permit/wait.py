"""Waits for the outcome of a permit. It shows a live view on a terminal, and otherwise prints one line per change."""

from collections.abc import Iterator, Mapping
from datetime import datetime

import click
from rich.console import Console, Group, RenderableType
from rich.live import Live
from rich.text import Text

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.manager.cli.permit.describe import StyledLine, facts
from copyhold.manager.cli.permit.options import DONE, FAILED, OVER
from copyhold.manager.client.overview.controller_health import check_can_start
from copyhold.manager.client.permits.session import Session
from copyhold.manager.client.permits.terms import approvers
from copyhold.manager.client.permits.trail import describe_transition
from copyhold.manager.client.permits.watch import watch_until
from copyhold.manager.common.frontends import plain
from copyhold.manager.permits.status import count_approvals, obstacle, phase_of, place_of, status_of

ENDS: Mapping[str, int] = {Phase.ACTIVE: DONE, Phase.FAILED: FAILED, Phase.DENIED: OVER, Phase.EXPIRED: OVER}
"""The phases in which the wait is over, and the exit code of each."""

REFRESH = 2.0
"""Redraws per second, which keep the remaining time current."""


async def wait_for_decision(connection: Session, permit: Manifest) -> int:
    """Show the permit's progress until it is decided, and return the exit code. Raises Gone and Forbidden."""
    if not _is_decided(permit):
        await check_can_start(connection.cluster)
    console = Console(highlight=False)
    if console.is_terminal:
        with Live(get_renderable=lambda: board(permit, connection.now()), console=console, refresh_per_second=REFRESH):

            def draw(seen: Manifest) -> None:
                nonlocal permit
                permit = seen

            permit = await watch_until(connection, permit, _is_decided, draw)
    else:
        permit = await watch_until(connection, permit, _is_decided, _ChangePrinter())
    if phase_of(permit) in ENDS:
        return ENDS[phase_of(permit)]
    start = (status_of(permit).get("request") or {}).get("startTime")
    click.echo(plain(f"ResourcePermit {place_of(permit)}: Approved; it continues {permit['spec']['extends']} from {start}"))
    return DONE


def _is_decided(permit: Manifest) -> bool:
    """A follow-up permit may start hours after its approval, and the permit that it extends grants access until then."""
    return phase_of(permit) in ENDS or (phase_of(permit) == Phase.APPROVED and bool(permit["spec"].get("extends")))


# Output.


class _ChangePrinter:
    """Prints the lines that the previous version did not have."""

    def __init__(self) -> None:
        self._printed: set[str] = set()

    def __call__(self, permit: Manifest) -> None:
        lines = dict.fromkeys(line.text for line in story(permit))
        for text in lines:
            if text not in self._printed:
                click.echo(plain(text))
        self._printed = set(lines)  # a permit can wait for the same thing a second time


def story(permit: Manifest) -> Iterator[StyledLine]:
    """One line for each transition of a permit, and one for its current wait."""
    for one in status_of(permit).get("transitions") or ():
        yield StyledLine(describe_transition(one), "bold red" if one.get("type") == Phase.FAILED else "")
    waits = waiting_for(permit)
    if waits:
        yield StyledLine(waits, "yellow")


def waiting_for(permit: Manifest) -> str:
    """Describe the obstacle, the reviewers or the start time that the permit is waiting for. Otherwise return ""."""
    status = status_of(permit)
    request = status.get("request") or {}
    match phase_of(permit):
        case phase if phase not in ENDS and obstacle(permit):
            return f"not ready: {obstacle(permit)}"
        case Phase.REQUESTED | Phase.PENDING:
            return f"waiting for reviewers: {count_approvals(permit)} approvals, by {approvers(request.get('approvals') or {})}"
        case Phase.APPROVED if request.get("startTime"):
            return f"waiting for the start at {request['startTime']}"
        case _:
            return ""


def board(permit: Manifest, now: datetime) -> RenderableType:
    """The live view, with the permit's summary and its transitions."""
    lines = [StyledLine(f"ResourcePermit {place_of(permit)}", "bold"), *facts(permit, now), *story(permit)]
    return Group(*(Text(plain(line.text), style=line.style) for line in lines))
