"""The test stand: a server with Copyhold's CRDs and RBAC, many namespaces, and a controller process."""

import asyncio
import os
import re
import urllib.request
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from time import clock_gettime, perf_counter
from typing import Any

import orjson
import yaml

from bench.counters import series
from bench.versions import ROOT
from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import NATIVE, kinds
from copyhold.apis.problems import Problem
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.connections import Connection
from copyhold.manager.transport.endpoint import Response
from tests.realserver.access import Access
from tests.realserver.server import free_ports
from tests.support.checkouts import copyhold_in
from tests.support.controller import endpoint
from tests.support.controller_rbac import ACCOUNT, NAMESPACE, unlimited_base
from tests.support.tether import tethered

NAMESPACES = Resource("", "v1", "Namespace", "namespaces", namespaced=False)
CONFIG_MAPS = Resource("", "v1", "ConfigMap", "configmaps", namespaced=True)
PARENTS = Resource("copyhold.dev", "v1alpha1", "GlobalTenantResource", "globaltenantresources", namespaced=False)
RUNNER = Identity("platform", "runner")
TENANT = "bench"
WIDTH = 16  # concurrent requests of the bare loop


@dataclass(frozen=True, slots=True)
class Process:
    """The controller under measurement, or the peer, which has no port for metrics."""

    pid: int
    port: int = 0

    def resident(self) -> float:
        """The resident memory of the controller process, in megabytes."""
        return resident(self.pid)

    @property
    def pids(self) -> list[int]:
        """The controller and its render workers."""
        return [self.pid, *map(int, Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split())]

    def check_tree(self, tree: Path) -> None:
        """Stop unless the controller and its render workers run the code in this folder.

        The first entry in a worker's PYTHONPATH is the folder from which the controller was imported.
        """
        paths = [re.search(rb"(?:^|\0)PYTHONPATH=([^:\0]*)", Path(f"/proc/{pid}/environ").read_bytes()) for pid in self.pids[1:]]
        if (found := {path[1].decode() if path else "" for path in paths}) != {str(tree)}:
            raise SystemExit(f"the render workers import from {sorted(found)}, and not from {tree}")

    def peak(self) -> float:
        """The highest resident memory of the controller and of its workers so far, in megabytes."""
        return sum(resident(pid, "VmHWM") for pid in self.pids)

    def cpu(self) -> float:
        """The CPU seconds of the controller and its workers so far, including the workers that have ended."""
        ended = Path(f"/proc/{self.pid}/stat").read_text().rpartition(")")[2].split()[13:15]
        running = 0.0
        for pid in self.pids:
            with suppress(OSError):  # helm has just ended
                running += cpu_seconds(pid)
        return running + sum(map(int, ended)) / os.sysconf("SC_CLK_TCK")

    async def quiet(self, seconds: float = 1.0) -> None:
        """Wait until the controller has been nearly idle for this long."""
        before = -seconds
        while (now := self.cpu()) - before > seconds * 0.05:
            before = now
            await asyncio.sleep(seconds)

    def writes(self) -> float:
        """The number of write requests since the controller started, except those for Leases."""
        return sum(count for resource, count in self.written().items() if resource != "leases")

    def written(self) -> Counter[str]:
        """The write requests by resource, including Leases. Reviews are left out, because they store nothing."""
        found: Counter[str] = Counter()
        for labels, value in self._series("copyhold_requests_total"):
            if labels["verb"] not in ("GET", "WATCH") and not labels["resource"].endswith("reviews"):
                found[labels["resource"]] += int(value)
        return found

    def leases(self) -> int:
        """The number of shards that the controller holds."""
        return sum(int(value) for _, value in self._series("copyhold_leases_held"))

    def reconciles(self) -> int:
        """The number of completed reconciles."""
        return sum(int(value) for _, value in self._series("copyhold_reconcile_passes_total"))

    def _series(self, name: str) -> Iterable[tuple[dict[str, str], float]]:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/metrics", timeout=10) as answer:
            return series(answer.read().decode(), name)


def cpu_seconds(pid: int) -> float:
    """The CPU time of a process, from its POSIX clock. /proc counts only in steps of 10 ms."""
    return clock_gettime(~pid << 3 | 2)


