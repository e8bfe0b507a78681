"""The quick tests catch most faults in the code that deletes, releases or revokes."""

import subprocess
import sys

import pytest

from copyhold.policy.prune.budget import is_blocked
from tests.mutants.patching import REACHED, patched, with_probes
from tests.mutants.scope import OUTPUT, ROOT, functions
from tests.support.tether import tethered


def test_every_function_of_the_scope_can_be_replaced():
    REACHED.clear()
    with patched(list(map(with_probes, functions()))):
        is_blocked(None)
    assert REACHED
    REACHED.clear()


@pytest.mark.soak
def test_the_quick_tests_catch_nine_of_ten_mutants():
    OUTPUT.mkdir(parents=True, exist_ok=True)
    report = OUTPUT / "report.txt"
    with report.open("w") as file:
        ended = subprocess.run(tethered(sys.executable, "-m", "tests.mutants"), cwd=ROOT, stdout=file, check=False)
    print(report.read_text())
    assert ended.returncode == 0
