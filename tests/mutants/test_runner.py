"""The scope is current, and the runner counts only confirmed failures."""

import fnmatch
from unittest.mock import Mock

import pytest

from copyhold.policy.prune.budget import is_blocked
from tests.mutants.patching import REACHED, patched, statement_at, with_probes
from tests.mutants.scope import ROOT, SCOPE, TESTS, Function, definitions
from tests.mutants.verdict import catches
from tests.mutants.worker import Result

FUNCTION = Function("policy.prune.budget", "is_blocked", "def is_blocked(record):\n  if record:\n    return 1\n  return 2")


@pytest.mark.parametrize("module", SCOPE)
def test_every_pattern_of_the_scope_selects_a_function(module):
    names = definitions(module)
    assert [pattern for pattern in SCOPE[module].split() if not fnmatch.filter(names, pattern)] == []


def test_every_folder_of_the_scope_has_tests():
    assert [folder for folder in TESTS if not any((ROOT / folder).glob("test_*.py"))] == []


def test_a_patch_changes_an_imported_function_until_its_end():
    REACHED.clear()
    with patched([with_probes(FUNCTION)]):
        assert is_blocked(None) == 2
    assert is_blocked(None) is False
    assert [line for line in (1, 2, 3, 4) if statement_at(FUNCTION, line) in REACHED] == [1, 2, 4]


@pytest.mark.parametrize(
    ("runs", "caught"),
    [
        pytest.param([True], False, id="passes"),
        pytest.param([False, True, False], True, id="fails only with the mutant"),
        pytest.param([False, True, True], False, id="fails once"),
        pytest.param([False, False, False], False, id="fails without the mutant too"),
        pytest.param([False, False, True, False], True, id="needs a new cluster"),
    ],
)
def test_only_a_confirmed_failure_catches_a_mutant(runs, caught):
    worker = Mock(run=Mock(side_effect=map(Result, runs)))
    assert catches(worker, "test", FUNCTION, 1.0) is caught
