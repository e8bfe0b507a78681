"""How the kinds of parents differ. Shared code asks for one of these traits, and never for the kind."""

from dataclasses import dataclass, replace
from enum import StrEnum, auto
from functools import cache
from importlib import import_module
from typing import Any

from copyhold.apis.instance_keys import INSTANCE_UID


class Variant(StrEnum):
    """The parents that have the same hooks."""

    RESOURCE = auto()
    SUCCESSOR = auto()  # a resource that takes over from a replication of Capsule
    PERMIT = auto()
    LIBRARY_OWNER = auto()
    INSTANCE = auto()


@cache
def wired(point: str, variant: Variant) -> Any:
    """The hooks that `copyhold/_wiring.py` supplies. It is imported here, so that no program can forget to do that."""
    return getattr(import_module("copyhold._wiring"), point)(variant)


@dataclass(frozen=True, slots=True, kw_only=True)
class Traits:
    """The behaviour of a kind of parent. The defaults are those of TenantResource and GlobalTenantResource."""

    temporary: bool = False  # it grants access that ends, so nothing may delay the removal of its targets
    signed_status: bool = False  # users change its intent through the status, which admission protects
    native_status: bool = True  # Copyhold defines its status, which can therefore contain the records
    has_groups: bool = True  # its targets come from groups that its owner can edit, and not from a Template
    in_controller: bool = True  # the controller watches it and its targets; if not, only a call of the library reconciles it
    all_or_nothing: bool = False  # it applies all of its targets or none
    hands_over: bool = True  # it keeps an unwanted target for another parent that renders it
    finalizes_targets: bool = False  # its targets have its finalizer; an annotation keeps one, and no other finalizer is awaited
    uid_label: str = ""  # a label with its UID, on the targets that another controller has applied for it
    variant: Variant = Variant.RESOURCE  # selects its hooks

    @property
    def is_resource(self) -> bool:
        """Whether it is a TenantResource or a GlobalTenantResource."""
        return self.has_groups and self.in_controller


RESOURCE = Traits()
PERMIT = Traits(
    temporary=True,
    signed_status=True,
    has_groups=False,
    all_or_nothing=True,
    hands_over=False,
    variant=Variant.PERMIT,
)
LIBRARY_OWNER = Traits(in_controller=False, hands_over=False, variant=Variant.LIBRARY_OWNER)
V1_INSTANCE = Traits(native_status=False, has_groups=False, variant=Variant.INSTANCE)
V2_INSTANCE = replace(V1_INSTANCE, all_or_nothing=True, finalizes_targets=True, uid_label=INSTANCE_UID)


def traits_of(*, temporary: bool, library: bool, target_finalizer: bool, native: bool) -> Traits:
    """The traits for the fields of a `Kind`."""
    if temporary:
        return PERMIT
    if library:
        return LIBRARY_OWNER
    if target_finalizer:
        return V2_INSTANCE
    return RESOURCE if native else V1_INSTANCE
