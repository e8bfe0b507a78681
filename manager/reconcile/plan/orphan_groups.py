"""Finds the records whose group has changed to `deletion: Orphan`, before anything can be pruned.

A user may set `deletion: Orphan` on a group and delete the parent at once. The records then still say `Remove`, and the targets
would be deleted. So the groups are rendered to find their targets. Where that gives no answer, it counts how clearly a group's
text *mentions* a target's kind and name.
"""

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
    """Return the records that change to Orphan, and a message for each target that is kept because its group is unclear.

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
    removing = [group for group in intent.groups if group.policy.deletion is Deletion.REMOVE]
    orphan_mentions = list(map(Mentions, orphaning))
    remove_mentions = list(map(Mentions, removing))

    # Render the targets that a group with Orphan may have: first with these groups, and the rest with the other groups.
    keys = {key async for key in paced(removable) if _is_mentioned(key, orphan_mentions)}
    by_orphan_groups = await sample(plan_ctx, parent, intent, orphaning, keys, now)
    by_remove_groups = await sample(plan_ctx, parent, intent, removing, keys - by_orphan_groups.desired.keys(), now)

    # Guess the policy of the targets that no group has rendered.
    matched = list(by_orphan_groups.desired)
    unmatched = {}
    has_left = departures(intent, plan_ctx.tenancy, plan_ctx.reserved)
    async for key in paced(keys.difference(by_orphan_groups.desired, by_remove_groups.desired)):
        left = has_left(records[key])
        may_be_removed = left or key in by_remove_groups.unknown
        if not removing:
            remove_mention = None
        elif may_be_removed:
            remove_mention = max(mentions(key) for mentions in remove_mentions)
        else:  # the groups with Remove were rendered, and do not have it
            remove_mention = Mention.NONE
        orphan_mention = max(mentions(key) for mentions in orphan_mentions)
        deletion = guess(orphan_mention, remove_mention, failed=key in by_orphan_groups.unknown, left=left)

        is_weak_guess = deletion is Deletion.ORPHAN and orphan_mention is Mention.POSSIBLE
        if deletion is None:
            failure = by_orphan_groups.unknown.get(key) or by_remove_groups.unknown.get(key)
            unmatched[key] = KEPT_AS_AMBIGUOUS.format(cause=failure or "a group with deletion: Remove names it too")
        elif is_weak_guess and is_binding(key):
            # A wrong guess would keep access.
            unmatched[key] = KEPT_AFTER_ERROR.format(cause=by_orphan_groups.unknown[key])
        elif deletion is Deletion.ORPHAN:
            matched.append(key)
    return {key: records[key].orphaning() for key in matched}, unmatched


def _is_removable(record: Record) -> bool:
    """Whether the record says Remove, and its target exists or may just have been created."""
    return record.policy.deletion is Deletion.REMOVE and bool(record.uid or record.pending)


def _is_mentioned(key: Key, groups: list[Mentions]) -> bool:
    return any(mentions(key) for mentions in groups)
