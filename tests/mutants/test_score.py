"""The quick tests catch most faults in the code that deletes, releases or revokes."""

import subprocess
import sys

import pytest

from tests.mutants.scope import OUTPUT, ROOT
from tests.support.tether import tethered


@pytest.mark.soak
def test_the_quick_tests_catch_nine_of_ten_mutants():
    OUTPUT.mkdir(parents=True, exist_ok=True)
    report = OUTPUT / "report.txt"
    with report.open("w") as file:
        ended = subprocess.run(tethered(sys.executable, "-m", "tests.mutants"), cwd=ROOT, stdout=file, check=False)
    print(report.read_text())
    assert ended.returncode == 0
