"""Chooses the advice for a conflict. It suggests only remedies that work for this target and parent, and that lose no data."""

from collections.abc import Collection, Sequence
from shlex import join

from copyhold.apis.advice import advised
from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.intent import Deletion
from copyhold.apis.meta import GROUP, Key
from copyhold.policy.kube.arguments import key_arguments
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.wording.lists import some

RENAME = "give the target another name"
ADOPT = "set policy.creation: Merge to adopt it"
TAKE = "set policy.creation: TakeOver to manage it and lose its other fields"

NOT_TAKEN = advised(
    "another parent manages the object, and creation: TakeOver never takes from a parent",
    "set policy.creation: Merge to share the object",
)

NOT_SHARED = advised(
    "another parent manages the object, and a target that a selector or an item names is never shared",
    "rename the target or its source, or remove that source or item from the selection; "
    "any fields that it has applied stay until then",
)


def edited_message(key: Key, annotations: Sequence[str]) -> str:
    """The message for an object that has changed since a deleted parent unlocked it."""
    command = join(["kubectl", "annotate", *key_arguments(key), "--overwrite", *annotations])
    return advised(
        "the object was edited while it was left behind, so it stays unlocked",
        "undo the edit, or delete the object with its "
        f"data; to accept the edit, an administrator reads the object and runs `{command}`",
    )


def left_behind_message(parents: Collection[str], then: str) -> str:
    """The message for an object with the labels of these deleted parents. Their protection would refuse any other remedy."""
    commands = " and ".join(f"`copyhold release --parent {uid}`" for uid in sorted(parents))
    remedy = f"unless you restore that parent, an administrator must run {commands}; then {then}"
    return advised("a deleted parent left the object behind", remedy)


def foreign_message(desired: Desired, *, disposable: bool, deleted: Collection[str] = ()) -> str:
    """The message for an existing object that the parent does not manage.

    The object is not `disposable` if another parent manages it, or if the parent is a permit. The object may then be a source,
    because a permit's snapshot does not name its sources. `deleted` has the UIDs of the parents that left it behind.
    """
    if (source := desired.as_source) is not None:
        what = f"the object is a source, which {source.place} reads"
        if source.shared:
            group = desired.groups[0].path
            return advised(what, f"add {desired.key.namespace} to {group}.namespaceNames.exclude")
        return advised(what, RENAME)

    may_be_orphan = not desired.own_unit and desired.policy.deletion is Deletion.ORPHAN
    if desired.is_requested_namespace and not deleted:  # a policy would let every item take any Namespace
        remedy = "the item must name another Namespace"
    elif not disposable:
        remedy = ADOPT
    elif may_be_orphan or deleted or desired.is_copy:
        remedy = TAKE
    else:  # with Merge alone, the earlier writer still owns the equal values, so the next change would be a conflict
        remedy = f"{ADOPT}, and policy.force: true to overwrite its values"

    if deleted:
        return left_behind_message(deleted, remedy)
    return advised("the object exists and is not managed by this parent", remedy)


def local_parents_message(titles: Sequence[str], *, may_take: bool) -> str:
    """The message for the platform, if local parents manage the object."""
    remedy = "set policy.creation: TakeOver to take it from that parent and lose that parent's fields" if may_take else ADOPT
    return advised(f"{some(titles)} manages the object", remedy)


def field_taken_remedy(desired: Desired, managers: Collection[str], *, permit: bool, local: Collection[str] = ()) -> str:
    """The remedy for fields that these field managers own. `force` helps against a parent only if that one is `local`."""
    force = "set policy.force: true to overwrite it"
    parents = {manager for manager in managers if manager.startswith(f"{GROUP}/")}
    if parents and desired.policy.merge_lists:
        remedy = "set the same value in both parents, or remove the field from one; a merged list needs policy.mergeLists in both"
    elif parents.difference(local):
        remedy = "set the same value in both parents, or remove the field from one"
    elif desired.is_in_cycle:
        remedy = "delete the field from the object, or merge in one direction only: policy.force undoes no edit in a cycle"
    elif desired.is_copy:
        remedy = force
    else:
        remedy = f"remove the field from the template, or {force}"
    return f"restore the field's value; for new permits, {remedy}" if permit else remedy


def being_deleted_message(finalizers: Sequence[str]) -> str:
    """The message for a rendered target whose old object still exists."""
    if not finalizers:
        return "the object is being deleted"
    remedy = ": delete the TemplateInstance that manages it" if OUTPUT_FINALIZER in finalizers else ""
    return f"the object is being deleted, and waits for the finalizer {some(list(finalizers))}{remedy}"
