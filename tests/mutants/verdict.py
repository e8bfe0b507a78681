"""Chooses the tests for a mutant, and decides whether one of them catches it."""

from collections import defaultdict
from collections.abc import Mapping

from tests.mutants.scope import Function
from tests.mutants.worker import Request, Result, Worker

CHEAP = 0.1
"""A test without a server that needs fewer CPU seconds runs for every mutant that it reaches."""


class Baseline:
    """The passing tests, and the statements that they reach without a mutant."""

    def __init__(self, results: Mapping[str, Result]) -> None:
        self.results = results
        self._reaching: dict[str, list[str]] = defaultdict(list)
        for test, result in results.items():
            for statement in result.reached:
                self._reaching[statement].append(test)

    def tests_for(self, statement: str, scenarios: int) -> list[str]:
        """All cheap tests that reach a statement, and then at most `scenarios` others."""
        module = statement.partition(":")[0]
        reaching = sorted(self._reaching[statement], key=lambda test: self.results[test].cpu)
        cheap = [test for test in reaching if self._is_cheap(test)]
        others = [test for test in reaching if not self._is_cheap(test)]
        others.sort(key=lambda test: -self._relevance(test, module))
        return cheap + others[:scenarios]

    def _is_cheap(self, test: str) -> bool:
        result = self.results[test]
        return not result.uses_server and result.cpu < CHEAP

    def _relevance(self, test: str, module: str) -> float:
        """A test is probably about a module if it reaches statements there that few other tests reach."""
        result = self.results[test]
        statements = (statement for statement in result.reached if statement.startswith(f"{module}:"))
        return sum(1 / len(self._reaching[statement]) for statement in statements) / (0.5 + result.seconds)


def catches(worker: Worker, test: str, mutated: Function, seconds: float) -> bool:
    """Whether a test fails with the mutant, passes without it, and fails with it again despite longer waits.

    `seconds` is the duration of the test in the baseline. One failure proves nothing on a busy machine.
    """
    patience = 1 + seconds
    if worker.run(Request(test, mutated, patience=patience)).passed:
        return False

    control = worker.run(Request(test))
    if not control.passed:
        worker.stop()  # the mutant may have damaged the cluster
        control = worker.run(Request(test))
    if not control.passed:
        return False
    return not worker.run(Request(test, mutated, patience=patience + 2 * control.seconds)).passed
