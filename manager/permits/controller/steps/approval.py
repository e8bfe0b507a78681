"""The step of a permit that waits for its review or its start."""

import asyncio
from datetime import datetime

from copyhold.manager.permits.controller.activate import offered_spec
from copyhold.manager.permits.controller.run import PermitRun
from copyhold.manager.permits.controller.steps.end import expire
from copyhold.policy.permits.approval.template_edits import is_edited
from copyhold.policy.permits.approval.waiting import while_waiting
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.schedule import Action, Due


async def await_review_or_start(run: PermitRun, found: Due, now: datetime) -> bool:
    """Wait for the review or the start, and report whether the template still allows it. An edit ends a request."""
    present = await offered_spec(run.ctx, run.state.parent, run.permits)
    if found.action is Action.AWAIT_REVIEW and is_edited(run.status, present):
        return await expire(run, Due(Action.EXPIRE, None, TransitionReason.TEMPLATE_CHANGED), now)

    # The conditions are CEL written by a tenant and may be slow, so they run in a thread.
    status = await asyncio.to_thread(while_waiting, run.permit | {"status": run.status}, present, now)
    await run.write(status)
    run.requeue_at(found.at)
    return False
