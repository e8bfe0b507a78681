"""Measures the cost of an operation. The counters come from Linux and the API server, so they work for every version."""

import asyncio
import os
import shutil
import subprocess
import urllib.request
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from urllib.parse import urlsplit

from bench import counters
from bench.slices import Lane
from bench.stand import Process, Stand, cpu_seconds
from tests.realserver.server import RealServer

IDLE = 0.15
"""The share of one core below which the control plane and the client count as idle."""

CLIENT = "the client and its workers"


@dataclass(slots=True)
class Cost:
    """The duration of an operation, and the resources that were used until all processes were idle again."""

    seconds: float = 0.0
    cpu: dict[str, float] = field(default_factory=dict)
    requests: Counter[tuple[str, str]] = field(default_factory=Counter)
    totals: Counter[str] = field(default_factory=Counter)  # reads and writes, without those of the benchmark
    transferred: tuple[int, int] | None = None
    stored: float = 0.0  # the bytes that all clients have put into etcd

    def cpu_each(self, count: int, unit: str = "target") -> dict[str, float]:
        """The CPU time per target, for `count` targets."""
        return {f"CPU of {name}, ms per {unit}": 1000 * seconds / count for name, seconds in self.cpu.items()}

    def per(self, unit: str, count: int) -> dict[str, float]:
        """The CPU time, the bytes for etcd and the requests of all clients, for each of `count` units."""
        figures = {f"kB for etcd per {unit}": self.stored / 1000 / count, f"requests per {unit}": self.requests.total() / count}
        return self.cpu_each(count, unit) | figures

    def each(self, count: int) -> dict[str, float]:
        """All figures per target, for `count` targets."""
        figures = self.cpu_each(count) | {f"{kind}s per target": self.totals[kind] / count for kind in ("read", "write")}
        if self.transferred:
            sent, received = self.transferred
            figures |= {"bytes sent per target": sent / count, "bytes received per target": received / count}
        return figures


class Meter:
    """The counters of one control plane."""

    def __init__(self, server: RealServer, stand: Stand, lane: Lane) -> None:
        self.stand, self._server, self._lane = stand, server, lane
        self.etcd, self.apiserver = server.pids

    def cpu(self, client: Process | None = None) -> dict[str, float]:
        """The CPU seconds so far."""
        servers = {"kube-apiserver": cpu_seconds(self.apiserver), "etcd": cpu_seconds(self.etcd)}
        return ({CLIENT: client.cpu()} if client else {}) | servers

    async def idle(self, client: Process | None = None, seconds: float = 0.2) -> None:
        """Wait until the control plane and the client have been idle for this long."""
        async with asyncio.timeout(600):
            while True:
                before = sum(self.cpu(client).values())
                await self._lane.sleep(seconds)
                if sum(self.cpu(client).values()) - before < IDLE * seconds:
                    return

    @asynccontextmanager
    async def measuring(self, client: Process | None = None, share: float = 1.0) -> AsyncIterator[Cost]:
        """Measure the block, alternating with the other lanes. The cost is complete after the block."""
        async with self._lane.timed(partial(self._signal, client), share), self.counting(client) as cost:
            yield cost

    @asynccontextmanager
    async def counting(self, client: Process | None) -> AsyncIterator[Cost]:
        """Like `measuring`, but without pauses. Use it for a block that waits for a timer of the controller."""
        await self.idle(client)
        requests, own = await self._requests(), self.stand.client.sent.copy()
        await self._get("/debug/pprof/heap", "gc=1")  # each measurement starts just after a garbage collection
        await self.idle(client)
        cost, sockets, stored = Cost(), self._sockets(client), await asyncio.to_thread(self._stored)
        cpu, started = self.cpu(client), self._lane.now()
        yield cost
        cost.seconds = self._lane.now() - started
        await self.idle(client, 0.5)
        cost.cpu = {name: seconds - cpu[name] for name, seconds in self.cpu(client).items()}
        if sockets is not None:
            cost.transferred = counters.transferred(sockets, self._sockets(client) or {})
        cost.stored = await asyncio.to_thread(self._stored) - stored
        cost.requests = await self._requests() - requests
        for (kind, _), count in cost.requests.items():
            cost.totals[kind] += count
        cost.totals -= self.stand.client.sent - own

    def _signal(self, client: Process | None, number: int) -> None:
        for name in ("etcd", "kube-apiserver", "kube-controller-manager"):
            self._server.signal(name, number)
        for pid in client.pids if client else ():
            with suppress(ProcessLookupError):  # a render worker has just ended
                os.kill(pid, number)

    async def _requests(self) -> Counter[tuple[str, str]]:
        return counters.requests((await self._get("/metrics")).decode())

    def _stored(self) -> float:
        """The bytes of all puts so far. It blocks while etcd is stopped."""
        with urllib.request.urlopen(f"{self._server.etcd_url}/metrics", timeout=60) as answer:
            ((_, size),) = counters.series(answer.read().decode(), "etcd_debugging_mvcc_total_put_size_in_bytes")
        return size

    async def _get(self, path: str, query: str = "") -> bytes:
        response = await self.stand.client.request("GET", path, query=query)
        if response.status != 200:
            raise SystemExit(f"the API server responded to {path} with status {response.status}")
        return response.body

    def _sockets(self, client: Process | None) -> counters.Sockets | None:
        if client is None or not shutil.which("ss"):
            return None
        command = ["ss", "-HOtinp", "dport", "=", f":{urlsplit(self.stand.access.url).port}"]
        return counters.sockets(subprocess.run(command, capture_output=True, text=True, check=True).stdout, client.pid)
