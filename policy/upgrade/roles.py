"""The output of `copyhold rbac` up to release 0.6.0, which `copyhold status` advises to print again.

Its prune roles do not suffice alone: they lack `bind`, and releases before 0.5.0 printed none.
"""

from copyhold.apis.meta import GENERATED, Manifest
from copyhold.policy.tenancy import labels_of

EARLIER_OUTPUT = f"app.kubernetes.io/managed-by,!{GENERATED}"
"""A label selector that includes all such objects. Helm overwrites the value of the first label."""


def is_earlier_output(generated: Manifest) -> bool:
    """Whether an earlier release has printed this generated role or binding."""
    return GENERATED not in labels_of(generated)
