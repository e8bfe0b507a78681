"""Copyhold's admission server in a thread, for tests in which an API server calls it."""

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from threading import Thread
from typing import Any

from copyhold.apis.meta import GROUP
from copyhold.manager.admission.certificates import LocalCertificates
from copyhold.manager.admission.server import Handler, Server
from copyhold.manager.admission.webhooks import Place, Url, manifests
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.timeouts import scaled

HOST = "127.0.0.1"
NAMESPACE_NAME = "kubernetes.io/metadata.name"


class ThreadedWebhook:
    """A server whose handlers a test can replace. `seen` has the received requests by path."""

    def __init__(self) -> None:
        self.handlers: dict[str, Callable[[Manifest], Manifest]] = {}
        self.seen: dict[str, list[Manifest]] = {}
        self.place: Place = Url(HOST, 0)
        self.bundle = ""
        self._loop = asyncio.new_event_loop()
        self._thread = Thread(target=self._loop.run_forever, daemon=True)
        self._server: Server | None = None

    def start(self) -> None:
        """Listen, on the previous port if there was one."""
        if not self._thread.is_alive():
            self._thread.start()
        self._run(self._start())

    def stop(self) -> None:
        """Stop listening."""
        if self._server is not None:
            self._run(self._server.stop(0))
            self._server = None

    def close(self) -> None:
        """Stop the server and its thread."""
        self.stop()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    async def _start(self) -> None:
        certificates = LocalCertificates([HOST], lambda: datetime.now(UTC))
        await certificates.refresh()
        self.bundle = certificates.bundle
        self._server = Server(_Any(self._answer), certificates)
        self.place = Url(HOST, await self._server.start(HOST, self.place.port))

    def _run(self, work: Any) -> None:
        asyncio.run_coroutine_threadsafe(work, self._loop).result(scaled(20))

    async def _answer(self, path: str, request: Manifest) -> Manifest:
        self.seen.setdefault(path, []).append(request)
        return self.handlers[path](request)


class _Any(dict[str, Handler]):
    """A handler for any path."""

    def __init__(self, answer: Callable[[str, Manifest], Any]) -> None:
        super().__init__()
        self._answer = answer

    def get(self, path: str, default: Any = None) -> Handler:  # type: ignore[override]
        return lambda request: self._answer(path, request)


@contextmanager
def outside() -> Iterator[ThreadedWebhook]:
    """A server that listens within the block."""
    server = ThreadedWebhook()
    server.start()
    try:
        yield server
    finally:
        server.close()


def allowed(request: Manifest) -> Manifest:
    """A response that allows the request."""
    return {"allowed": True}


def ours(place: Place, bundle: str, name: str, namespace: str) -> tuple[Manifest, Manifest]:
    """Copyhold's webhook configurations, renamed and limited to one namespace so that they affect no other test."""
    made = manifests(place, bundle)
    expression = {"key": NAMESPACE_NAME, "operator": "In", "values": [namespace]}
    for manifest in made:
        manifest["metadata"] = {"name": name}  # without Copyhold's label, so that an uninstall ignores it
        manifest["webhooks"][0]["namespaceSelector"] = {"matchExpressions": [expression]}
    return made


def judging(api: Api, namespace: str) -> None:
    """Wait until the permit templates of a namespace are validated. The server loads each configuration separately."""
    target = ref("v1", "ConfigMap", "trial")
    spec = {"maxDuration": "1h", "approvals": {"conditions": ["=="]}, "resources": [{"targets": [target]}]}
    wrong = ref(f"{GROUP}/v1alpha1", "ResourcePermitTemplate", "trial", namespace) | {"spec": spec}
    eventually(lambda: "admission webhook" in api.create(wrong, dryRun="All").expect(422).message)


def asked(api: Api, attempt: Callable[[], object], outside: ThreadedWebhook, path: str) -> None:
    """Wait until `attempt` makes the server call the webhook. A new configuration takes effect after a short delay."""

    def tried() -> bool:
        attempt()
        return bool(outside.seen.get(path))

    eventually(tried)
