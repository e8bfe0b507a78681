"""Namespaces for the Python library: on a cluster with nothing of Copyhold, and on one with its CRDs and policies."""

from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import pytest

from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.embedded import EmbeddedServer, beside
from tests.support.library import Shop, define, definition
from tests.support.stage import Stage


@pytest.fixture(scope="session")
def bare(server: Access) -> Iterator[tuple[Access, Api]]:
    """A second server of the same kind, which has only the CRD of the owners."""
    with (
        beside(server) if server.programs else EmbeddedServer() as own,
        Api(own.access.url, own.access.ca, own.access.token) as api,
    ):
        define(api, definition())
        yield own.access, api


@pytest.fixture
def shop(bare: tuple[Access, Api], tmp_path: Path) -> Iterator[Shop]:
    """A namespace on the cluster without Copyhold."""
    access, api = bare
    with closing(Shop(Stage(api, access), access, tmp_path)) as made:
        yield made


@pytest.fixture
def installed(server: Access, api: Api, manager_access: Access, policies: object, tmp_path: Path) -> Iterator[Shop]:
    """A namespace on the cluster with Copyhold."""
    define(api, definition())
    with closing(Shop(Stage(api, manager_access), server, tmp_path)) as made:
        yield made


@pytest.fixture
def clock(monkeypatch):
    """The library's time, in a list of one value."""
    time = [datetime.now(UTC)]
    monkeypatch.setattr("copyhold.manager.library.call._now", lambda: time[0])
    return time
