"""Decides whether a change of the parent interrupts its running reconcile."""

from copyhold.apis.kind import Parent


def is_deleted(latest: Parent | None) -> bool:
    """Whether the parent is being deleted, or no longer exists."""
    return latest is None or latest.deleting


def interrupts(started: Parent, latest: Parent | None, *, was_interrupted: bool) -> bool:
    """Whether no further write may start in a reconcile that began with the version `started` of its parent.

    A deletion and a cordon interrupt it. An edit does so only if the previous reconcile was not interrupted too.
    """
    if not started.traits.in_controller:  # a call of the library must complete, because no other may follow
        return False
    if latest is None or latest.deleting:
        return True
    if latest.generation <= started.generation:
        return False
    if not started.traits.has_groups:  # a Template instance may never reconcile again, and would keep only some of its objects
        return False
    return latest.cordoned or not was_interrupted  # frequent edits must not keep the parent from its last units
