"""Finds the records whose group has changed to `deletion: Orphan`, before anything can be pruned."""

from collections.abc import Mapping
from datetime import datetime

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import paced
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.render.sample import sample
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.prune.orphaning import KEPT_AFTER_ERROR, KEPT_AS_AMBIGUOUS, guess, orphan_groups
from copyhold.policy.render.mentions import Mention, Mentions
from copyhold.policy.render.producers.departure import departures


async def match_orphans(
    plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], now: datetime
) -> tuple[dict[Key, Record], dict[Key, str]]:
    """The changed records, and a message for each one that cannot be matched.

    It renders nothing if the status shows that the records were matched to these groups already.
    """
    if parent.traits.in_controller and orphan_groups(parent) in ("", parent.status.get("orphanGroups")):
        return {}, {}

    removable = [key for key, record in records.items() if _is_removable(record)]
    try:
        intent = parent.intent()
    except Invalid as problem:
        return {}, dict.fromkeys(removable, KEPT_AFTER_ERROR.format(cause=problem))

    orphaning = [group for group in intent.groups if group.policy.deletion is Deletion.ORPHAN]
    others = [group for group in intent.groups if group.policy.deletion is Deletion.REMOVE]
    in_orphaning = list(map(Mentions, orphaning))
    in_others = list(map(Mentions, others))

    keys = {key async for key in paced(removable) if _is_mentioned(key, in_orphaning)}
    by_orphan_groups = await sample(plan_ctx, parent, intent, orphaning, keys, now)
    by_remove_groups = await sample(plan_ctx, parent, intent, others, keys - by_orphan_groups.desired.keys(), now)

    matched = list(by_orphan_groups.desired)
    unmatched = {}
    has_left = departures(intent, plan_ctx.tenancy, plan_ctx.reserved)
    async for key in paced(keys.difference(by_orphan_groups.desired, by_remove_groups.desired)):
        left = has_left(records[key])
        may_be_removed = left or key in by_remove_groups.unknown
        remove_mention = max((mentions(key) if may_be_removed else Mention.NONE for mentions in in_others), default=None)
        orphan_mention = max(mentions(key) for mentions in in_orphaning)
        deletion = guess(orphan_mention, remove_mention, failed=key in by_orphan_groups.unknown, left=left)
        if deletion is None:
            failure = by_orphan_groups.unknown.get(key) or by_remove_groups.unknown.get(key)
            unmatched[key] = KEPT_AS_AMBIGUOUS.format(cause=failure or "a group with deletion: Remove names it too")
        elif deletion is Deletion.ORPHAN and orphan_mention is Mention.POSSIBLE and is_binding(key):
            # A wrong guess would keep access.
            unmatched[key] = KEPT_AFTER_ERROR.format(cause=by_orphan_groups.unknown[key])
        elif deletion is Deletion.ORPHAN:
            matched.append(key)
    return {key: records[key].orphaning() for key in matched}, unmatched


def _is_removable(record: Record) -> bool:
    return record.policy.deletion is Deletion.REMOVE and bool(record.uid or record.pending)


def _is_mentioned(key: Key, groups: list[Mentions]) -> bool:
    return any(mentions(key) for mentions in groups)
