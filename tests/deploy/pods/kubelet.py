"""The scheduler and the kubelet of a cluster with one node. It enforces no seccomp profile, NetworkPolicy or resource limit."""

from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from tests.deploy.pods.images import Image
from tests.deploy.pods.network import API_IP
from tests.deploy.pods.pod import Pod
from tests.deploy.pods.polling import polling
from tests.support.api import Api, Manifest, ref

NODE = ref("v1", "Node", "node")


class Kubelet:
    """Runs every Pod of the cluster in a thread of its own. `pods` has all Pods that ever ran, by UID."""

    def __init__(self, api: Api, api_port: str, folder: Path) -> None:
        self.pods: dict[str, Pod] = {}
        self._api, self._folder = api, folder
        self._services = {"KUBERNETES_SERVICE_HOST": API_IP, "KUBERNETES_SERVICE_PORT": api_port}
        self._images: dict[str, Image] = {}
        self._threads = ThreadPoolExecutor(max_workers=100)
        self._tasks: dict[str, Future[None]] = {}
        self._written: dict[str, tuple[str, Manifest]] = {}

    def load(self, image: Image) -> None:
        """Make an image available to Pods."""
        self._images[image.name] = image

    def logs(self, lines: int = 60) -> str:
        """The last lines of each Pod's log, including deleted Pods."""
        paths = [pod.folder / "log" for pod in list(self.pods.values())]
        return "\n".join(line for path in paths for line in (f"== {path}", *path.read_text().splitlines()[-lines:]))

    @contextmanager
    def running(self) -> Iterator[None]:
        """Run Pods during the block, and kill them after it."""
        self._api.create(NODE).expect(201)
        with self._threads:
            try:
                with polling(self._api, self._sync, "/api/v1/pods"):
                    yield
            finally:
                for pod in self.pods.values():
                    pod.abort()
        for task in self._tasks.values():
            task.result()

    def _sync(self, items: list[Manifest]) -> None:
        """A failed write is retried in the next call."""
        live = {each["metadata"]["uid"]: each for each in items}
        for uid in self.pods.keys() - live.keys():
            self.pods[uid].deleted.set()
        for uid, manifest in live.items():
            name = manifest["metadata"]["name"]
            path = f"/api/v1/namespaces/{manifest['metadata']['namespace']}/pods/{name}"
            if not manifest["spec"].get("nodeName"):
                self._api.request("POST", f"{path}/binding", {"metadata": {"name": name}, "target": NODE["metadata"]})
            elif uid in self.pods:
                self._update(uid, manifest | {"apiVersion": "v1", "kind": "Pod"})
            else:
                image = self._images[manifest["spec"]["containers"][0]["image"]]
                pod = self.pods[uid] = Pod(manifest, len(self.pods), self._folder / f"{len(self.pods)}-{name}")
                self._tasks[uid] = self._threads.submit(pod.run, self._api, image, self._services)

    def _update(self, uid: str, manifest: Manifest) -> None:
        pod, metadata = self.pods[uid], manifest["metadata"]
        ended, status = self._tasks[uid].done(), pod.status
        pod.manifest = manifest
        if "deletionTimestamp" in metadata:
            pod.deleted.set()
        if self._written.get(uid) != (metadata["resourceVersion"], status):
            reply = self._api.merge_patch(manifest, {"status": status}, subresource="status")
            assert reply.status != 422, reply.message
            if reply.status == 200:
                self._written[uid] = (reply.body["metadata"]["resourceVersion"], status)
        elif ended and "deletionTimestamp" in metadata:
            self._api.delete(manifest, gracePeriodSeconds=0)
