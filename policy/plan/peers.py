"""The other parents that a live object names in its managedFields."""

from enum import Enum, auto

from copyhold.apis.values import value_class
from copyhold.policy.ssa.ownership import Holding


class Precedence(Enum):
    """The rank of another parent, as seen from this one. `ranking.py` has the rules."""

    HIGHER = auto()
    EQUAL = auto()
    LOWER = auto()


class Proof(Enum):
    """What the inventory of another parent confirms. A user can forge managedFields, so they alone prove none of these.

    In each description, "it" is the other parent.
    """

    JOINABLE = auto()
    """It has created the object, and either transfers it or has the same `Kind.sharing_group`. This parent may then join it."""
    TRANSFERS = auto()
    """It no longer wants the object, and waits until this parent has taken it over."""
    EVICTED = auto()
    """It belongs to the platform, and has taken the object from this parent."""
    EXCLUDES = auto()
    """It has created the object, and a selector or an item names that object for one of the two parents."""
    YIELDS = auto()
    """It has created the object for a selector or an item, and this parent of the platform states the name."""
    RIVAL = auto()
    """It is a permit that has created the object, and does not share it with this permit."""
    SUCCESSOR = auto()
    """It is a permit that continues the access of this permit, and deletes the object at its own end."""
    ADOPTED = auto()
    """It belongs to the platform, and protects the object of this local permit."""


@value_class
class Peer:
    """Another parent of an object."""

    holding: Holding
    exists: bool = True  # the protection of a deleted parent stays in force
    precedence: Precedence = Precedence.EQUAL
    proofs: frozenset[Proof] = frozenset()  # only those that the decision needs are looked up
