"""The points at which an API group can customize the standard reconciler."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from apis.meta import Manifest
from manager.reconcile.apply import Save, prune_all
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.state import ParentState
from manager.reconcile.status import StatusInput, report


async def nothing(_ctx: ReconcileContext, _state: ParentState) -> None:
    """Adopt nothing: no other controller has managed these parents."""


@dataclass(frozen=True, slots=True)
class Hooks:
    """The defaults are those of TenantResource and GlobalTenantResource."""

    report: Callable[[StatusInput], Manifest] = report  # builds the status, with a Ready condition
    finalize: Callable[[ReconcileContext, ParentState, Save], Awaitable[Result]] = prune_all  # remaining records are retried
    adopt: Callable[[ReconcileContext, ParentState], Awaitable[None]] = nothing  # records another controller's objects


NATIVE = Hooks()
