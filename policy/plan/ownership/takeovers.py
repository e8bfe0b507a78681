"""Recognises the targets that existed before Copyhold, and describes what their takeover has left.

With `creation: TakeOver`, a parent inherits the fields of the object's previous writers, such as Helm or kubectl. A complete
takeover leaves an annotation, which is `Live.taken_from`. An *unfinished* one has inherited only the applied fields, so the
previous writers still own the rest. The *note* in the status tells the user what is left.
"""

from collections.abc import Iterator, Mapping

from copyhold.apis.intent import Creation
from copyhold.apis.meta import Key
from copyhold.apis.record import MESSAGE_LIMIT, Record
from copyhold.policy.kube.conditions import cut
from copyhold.policy.kube.contents import has_values
from copyhold.policy.plan.decision import Item
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.take_over import HELM_RELEASE
from copyhold.policy.ssa.writers import HELM, Role, Writer
from copyhold.policy.wording.lists import some


def _may_be_taken(record: Record | None) -> bool:
    """Whether the policy allowed a takeover, and the record does not rule one out."""
    return record is not None and record.policy.creation is Creation.TAKE_OVER and not record.original


def unfinished_roles(record: Record | None, taken_from: str) -> tuple[Role, ...]:
    """The roles of the clients whose fields a takeover has yet to inherit. There are none after a complete takeover."""
    if taken_from:
        return ()
    return (Role.CREATOR, Role.TOOL) if _may_be_taken(record) else (Role.CREATOR,)


def unfinished_writers(item: Item, live: Live) -> list[Writer]:
    """The previous writers from which a takeover has inherited only the applied fields."""
    roles = unfinished_roles(item.record, live.taken_from)
    return [writer for writer in live.writers if writer.role in roles]


def was_taken(item: Item) -> bool:
    """Whether the object existed before Copyhold, or may have."""
    live = item.live
    return live is not None and bool(live.taken_from or _may_be_taken(item.record) or unfinished_writers(item, live))


def has_older_values(key: Key, live: Live) -> bool:
    """Whether a Secret or ConfigMap was taken over without values, so that no manifest has its content."""
    return has_values(key) and bool(live.taken_from) and not any(hold.data_keys for hold in live.holdings)


def takeover_note(item: Item, live: Live | None) -> str:
    """What a user should know about a desired target that was taken over, or "" if there is nothing."""
    if live is None or not (live.taken_from or live.writers):
        return ""
    return cut("; ".join(_notes(item, live)), MESSAGE_LIMIT)


def _notes(item: Item, live: Live) -> Iterator[str]:
    previous = unfinished_writers(item, live)

    # Helm may still delete the object.
    is_taking = item.desired is not None and item.desired.policy.creation is Creation.TAKE_OVER
    release = HELM_RELEASE.fullmatch(live.taken_from)
    is_from_helm = release or live.taken_from in HELM or any(writer.name in HELM for writer in previous)
    if is_taking and is_from_helm:
        namespace, name = release.groups() if release else ("NAMESPACE", "RELEASE")
        yield (
            "it was part of a Helm release, so `helm uninstall` would delete it, or hang if it is protected, unless the chart "
            "has dropped it: only if you want to end the whole release and keep its objects, run "
            f"`kubectl delete secret -n {namespace} -l owner=helm,name={name}`, and then remove creation: TakeOver"
        )

    # The previous writers have fields that the next edit removes.
    for writer in previous:
        if fields := ", ".join(filter(None, (writer.content, writer.metadata))):
            remedy = "the next edit of this target removes or resets them, so add those that you need to the manifest"
            yield f"field manager {writer.name!r} has leftover fields from before the takeover ({fields}): {remedy}"

    # Other clients have content that stays.
    others = [writer for writer in live.writers if writer.content and writer not in previous]
    if others and (live.taken_from or previous or _may_be_taken(item.record)):
        content = ", ".join(f"{writer.name!r} ({writer.content})" for writer in others)
        yield f"content stays with field manager {content}: if it is unwanted, set policy.protection: Fields and remove it"


def describe_notes(notes: Mapping[Key, str]) -> list[str]:
    """One text for each different note, with its targets."""
    targets: dict[str, list[str]] = {}
    for key in sorted(notes):
        targets.setdefault(notes[key], []).append(str(key))
    return [f"{some(names)}: {note}" for note, names in targets.items()]
