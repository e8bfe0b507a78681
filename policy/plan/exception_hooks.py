"""The points at which a parent or a permit takes part in an exception. `policy/permits/exceptions` has the two sides.

An *exception* is a permit that overrides fields of another parent's target for a time. An annotation on the object, the
permit's *record*, keeps the earlier values for its end. The planner imports no code of permits, so it calls these hooks.
"""

from collections.abc import Iterable
from datetime import datetime
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.traits import wired
from copyhold.policy.plan.apply_body import PreparedApply
from copyhold.policy.plan.decision import Decision, Item, Owner
from copyhold.policy.plan.ownership.ranking import ParentOf


class RecordPatch(NamedTuple):
    """A JSON patch of the records of permits. It may be sent only if a dry run of the patch `end` succeeds."""

    operations: list[Manifest]
    end: list[Manifest]  # the end of those permits with the new records; empty if it needs no check


class ExceptionHooks:
    """The defaults, for a kind without exceptions. `copyhold/_wiring.py` names the subclass of another kind."""

    def with_overrides(self, item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Item:
        """The item with the exceptions that concern the parent. Its object has other parents, which may be deleted."""
        return item

    def must_read(self, decision: Decision, owner: Owner) -> bool:
        """Whether an apply to an existing object needs `before_apply`."""
        return False

    def before_apply(self, writing: PreparedApply, owner: Owner, found: Manifest) -> PreparedApply:
        """The apply for this version of the object."""
        return writing

    def before_release(self, owner: Owner, found: Manifest) -> RecordPatch:
        """The patch that takes the parent out of the records of permits."""
        return RecordPatch([], [])

    def overridden_keys(self, before: Parent, after: Parent) -> Iterable[Key]:
        """The objects whose other parents must notice this change of the parent."""
        return ()


def with_overrides(item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Item:
    """The item with its exceptions. An object without other parents has none, and loads no code of permits."""
    if item.live is None or not item.live.others(parent.manager):
        return item
    return exception_hooks_of(parent).with_overrides(item, parent, parent_of, now)


def exception_hooks_of(parent: Parent | Owner) -> ExceptionHooks:
    """The hooks of a parent."""
    hooks: ExceptionHooks = wired("exception_hooks", parent.traits.variant)
    return hooks
