"""Fixtures for the tests of `manager`: a stage with CRDs and policies, a kubeconfig and a renderer."""

from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest

from copyhold.apis.kind import Kind
from copyhold.manager.render.pool import Renderer
from tests.realserver.access import Access
from tests.support import stage as stages
from tests.support.api import Api, Manifest
from tests.support.rendering import Shared
from tests.support.stage import Stage


@pytest.fixture
def stage(api: Api, manager_access: Access, crds: tuple[Kind, ...], policies: tuple[Manifest, ...]) -> Iterator[Stage]:
    yield from stages.stage(api, manager_access)


@pytest.fixture
def kubeconfig(server: Access, tmp_path: Path) -> str:
    """The administrator's kubeconfig."""
    return str(server.kubeconfig(tmp_path / "kubeconfig"))


@pytest.fixture
async def renderer() -> AsyncIterator[Renderer]:
    """Renders in worker processes."""
    renderer = Shared()
    yield renderer
    await renderer.close()
