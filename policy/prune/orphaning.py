"""Matches a change to `deletion: Orphan` to the records. That writes no target, so it works even for a blocked parent.

A user sets `deletion: Orphan` in a group and deletes the parent at once, so the records still say Remove. If no rendering shows
the group of a target, `guess` compares its *mentions*: how clearly the text of a group names the target.
They are ordered: NONE, POSSIBLE (a template can render anything), PATTERN (the kind and a name that may match), and EXACT.
"""

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import text_at
from copyhold.policy.render.mentions import Mention
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.payload import digest_of

KEPT_AFTER_ERROR = "it is kept, because it may belong to a group with deletion: Orphan ({cause}): correct that"
"""The message if the spec is invalid, or if a group with Orphan fails to render and may contain the binding."""

KEPT_AS_AMBIGUOUS = f"{KEPT_AFTER_ERROR}, or set policy.deletion in all groups: Orphan to keep it, or Remove to delete it"
"""The message if the target may belong to a group with Orphan or to a group with Remove."""


def orphan_groups(parent: Parent) -> str:
    """A digest of the groups with `deletion: Orphan`, or "" if there are none. The rest of the spec may be invalid."""
    groups = at(parent.object, ("spec", "resources"))
    if not isinstance(groups, list):
        return ""
    found = [group for group in groups if text_at(group, "policy", "deletion") == Deletion.ORPHAN]
    return digest_of(found) if found else ""


def guess(orphan: Mention, other: Mention | None, *, failed: bool, left: bool) -> Deletion | None:
    """The deletion policy of a target that no group has rendered, or None if it is unclear.

    `orphan` is its mention in the groups with Orphan, and `other` in the other groups, if there are any. `failed` means that the
    groups with Orphan failed to render for its unit. `left` means that its unit has left the scope.
    """
    # The less a rendering has shown, the weaker a mention may be to keep the target.
    if failed:
        needed = Mention.POSSIBLE
    elif left:
        needed = Mention.PATTERN
    else:
        needed = Mention.EXACT

    other_is_clearer = other is Mention.EXACT and orphan < other
    if orphan < needed or other_is_clearer:
        return Deletion.REMOVE
    orphan_is_clearer = other is None or orphan > max(other, Mention.POSSIBLE)
    return Deletion.ORPHAN if orphan_is_clearer else None
