"""The fixture for rendering v1 instances."""

import pytest

from copyhold.manager.render.pool import Renderer
from tests.support import v1rendering


@pytest.fixture
def bench(renderer: Renderer) -> v1rendering.Bench:
    """A cluster that has only namespaces."""
    return v1rendering.bench(renderer)
