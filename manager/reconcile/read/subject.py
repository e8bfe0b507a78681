"""What one rendering of a group is for, and why it reads a source."""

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
        """Whether `forEach` reads this namespace because it belongs to the unit."""
        query = self.group.for_each
        return bool(namespace) and query is not None and not query.namespace


class Purpose(Enum):
    """The field of a group that has a query."""

    CONTEXT = auto()
    COPY = auto()
    ITEMS = auto()
