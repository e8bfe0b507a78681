"""The roles and bindings that `copyhold rbac` prints: their names, and how long they outlive their deletion or their parent."""

import re
from datetime import datetime, timedelta

from apis.copyhold import globalresourcepermittemplate, resourcepermittemplate
from apis.intent import Family
from apis.kind import EVERY, Kind, Parent, parents
from apis.meta import GROUP, Key

TEMPLATES = (resourcepermittemplate.KIND, globalresourcepermittemplate.KIND)
"""The kinds that have roles, and no targets of their own."""

LABELS = {"app.kubernetes.io/managed-by": "copyhold-rbac"}
"""The labels of every printed object."""

ANNOTATIONS = {"argocd.argoproj.io/sync-options": "PruneLast=true"}
"""The annotations of every printed object. Argo CD would otherwise wait for a deleted role before it deletes the parent."""

SELECTOR = ",".join(f"{key}={value}" for key, value in LABELS.items())

FINALIZER = f"{GROUP}/prune-first"
"""The controller adds it while the parent exists. It is not printed, because Git would bring it back after an uninstall."""

ENDS_WITH_PARENT = f"{GROUP}/ends-with-parent"
"""The annotation with which `apply` and `delete` ask the controller to delete a role after its parent."""

GRACE = timedelta(seconds=30)
"""How long a deleted role waits for the deletion of its parent."""

TENANT_LIMIT = timedelta(minutes=10)
"""How long a role stays after its deletion if a tenant can use it. The tenant could otherwise keep it by blocking a removal."""

PARENT_DELAY = timedelta(hours=1)
"""How long a new role waits for its parent. A command and a restore both write the roles first."""

RETURN_DELAY = timedelta(seconds=5)
"""How long a role waits for a deleted parent to return, as in `kubectl replace --force`."""

GRANT = "grant-"
PRUNE = "prune-"
WATCH = "watch-"
_WITH_DIGEST = re.compile(rf"(.*):((?:{GRANT}|{PRUNE}|{WATCH})[0-9a-f]+)")


def role_name(subject: Parent) -> str:
    """A unique role name, because object names contain no colon. Further roles of the subject add a suffix."""
    return ":".join(filter(None, ("copyhold", _word(subject.kind), subject.namespace, subject.name)))


def _word(kind: Kind) -> str:
    """Three API groups have the kind TemplateInstance."""
    return kind.singular if kind.family is Family.NATIVE else str(kind).lower()


def parent_of_role(name: str) -> Key | None:
    """The inverse of `role_name`, for a parent or a permit template."""
    for kind in (*parents(EVERY), *TEMPLATES):
        if name.startswith(prefix := f"copyhold:{_word(kind)}:"):
            first, second, *_ = [*name.removeprefix(prefix).split(":"), ""]
            key = Key(kind.group, kind.kind, first, second) if kind.namespaced else Key(kind.group, kind.kind, "", first)
            return key if first and key.name else None
    return None


def is_template(owner: Key) -> bool:
    """Whether the roles of this owner are for permits."""
    return any(owner.kind == kind.kind for kind in TEMPLATES)


def split_name(name: str) -> tuple[str, str]:
    """The name of a generated object without its suffix of a digest, and that suffix or ""."""
    found = _WITH_DIGEST.fullmatch(name)
    if found is None or parent_of_role(found[1]) is None:  # the parent's own name can look like a suffix
        return name, ""
    return found[1], found[2]


def awaits_parent(parent: Parent | None, grace_end: datetime, now: datetime) -> bool:
    """Whether any deleted role of this parent must stay, because the parent is being deleted or may be in a moment."""
    if parent is None:
        return False
    return parent.kind.finalizer in parent.finalizers if parent.deleting else now < grace_end
