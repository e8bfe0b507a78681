"""Instances that wait for long Go templates do not keep other instances waiting."""

import asyncio
from concurrent.futures import Future
from typing import Any

import pytest

from copyhold.manager.controller import workers
from tests.support.api import eventually
from tests.support.rendering import Forwarder
from tests.support.templates import TemplateStage
from tests.support.v2 import settings

LONG = '{{ range 10 }}{{ $x := repeat 4000000 "x" }}{{ end }}\n'
"""It uses more steps than a short render may, and almost no time."""


def test_a_short_instance_is_reconciled_while_more_long_ones_wait_than_there_are_workers(
    stage: TemplateStage, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The test blocks the long renders. Two instances wait for them, and the third is postponed. All finish afterwards."""
    released: Future[None] = Future()
    ask_long = Forwarder.ask_long

    async def blocked(self: Forwarder, frame: bytes) -> dict[str, Any] | None:
        await asyncio.wrap_future(released)
        return await ask_long(self, frame)

    monkeypatch.setattr(Forwarder, "ask_long", blocked)
    monkeypatch.setattr(workers, "LONG_RENDERS", 2)
    monkeypatch.setattr(workers, "LONG_RENDER_DELAY", 0.2)
    running = stage.manager(workers=1).controller
    try:
        long = [stage.v2_instance(word, stage.v2_template(word, stage.home, LONG + settings(word)), stage.home) for word in "abc"]
        eventually(lambda: sum(worker.renders_long for worker in list(running._workers.tasks)) == 2)
        stage.phase(stage.v2_instance("short", stage.v2_template("short", stage.home, settings("short")), stage.home))
    finally:
        released.set_result(None)
    for instance in long:
        stage.phase(instance)
