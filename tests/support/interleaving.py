"""Runs a test's action in the middle of a reconcile."""

import asyncio
from collections.abc import Callable, Mapping
from typing import Any

from manager.controller.controller import Controller
from tests.support.api import Manifest, eventually, ref
from tests.support.faults import Call, Fault, Faulty, Send
from tests.support.stage import PARENTS, Stage


class Interleaved:
    """Delays the first request that matches `when` until `act` has run. Targets are written one by one, without delays."""

    def __init__(self, stage: Stage, when: Callable[[Call], bool], act: Callable[[], object]) -> None:
        self.manager = stage.stopped_manager(width=1, patience=0)
        self.calls: list[Call] = []
        self._stage, self._when, self._act = stage, when, act

    def start(self, wrap: Callable[[Any], Any] = lambda cluster: cluster) -> None:
        """Run the controller until the end of the test. `wrap` wraps its cluster."""
        self.manager.wrap = lambda cluster: Faulty(wrap(cluster), self._judge)
        self._stage.stack.enter_context(self.manager)

    def label(self, namespace: str, labels: Mapping[str, str]) -> None:
        """Set labels on a namespace, and wait until the controller has processed the event."""
        self._stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": labels}}).expect(200)

        async def heard(controller: Controller) -> bool:
            known = controller.cache.namespaces[namespace]["metadata"]["labels"]
            return labels.items() <= known.items() and namespace not in controller.informers._namespaces

        eventually(lambda: self.manager.call(heard))

    def statuses_before(self, last: Callable[[Call], bool]) -> list[Manifest]:
        """The status patches of parents before the last request that matches `last`."""
        earlier = self.calls[: max(at for at, call in enumerate(self.calls) if last(call))]
        return [call.body["status"] for call in earlier if call.subresource == "status" and call.resource.kind in PARENTS]

    def _judge(self, call: Call) -> Fault | None:
        first = self._when(call) and not any(map(self._when, self.calls))
        self.calls.append(call)
        return self._meddle if first else None

    async def _meddle(self, _faulty: Faulty, send: Send) -> Any:
        await asyncio.to_thread(self._act)
        return await send()
