"""Finds what the failed items want for their bindings, so that the access that they withdraw ends without an apply.

An item of `forEach` gets all of its targets or none. Suppose that an edit of an item removes Alice from its RoleBinding, and
breaks another of its targets. The new RoleBinding is then *withheld*, but Alice must still lose her access. The decisions from
here say whom each recorded binding may keep.
"""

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
from copyhold.manager.reconcile.render.rendering import Rendering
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

    still_rendered, replacing = _sort_withheld(rendering, records, inputs)

    # A binding that is no longer rendered counts as dropped only if its item was rendered completely. An item counts as
    # complete if its only fault is that another item has one of its targets.
    ignoring_rivals = replace(rendering, failed_items=rendering.incomplete_items)
    known = {
        key: record
        for key, record in records.items()
        if key in still_rendered or is_certainly_unwanted(ignoring_rivals, inputs.intent, inputs.tenancy, record)
    }

    decisions = []
    for item in await observe_records(plan_ctx, inputs.parent, inputs.actor, known, request):
        if not item.known:  # it could not be read
            continue
        if item.key in still_rendered:
            decision = _decide_rendered(item, still_rendered[item.key])
        else:
            decision = _decide_dropped(item, known[item.key], replacing)
        decisions.append(unless_cordoned(decision, inputs.parent, inputs.tenancy))
    return decisions


def _sort_withheld(
    rendering: Rendering, records: Mapping[Key, Record], inputs: Inputs
) -> tuple[dict[Key, list[Desired]], dict[str, set[str]]]:
    """Divide the withheld bindings into those that are recorded for their item, and those that are new to their item.

    The first result has the renderings of each recorded binding. The second has the people that the new bindings name, by the
    digest of their item.
    """
    still_rendered: dict[Key, list[Desired]] = {}
    replacing: dict[str, set[str]] = {}
    for target in rendering.withheld:
        if not is_binding(target.key):
            continue
        if target.key in records and may_belong_to(target.item, records[target.key], inputs.intent):
            still_rendered.setdefault(target.key, []).append(target)
        elif not has_rendered(target.item, inputs.records.get(target.key) if inputs.records else None):
            replacing.setdefault(digest_of_item(target.item), set()).update(names_in(target))
    return still_rendered, replacing


def _decide_rendered(item: Item, renderings: Sequence[Desired]) -> Decision:
    """The decision for a binding that a failed item still renders.

    A `policy.condition` is not evaluated, and counts as false. Only the people whom the parent has applied can then be removed.
    """
    desired = renderings[0]
    named = _union(map(names_in, renderings))
    item = replace(item, desired=desired, named=named, condition=not desired.policy.condition)
    return Decision(item, Verb.APPLY, Reason.INVALID)


def _decide_dropped(item: Item, record: Record, replacing: Mapping[str, set[str]]) -> Decision:
    """The decision for a binding that its failed item no longer renders.

    A person whom a new binding of that item names stays until the new binding exists.
    """
    # The record of a target of very many items does not list them. Any of the failed items may then be one of them.
    digests = listed_digests(record.item) or replacing.keys()
    named = _union(replacing.get(digest, ()) for digest in digests)
    return with_change(Decision(replace(item, named=named), Verb.REMOVE, Reason.INVALID), PendingChange(waves=True))


def _union(names: Iterable[Iterable[str]]) -> frozenset[str]:
    return frozenset[str]().union(*names)
