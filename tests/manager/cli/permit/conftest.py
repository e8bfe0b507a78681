"""The fixture that connects the permit commands to a fake cluster."""

from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.manager.cli.permit.options import Access
from tests.manager.cli.permit.fake_cluster import FakeCluster, Open


@pytest.fixture
def opened(monkeypatch: pytest.MonkeyPatch) -> Open:
    """Returns a function that connects the commands to a fake cluster with the given objects."""

    def open_(*objects: Manifest, **settings: Any) -> FakeCluster:
        bureau = FakeCluster(list(objects), **settings)
        monkeypatch.setattr(Access, "connect", lambda access, **_options: bureau.connect(access))
        return bureau

    return open_
