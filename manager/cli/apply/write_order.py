"""Keeps the controller from deleting data between two writes of one command."""

import asyncio
from collections.abc import Sequence
from time import monotonic

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.reconcile_requests import Requests
from copyhold.manager.cli.apply.rules.progress import State, outcome_of
from copyhold.manager.cli.apply.session import Forecast, Session
from copyhold.manager.cli.apply.wait import FIRST_DELAY, LONGEST_DELAY
from copyhold.manager.cli.apply.writes import Write
from copyhold.manager.cli.plan.order_risks import cause, remedy
from copyhold.manager.client.overview.controller_health import check_can_start
from copyhold.manager.client.planner.plan_report import OrderRisk
from copyhold.policy.agenda.requests import gets_answers

WATCH_DELAY = 2.0
"""Seconds in which the controller's watches deliver a write, if no answer to a request shows that."""

MAX_WAIT = 60.0
"""Seconds in which the controller must report on a parent."""


def refuse_risks(risks: Sequence[tuple[Parent, OrderRisk]]) -> None:
    """Raise Blocked if there is a risk. The error has one line for each parent."""
    lines = {parent.uid: f"{parent} deletes {risk.key} {cause(risk)}: {remedy(parent, risk.order)}" for parent, risk in risks}
    if lines:
        problem = Blocked(Reason.PRUNE_BLOCKED, "nothing was written, because data could be deleted between two writes")
        for line in lines.values():
            problem.add_note(line)
        raise problem


def check_order(forecast: Forecast, objects: Sequence[Write]) -> None:
    """Raise Blocked unless an order of the writes is known to keep the data."""
    refuse_risks([(parent, risk) for parent, risk in forecast.risks if risk.order is None])
    edited = {write.key for write in objects if write.live}
    unknown = [report for report in forecast.unknown if report.parent.ref.key in edited]
    owners_of_data = [report.parent for report in unknown if report.data]
    if len(unknown) > 1 and owners_of_data:
        fault = f"{owners_of_data[0]} has data, and the plan cannot show whether it moves to another parent"
        raise Blocked(Reason.TENANTS_UNKNOWN, f"{fault}: apply one parent at a time, and start with one that receives data")


async def await_controller(session: Session, parents: Sequence[Parent], following: Key) -> None:
    """Wait until the controller knows the earlier writes, which include these parents. Raises Blocked."""
    started = monotonic()
    requests = Requests(session)
    answers = [await _await_parent(session, requests, parent, following, started + MAX_WAIT) for parent in parents]
    is_known = all(answers) if parents else await _confirms_its_inputs(session, following)
    if not is_known:
        await asyncio.sleep(started + WATCH_DELAY - monotonic())


async def _await_parent(session: Session, requests: Requests, parent: Parent, following: Key, deadline: float) -> bool:
    """Wait for the status of a parent, and return whether it answers a request. A large parent may answer too late."""
    delay = FIRST_DELAY
    while True:
        live = await session.read(parent)
        is_late = monotonic() >= deadline
        if live is not None and outcome_of(live).state is not State.UNOBSERVED:
            request = await requests.send(live)
            if request.is_answered(live) or not gets_answers(live) or is_late:
                return request.is_answered(live)
        elif is_late:
            fault = f"{following} is not applied, because no controller has reported on {parent}"
            command = f"kubectl get pods -n {session.planner.accounts.manager_namespace}"
            raise Blocked(Reason.WAITING, f"{fault}: check it with `{command}`")
        if delay == LONGEST_DELAY:
            await check_can_start(session.cluster)
        await asyncio.sleep(delay)
        delay = min(1.5 * delay, LONGEST_DELAY)


async def _confirms_its_inputs(session: Session, key: Key) -> bool:
    """Whether this is a parent that answers requests. It confirms the tenancy before it prunes, and before it answers."""
    kind = find(key.group, key.kind)
    if kind is None:
        return False
    live = await session.read(Parent(kind, {"metadata": {"name": key.name, "namespace": key.namespace}}))
    return live is not None and gets_answers(live)
