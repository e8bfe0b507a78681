"""Applies the decision table to the observed targets of a parent."""

from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import CALLER, Identity
from copyhold.apis.kind import Parent
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.manager.common.pacing import paced
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.policy.account import Accounts
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.plan.deletion import blocked_by
from copyhold.policy.plan.for_each.requested_namespaces import outside_foreign_namespaces
from copyhold.policy.plan.order import Plan, in_apply_order
from copyhold.policy.plan.postponing.cordoned_namespaces import unless_cordoned
from copyhold.policy.plan.postponing.finished_jobs import unless_cleaned_up
from copyhold.policy.plan.postponing.restore import await_restore, origin_title
from copyhold.policy.read.denials import rbac_argument
from copyhold.policy.write.binding_denials import literal_roles


async def decide_all(
    plan_ctx: PlanContext, parent: Parent, owner: Owner, items: list[Item], now: datetime
) -> tuple[Plan, float | None]:
    """Decide each target, and order the decisions. Also returns the seconds until the first wait for a restore ends."""
    tenancy = plan_ctx.tenancy
    endings = plan_ctx.index.ending

    # The table decides. A Job that was cleaned up and a cordoned namespace can then overrule it.
    decided = []
    async for item in paced(items):
        decision = decide(item, owner)
        decision = unless_cleaned_up(decision, endings, tenancy.namespaces)
        decided.append(unless_cordoned(decision, parent, tenancy))

    # These rules need all decisions. The first lets a target wait while a backup may still restore it.
    decided, wait = await_restore(decided, parent, tenancy.namespaces, now)
    ordered = in_apply_order(outside_foreign_namespaces(decided), temporary=owner.temporary)

    owner = replace(owner, argument=rbac_argument(parent, plan_ctx.rbac_options))  # for the remedy of an RBAC denial
    return Plan(owner, ordered), wait


def owner_of(parent: Parent, identity: Identity | None, accounts: Accounts | None = None) -> Owner:
    """Collect the facts about a parent that its decisions need, when it impersonates this ServiceAccount.

    Without an identity, or with `CALLER`, it impersonates none.
    """
    account = f"{identity.namespace}/{identity.name}" if identity and identity != CALLER else ""
    return Owner(
        parent.manager,
        parent.uid,
        account,
        parent.traits.temporary,
        finalizer=parent.kind.target_finalizer,
        title=origin_title(parent),
        controller_namespace=accounts.manager_namespace if accounts else "",
        blocks=blocked_by(parent) if parent.deleting else frozenset(),
        native=parent.traits.native_status,
        local=parent.is_local,
        stalled_at_upgrade=keeps(parent.object, OldBehaviour.STRICT_WAITS),
        argument=parent.argument,
        literal_roles=literal_roles(parent),
    )
