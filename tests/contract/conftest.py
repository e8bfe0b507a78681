"""Fixtures of the tests that compare the two servers."""

from collections.abc import Iterator

import pytest

from tests.realserver.access import Access
from tests.support.embedded import EmbeddedServer


@pytest.fixture(scope="module")
def ticking() -> Iterator[Access]:
    """An embedded cluster on which each write has its own second, unlike on a real one.

    A comparison that depends on the boundary of a second then fails every time, and not once in a hundred runs.
    """
    with EmbeddedServer(ticking=True) as running:
        yield running.access
