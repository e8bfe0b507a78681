"""The layering also applies at run time, to callbacks and registered reconcilers that import contracts cannot check."""

import gc
import sys
from collections.abc import Iterator
from pathlib import Path
from types import FrameType
from typing import Any

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.kind import EVERY, Parent, kinds
from copyhold.manager.controller.controller import Controller
from copyhold.manager.permits.controller import leftovers
from copyhold.manager.permits.controller.template_status import PermitTemplateLoop
from copyhold.policy.plan.exception_hooks import exception_hooks_of
from tests.realserver.access import Access
from tests.support import templates
from tests.support.crds import install_crds
from tests.support.embedded import beside
from tests.support.process import place
from tests.support.stage import Stage, config_map, group


@pytest.fixture
def stage(server: Access, tmp_path: Path) -> Iterator[Stage]:
    """A stage on a new server: the trace would also show the events of other tests' Templates and namespaces."""
    with beside(server) as own, place(own, tmp_path) as prepared:
        install_crds(prepared.api, kinds(EVERY))
        yield from templates.stage(prepared.api, own.access)


@pytest.mark.soak
def test_the_path_of_a_native_target_enters_neither_permits_nor_template_operator(
    stage: Stage, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Trace the controller's thread from the parent's first event to its deletion, with permits and all API groups enabled."""
    for period in ("TICK", "FIRST_LIST"):  # these timers run in the same thread, whatever the target does
        monkeypatch.setattr(leftovers, period, 3600.0)
    monkeypatch.setattr(PermitTemplateLoop, "role_changed", lambda *_: None)  # the stage's own bindings cause these events
    tenant = stage.tenant(plan=stage.mark)
    target = config_map("hello", namespace=stage.namespace("a", tenant))
    running = stage.manager(permits=True)
    exception_hooks_of(Parent.named(GLOBAL, "", "hello"))  # the import of a hook would count as a call
    entered: set[str] = set()

    def note(frame: FrameType, event: str, _arg: Any) -> None:
        if event == "call":
            entered.add(frame.f_globals.get("__name__", ""))

    async def trace(controller: Controller) -> None:
        await controller.idle()
        gc.collect()  # closing an unfinished generator of an earlier test would count as a call
        sys.setprofile(note)

    async def stop_tracing(_controller: Controller) -> None:
        sys.setprofile(None)  # a shutdown resumes every background task, to cancel it

    running.call(trace)
    parent = stage.global_resource("hello", group(config_map("hello")), tenantSelector={"matchLabels": {"plan": stage.mark}})
    stage.ready(parent)
    stage.there(target)
    stage.delete(parent)
    stage.gone(parent)
    running.call(stop_tracing)
    assert {
        "copyhold.manager.controller.handlers",
        "copyhold.policy.plan.decide",
        "copyhold.manager.reconcile.write.executor",
        "copyhold.manager.reconcile.report.status",
    } <= entered
    assert [name for name in entered - {__name__} if {"permits", "stakater"} & set(name.split("."))] == []
