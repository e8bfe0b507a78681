"""Asking a running controller to end the permits before an uninstall."""

from unittest.mock import AsyncMock

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Forbidden, Unavailable
from copyhold.manager.cli.uninstall import permits


@pytest.mark.parametrize(("problem", "left"), [(Forbidden("refused"), {"a"}), (Unavailable("no webhook"), {"a", "b"})])
async def test_only_an_outage_stops_the_requests(monkeypatch, problem, left):
    active = {name: Parent(KIND, {"metadata": {"name": name, "namespace": "dev", "uid": name}}) for name in "ab"}

    def expire(_resource, _namespace, name, _patch, **_options):
        if name == "a":
            raise problem
        del active[name]

    monkeypatch.setattr(permits, "grants", lambda _: True)
    monkeypatch.setattr(permits, "every", AsyncMock(side_effect=lambda _, only: list(filter(only, active.values()))))
    progress = []
    await permits.ask_controller(AsyncMock(merge_patch=AsyncMock(side_effect=expire)), progress.append)
    assert active.keys() == left
    assert not any(line.startswith("waiting") for line in progress)
