"""The output of `copyhold rbac` up to release 0.6.0, in which each role outlives its deletion until the parent has pruned.

Its prune roles do not suffice alone: they lack `bind`, and releases before 0.5.0 printed none.
"""

from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import GENERATED, Manifest
from copyhold.policy.tenancy import labels_of

EARLIER_OUTPUT = f"app.kubernetes.io/managed-by,!{GENERATED}"
"""A label selector that includes all such objects. Helm overwrites the value of the first label."""


def is_earlier_output(generated: Manifest) -> bool:
    """Whether an earlier release has printed this generated role or binding."""
    return GENERATED not in labels_of(generated)


def awaits_parent(parent: Parent | None, grace_end: datetime, now: datetime) -> bool:
    """Whether such a deleted role must stay, because its parent is being deleted or may be in a moment."""
    if parent is None:
        return False
    return parent.kind.finalizer in parent.finalizers if parent.deleting else now < grace_end
