"""The commands that clean up the targets that a deleted parent could not prune, and their action for each target.

A parent was deleted, but its ServiceAccount could no longer prune. Its targets stay, and may still be locked by `policy.protect`.
`copyhold release` finds them by their labels, and unlocks or deletes them. No inventory exists then, so only the metadata counts:
the holdings in managedFields, and the *origin* annotations, which name each parent and the object itself.
"""

from collections.abc import Collection, Sequence
from enum import StrEnum
from shlex import join

from copyhold.apis.kind import EVERY, parents
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.policy.kube.arguments import key_arguments
from copyhold.policy.kube.cluster_objects import belongs_to_cluster
from copyhold.policy.kube.contents import has_values, is_stateless
from copyhold.policy.kube.velero import RESTORE_LABEL
from copyhold.policy.plan.ownership.takeovers import has_older_values
from copyhold.policy.plan.postponing.restore import was_restored
from copyhold.policy.prune.containers import is_container
from copyhold.policy.ssa.ownership import Live, observe
from copyhold.policy.ssa.permit_marks import permit_marks
from copyhold.policy.ssa.retention import Retention
from copyhold.policy.wording.lists import counted

NOTE_BYTES = 1024
"""The API server's limit for the note of an Event."""


def release_command(key: Key) -> str:
    """The shell command that unlocks one target."""
    return join(["copyhold", "release", *key_arguments(key)])


def explain_command(key: Key) -> str:
    """The shell command that explains one target."""
    kind, name, *place = key_arguments(key)
    return join(["copyhold", "explain", f"{kind}/{name}", *place])


def delete_command(key: Key) -> str:
    """The shell command that deletes one unlocked target."""
    return join(["kubectl", "delete", *key_arguments(key)])


def describe(cause: str, keys: Sequence[Key], parent: str = "", *, deletable: bool = False) -> str:
    """The note of the Event. It ends with the command, so that it can be pasted.

    A target shows only its last applied policy, so the note suggests deleting only if no target is to be orphaned.
    """
    head = f"{cause}, so Copyhold left {counted(len(keys), 'target')} behind."
    if len(keys) == 1:
        note = f"{head} To unlock, run: {release_command(keys[0])}"
        if len(note.encode()) <= NOTE_BYTES:
            return note

    option = " With --delete, the command deletes the objects that the parent created, except data." if deletable else ""
    selection = f"--parent {parent}" if parent else "--all"
    return f"{head}{option} To unlock, run: copyhold release {selection}"


class Cleanup(StrEnum):
    """The action of `copyhold release` for a target that it has found by its labels. The value is shown to the user."""

    UNLOCK = "unlock"
    DELETE = "delete"
    GUARDED = "unlock, because its group had deletion: Orphan or confirmDeletion"
    DATA = "unlock, because it may contain data"
    PERMIT = "skip, because the controller must still revoke a permit's access"
    RESTORED = "skip, because it was restored from a backup, and its parent may follow"

    @property
    def unlocks(self) -> bool:
        """Whether the object stays without the parent's labels and annotations."""
        return self in (Cleanup.UNLOCK, Cleanup.GUARDED, Cleanup.DATA)


def cleanup_of(manifest: Manifest, dead: Collection[str], living: Collection[str], parent: str, *, delete: bool) -> Cleanup:
    """Decide about an object with the labels of `dead` and `living` parents. `parent` is the UID that the user named, if any."""
    key = Ref.of(manifest).key
    live = observe(manifest)
    if any(permit.uid in dead for permit in permit_marks(key, manifest["metadata"])):
        return Cleanup.PERMIT

    # A restore may still bring back a parent of the object. Only the parent that the user has named is known not to return.
    marks = {hold.parent: hold.mark for hold in live.holdings}
    origins = [origin for origin in live.origins if origin.names(key, origin.title, origin.user)]
    is_from_velero = RESTORE_LABEL in (manifest["metadata"].get("labels") or {})  # it may have been restored to another namespace
    copied = {origin.parent for origin in live.origins if origin not in origins and not is_from_velero}
    may_return = dead
    if not was_restored(manifest):  # then a parent without a holding shows a restore, unless its origin is only a copy
        may_return = {*dead, *(origin.parent for origin in origins)} - copied - marks.keys()
    if any(uid != parent for uid in may_return):
        return Cleanup.RESTORED

    # Only an object that the named parent has created, and that nothing else keeps, can be deleted.
    created = marks.get(parent) == "created" and all(origin.created for origin in origins if origin.parent == parent)
    retained = live.retention is not Retention.DELETE or any(hold.orphans for hold in live.holdings)
    kept = living or belongs_to_cluster(key) or retained
    return _deletion_of(key, live) if delete and created and not kept else Cleanup.UNLOCK


def _deletion_of(key: Key, live: Live) -> Cleanup:
    """Delete an object that the parent has created, unless it is guarded or may contain data.

    No object proves that its data may be deleted: a change to Orphan counts without an apply, and data needs a confirmation.
    Template instances have neither, but their Namespaces and CRDs may contain the targets of other parents.
    """
    holdings = live.holdings
    if any(hold.keeps for hold in holdings):
        return Cleanup.GUARDED
    has_added_values = has_values(key) and any(writer.content for writer in live.writers)
    if has_added_values or has_older_values(key, live):
        return Cleanup.DATA

    instance_prefixes = {kind.manager_prefix for kind in parents(EVERY) if not kind.traits.has_groups}
    is_only_of_instances = not is_container(key) and all(hold.manager_prefix in instance_prefixes for hold in holdings)
    return Cleanup.DELETE if is_stateless(key) or is_only_of_instances else Cleanup.DATA
