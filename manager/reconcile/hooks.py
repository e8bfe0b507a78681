"""The points at which an API group plugs into the standard reconciler."""

from collections.abc import Awaitable, Callable

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.report.status import report
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.step import Save

Prune = Callable[[ReconcileContext, ParentState, Save], Awaitable[Result]]
"""Prunes the targets of a deleted parent. The records that remain are retried."""


async def adopt_nothing(_ctx: ReconcileContext, _state: ParentState) -> None:
    """Adopt nothing: no other controller has managed these parents."""


@value_class
class Hooks:
    """The steps that an API group can replace. The defaults are those of TenantResource and GlobalTenantResource."""

    report: Callable[[StatusInput], Manifest] = report  # builds the status, with a Ready condition
    finalize: Prune = prune_all
    adopt: Callable[[ReconcileContext, ParentState], Awaitable[None]] = adopt_nothing  # records another controller's objects


NATIVE = Hooks()
