"""Keeps examples that create the same namespace from running at the same time."""

import fcntl
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from copyhold.manager.client.examples.example import example
from tests.realserver.access import Access


@pytest.fixture
def own_namespaces(server: Access, folder: Path) -> Iterator[None]:
    """Wait until no other worker runs an example with one of these namespaces on the same server."""
    with ExitStack() as stack:
        for name in sorted(example(folder).namespaces):
            fcntl.flock(stack.enter_context(server.ca.with_name(f"example-{name}.lock").open("w")), fcntl.LOCK_EX)
        yield
