"""The roles and bindings that `copyhold rbac` prints: their names, and how long a deleted parent may keep them."""

from datetime import datetime, timedelta

from apis.intent import Family
from apis.kind import EVERY, Kind, Parent, parents
from apis.meta import GROUP, Key

LABELS = {"app.kubernetes.io/managed-by": "copyhold-rbac"}
"""The labels of every printed object."""

SELECTOR = ",".join(f"{key}={value}" for key, value in LABELS.items())

FINALIZER = f"{GROUP}/prune-first"
"""The controller adds it while the parent exists. It is not printed, because Git would bring it back after an uninstall."""

GRACE = timedelta(seconds=30)
"""How long a deleted role waits for the deletion of its parent."""

TENANT_LIMIT = timedelta(minutes=10)
"""How long a namespaced parent keeps a deleted role. A tenant could otherwise keep it by blocking the parent's deletion."""


def role_name(subject: Parent) -> str:
    """A unique role name, because object names contain no colon. Further roles of the subject add a suffix."""
    return ":".join(filter(None, ("copyhold", _word(subject.kind), subject.namespace, subject.name)))


def _word(kind: Kind) -> str:
    """Three API groups have the kind TemplateInstance."""
    return kind.singular if kind.family is Family.NATIVE else str(kind).lower()


def parent_of_role(name: str) -> Key | None:
    """The inverse of `role_name`, for a parent. The controller revokes permits without their roles."""
    for kind in parents(EVERY):
        if name.startswith(prefix := f"copyhold:{_word(kind)}:"):
            first, second, *_ = [*name.removeprefix(prefix).split(":"), ""]
            key = Key(kind.group, kind.kind, first, second) if kind.namespaced else Key(kind.group, kind.kind, "", first)
            return key if first and key.name else None
    return None


def is_needed(parent: Parent | None, deleted: datetime, noticed: datetime, now: datetime) -> bool:
    """Whether a deleted role must stay. `noticed` is when this replica first saw that, which is later after an outage."""
    if parent is None:
        return False
    if not parent.deleting:
        return now < deleted + GRACE
    is_overdue = parent.kind.namespaced and now >= noticed + TENANT_LIMIT
    return parent.kind.finalizer in parent.finalizers and not is_overdue
