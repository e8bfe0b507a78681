"""A manager in the middle of whose pass a test does something."""

import asyncio
from collections.abc import Callable, Mapping
from typing import Any

from manager.controller.controller import Controller
from tests.support.api import Manifest, eventually, ref
from tests.support.faults import Call, Fault, Faulty, Send
from tests.support.stage import PARENTS, Stage


class Interleaved:
    """The first request of which `when` is true waits until `act` is done. Targets are written one by one, and at once."""

    def __init__(self, stage: Stage, when: Callable[[Call], bool], act: Callable[[], object]) -> None:
        self.manager = stage.stopped_manager(width=1, patience=0)
        self.calls: list[Call] = []
        self._stage, self._when, self._act = stage, when, act

    def start(self, wrap: Callable[[Any], Any] = lambda cluster: cluster) -> None:
        """Let the manager run until the end of the test, on its cluster as `wrap` shows it."""
        self.manager.wrap = lambda cluster: Faulty(wrap(cluster), self._judge)
        self._stage.stack.enter_context(self.manager)

    def label(self, namespace: str, labels: Mapping[str, str]) -> None:
        """Give a namespace these labels, and wait until the manager knows whom that concerns."""
        self._stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": labels}}).expect(200)

        async def heard(controller: Controller) -> bool:
            known = controller.cache.namespaces[namespace]["metadata"]["labels"]
            return labels.items() <= known.items() and namespace not in controller.informers._namespaces

        eventually(lambda: self.manager.call(heard))

    def statuses_before(self, last: Callable[[Call], bool]) -> list[Manifest]:
        """What was patched into the statuses of parents before the last such request."""
        earlier = self.calls[: max(at for at, call in enumerate(self.calls) if last(call))]
        return [call.body["status"] for call in earlier if call.subresource == "status" and call.resource.kind in PARENTS]

    def _judge(self, call: Call) -> Fault | None:
        first = self._when(call) and not any(map(self._when, self.calls))
        self.calls.append(call)
        return self._meddle if first else None

    async def _meddle(self, _faulty: Faulty, send: Send) -> Any:
        await asyncio.to_thread(self._act)
        return await send()
