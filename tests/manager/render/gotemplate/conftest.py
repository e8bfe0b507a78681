"""Fixtures that run Go's template engine as the reference."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.gotemplate.assets import find
from tests.support.gotemplate import Go, running
from tests.support.required_programs import found


@pytest.fixture(scope="session")
def program(pytestconfig: pytest.Config) -> Path:
    """The Go program that executes templates. Without it, the test is skipped locally and fails in CI."""
    return found(pytestconfig, find)


@pytest.fixture(scope="session")
def go(program: Path) -> Iterator[Go]:
    """The program, running."""
    with running(program) as started:
        yield started
