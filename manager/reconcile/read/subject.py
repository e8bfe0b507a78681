"""What one rendering of a group is for, and why it reads a source.

A *group* is one entry of `spec.resources`. It is rendered once for each unit, or with `forEach` once for each item in each unit.
"""

from enum import Enum, auto
from typing import NamedTuple

from copyhold.apis.intent import Group, GroupRef
from copyhold.policy.tenancy import Unit


class Subject(NamedTuple):
    """A group in a unit, and with `forEach` one of its items."""

    unit: Unit
    group: Group
    ref: GroupRef
    item: str = ""

    def owns_items_in(self, namespace: str) -> bool:
        """Whether the items that `forEach` has found in this namespace belong to the unit.

        They do if the query names no namespace: it then reads the unit's own namespace, or those of its Tenant.
        """
        query = self.group.for_each
        return bool(namespace) and query is not None and not query.namespace


class Purpose(Enum):
    """The field of a group that has a query."""

    CONTEXT = auto()  # `context.resources`: lists for the templates
    COPY = auto()  # `namespacedItems`: objects to copy
    ITEMS = auto()  # `forEach`
