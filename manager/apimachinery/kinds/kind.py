"""`BuiltinKind`: the settings and functions that make up the strategy of one built-in kind."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import field
from datetime import datetime
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.kinds import names
from copyhold.manager.apimachinery.meta.status import Cause

type Make = Callable[[Manifest, datetime], None]
"""Modifies a copy of a new object before validation."""
type Mend = Callable[[Manifest, Manifest], None]
"""Modifies a copy of an updated object. The second argument is the old object."""
type Check = Callable[[Manifest], Iterable[Cause]]
type CheckUpdate = Callable[[Manifest, Manifest], Iterable[Cause]]
type Row = Callable[[Manifest, datetime], list[Any]]

NOWHERE: tuple[str, ...] = ()
ALL_METADATA = ("labels", "annotations", "finalizers", "ownerReferences", "deletionTimestamp", "generation", "selfLink")
"""The metadata fields that a status update cannot change, for kinds whose metadata the server resets."""


def nothing_made(obj: Manifest, now: datetime) -> None:
    """Do nothing, for a kind whose new objects need no preparation."""


def nothing_mended(new: Manifest, old: Manifest) -> None:
    """Do nothing, for a kind whose updates need no preparation."""


def nothing_wrong(obj: Manifest) -> Iterable[Cause]:
    """Accept every object, for a kind without rules of its own."""
    del obj
    return ()


def unchecked(new: Manifest, old: Manifest) -> Iterable[Cause]:
    """Accept every update."""
    del new, old
    return ()


@value_class
class BuiltinKind:
    """The behaviour of one kind. A change at one of the `counted` paths increments `metadata.generation`."""

    counted: tuple[str, ...] = NOWHERE
    generation: int = 1  # the generation of a new object, if `counted` is set
    status: bool = False  # only the status subresource can write the status
    status_at_once: bool = False  # a create may set the status too
    status_leaves: tuple[str, ...] = NOWHERE  # metadata that a status update does not change
    create_on_update: bool = False  # PUT creates a missing object
    unconditional: bool = True  # PUT needs no resourceVersion
    name: names.Rule = names.subdomain
    make: Make = nothing_made
    mend: Mend = nothing_mended
    mend_status: Mend = nothing_mended
    check: Check = nothing_wrong
    check_update: CheckUpdate | None = None  # None: every field may change, and an update is validated like a create
    selectable: tuple[str, ...] = NOWHERE
    reset: Mapping[str, Any] = field(default_factory=dict)  # fieldsV1 by subresource, overriding the usual reset fields

    def resets(self) -> dict[str, Any]:
        """Return the fields that a write cannot own, as fieldsV1 by subresource ("" is the object itself)."""
        if not self.status:
            return dict(self.reset)
        status: dict[str, Any] = {"f:spec": {}}
        if self.status_leaves:
            whole = self.status_leaves == ALL_METADATA
            status["f:metadata"] = {} if whole else {f"f:{each}": {} for each in self.status_leaves}
        return {"": {"f:status": {}}, "status": status} | dict(self.reset)
