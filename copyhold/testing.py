"""An embedded Kubernetes API server for tests: the context manager `cluster`, and the pytest fixture `copyhold_cluster`."""

from collections.abc import Iterator
from contextlib import AsyncExitStack
from dataclasses import dataclass
from importlib.util import find_spec
from pathlib import Path
from tempfile import TemporaryDirectory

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
        # pytest imports this module at every start, so the other packages are imported only when they are needed.
        from copyhold.manager.library.threads import LoopThread

        self._thread = LoopThread()
        self._running = AsyncExitStack()
        try:
            return self._thread.run(self._start())
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_: object) -> None:
        self._thread.close(self._running.aclose)

    async def __aenter__(self) -> Cluster:
        return self.__enter__()  # blocking, so that a cancelled task cannot leave the thread behind

    async def __aexit__(self, *_: object) -> None:
        self.__exit__()

    async def _start(self) -> Cluster:
        from copyhold.manager.app.connect import endpoint
        from copyhold.manager.client.installer import install
        from copyhold.manager.embedded.cluster import Embedded
        from copyhold.manager.kube.client import ApiCluster
        from copyhold.manager.transport.client import Client

        folder = self._running.enter_context(TemporaryDirectory(prefix="copyhold-"))
        server = await self._running.enter_async_context(Embedded())
        if self._install:
            client = Client(endpoint(server.url, server.ca, server.token))
            try:
                await install(ApiCluster(client), namespace="copyhold-system")
            finally:
                await client.close()
        return Cluster(server.kubeconfig(Path(folder, "kubeconfig")), server.url)


def cluster(*, install: bool = False) -> _Server:
    """Start an empty cluster for a `with` or `async with` block. It stores objects and runs no Pods.

    With `install`, it has Copyhold's CRDs and admission policies, which `Policy.protect` and large inventories need.
    """
    return _Server(install=install)


if find_spec("pytest") is not None:
    import pytest

    @pytest.fixture
    def copyhold_cluster(monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
        """A new embedded cluster for one test. `$KUBECONFIG` names it during the test."""
        with cluster() as running:
            monkeypatch.setenv("KUBECONFIG", str(running.kubeconfig))
            yield running
