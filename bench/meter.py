"""Measures what a piece of work costs. The counters are those of Linux and of the API server, so they fit every version."""

import asyncio
import os
import shutil
import subprocess
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from time import perf_counter, process_time
from urllib.parse import urlsplit

from bench import counters
from bench.stand import Process, Stand, cpu_seconds
from tests.realserver.server import RealServer

IDLE = 0.15
"""The share of one core below which the control plane and the client count as idle."""

CLIENT = "the client and its workers"


@dataclass(slots=True)
class Cost:
    """The duration of the work, and what was used until everything was idle again."""

    seconds: float = 0.0
    cpu: dict[str, float] = field(default_factory=dict)
    others: float = 0.0  # the cores that all other processes used, including kube-controller-manager
    requests: Counter[tuple[str, str]] = field(default_factory=Counter)
    totals: Counter[str] = field(default_factory=Counter)  # reads and writes, without those of the benchmark
    transferred: tuple[int, int] | None = None

    def each(self, count: int) -> dict[str, float]:
        """The figures for each of this many targets."""
        figures = {f"CPU of {name}, ms per target": 1000 * seconds / count for name, seconds in self.cpu.items()}
        figures |= {f"{kind}s per target": self.totals[kind] / count for kind in ("read", "write")}
        if self.transferred:
            sent, received = self.transferred
            figures |= {"bytes sent per target": sent / count, "bytes received per target": received / count}
        return figures | {"load of other processes, cores": self.others}


class Meter:
    """The counters of one control plane."""

    def __init__(self, server: RealServer, stand: Stand) -> None:
        self.stand = stand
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
                await asyncio.sleep(seconds)
                if sum(self.cpu(client).values()) - before < IDLE * seconds:
                    return

    async def level(self, client: Process | None = None) -> None:
        """Give each measurement the same start: the API server has just collected its garbage, and is idle."""
        await self._get("/debug/pprof/heap", "gc=1")
        await self.idle(client)

    @asynccontextmanager
    async def measuring(self, client: Process) -> AsyncIterator[Cost]:
        """Measure the block. The cost is complete after it."""
        await self.idle(client)
        requests, own = await self._requests(), self.stand.client.sent.copy()
        await self.level(client)
        cost, sockets = Cost(), self._sockets(client)
        cpu, machine, started = self.cpu(client), _machine_cpu() - process_time(), perf_counter()
        yield cost
        cost.seconds = perf_counter() - started
        await self.idle(client, 0.5)
        cost.cpu = {name: seconds - cpu[name] for name, seconds in self.cpu(client).items()}
        cost.others = max(0, _machine_cpu() - process_time() - machine - sum(cost.cpu.values())) / (perf_counter() - started)
        if sockets is not None:
            cost.transferred = counters.transferred(sockets, self._sockets(client) or {})
        cost.requests = await self._requests() - requests
        for (kind, _), count in cost.requests.items():
            cost.totals[kind] += count
        cost.totals -= self.stand.client.sent - own

    async def _requests(self) -> Counter[tuple[str, str]]:
        return counters.requests((await self._get("/metrics")).decode())

    async def _get(self, path: str, query: str = "") -> bytes:
        response = await self.stand.client.request("GET", path, query=query)
        if response.status != 200:
            raise SystemExit(f"the API server responded to {path} with status {response.status}")
        return response.body

    def _sockets(self, client: Process) -> counters.Sockets | None:
        if not shutil.which("ss"):
            return None
        command = ["ss", "-HOtinp", "dport", "=", f":{urlsplit(self.stand.access.url).port}"]
        return counters.sockets(subprocess.run(command, capture_output=True, text=True, check=True).stdout, client.pid)


def _machine_cpu() -> float:
    """The seconds for which the cores were busy, or were taken by the hypervisor."""
    user, nice, system, _, _, irq, softirq, steal = map(int, Path("/proc/stat").read_text().split()[1:9])
    return (user + nice + system + irq + softirq + steal) / os.sysconf("SC_CLK_TCK")
