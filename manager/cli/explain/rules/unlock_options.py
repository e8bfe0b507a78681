"""Lists the ways to change a protected object besides an edit of its content in the parent. A refusal refers to them."""

from collections.abc import Iterator, Mapping

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.kind import Parent
from copyhold.apis.meta import PARENT_PREFIX, PROTECTED, Key, Manifest
from copyhold.policy.kube.velero import restore_advice
from copyhold.policy.prune.cleanup import release_command
from copyhold.policy.ssa.origin import origins
from copyhold.policy.ssa.ownership import is_library, summarize


def unlocking_options(key: Key, live: Manifest, parents: Mapping[str, Parent], *, has_all: bool) -> Iterator[str]:
    """One sentence for each option. `parents` has the parents that the user can read, by UID, and those may be all."""
    metadata = live["metadata"]
    is_protected = PROTECTED in (metadata.get("labels") or {})
    uids = [origin.parent for origin in origins(metadata)] or _labelled_parents(metadata)
    named = [parents.get(uid) for uid in uids] if is_protected else []
    permits = [parent for parent in named if parent is not None and parent.traits.temporary]
    for permit in permits:
        yield f"To end the permit, run: copyhold permit expire {permit.name} --namespace {permit.namespace}"
    if permits:
        return

    deleting = [parent for parent in named if parent is not None and parent.deleting]
    for parent in deleting:
        yield f"{parent} is being deleted. To see what that waits for, run: copyhold status {parent.argument}"
    if is_protected and not deleting and not (has_all and _has_deleted_parent(live, parents)):
        yield "To delete it and have it created again, set policy.protect: false in each parent"
        yield "To edit it by hand, set policy.protect: false and policy.condition: object == null in each parent"
    may_be_strict = OUTPUT_FINALIZER in (metadata.get("finalizers") or ())
    if key[:2] == ("", "Secret") and (is_protected or may_be_strict):
        yield restore_advice(key.namespace)
    if None in named:
        yield f"If the parent no longer exists, run: {release_command(key)}"


def _labelled_parents(metadata: Manifest) -> list[str]:
    """The timer of a permit is protected, but is no target and so has no origin."""
    return [key.removeprefix(PARENT_PREFIX) for key in metadata.get("labels") or () if key.startswith(PARENT_PREFIX)]


def _has_deleted_parent(live: Manifest, parents: Mapping[str, Parent]) -> bool:
    """The owners of the Python library are never among the parents."""
    missing = {origin.parent for origin in origins(live["metadata"])} - parents.keys()
    holdings = summarize(live).holdings
    return any(hold.parent in missing and not is_library(hold.manager) for hold in holdings)
