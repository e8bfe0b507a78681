"""Runs a test's action in the middle of a reconcile."""

import asyncio
from collections.abc import Callable, Mapping
from typing import Any

from copyhold.manager.controller.controller import Controller
from tests.support.api import Manifest, eventually, ref
from tests.support.faults import Call, Fault, Faulty, Send
from tests.support.stage import PARENTS, Stage


class Interleaved:
    """Delays the first request that matches `when` until `act` has run. Targets are written one by one, without delays."""

    def __init__(self, stage: Stage, when: Callable[[Call], bool], act: Callable[[], object]) -> None:
        self.manager = stage.stopped_manager(width=1, patience=0)
        self.calls: list[Call] = []
        self._stage = stage
        self._actions = [(when, act)]

    def then(self, when: Callable[[Call], bool], act: Callable[[], object]) -> None:
        """Delay a later request too."""
        self._actions.append((when, act))

    def start(self, wrap: Callable[[Any], Any] = lambda cluster: cluster) -> None:
        """Run the controller until the end of the test. `wrap` wraps its cluster."""
        self.manager.wrap = lambda cluster: Faulty(wrap(cluster), self._judge)
        self._stage.stack.enter_context(self.manager)

    def label(self, namespace: str, labels: Mapping[str, str]) -> None:
        """Set labels on a namespace, and wait until the controller has processed the event."""
        self._stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": labels}}).expect(200)

        async def heard(controller: Controller) -> bool:
            known = controller.cache.namespaces[namespace]["metadata"]["labels"]
            return labels.items() <= known.items() and namespace not in controller.informers._changed_namespaces

        eventually(lambda: self.manager.call(heard))

    def edit(self, parent: Manifest, **spec: Any) -> None:
        """Edit a parent, and wait until the controller has the event."""
        self._await_event(self._stage.api.merge_patch(parent, {"spec": spec}).expect(200).body)

    def delete(self, parent: Manifest) -> None:
        """Delete a parent that has its finalizer, and wait until the controller has the event."""
        self._await_event(self._stage.api.delete(parent).expect(200, 202).body)

    def _await_event(self, parent: Manifest) -> None:
        async def heard(controller: Controller) -> bool:
            return controller.cache.parents[parent["metadata"]["uid"]].generation >= parent["metadata"]["generation"]

        eventually(lambda: self.manager.call(heard))

    def statuses_before(self, last: Callable[[Call], bool]) -> list[Manifest]:
        """The status patches of parents before the last request that matches `last`."""
        earlier = self.calls[: max(at for at, call in enumerate(self.calls) if last(call))]
        return [call.body["status"] for call in earlier if call.subresource == "status" and call.resource.kind in PARENTS]

    def _judge(self, call: Call) -> Fault | None:
        self.calls.append(call)
        if not self._actions or not self._actions[0][0](call):
            return None
        _, act = self._actions.pop(0)

        async def delayed(_faulty: Faulty, send: Send) -> Any:
            await asyncio.to_thread(act)
            return await send()

        return delayed
