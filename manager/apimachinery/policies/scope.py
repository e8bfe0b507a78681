"""The variables of one policy evaluation: those of the request, and the policy's own. Each is computed on first use."""

from collections.abc import Iterator, Mapping
from typing import Any, Protocol

from copyhold.manager.apimachinery.meta import gocel
from copyhold.policy.cel.error import CelError, Exhausted

VARIABLES = "variables"
"""The prefix of a policy's own variables, as in `variables.x`."""


class OutOfBudget(Exception):
    """The expressions of one evaluation exceeded their shared budget."""

    def __str__(self) -> str:
        return "validation failed due to running out of cost budget, no further validation rules will be run"


class Computed(Protocol):
    """The expression of a policy variable."""

    def compute(self, scope: VariableScope) -> Any:
        """Return the CEL value. Raises CelError."""


class VariableScope(dict[str, Any]):
    """The variables of one evaluation. All its expressions share one budget, of which `left` units remain."""

    def __init__(self, known: Mapping[str, Any], variables: Mapping[str, Computed], budget: int) -> None:
        super().__init__(known)
        self[VARIABLES] = Variables(self, variables)
        self.left = budget

    def pay(self, units: int) -> None:
        """Charge `units`. Raises OutOfBudget."""
        self.left -= units
        if self.left < 0:
            raise OutOfBudget


class Variables(Mapping[str, Any]):
    """A policy's own variables. Each is evaluated on first use, and its value or error is cached."""

    def __init__(self, scope: VariableScope, computed: Mapping[str, Computed]) -> None:
        self._scope = scope
        self._computed = computed
        self._values: dict[str, Any] = {}
        self._failures: dict[str, CelError] = {}

    def __getitem__(self, name: str) -> Any:
        if name in self._failures:
            raise self._failures[name]
        if name not in self._values:
            self._values[name] = self._compute(name)
        return self._values[name]

    def __contains__(self, name: object) -> bool:
        return name in self._computed

    def __iter__(self) -> Iterator[str]:
        return iter(self._computed)

    def __len__(self) -> int:
        return len(self._computed)

    def _compute(self, name: str) -> Any:
        try:
            return self._computed[name].compute(self._scope)
        except Exhausted:
            raise
        except CelError as error:
            failure = CelError(f'composited variable "{name}" fails to evaluate: {gocel.failed(error)}')
            self._failures[name] = failure
            raise failure from error
