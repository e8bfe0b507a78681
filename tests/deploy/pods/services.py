"""Forwards port 443 of each Service to its ready Pods. Like kube-proxy, it applies EndpointSlice changes with a delay."""

import selectors
import socket
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import count
from socketserver import BaseRequestHandler, ThreadingTCPServer
from threading import Event, Thread
from time import monotonic

from tests.deploy.pods.polling import polling
from tests.support.api import Api, Manifest

PORT = 443
DELAY = 1.0

Routes = dict[str, list[tuple[str, int]]]


class Services(ThreadingTCPServer):
    """Create it inside `node_network`. `routes` has the endpoints by cluster IP. An open connection keeps its endpoint."""

    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("", PORT), BaseRequestHandler)
        self.routes: Routes = {}
        self._pending: deque[tuple[float, Routes]] = deque()
        self._turn = count()
        self._done = Event()

    @contextmanager
    def running(self, api: Api) -> Iterator[None]:
        """Forward connections during the block."""
        with self, polling(api, self._sync, "/api/v1/services", "/apis/discovery.k8s.io/v1/endpointslices"):
            Thread(target=self.serve_forever, args=(0.2,)).start()
            try:
                yield
            finally:
                self._done.set()
                self.shutdown()

    def finish_request(self, request: socket.socket, _address: object) -> None:
        """Forward one connection, or close it if no endpoint accepts it."""
        if endpoints := self.routes.get(request.getsockname()[0]):
            endpoint = endpoints[next(self._turn) % len(endpoints)]
            with suppress(OSError), socket.create_connection(endpoint, timeout=10) as pod:
                self._copy(request, pod)

    def _copy(self, client: socket.socket, pod: socket.socket) -> None:
        with selectors.DefaultSelector() as selector:
            for source, destination in ((client, pod), (pod, client)):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                selector.register(source, selectors.EVENT_READ, destination)
            while not self._done.is_set():
                for key, _ in selector.select(0.2):
                    if not (data := key.fileobj.recv(65536)):
                        return
                    key.data.sendall(data)

    def _sync(self, services: list[Manifest], slices: list[Manifest]) -> None:
        self._pending.append((monotonic() + DELAY, {each["spec"]["clusterIP"]: _endpoints(each, slices) for each in services}))
        while self._pending and self._pending[0][0] <= monotonic():
            self.routes = self._pending.popleft()[1]


def _endpoints(service: Manifest, slices: list[Manifest]) -> list[tuple[str, int]]:
    names = [port.get("name", "") for port in service["spec"]["ports"] if port["port"] == PORT]
    return [
        (endpoint["addresses"][0], port["port"])
        for each in slices
        if any(owner["uid"] == service["metadata"]["uid"] for owner in each["metadata"].get("ownerReferences", ()))
        for port in each["ports"] or ()
        for endpoint in each["endpoints"] or ()
        if port["name"] in names and endpoint["conditions"]["ready"]
    ]
