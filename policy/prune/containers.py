"""Determines which objects keep their Namespace or CRD from being deleted. Kubernetes would delete them with it.

A parent no longer renders a Namespace, but a PersistentVolumeClaim in it has `deletion: Orphan`. The Namespace must then stay.
There is one function for each kind of content: a target of the same parent, a target in another parent's inventory, and a live
object that no checked inventory has. Each returns None if the object may be deleted with its container.
"""

from collections.abc import Container
from enum import Enum, auto
from typing import NamedTuple

from copyhold.apis.intent import Deletion, ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import MANAGED, ORPHANED, PARENT_PREFIX, Key, Manifest, text_at
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.kube.contents import CRD, STORAGE_KINDS, has_data, has_values, is_stateless
from copyhold.policy.plan.decision import PRUNES, Decision, Verb
from copyhold.policy.plan.deletion import orphans_all
from copyhold.policy.ssa.origin import left_origin
from copyhold.policy.ssa.ownership import is_library, observe
from copyhold.policy.tenancy import labels_of

NAMESPACE = ("", "Namespace")

_DELETED = (Reason.ABSENT, Reason.REPLACED, Reason.TERMINATING, Reason.DELETING, Reason.CLEANED_UP)


class Stay(Enum):
    """Why an object must stay."""

    ORPHAN = auto()  # Copyhold never deletes it
    RENDERED = auto()  # a parent still wants it, or has left it behind, so only a user can decide
    WAITING = auto()  # its own removal has not happened yet


class Content(NamedTuple):
    """An object that must stay in a container. `name` is its name in messages."""

    container: Key
    stay: Stay
    name: str


def is_container(key: Key) -> bool:
    """Whether the object is a Namespace or a CRD."""
    return key[:2] in (NAMESPACE, CRD)


def containers_of(key: Key, plural: str) -> list[Key]:
    """The Namespace and the CRD that an object may have."""
    namespaces = [Key(*NAMESPACE, "", key.namespace)] if key.namespace else []
    if "." not in key.group:  # the group of a CRD always has a dot
        return namespaces
    return [*namespaces, Key(*CRD, "", f"{plural}.{key.group}")]


def is_searched(key: Key) -> bool:
    """Whether the live objects of this kind are searched for contents that no inventory has."""
    return has_values(key) or not (is_stateless(key) or key.group == "events.k8s.io")


def _exists(record: Record) -> bool:
    return bool(record.uid or record.pending) and not record.gone and record.reason not in _DELETED


def why_own_stays(record: Record, decision: Decision | None, leaving: Container[Key]) -> Stay | None:
    """Why a target of the container's own parent stays. `decision` is executed before the deletion of the container."""
    if not _exists(record) or (decision is not None and decision.reason in _DELETED):
        return None
    if decision is not None and decision.keeps_origin:  # it is left behind, because its deletion is not confirmed
        return Stay.RENDERED
    verb = decision.verb if decision else None
    adopted_data = has_data(record) and not (record.created or record.pending)
    if adopted_data or verb == Verb.ORPHAN or record.policy.deletion is Deletion.ORPHAN:
        return Stay.ORPHAN
    if verb in PRUNES:
        return None
    return Stay.WAITING if record.key in leaving else Stay.RENDERED


def why_other_stays(record: Record, other: Parent, container: Key, *, is_guarded: bool) -> Stay | None:
    """Why a target of another parent keeps the container, or None if it may be deleted with the container.

    An orphan stays, and so do storage and a target that `is_guarded`: its parent could not delete it without a user. Any other
    target stays too, unless it belongs to a permit, or was rendered for the very namespace that is deleted.
    """
    if not _exists(record):
        return None
    if record.policy.deletion is Deletion.ORPHAN or orphans_all(other):
        return Stay.ORPHAN
    if is_guarded or record.key.kind in STORAGE_KINDS:
        return Stay.RENDERED

    # A unit of scope Tenant can have the name of a namespace.
    by_tenant = text_at(other.object, "spec", "scope") == ScopeKind.TENANT
    follows_namespace = container[:2] == NAMESPACE and record.unit == container.name and not by_tenant
    return None if follows_namespace or other.traits.temporary else Stay.RENDERED


def is_installed_for(other: Parent, record: Record | None) -> bool:
    """Whether an instance has a CRD in the `crds/` folder of its chart, and has left it to its creator."""
    return record is not None and other.template is not None and record.reason == Reason.CONDITION_NOT_MET


def why_unrecorded_stays(key: Key, found: Manifest, container: Key, known: Container[str]) -> Stay | None:
    """Why a live object stays, apart from the `known` parents, whose records have been checked."""
    live = observe(found)
    labels = labels_of(found)
    if live.terminating:
        return None
    if MANAGED not in labels:
        return Stay.ORPHAN if ORPHANED in labels else None
    if left_origin(key, live.origins):  # a deleted parent has left it behind, because its deletion was not confirmed
        return Stay.RENDERED

    unknown = [hold for hold in live.holdings if hold.parent not in known]
    if any(hold.orphans for hold in unknown):
        return Stay.ORPHAN
    # A stateless target of another parent may be deleted with its Namespace, unless that parent is an owner of the library.
    may_follow = container[:2] == NAMESPACE and is_stateless(key) and not any(is_library(hold.manager) for hold in unknown)
    return Stay.RENDERED if unknown and not may_follow else None


def creators(container: Manifest) -> set[str]:
    """The UIDs of the parents that may delete this object."""
    marks = labels_of(container).items()
    return {name.removeprefix(PARENT_PREFIX) for name, value in marks if name.startswith(PARENT_PREFIX) and value == "created"}
