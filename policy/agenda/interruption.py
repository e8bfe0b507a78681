"""Decides whether a change of the parent interrupts its running reconcile."""

from apis.kind import Parent


def interrupts(started: Parent, latest: Parent | None, *, yields_to_edits: bool) -> bool:
    """Whether no further write may start. `latest` is None if the parent no longer exists, and can be older than `started`."""
    if latest is None or latest.deleting:
        return True
    if latest.generation <= started.generation:
        return False
    return yields_to_edits or latest.cordoned
