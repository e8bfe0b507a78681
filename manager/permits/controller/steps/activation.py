"""The steps that start the access of an approved permit, and keep it while the permit is Active."""

from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.manager.permits.controller.activate import StepOutcome, activate, examine, keep
from copyhold.manager.permits.controller.bound_roles import CHECK_RETRY_DELAY, check_roles
from copyhold.manager.permits.controller.revoke import revoke
from copyhold.manager.permits.controller.run import PermitRun
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.policy.permits.status.schedule import Due


async def start(run: PermitRun, found: Due, now: datetime) -> bool:
    """Activate the permit in two steps, so that its end is stored before the first target is written."""
    if not run.status.get("active"):
        outcome = await examine(run.ctx, run.state, run.permits, run.status, now)
        await run.write(outcome.status, outcome.step, at=now)
        return _schedule_next(run, outcome, found)

    outcome, result = await activate(run.ctx, run.state, run.permits, run.save_inventory)
    run.result.merge(result)
    if outcome.step is not None and outcome.step.type != Phase.ACTIVE:  # a permit has all of its targets, or none
        run.result.merge(await revoke(run.ctx, run.state, run.save_inventory))
    await run.write(outcome.status, outcome.step)
    return _schedule_next(run, outcome, found)


async def repair(run: PermitRun, found: Due, _: datetime) -> bool:
    """Repair drift, evaluate the conditions of skipped targets again, and record the growth of roles."""
    outcome, result = await keep(run.ctx, run.state, run.permits, run.save_inventory)
    run.result.merge(result)
    await run.write(outcome.status, outcome.step)

    change = await check_roles(run.ctx, run.state, run.status)
    if change is None:
        run.result.requeue_after(WHOLE, CHECK_RETRY_DELAY)
    elif change.status != run.status:
        await run.write(change.status, change.step)
    return _schedule_next(run, outcome, found)


def _schedule_next(run: PermitRun, outcome: StepOutcome, found: Due) -> bool:
    run.result.requeue_after(WHOLE, outcome.again)
    run.requeue_at(found.at)
    return outcome.step is not None
