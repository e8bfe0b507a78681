"""The fixture for rendering v2 instances."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.manager.render.pool import Renderer
from tests.manager.stakater.v2.rendered import Bench


@pytest.fixture
def bench(renderer: Renderer) -> Callable[..., Bench]:
    """Make a bench of these objects; keywords are its fields."""

    def make(*objects: Manifest, **fields: Any) -> Bench:
        return Bench(renderer, objects, **fields)

    return make
