"""The points at which an API group or a feature plugs into the standard reconciler."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Protocol

from apis.meta import Manifest
from manager.reconcile.apply import Save
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.planner import Proposal
from manager.reconcile.prune import prune_all
from manager.reconcile.sources import Reads
from manager.reconcile.state import ParentState
from manager.reconcile.status import StatusInput, report
from policy.plan.decide import Decision
from policy.plan.order import Plan

Prune = Callable[[ReconcileContext, ParentState, Save], Awaitable[Result]]
"""Prunes the targets of a deleted parent. The records that remain are retried."""


async def nothing(_ctx: ReconcileContext, _state: ParentState) -> None:
    """Adopt nothing: no other controller has managed these parents."""


@dataclass(frozen=True, slots=True)
class Hooks:
    """The steps that an API group can replace. The defaults are those of TenantResource and GlobalTenantResource."""

    report: Callable[[StatusInput], Manifest] = report  # builds the status, with a Ready condition
    finalize: Prune = prune_all
    adopt: Callable[[ReconcileContext, ParentState], Awaitable[None]] = nothing  # records another controller's objects


NATIVE = Hooks()


class Strategy(Protocol):
    """Decides when a change reaches each unit."""

    reads: Reads  # the sources that all plans must be made from

    async def admits(self, proposal: Proposal) -> bool:
        """After "decide": whether the plan may be used. If not, all units are selected again."""

    def accept(self, proposal: Proposal, units: frozenset[str] | None) -> None:
        """Update the strategy with the plan of these units, or of all units if None."""

    def postpones(self, decision: Decision) -> bool:
        """Whether a decision must wait. The removal rule calls this."""

    def withhold(self, plan: Plan) -> Plan:
        """Before "apply": the plan without the postponed writes."""
