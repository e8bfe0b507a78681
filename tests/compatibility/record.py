"""Records the `--data` folder of a release: run `python -m tests.compatibility.record VERSION` on the release's commit.

It runs `copyhold up` with `manifests/`, brings one permit into each phase of `PERMITS`, and packs the folder into
`releases/VERSION.tar.xz`. The keys and tokens in that folder belong to no cluster but this one.
"""

import os
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Callable
from contextlib import closing
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import yaml

from manager.embedded.storage.journal import Journal
from manager.transport.pki import authority
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.crds import conditions_of
from tests.support.process import ROOT
from tests.support.stage import RBAC, VERSION
from tests.support.tether import tethered

HERE = Path(__file__).parent
NAMESPACE = "solar-dev"
PERMITS = ("Requested", "Approved", "Active", "Denied", "Expired")
"""Each permit is named after its phase, in lower case."""

OPTIONS = (
    *("--family", "stakater-legacy", "--family", "stakater-v1", "--family", "stakater-v2"),
    *("--template-service-account", "platform/runner", "--template-v2-service-account", "platform/runner"),
)


def permit(phase: str) -> Manifest:
    """The permit that was recorded in this phase."""
    return ref(VERSION, "ResourcePermit", phase.lower(), NAMESPACE)


def binding(phase: str) -> Manifest:
    """The RoleBinding that this permit grants."""
    return ref(f"{RBAC}/v1", "RoleBinding", phase.lower(), NAMESPACE)


def parents() -> list[Manifest]:
    """The parents in `manifests/`."""
    return list(yaml.safe_load_all((HERE / "manifests" / "parent.yaml").read_text()))


def is_ready(api: Api, manifest: Manifest) -> bool:
    """Whether the object has the condition Ready=True."""
    return bool(conditions_of(api.get(manifest).expect(200).body)["Ready"]["status"] == "True")


def reaches(api: Api, manifest: Manifest, phase: str) -> None:
    """Wait until a permit is in a phase."""
    eventually(lambda: api.get(manifest).expect(200).body["status"]["phase"] == phase)


def _fill(api: Api, kubeconfig: Path) -> None:
    def run(user: str, *words: str) -> None:
        command = [sys.executable, "-m", "manager.cli", "permit", *words, "-n", NAMESPACE, "--as", user]
        subprocess.run([*command, "--kubeconfig", str(kubeconfig)], cwd=ROOT, check=True)

    for manifest in (*parents(), ref(VERSION, "ResourcePermitTemplate", "viewer", NAMESPACE)):
        eventually(partial(is_ready, api, manifest))
    for phase in PERMITS:
        run("alice", "request", "viewer", "--name", phase.lower(), "--reason", "compatibility test")
        reaches(api, permit(phase), "Requested")
    run("bob", "approve", "approved", "--yes", "--start", f"{datetime.now(UTC) + timedelta(days=1):%FT%TZ}")
    run("bob", "approve", "active", "--yes", "--wait")
    run("bob", "approve", "expired", "--yes", "--wait")
    run("bob", "expire", "expired")
    run("bob", "deny", "denied", "--message", "not today")
    for phase in PERMITS:
        reaches(api, permit(phase), phase)
    eventually(lambda: api.get(permit("Expired")).body["status"]["keepUntil"])


def record(archive: Path, fill: Callable[[Api, Path], None], *options: str, source: Path = ROOT) -> None:
    """Run `copyhold up` from the checkout `source`, call `fill` with its API and kubeconfig, and pack its data folder."""
    with tempfile.TemporaryDirectory() as scratch:
        data, kubeconfig, ca = (Path(scratch, name) for name in ("data", "kubeconfig", "ca.crt"))
        # TLS checks the CA against the real time. The ten years that a new cluster gets would give the test an end date.
        lasting = authority("copyhold-ca", datetime(2020, 1, 1, tzinfo=UTC), timedelta(days=200 * 365))
        ca.write_text(lasting.certificate)
        with closing(Journal(data)) as journal:
            journal.keep("ca", lasting.dump())
        up = tethered(sys.executable, "-m", "manager.cli", "up", "--data", str(data), "--kubeconfig", str(kubeconfig), *options)
        with subprocess.Popen(up, cwd=source, env=os.environ | {"PYTHONPATH": str(source)}) as process:
            try:
                config = eventually(lambda: kubeconfig.exists() and yaml.safe_load(kubeconfig.read_text()))
                with Api(config["clusters"][0]["cluster"]["server"], ca, config["users"][0]["user"]["token"]) as api:
                    fill(api, kubeconfig)
            finally:
                process.terminate()
        with tarfile.open(archive, "x:xz") as packed:
            packed.add(data, "data")


if __name__ == "__main__":
    record(HERE / "releases" / f"{sys.argv[1]}.tar.xz", _fill, "--load", str(HERE / "manifests"), *OPTIONS)
