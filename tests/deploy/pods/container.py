"""Runs a container as PID 1 of its own namespaces, as the image's user, without capabilities, on a read-only root."""

import os
import shlex
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

from tests.deploy.pods.images import Image
from tests.deploy.pods.inputs import environment, expanded
from tests.support.api import Manifest
from tests.support.tether import tethered


class Container:
    """One run of a Pod's container. It is killed when the thread that started it ends.

    `folder` has the Pod's volumes, and receives the log. `network` is the path of the Pod's network namespace.
    """

    def __init__(self, pod: Manifest, image: Image, folder: Path, network: str, services: dict[str, str]) -> None:
        (spec,) = pod["spec"]["containers"]
        variables = services | environment(pod)
        self._environment = image.environment | {"HOSTNAME": pod["metadata"]["name"]} | variables
        self._log = folder / "log"
        context = pod["spec"].get("securityContext", {}) | spec.get("securityContext", {})
        user, group = image.setting("USER")[0].split(":")
        self._as_user = [
            *("setpriv", f"--reuid={context.get('runAsUser', user)}", f"--regid={context.get('runAsGroup', group)}"),
            *("--clear-groups", "--bounding-set=-all", "--no-new-privs", "--pdeathsig=keep"),
            *("env", f"--chdir={image.setting('WORKDIR')[0]}"),
        ]
        arguments = spec.get("args") or ([] if "command" in spec else image.setting("CMD"))
        command = [expanded(word, variables) for word in (*(spec.get("command") or image.setting("ENTRYPOINT")), *arguments)]
        steps = [
            ["hostname", pod["metadata"]["name"]],
            *_root(spec, image, folder),
            ["exec", "chroot", f"{folder}/root", *self._as_user, *command],
        ]
        self.process = self._start(
            *("nsenter", f"--net={network}", "unshare", "--mount", "--propagation=private", "--uts", "--pid", "--kill-child"),
            *("sh", "-ec", "\n".join(map(shlex.join, steps))),
        )

    def signal(self, number: int) -> None:
        """Send a signal to PID 1, if it runs."""
        if pid := self._pid():
            with suppress(ProcessLookupError):
                os.kill(pid, number)

    def kill(self) -> int:
        """End all processes of the container, and return its exit code."""
        if self.ended():
            return self.process.returncode
        while not self.ended(0.05):
            self.signal(signal.SIGKILL)
        return 128 + signal.SIGKILL

    def ended(self, seconds: float = 0) -> bool:
        """Whether the container exits within this time."""
        with suppress(subprocess.TimeoutExpired):
            self.process.wait(seconds)
        return self.process.returncode is not None

    def execute(self, command: list[str], seconds: float) -> bool:
        """Whether a command in the container succeeds within this time."""
        if not (pid := self._pid()):
            return False
        namespaces = ("--net", "--mount", "--uts", "--pid", "--root")
        with self._start("nsenter", f"--target={pid}", *namespaces, *self._as_user, *command) as process:
            try:
                return process.wait(seconds) == 0
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                return False

    def _pid(self) -> int:
        if self.ended():
            return 0
        return int(Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text() or 0)

    def _start(self, *command: str) -> subprocess.Popen[bytes]:
        with self._log.open("ab") as log:
            return subprocess.Popen(
                tethered(*command),
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )


def _root(spec: Manifest, image: Image, folder: Path) -> list[list[str]]:
    """The commands that mount the container's files at `folder/root`."""
    root = f"{folder}/root"
    mount = ["mount", "--no-mtab", "-o", "X-mount.mkdir"]
    steps = [[*mount, "-t", "tmpfs", "-o", "mode=755", "tmpfs", root], ["mkdir", f"{root}/dev", f"{root}/tmp"]]
    for each in spec.get("volumeMounts", ()):
        mode = "ro" if each.get("readOnly") else "rw"
        steps.append([*mount, "-o", f"bind,{mode}", f"{folder}/volumes/{each['name']}", root + each["mountPath"]])
    steps += [[*mount, "-o", "bind,ro", source, root + target] for target, source in image.mounts.items()]
    return [
        *steps,
        ["cp", "-a", "/dev/null", "/dev/urandom", f"{root}/dev"],
        [*mount, "-t", "proc", "proc", f"{root}/proc"],
        [*mount, "-o", "remount,bind,ro", root],
    ]
