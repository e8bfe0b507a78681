"""The findings for the unconfirmed data of deleted parents."""

from collections.abc import Iterable, Iterator

from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.policy.findings.finding import Action, Finding, Places, Urgency
from copyhold.policy.prune.confirmations import confirm_command
from copyhold.policy.prune.left_data import LeftObject
from copyhold.policy.wording.lists import counted, some

_LISTED = 50


def left_findings(objects: Iterable[LeftObject], namespace: str, *, is_complete: bool) -> Iterator[Finding]:
    """One finding for each name of a parent. With a `namespace`, the objects are only those in it."""
    by_parent: dict[Key, list[LeftObject]] = {}
    for each in sorted(objects, key=lambda each: each.key):
        by_parent.setdefault(each.parent.ref.key, []).append(each)

    least = "" if is_complete and not namespace else "at least "
    for left in by_parent.values():
        parent = left[0].parent
        place = f" -n {namespace}" if namespace not in ("", parent.namespace) else ""
        releases = " and ".join(f"`copyhold release --parent {uid}`" for uid in sorted({each.parent.uid for each in left}))
        yield Finding(
            subject=parent,
            urgency=Urgency.WAITING,
            reason=Reason.TARGETS_LEFT_BEHIND,
            summary=f"Its deletion has left {least}{counted(len(left), 'target')} behind, unlocked.",
            detail=some([str(each.key) for each in left], _LISTED),
            remedy=(
                "To take back those that were not edited, apply or sync the parent again."
                f" To keep them without a parent, an administrator runs {releases}. To delete them with their data:"
            ),
            command=confirm_command(parent) + place,
            places=Places(tuple(sorted({each.key.namespace for each in left} - {""}))),
            action=Action.CONFIRM,
        )
