"""A console in this process, for the embedded cluster."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

import httpx
import pytest

from copyhold.manager.cli.console.server import serving
from copyhold.manager.cli.console.viewer import Viewer
from tests.realserver.access import Access
from tests.support.console import root_of
from tests.support.controller import endpoint
from tests.support.timeouts import scaled


@dataclass
class Served:
    """A client with a session, the user behind it, and the addresses that the terminal has shown."""

    client: httpx.AsyncClient
    viewer: Viewer
    printed: list[str]


@pytest.fixture
async def served(embedded: Access) -> AsyncIterator[Served]:
    """The console of the administrator."""
    viewer, printed = Viewer(endpoint(embedded), (), "copyhold-system"), []
    async with (
        serving({"": viewer}, printed.append) as guard,
        httpx.AsyncClient(base_url=root_of(guard.address), trust_env=False, verify=False, timeout=scaled(30)) as client,
    ):
        printed.append(guard.address)
        await client.get(guard.address)
        yield Served(client, viewer, printed)