async def concurrently(action: Callable[[Any], Awaitable[object]], items: Iterable[Any]) -> None:
    """Run an action for each item, `WIDTH` at a time."""
    waiting = iter(items)

    async def work() -> None:
        for item in waiting:
            await action(item)

    await asyncio.gather(*(work() for _ in range(WIDTH)))


def resident(pid: int, field: str = "VmRSS") -> float:
    """The resident memory of a process, in megabytes."""
    status = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) / 1024 for line in status if line.startswith(field))


class CountingClient(Client):
    """Counts the benchmark's own reads and writes of resources, so that they can be subtracted from the API server's count."""

    def __init__(self, access: Access) -> None:
        super().__init__(endpoint(access))
        self.sent: Counter[str] = Counter()

    async def request(self, method: str, path: str, **options: Any) -> Response:
        """Count a request, and send it."""
        if path.startswith("/api"):
            self.sent["read" if method == "GET" else "write"] += 1
        return await super().request(method, path, **options)

    def answered(self, connection: Connection, future: asyncio.Future[Response], response: Response) -> None:  # noqa: ARG002
        """Deliver at once. Bursts would leave fewer requests at the server, and make the bare loop a little slower."""
        if not future.done():
            future.set_result(response)


class Stand:
    """An administrator's client for the API server. `tree` is the folder with the version's code and `deploy/`."""

    def __init__(self, access: Access, tree: Path = ROOT) -> None:
        self.access, self.tree = access, tree
        self.client = CountingClient(access)
        self.cluster = ApiCluster(self.client)

    async def prepare(self, namespaces: int) -> list[str]:
        """Create the CRDs, the controller's RBAC, a cluster-admin ServiceAccount, and a Tenant with its namespaces."""
        crds, folder = self.tree / "deploy/crds", self.tree / "deploy/manager"
        listed = yaml.safe_load((folder / "kustomization.yaml").read_text())["resources"]
        accounts = self.tree.glob("deploy/accounts-namespace.yaml")  # earlier releases have it in the base
        for file in (*sorted(crds.glob("*.yaml")), *accounts, *(folder / name for name in listed)):
            for manifest in yaml.load_all(file.read_text(), yaml.CSafeLoader):
                await self.apply(manifest)
        for manifest in unlimited_base()[-2:]:  # the role and the binding that lift the limit on impersonation
            await self.apply(manifest)
        await self.apply(manifest_of("v1", "Namespace", RUNNER.namespace))
        await self.apply(manifest_of("v1", "ServiceAccount", RUNNER.name, namespace=RUNNER.namespace))
        binding = manifest_of("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "bench-runner")
        binding["roleRef"] = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"}
        binding["subjects"] = [{"kind": "ServiceAccount", "name": RUNNER.name, "namespace": RUNNER.namespace}]
        await self.apply(binding)
        await self.served()
        await self.apply(
            manifest_of("copyhold.dev/v1alpha1", "Tenant", TENANT) | {"spec": {"owners": [{"kind": "User", "name": "a"}]}}
        )
        names = [f"bench-{number:03}" for number in range(namespaces)]
        await asyncio.gather(*(self.namespace(name) for name in names))
        return names

    async def served(self, families: frozenset[Family] = NATIVE) -> None:
        """Wait until the API server serves the kinds, which happens shortly after their CRDs are created."""
        for attempts_left in reversed(range(100)):
            try:
                await self.cluster.discovery.refresh()
                for kind in (each for each in kinds(families) if each.required):  # `--against` may lack the others
                    await self.cluster.list(await self.cluster.resource(kind.api_version, kind.kind))
                return
            except Problem:
                if not attempts_left:
                    raise
                await asyncio.sleep(0.1)

    async def namespace(self, name: str) -> None:
        """Create a namespace of the tenant."""
        manifest = manifest_of("v1", "Namespace", name)
        manifest["metadata"]["labels"] = {"copyhold.dev/tenant": TENANT}
        await self.apply(manifest)

    async def apply(self, manifest: dict[str, Any]) -> None:
        """Server-side apply as the administrator."""
        resource = await self.cluster.discovery.resource(manifest["apiVersion"], manifest["kind"])
        metadata = manifest["metadata"]
        await self.cluster.apply(
            resource, metadata.get("namespace", ""), metadata["name"], orjson.dumps(manifest), manager="bench", force=True
        )

    def manager(self, *options: str) -> AbstractAsyncContextManager[Process]:
        """Start a controller with these extra `copyhold run` options, and wait until it is ready. The caller may kill it."""

        def command(kubeconfig: Path, address: str) -> list[str]:
            return [*copyhold_in(self.tree), "run", "--kubeconfig", str(kubeconfig), "--listen", address, *options]

        return self.running("the controller", Identity(NAMESPACE, ACCOUNT), command)

    @asynccontextmanager
    async def running(self, title: str, account: Identity, command: Callable[[Path, str], list[str]]) -> AsyncIterator[Process]:
        """Start a program, and wait for its /readyz. `command` gets a kubeconfig of the account, and an address on loopback."""
        token, (port,) = self.access.account_token(account.namespace, account.name, seconds=7200), free_ports(1)
        with TemporaryDirectory(prefix="copyhold-bench-") as folder, Path(folder, "log").open("w") as log:
            kubeconfig = self.access.kubeconfig(Path(folder, "kubeconfig"), token=token)
            environment = os.environ | {"PYTHONPATH": str(self.tree)}
            # In its own session, because a stopped process gets SIGHUP when the shell of its process group exits.
            process = await asyncio.create_subprocess_exec(
                *tethered(*command(kubeconfig, f"127.0.0.1:{port}")),
                stdout=log,
                stderr=log,
                env=environment,
                cwd=self.tree,
                start_new_session=True,
            )
            try:
                await _wait_until_ready(title, port, process, Path(log.name))
                yield Process(process.pid, port)
            finally:
                with suppress(ProcessLookupError):  # a measurement has killed it
                    process.terminate()
                await process.wait()

    async def parent(self, name: str, targets: list[dict[str, Any]], *, protect: bool, force: bool = False) -> None:
        """Create a GlobalTenantResource for all namespaces of the tenant."""
        spec = {
            "serviceAccount": {"name": RUNNER.name, "namespace": RUNNER.namespace},
            "resources": [{"policy": {"protect": protect, "force": force}, "targets": targets}],
        }
        await self.cluster.create(
            PARENTS, "", manifest_of("copyhold.dev/v1alpha1", "GlobalTenantResource", name) | {"spec": spec}
        )

    async def ready(self, name: str, size: int, timeout: float = 300.0) -> None:
        """Wait until a parent is Ready with this many targets."""
        async with asyncio.timeout(timeout):
            while True:
                live = await self.cluster.get(PARENTS, "", name)
                status = (live or {}).get("status") or {}
                conditions: list[dict[str, Any]] = status.get("conditions") or []
                ready = next((c for c in conditions if c["type"] == "Ready"), {})
                if ready.get("status") == "True" and status.get("size") == size:
                    return
                await asyncio.sleep(0.02)

    async def gone(self, name: str, timeout: float = 120.0) -> None:
        """Delete a parent and wait until it no longer exists."""
        live = await self.cluster.get(PARENTS, "", name)
        if live is None:
            return
        metadata = live["metadata"]
        await self.cluster.delete(PARENTS, "", name, uid=metadata["uid"], resource_version="")
        async with asyncio.timeout(timeout):
            while await self.cluster.get(PARENTS, "", name) is not None:
                await asyncio.sleep(0.01)


def target(number: int, prefix: str = "settings", text: str = "x") -> dict[str, Any]:
    """One of the targets: a ConfigMap with a little templated content."""
    manifest = manifest_of("v1", "ConfigMap", f"{prefix}-{number}")
    manifest["metadata"]["labels"] = {"bench": "yes"}
    manifest["data"] = {"where": "{{ namespace.metadata.name }}", "tenant": "{{ tenant.metadata.name }}", "text": text * 200}
    return manifest


def manifest_of(api_version: str, kind: str, name: str, namespace: str = "") -> dict[str, Any]:
    """An object without content."""
    metadata: dict[str, Any] = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata}


async def _wait_until_ready(title: str, port: int, process: asyncio.subprocess.Process, log: Path) -> None:
    started = perf_counter()
    while perf_counter() - started < 60:
        if process.returncode is not None:
            raise SystemExit(f"{title} exited: {log.read_text()[-2000:]}")
        try:
            await asyncio.to_thread(urllib.request.urlopen, f"http://127.0.0.1:{port}/readyz", timeout=2)
        except OSError:
            await asyncio.sleep(0.1)
            continue
        return
    raise SystemExit(f"{title} was not ready within a minute: {log.read_text()[-2000:]}")
