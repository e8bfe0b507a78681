"""Checks, before the first write, that the cluster is still as the plan has shown it."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.session import Forecast, Session, forecast
from copyhold.manager.client.planner.planner import Planner
from copyhold.policy.plan.decision import Verb
from copyhold.policy.wording.lists import some

_LOSSES = (Verb.ADOPT, Verb.REMOVE, Verb.RELEASE, Verb.ORPHAN)
"""A parent creates and updates its targets whenever their sources change, so only these verbs need a new answer."""


@contextmanager
def before_writing() -> Iterator[None]:
    """Tell the user that a failed check has left everything as it was."""
    try:
        yield
    except Blocked as problem:
        problem.add_note("nothing was written: look at that change, and run the command again for a new plan")
        raise


async def check_forecast(session: Session, planner: Planner, parents: Sequence[Parent], shown: Forecast) -> None:
    """Plan again, and raise Blocked if a parent would now remove or adopt an object that the `shown` plan lacks."""
    current = await forecast(planner, parents, session.planner_for(parents))
    if added := sorted({key for key, *_ in _losses(current) - _losses(shown)}):
        raise Blocked(
            Reason.STALE, f"the change now also affects {some([str(key) for key in added])}, which the plan did not show"
        )


def _losses(planned: Forecast) -> set[tuple[Key, str, str]]:
    """What a plan removes or adopts, each as its key, its UID and the verb.

    Data counts too if it needs an order of the writes, or if the plan cannot show whether it stays.
    """
    losses = {(risk.key, "", str(risk.order and sorted(map(sorted, risk.order)))) for _, risk in planned.risks}
    losses |= {(key, "", "") for report in planned.unknown for key in report.data}
    for target in (target.outcome for report in planned.reports for target in report.targets):
        live = target.decision.item.live
        if live is not None and (target.verb in _LOSSES or target.recreates):
            losses.add((target.decision.key, live.uid, target.verb))
        if claims := target.claims:
            losses |= {(Key("", "PersistentVolumeClaim", claims.namespace, name), "", "") for name in claims.names}
    return losses
