"""Finds what the failed items want for their bindings, so that the access that they withdraw ends without an apply."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.parts import digest_of_item, listed_digests
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange, Record
from copyhold.manager.reconcile.plan.observe import observe_records
from copyhold.manager.reconcile.plan.unresolved import is_certainly_unwanted
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.reconcile.render.desired import Rendering
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.changes import with_change
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.plan.postponing.cordoned_namespaces import unless_cordoned
from copyhold.policy.plan.subjects import names_in
from copyhold.policy.render.items import has_rendered, may_belong_to
from copyhold.policy.ssa.payload import Desired


async def withheld_bindings(
    plan_ctx: PlanContext, inputs: Inputs, rendering: Rendering, items: Sequence[Item], request: PlanRequest
) -> list[Decision]:
    """The decisions that the bindings of failed items would get. They are not executed: they only show withdrawn access."""
    if not rendering.withheld:
        return []
    unresolved = (item.record for item in items if not item.known and is_binding(item.key))
    records = {record.key: record for record in unresolved if record is not None}
    if not records:
        return []

    own: dict[Key, list[Desired]] = {}
    replacing: dict[str, set[str]] = {}  # by the digest of an item: the people of the bindings that it does not have
    for target in (target for target in rendering.withheld if is_binding(target.key)):
        if target.key in records and may_belong_to(target.item, records[target.key], inputs.intent):
            own.setdefault(target.key, []).append(target)
        elif not has_rendered(target.item, inputs.records.get(target.key) if inputs.records else None):
            replacing.setdefault(digest_of_item(target.item), set()).update(names_in(target))

    ignoring_rivals = replace(rendering, failed_items=rendering.incomplete_items)
    known = {
        key: record
        for key, record in records.items()
        if key in own or is_certainly_unwanted(ignoring_rivals, inputs.intent, inputs.tenancy, record)
    }
    observed = await observe_records(plan_ctx, inputs.parent, inputs.actor, known, request)
    decisions = (
        _rendered(item, own[item.key]) if item.key in own else _dropped(item, known[item.key], replacing)
        for item in observed
        if item.known
    )
    return [unless_cordoned(decision, inputs.parent, inputs.tenancy) for decision in decisions]


def _rendered(item: Item, renderings: Sequence[Desired]) -> Decision:
    """The decision for a binding that a failed item still renders.

    A `policy.condition` is not evaluated, and counts as false. Only the people whom the parent has applied can then be removed.
    """
    desired = renderings[0]
    named = _union(map(names_in, renderings))
    return Decision(
        replace(item, desired=desired, named=named, condition=not desired.policy.condition), Verb.APPLY, Reason.INVALID
    )


def _dropped(item: Item, record: Record, replacing: Mapping[str, set[str]]) -> Decision:
    """A person stays until the binding exists that replaces this one."""
    named = _union(replacing.get(digest, ()) for digest in listed_digests(record.item) or replacing)
    return with_change(Decision(replace(item, named=named), Verb.REMOVE, Reason.INVALID), PendingChange(waves=True))


def _union(names: Iterable[Iterable[str]]) -> frozenset[str]:
    return frozenset[str]().union(*names)
