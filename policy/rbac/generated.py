"""The roles and bindings that `copyhold rbac` prints: their names and labels, and how long they outlive their use."""

import re
from datetime import timedelta
from typing import Any

from copyhold.apis.copyhold import globalresourcepermittemplate, resourcepermittemplate
from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, Kind, Parent, parents
from copyhold.apis.meta import GENERATED, GROUP, Key, Manifest
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.tenancy import labels_of

TEMPLATES = (resourcepermittemplate.KIND, globalresourcepermittemplate.KIND)
"""The kinds that have roles, and no targets of their own."""

MANAGED_BY = "app.kubernetes.io/managed-by"

LABELS = {GENERATED: "true"}
"""The labels of every printed object."""

LISTED_LABELS = (GENERATED, MANAGED_BY)
"""Each printed object has one of these labels. Releases before 0.7.0 printed only the second, whose value Helm overwrites."""

_SYNC_OPTIONS = "argocd.argoproj.io/sync-options"

ANNOTATIONS = {_SYNC_OPTIONS: "PruneLast=true"}
"""The annotations of every printed object. Argo CD then deletes a parent's roles together with that parent."""

KEEP_ANNOTATIONS = {
    _SYNC_OPTIONS: "Prune=false,Delete=false",
    "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
    "helm.sh/resource-policy": "keep",
    "kustomize.toolkit.fluxcd.io/prune": "disabled",
}
"""The annotations of a prune role and its binding, which the controller deletes. A tool would wait for `FINALIZER`."""

FINALIZER = f"{GROUP}/prune-first"
"""It keeps a prune role that kubectl deletes.

It is not printed, because Git would bring it back after an uninstall.
"""

ENDS_WITH_PARENT = f"{GROUP}/ends-with-parent"
"""The annotation with which `apply` and `delete` ask the controller to delete a role after its parent."""

GRACE = timedelta(seconds=30)
"""How long a role waits for the root binding that lists it. A tool writes objects in turn."""

TENANT_LIMIT = timedelta(minutes=10)
"""How long an old role stays if a tenant can use it. The tenant could otherwise keep it by blocking a removal."""

PARENT_DELAY = timedelta(hours=1)
"""How long a new role waits for its parent. A command and a restore both write the roles first."""

RETURN_DELAY = timedelta(seconds=5)
"""How long a role waits for a deleted parent to return, as in `kubectl replace --force`."""

GRANT = "grant-"
PRUNE = "prune-"
WATCH = "watch-"
WATCH_SOURCES = f"{WATCH}sources"
"""The suffix of the controller's Role for a namespaced parent. It has no digest, so that any apply narrows that Role."""

_WITH_SUFFIX = re.compile(rf"(.*):((?:{GRANT}|{PRUNE}|{WATCH})[0-9a-f]+|{WATCH_SOURCES})")


def role_name(subject: Parent) -> str:
    """A unique role name, because object names contain no colon. Further roles of the subject add a suffix."""
    return ":".join(filter(None, ("copyhold", _word(subject.kind), subject.namespace, subject.name)))


def _word(kind: Kind) -> str:
    """Three API groups have the kind TemplateInstance."""
    return kind.singular if kind.family is Family.NATIVE else str(kind).lower()


def has_roles(kind: Kind) -> bool:
    """Whether `copyhold rbac` prints permissions for this kind: a parent or a permit template."""
    return kind.is_parent or kind in TEMPLATES


def parent_of_role(name: str) -> Key | None:
    """The inverse of `role_name`, for a parent or a permit template."""
    if not name.startswith("copyhold:"):  # the controller asks for every role and binding in the cluster
        return None
    for kind in (*parents(EVERY), *TEMPLATES):
        if name.startswith(prefix := f"copyhold:{_word(kind)}:"):
            first, second, *_ = [*name.removeprefix(prefix).split(":"), ""]
            key = Key(kind.group, kind.kind, first, second) if kind.namespaced else Key(kind.group, kind.kind, "", first)
            return key if first and key.name else None
    return None


def is_template(owner: Key) -> bool:
    """Whether the roles of this owner are for permits."""
    return any(owner.kind == kind.kind for kind in TEMPLATES)


def with_digest(name: str, prefix: str, content: list[Any]) -> str:
    """The name of a role that changes with its content."""
    return f"{name}:{prefix}{digest_of(content)}"


def is_for_controller(name: str) -> bool:
    """Whether a generated role or binding lets the controller watch, judging by its suffix."""
    return split_name(name)[1].startswith(WATCH)


def split_name(name: str) -> tuple[str, str]:
    """The name of a generated object without the suffix for its purpose, and that suffix or ""."""
    found = _WITH_SUFFIX.fullmatch(name)
    if found is None or parent_of_role(found[1]) is None:  # the parent's own name can look like a suffix
        return name, ""
    return found[1], found[2]


def is_generated(manifest: Manifest) -> bool:
    """Whether `copyhold rbac` has printed a role, a binding or a ServiceAccount."""
    labels, metadata = labels_of(manifest), manifest["metadata"]
    if GENERATED in labels or labels.get(MANAGED_BY) == "copyhold-rbac":
        return True
    # A tool may have overwritten the label of an earlier release.
    has_annotations = ANNOTATIONS.items() <= (metadata.get("annotations") or {}).items()
    is_account = manifest.get("kind") == "ServiceAccount" and has_annotations
    return MANAGED_BY in labels and (is_account or parent_of_role(metadata["name"]) is not None)
