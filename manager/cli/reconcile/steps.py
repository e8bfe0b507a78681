"""The steps of `copyhold reconcile`: check the parent, send the request, and report the answer."""

from copyhold.apis.problems import Gone, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.inputs import named_parent, open_session
from copyhold.manager.cli.apply.options import Options
from copyhold.manager.cli.apply.output import exit_code, say_next_step, show_outcome
from copyhold.manager.cli.apply.rules.progress import State, cordoned_outcome
from copyhold.manager.cli.apply.wait import reconcile
from copyhold.policy.agenda.requests import takes_requests
from copyhold.policy.overview.offers import check_takes_request


async def reconcile_parent(name: str, options: Options) -> int:
    """Request a reconcile of the named parent, and return the exit code."""
    async with open_session(options) as session:
        named = await named_parent(session, name, options)
        if not takes_requests(named):
            raise Invalid(Reason.INVALID, f"{named} takes no request to reconcile: name a TenantResource or GlobalTenantResource")
        parent = await session.read(named)
        if parent is None:
            raise Gone(f"{named} does not exist: check the name with `kubectl get {named.kind.crd_name} -A`")
        check_takes_request(parent)

        (outcome,) = await reconcile(session, [parent], options.timeout, show_outcome)
        if parent.is_paused and outcome.state not in (State.UNOBSERVED, State.DELETED):
            outcome = cordoned_outcome(await session.read(parent) or parent)
        goal = State.DELETED if parent.deleting else State.READY
        show_outcome(parent, outcome)
        if outcome.state not in (goal, State.DELETED):
            say_next_step(parent, outcome, session.planner.accounts.manager_namespace, must_repeat=False)
        return exit_code([outcome], goal)
