"""How long a reconcile waits for the watch of Templates (ADR 31)."""

import asyncio
from typing import Any
from unittest.mock import create_autospec

import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Unavailable
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.cache_sync import catch_up
from copyhold.manager.kube.interfaces import ClusterReader

TEMPLATE = Ref("templates.stakater.com", "v1alpha1", "Template", "", "settings")
STORED = {"metadata": {"uid": "one", "generation": 2}}


async def _waited(behind: float, monkeypatch: pytest.MonkeyPatch) -> float:
    """The seconds that a reconcile waits for a watch that is `behind` seconds late."""
    pauses: list[float] = []
    world: Any = create_autospec(ClusterReader, instance=True)
    state: Any = create_autospec(Cache, instance=True)
    world.get.return_value = STORED
    state.template.side_effect = lambda _: STORED if sum(pauses) >= behind else None
    with monkeypatch.context() as patched:
        patched.setattr(asyncio, "sleep", create_autospec(asyncio.sleep, side_effect=pauses.append))
        await catch_up(world, state, TEMPLATE)
    return sum(pauses)


@pytest.mark.parametrize(("behind", "most"), [(0, 0), (0.1, 0.2), (9.5, 10)])
async def test_a_watch_has_ten_seconds_to_catch_up(behind: float, most: float, monkeypatch: pytest.MonkeyPatch) -> None:
    assert behind <= await _waited(behind, monkeypatch) <= most


async def test_wait_for_a_slower_watch_ends_with_a_retryable_error(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(Unavailable, match="has not received the latest version"):
        await _waited(10.5, monkeypatch)
