"""An embedded Kubernetes API server for tests: the context manager `cluster`, and the pytest fixture `copyhold_cluster`."""

import asyncio
import threading
from collections.abc import Iterator
from concurrent.futures import Future
from dataclasses import dataclass
from importlib.util import find_spec
from pathlib import Path
from tempfile import TemporaryDirectory

from copyhold._collisions import check_collisions

__all__ = ["Cluster", "cluster"]


@dataclass(frozen=True, slots=True)
class Cluster:
    """A running embedded cluster."""

    kubeconfig: Path
    """A kubeconfig file for an administrator. It is deleted when the cluster stops."""
    url: str
    """The address of the API server, on loopback."""


class _Server:
    """Runs the cluster in a thread with its own event loop, so that blocking clients can use it too."""

    def __init__(self, *, install: bool) -> None:
        self._install = install

    def __enter__(self) -> Cluster:
        self._started: Future[Cluster] = Future()
        self._stopping: Future[None] = Future()
        self._thread = threading.Thread(target=asyncio.run, args=(self._run(),), name="copyhold-cluster", daemon=True)
        self._thread.start()
        try:
            return self._started.result()
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_: object) -> None:
        self._stopping.set_result(None)
        self._thread.join()

    async def __aenter__(self) -> Cluster:
        return self.__enter__()  # blocking, so that a cancelled task cannot leave the thread behind

    async def __aexit__(self, *_: object) -> None:
        self.__exit__()

    async def _run(self) -> None:
        try:
            await self._serve()
        except Exception as error:
            if self._started.done():
                raise
            self._started.set_exception(error)

    async def _serve(self) -> None:
        # pytest imports this module at every start, so the server is imported only here.
        from manager.app.connect import endpoint
        from manager.embedded.cluster import Embedded
        from manager.install.installer import install
        from manager.kube.client import ApiCluster
        from manager.transport.client import Client

        with TemporaryDirectory(prefix="copyhold-") as folder:
            async with Embedded() as server:
                if self._install:
                    client = Client(endpoint(server.url, server.ca, server.token))
                    try:
                        await install(ApiCluster(client), namespace="copyhold-system")
                    finally:
                        await client.close()
                self._started.set_result(Cluster(server.kubeconfig(Path(folder, "kubeconfig")), server.url))
                await asyncio.wrap_future(self._stopping)


def cluster(*, install: bool = False) -> _Server:
    """Start an empty cluster for a `with` or `async with` block. It stores objects and runs no Pods.

    With `install`, it has Copyhold's CRDs and admission policies, which `Policy.protect` and large inventories need.
    """
    check_collisions()
    return _Server(install=install)


if find_spec("pytest") is not None:
    import pytest

    @pytest.fixture
    def copyhold_cluster(monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
        """A new embedded cluster for one test. `$KUBECONFIG` names it during the test."""
        with cluster() as running:
            monkeypatch.setenv("KUBECONFIG", str(running.kubeconfig))
            yield running
