"""Chooses the hooks of each kind of parent, for the controller, the commands and the library alike.

Each class is imported at its first use, so a program loads only the code of the kinds that it meets.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from copyhold.apis.traits import Variant

if TYPE_CHECKING:
    from copyhold.manager.reconcile.plan.hooks import ReadHooks
    from copyhold.manager.reconcile.write.hooks import WriteHooks
    from copyhold.policy.plan.exception_hooks import ExceptionHooks
    from copyhold.policy.plan.hooks import PlanHooks


def plan_hooks(variant: Variant) -> PlanHooks:
    """The rules for one target."""
    match variant:
        case Variant.RESOURCE:
            from copyhold.policy.plan.hooks import PlanHooks

            return PlanHooks()
        case Variant.SUCCESSOR:
            from copyhold.policy.capsule.plan_hooks import HandOverHooks

            return HandOverHooks()
        case Variant.PERMIT:
            from copyhold.policy.permits.plan_hooks import PermitHooks

            return PermitHooks()
        case Variant.LIBRARY_OWNER:
            from copyhold.policy.library_hooks import LibraryHooks

            return LibraryHooks()
        case Variant.INSTANCE:
            from copyhold.policy.stakater.plan_hooks import InstanceHooks

            return InstanceHooks()


def exception_hooks(variant: Variant) -> ExceptionHooks:
    """The part that a parent has in an exception."""
    match variant:
        case Variant.RESOURCE | Variant.SUCCESSOR:
            from copyhold.policy.permits.exceptions.parent import ParentSide

            return ParentSide()
        case Variant.PERMIT:
            from copyhold.policy.permits.exceptions.permit import PermitSide

            return PermitSide()
        case Variant.LIBRARY_OWNER | Variant.INSTANCE:
            from copyhold.policy.plan.exception_hooks import ExceptionHooks

            return ExceptionHooks()


def read_hooks(variant: Variant) -> ReadHooks:
    """The further reads before a decision."""
    match variant:
        case Variant.RESOURCE | Variant.LIBRARY_OWNER:
            from copyhold.manager.reconcile.plan.hooks import ReadHooks

            return ReadHooks()
        case Variant.SUCCESSOR:
            from copyhold.manager.hand_over import HandOverReads

            return HandOverReads()
        case Variant.PERMIT:
            from copyhold.manager.permits.targets.hooks import PermitReads

            return PermitReads()
        case Variant.INSTANCE:
            from copyhold.manager.stakater.read_hooks import InstanceReads

            return InstanceReads()


def write_hooks(variant: Variant) -> WriteHooks:
    """The requests that remove a target."""
    match variant:
        case Variant.RESOURCE | Variant.SUCCESSOR | Variant.LIBRARY_OWNER | Variant.INSTANCE:
            from copyhold.manager.reconcile.write.hooks import WriteHooks

            return WriteHooks()
        case Variant.PERMIT:
            from copyhold.manager.permits.targets.hooks import PermitWrites

            return PermitWrites()
