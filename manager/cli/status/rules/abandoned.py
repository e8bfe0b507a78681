"""The findings for the objects that deleted parents have left locked."""

from collections.abc import Collection, Iterable, Iterator

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Ref
from copyhold.apis.reasons import Reason
from copyhold.policy.findings.finding import Finding, Places, Urgency
from copyhold.policy.plan.postponing.restore import was_restored
from copyhold.policy.prune.abandoned import AbandonedObject
from copyhold.policy.prune.cleanup import explain_command, release_command
from copyhold.policy.wording.lists import counted, some

_LISTED = 50


def abandoned_findings(
    objects: Iterable[AbandonedObject], namespace: str, own: Collection[Key], *, is_administrator: bool, is_complete: bool
) -> Iterator[Finding]:
    """One finding for each deleted parent. The reader may unlock the `own` objects, or as an administrator all."""
    by_parent: dict[str, tuple[Parent, list[AbandonedObject]]] = {}
    for each in objects:
        for parent in each.parents:
            by_parent.setdefault(parent.uid, (parent, []))[1].append(each)

    least = "" if is_complete and not namespace else "at least "
    for parent, locked in by_parent.values():
        keys = sorted(Ref.of(each.manifest).key for each in locked)
        release = f"copyhold release --parent {parent.uid}" + (f" -n {namespace}" if namespace else "")
        if is_administrator:
            remedy, command = "Unlock them. Their content stays.", release
        elif first := next((key for key in keys if key in own), None):
            remedy, command = "Unlock each of them in this way. Their content stays.", release_command(first)
        else:
            remedy, command = f"Ask an administrator to run `{release}`, which unlocks them.", explain_command(keys[0])
        if any(was_restored(each.manifest) for each in locked):
            remedy = f"They come from a backup, so restore the parent too if you need it. Otherwise: {remedy}"
        yield Finding(
            subject=parent,
            urgency=Urgency.WAITING,
            reason=Reason.TARGETS_LEFT_BEHIND,
            summary=f"It no longer exists, and has left {least}{counted(len(keys), 'target')} behind, locked.",
            detail=some(list(map(str, keys)), _LISTED),
            remedy=remedy,
            command=command,
            places=Places(tuple(sorted({key.namespace for key in keys} - {""}))),
        )
