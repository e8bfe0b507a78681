"""Runs the Pod of an installed Helm release as a process."""

import json
import os
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from tests.deploy.image import variables
from tests.realserver.access import Access
from tests.support.api import Manifest, eventually, ref
from tests.support.checkouts import copyhold_in
from tests.support.process import ROOT, environment
from tests.support.tether import tethered
from tests.support.timeouts import scaled

NAMESPACE = "tools"
QUOTA = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "bounds"}, "spec": {"hard": {"pods": "7"}}}
READ_ONLY_ROOT = r"""
awk '$5 !~ /^\/(dev|proc|sys)(\/|$)/ {print $5}' /proc/self/mountinfo | while read -r place; do
  mount -o remount,bind,ro "$place" || exit 1
done || exit 1
mount -t tmpfs none "$0" && exec "$@"
"""
"""A shell script that makes all mounts read-only, and mounts a tmpfs at $0."""


class Pod:
    """A container of the release, run as a process with its arguments, its ServiceAccount and a read-only root file system."""

    def __init__(
        self, access: Access, folder: Path, pod: Manifest, *more: str, namespace: str = NAMESPACE, source: Path = ROOT
    ) -> None:
        token = access.account_token(namespace, pod["serviceAccountName"])
        config = access.kubeconfig(folder / f"{pod['serviceAccountName']}.config", token=token)
        (container,) = pod["containers"]
        given = ("--kubeconfig", str(config), "--namespace", namespace, *more)
        scratch = folder / f"{pod['serviceAccountName']}-tmp"
        scratch.mkdir()
        self._log = folder / f"{pod['serviceAccountName']}.log"
        with self._log.open("wb") as out:
            self.process = subprocess.Popen(
                tethered(*_read_only_root(scratch), *copyhold_in(source), *container["args"], *given),
                cwd=source,
                env=environment() | {"TMPDIR": str(scratch)} | variables(tmp=scratch),
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
            )

    @property
    def text(self) -> str:
        """The log of the process."""
        return self._log.read_text(errors="replace")

    def told(self, event: str) -> Manifest:
        """Wait for this log event, and return it."""

        def look() -> Manifest | None:
            assert self.process.poll() is None, f"it ended with code {self.process.returncode}: {self.text}"
            lines = [json.loads(line) for line in self.text.rpartition("\n")[0].splitlines()]
            found: list[Manifest] = [line for line in lines if line["event"] == event]
            return found[0] if found else None

        found = eventually(look, timeout=60)
        assert found is not None
        return found

    def end(self) -> int:
        """Send SIGTERM, and return the exit code."""
        self.process.terminate()
        return self.process.wait(scaled(30))


def _read_only_root(scratch: Path) -> Sequence[str]:
    """The command prefix for a read-only root file system. It is empty if the host does not allow that."""
    words = ["unshare", "--mount", *([] if os.geteuid() == 0 else ["--user", "--map-root-user"])]
    if shutil.which("unshare") is None:
        return ()
    words += ["sh", "-c", READ_ONLY_ROOT, str(scratch)]
    done = subprocess.run([*words, "true"], capture_output=True, timeout=scaled(30), check=False)
    return words if done.returncode == 0 else ()


@contextmanager
def running(pod: Pod) -> Iterator[Pod]:
    """Kill the process after the block if it still runs."""
    try:
        yield pod
    finally:
        if pod.process.poll() is None:
            pod.process.kill()
        pod.process.wait()


TEXT = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: v2}\ndata: {said: '{{ .parameters.word }}'}\n"
CONFIG_MAPS = {
    "apiGroups": [""],
    "resources": ["configmaps"],
    "verbs": ["get", "list", "watch", "create", "update", "patch", "delete"],
}


def v2_objects() -> Iterator[Manifest]:
    """A Template and an instance of v2."""
    version = "templates.v2.stakater.com/v2alpha1"
    template = {"gotemplate": TEXT, "parameters": [{"name": "word", "required": True}], "sync": {"mode": "revert"}}
    yield ref(version, "Template", "v2", "default") | {"spec": template}
    given = {"templateRef": {"name": "v2"}, "parameters": [{"name": "word", "value": "hello"}]}
    yield ref(version, "TemplateInstance", "v2", "default") | {"spec": given}
