"""Decides whether a change of the parent interrupts its running reconcile."""

from copyhold.apis.kind import Parent


def is_deleted(latest: Parent | None) -> bool:
    """Whether the parent is being deleted, or no longer exists."""
    return latest is None or latest.deleting


def interrupts(started: Parent, latest: Parent | None, *, was_interrupted: bool) -> bool:
    """Whether no further write may start. `was_interrupted` refers to the previous reconcile."""
    if not started.traits.in_controller:  # no other call of the library may follow
        return False
    if latest is None or latest.deleting:
        return True
    if latest.generation <= started.generation:
        return False
    if not started.traits.has_groups:  # an instance could freeze with a part of its objects
        return False
    return latest.cordoned or not was_interrupted  # frequent edits must not keep the parent from its last units
