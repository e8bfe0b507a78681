"""Runs `copyhold run` from this checkout beside a cluster. Unlike `copyhold up`, it sends notifications and logs as JSON."""

import json
import os
import subprocess
from base64 import b64decode
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import yaml

from tests.compatibility.recordings import ROOT
from tests.support.api import Api, Manifest, eventually
from tests.support.checkouts import copyhold_in
from tests.support.crds import established
from tests.support.tether import tethered

RECEIVER = "audit"
"""The name of the Secret that describes the receiver of notifications."""


def connect(kubeconfig: Path) -> Api:
    """The client for the user of an embedded cluster's kubeconfig."""
    config = yaml.safe_load(kubeconfig.read_text())
    cluster, ca = config["clusters"][0]["cluster"], kubeconfig.with_name("ca.crt")
    ca.write_bytes(b64decode(cluster["certificate-authority-data"]))
    return Api(cluster["server"], ca, config["users"][0]["user"]["token"])


def load(api: Api, *paths: Path) -> None:
    """Create the objects in these files, in their order."""
    for path in paths:
        for manifest in yaml.safe_load_all(path.read_text()):
            api.create(manifest).expect(201)


@contextmanager
def controller(
    api: Api, kubeconfig: Path, *families: str, source: Path = ROOT, crds: Path = ROOT, more: Sequence[str] = ()
) -> Iterator[Callable[[], list[Manifest]]]:
    """Apply the CRDs, and run the controller until the end of the block. Yields a function that returns its log.

    `source` and `crds` are the checkouts that the code and the CRDs come from, and `more` replaces the flag for notifications.
    """
    for path in (path for folder in ("", *families) for path in sorted((crds / "deploy/crds" / folder).glob("*.yaml"))):
        stored = (
            api.apply(yaml.load(path.read_text(), yaml.CSafeLoader), manager="administrator", force=True).expect(200, 201).body
        )
        eventually(lambda stored=stored: established(api.get(stored).body))
    flags = [f"--kubeconfig={kubeconfig}", "--single-replica", "--listen=", "--admission-url=https://127.0.0.1:0", "--log-json"]
    flags += ["--template-service-account=platform/runner", *(more or [f"--notification-secret={RECEIVER}"])]
    flags += ["--may-impersonate=*/*"] if source == ROOT else []
    command = tethered(*copyhold_in(source), "run", *flags, *(f"--family={each}" for each in families))
    with TemporaryDirectory() as scratch, Path(scratch, "log").open("w") as output:

        def log() -> list[Manifest]:
            return [json.loads(line) for line in Path(output.name).read_text().split("\n")[:-1] if line.startswith("{")]

        with subprocess.Popen(command, cwd=source, env=os.environ | {"PYTHONPATH": str(source)}, stderr=output) as process:
            try:
                eventually(lambda: process.poll() is not None or "running" in [line["event"] for line in log()], timeout=60)
                assert process.poll() is None, Path(output.name).read_text()
                yield log
            finally:
                process.terminate()
