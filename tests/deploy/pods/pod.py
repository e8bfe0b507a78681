"""The lifecycle of a Pod with one container: volumes, restarts and graceful termination."""

import signal
from datetime import UTC, datetime
from pathlib import Path
from threading import Event
from time import monotonic

from tests.deploy.pods.container import Container
from tests.deploy.pods.images import Image
from tests.deploy.pods.inputs import MissingSource, write_volumes
from tests.deploy.pods.network import NODE_IP, pod_ip, pod_network
from tests.deploy.pods.probes import Probes
from tests.support.api import Api, Manifest
from tests.support.exchange import Broken

TICK = 0.2
MINIMUM_GRACE = 2
"""Seconds between SIGTERM and SIGKILL if the preStop hook used the whole grace period."""


class Pod:
    """`run` updates `status`, which the kubelet writes. The kubelet updates `manifest`, and sets `deleted`."""

    def __init__(self, manifest: Manifest, number: int, folder: Path) -> None:
        (self._spec,) = manifest["spec"]["containers"]
        assert "initContainers" not in manifest["spec"], "the kubelet of the tests does not support init containers"
        self.manifest, self.folder, self._number = manifest, folder, number
        self.status: Manifest = {"podIP": pod_ip(number), "hostIP": NODE_IP, "startTime": _now()}
        self.deleted = Event()
        self.exit_codes: list[int] = []
        self._restarts = 0
        self._aborted = False
        folder.mkdir(parents=True)
        self._note(f"image {self._spec['image']}")

    def abort(self) -> None:
        """Make `run` end without a grace period."""
        self._aborted = True
        self.deleted.set()

    def run(self, api: Api, image: Image, services: dict[str, str]) -> None:
        """Run the container until the Pod is deleted, or its restart policy ends it."""
        self._mount(api)
        policy = self.manifest["spec"]["restartPolicy"]
        with pod_network(self._number) as network:
            while not self.deleted.is_set():
                self._restarts = len(self.exit_codes)
                code = self._supervise(Container(self.manifest | {"status": self.status}, image, self.folder, network, services))
                self.exit_codes.append(code)
                self._note(f"exit code {code}")
                if policy == "Never" or (policy == "OnFailure" and code == 0):
                    break
                self._report("Running", {"terminated": {"exitCode": code}})
                self.deleted.wait(min(5 * 2**self._restarts, 300) if self._restarts else 0)
        code = self.exit_codes[-1] if self.exit_codes else 137
        self._report("Failed" if code else "Succeeded", {"terminated": {"exitCode": code, "finishedAt": _now()}})

    def _mount(self, api: Api) -> None:
        while not self.deleted.is_set():
            try:
                write_volumes(api, self.manifest, self.folder / "volumes")
            except (MissingSource, Broken) as error:
                self._note(f"cannot mount the volumes: {error}")
                self.deleted.wait(1)
            else:
                return

    def _supervise(self, container: Container) -> int:
        probes = Probes(self._spec, container, self.status["podIP"], self._note)
        running = {"running": {"startedAt": _now()}}
        try:
            while not (self.deleted.wait(TICK) or container.ended() or probes.failed):
                probes.run()
                self._report("Running", running, ready=probes.ready)
            if not (self._aborted or container.ended()):
                self._terminate(container)
        finally:
            code = container.kill()
        return code

    def _terminate(self, container: Container) -> None:
        grace = self.manifest["metadata"].get(
            "deletionGracePeriodSeconds", self.manifest["spec"]["terminationGracePeriodSeconds"]
        )
        deadline = monotonic() + grace
        if hook := self._spec.get("lifecycle", {}).get("preStop"):
            self._note("preStop")
            if "sleep" in hook:
                self._wait(container, min(monotonic() + hook["sleep"]["seconds"], deadline))
            elif not container.execute(hook["exec"]["command"], grace):
                self._note("preStop failed")
        self._note("SIGTERM")
        container.signal(signal.SIGTERM)
        self._wait(container, max(deadline, monotonic() + MINIMUM_GRACE))

    def _wait(self, container: Container, deadline: float) -> None:
        while monotonic() < deadline and not self._aborted:
            if container.ended(TICK):
                return

    def _report(self, phase: str, state: Manifest, *, ready: bool = False) -> None:
        container = {key: self._spec[key] for key in ("name", "image")} | {"state": state, "ready": ready}
        container["restartCount"] = self._restarts
        if self.status.get("containerStatuses") != [container]:
            condition = {"status": str(ready), "lastTransitionTime": _now()}
            conditions = [condition | {"type": name} for name in ("ContainersReady", "Ready")]
            self.status = self.status | {"phase": phase, "conditions": conditions, "containerStatuses": [container]}

    def _note(self, text: str) -> None:
        with (self.folder / "log").open("a") as log:
            print(f"kubelet {_now()}: {text}", file=log)


def _now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
