"""Fixtures for scenarios: an API server, Copyhold's CRDs and policies, and a controller with its own ServiceAccount."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from copyhold.apis.kind import Kind
from tests.realserver.access import Access
from tests.support import stage as stages
from tests.support.api import Api, Manifest
from tests.support.embedded import beside
from tests.support.process import Place
from tests.support.process import place as control_planes
from tests.support.stage import Stage


@pytest.fixture(autouse=True)
def _commands_share_workers(shared_workers: None) -> None:
    """The commands of a scenario render in the same workers as its controller."""


@pytest.fixture
def stage(api: Api, manager_access: Access, crds: tuple[Kind, ...], policies: tuple[Manifest, ...]) -> Iterator[Stage]:
    yield from stages.stage(api, manager_access)


@pytest.fixture
def private_stage(server: Access, tmp_path: Path) -> Iterator[Stage]:
    """A stage on a new server that no other test uses."""
    with beside(server) as own, control_planes(own, tmp_path) as prepared:
        yield from stages.stage(prepared.api, replace(own.access, tokens={"admin": prepared.manager}))


@pytest.fixture(scope="session")
def control_plane(server: Access, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Place]:
    """A second control plane of the same kind, for controllers that reconcile every object in the cluster."""
    with beside(server) as own, control_planes(own, tmp_path_factory.mktemp("place")) as prepared:
        yield prepared


@pytest.fixture
def place(control_plane: Place) -> Place:
    """The second control plane. Replicas of the previous test may still run; `alive` sets their number."""
    return control_plane


@pytest.fixture
def small_batches(monkeypatch: pytest.MonkeyPatch) -> None:
    """A controller in this process reconciles a parent with three or more units in batches of one unit."""
    monkeypatch.setattr("copyhold.policy.agenda.batching.BATCH", 1)
