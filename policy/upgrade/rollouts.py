"""Continues a rollout of release 0.2.0, which stored neither `declared`, `unhealthy` nor `halt`."""

from copyhold.apis.meta import Manifest

_Units = frozenset[str]


def current_rollout(stored: Manifest) -> Manifest:
    """`status.rollout` with the timers of the current wave. That release counted the timeout from the apply."""
    is_awaited = stored.get("appliedAt") and not stored.get("healthySince")
    if stored.get("declared") or not is_awaited:
        return stored
    return stored | {"unhealthy": [{"since": stored["appliedAt"], "units": stored.get("current")}]}


def is_fixed_without_halt(failed: _Units, pending: _Units, *, outdated: _Units, retried: _Units, replaced: _Units) -> bool:
    """Whether a revision fixes a halt that does not say what had failed. `retried` has only the units that still fail.

    A refused target looks changed after any edit, so it proves no fix.
    """
    if not pending:  # the failed change cannot spread
        return not failed.isdisjoint(retried)
    is_reverted = pending.isdisjoint(outdated)
    return is_reverted or not failed.isdisjoint(replaced)
