"""Counts the targets of a Tenant's TenantResources. Those of other replicas count as their status last showed them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from copyhold.apis.copyhold.tenantresource import KIND as TENANT_RESOURCE
from copyhold.manager.controller.cache import Cache
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.postponing.target_limit import count_admitted, new_targets, within_limit

if TYPE_CHECKING:  # `copyhold rbac` needs no reconciler
    from copyhold.manager.reconcile.state.parent_state import ParentState


@dataclass(slots=True)
class TargetLimit:
    """The limit for all Tenants."""

    cache: Cache
    states: Mapping[str, ParentState]
    most: int
    _reserved: dict[str, int] = field(default_factory=dict)  # the targets of each running reconcile, with the unrecorded ones

    def apply(self, plan: Plan) -> Plan:
        """The plan within the limit. Its new targets count from now on."""
        parent = self.cache.parents.get(plan.owner.parent)
        if parent is None or parent.kind is not TENANT_RESOURCE or not (wanted := len(new_targets(plan))):
            return plan

        tenant = self.cache.tenancy.owner.get(parent.namespace, "")
        sizes = self.cache.sizes_in(tenant)
        room = self.most - sum(map(self._at_most, sizes, sizes.values(), strict=True))
        if room < wanted:
            room = max(self.most - sum(map(self._count, sizes, sizes.values(), strict=True)), 0)
        self._reserved[parent.uid] = self._count(parent.uid) + min(wanted, room)
        return within_limit(plan, room, tenant, self.most)

    def release(self, uid: str) -> None:
        """A reconcile has ended, so its records are complete."""
        self._reserved.pop(uid, None)

    def _at_most(self, uid: str, stored: int) -> int:
        """A faster estimate of `_count`, which is never too low."""
        state = self.states.get(uid)
        return stored if state is None else len(state.records) + self._reserved.get(uid, 0)

    def _count(self, uid: str, stored: int = 0) -> int:
        state = self.states.get(uid)
        return stored if state is None else max(count_admitted(state.records), self._reserved.get(uid, 0))
