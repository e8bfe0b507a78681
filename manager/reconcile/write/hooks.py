"""The points at which a kind of parent removes its targets in its own way."""

from copyhold.apis.traits import wired
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.removal_actions import release
from copyhold.policy.plan.decision import Decision, Owner


class WriteHooks:
    """The writes of all kinds but permits."""

    async def release(self, options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
        """The action for the verb Release."""
        return await release(options, owner, decision)

    async def after_stale(self, options: ExecuteOptions, owner: Owner, decision: Decision) -> Decision | None:
        """The decision to execute at once for a target that has changed since planning. With None, it is planned again."""
        return None


def write_hooks_of(owner: Owner) -> WriteHooks:
    """The hooks of a parent."""
    hooks: WriteHooks = wired("write_hooks", owner.traits.variant)
    return hooks
