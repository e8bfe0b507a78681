"""The stored Go types match the pinned Kubernetes version."""

import shutil

import pytest

from copyhold.manager.apimachinery.kinds.types import FILE
from tests.realserver.gotypes import take


@pytest.mark.soak
@pytest.mark.skipif(shutil.which("go") is None, reason="needs Go, which builds the control plane, too")
def test_the_stored_facts_are_those_of_go():
    """After an upgrade of go.mod, run `python -m tests.realserver.gotypes`."""
    assert take() == FILE.read_bytes()
