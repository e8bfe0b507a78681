"""The roles that a computed `roleRef` may name. The author lists them, because a tenant may control the input of a template."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, text_at

BIND_ROLES = f"{GROUP}/bind-roles"
"""The annotation with the names, separated by commas."""


def bind_roles(subject: Parent) -> tuple[str, ...]:
    """The names that a parent or a permit template lists."""
    names = text_at(subject.object, "metadata", "annotations", BIND_ROLES).split(",")
    return tuple(filter(None, map(str.strip, names)))
