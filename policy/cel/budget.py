"""The cost budget of one evaluation. Work is charged in advance, so work that exceeds the budget uses no time or memory."""

from copyhold.policy.cel.error import Exhausted

LIMIT = 1_000_000  # cost units; the Kubernetes limit for one expression
READ = 10  # characters or bytes read per unit
GROWTH = 4  # characters or bytes produced per unit; each takes up to 4 bytes
FAILURE = 50  # units for an absorbed error, because raising one takes as long as many steps
MESSAGE = "the expression costs more than its budget allows"


class Budget:
    """The remaining cost units of one evaluation. Nested evaluations may share a budget.

    Every method raises Exhausted if too few units are left.
    """

    __slots__ = ("left", "limit")

    def __init__(self, limit: int = LIMIT) -> None:
        self.limit = limit
        self.left = limit

    @property
    def spent(self) -> int:
        """The units used so far."""
        return self.limit - self.left

    def charge(self, units: int) -> None:
        """Charge `units`, usually one for each item that is visited or produced."""
        self.left -= units
        if self.left < 0:
            raise Exhausted(MESSAGE)

    def read(self, length: int) -> None:
        """Charge for reading `length` characters or bytes."""
        self.left -= length // READ + 1
        if self.left < 0:
            raise Exhausted(MESSAGE)

    def grow(self, length: int) -> None:
        """Charge for producing `length` characters or bytes."""
        self.left -= length // GROWTH + 1
        if self.left < 0:
            raise Exhausted(MESSAGE)
