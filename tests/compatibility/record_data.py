"""Records `data.tar.xz`: the folder of `copyhold up --data` with `manifests/`, and with one permit in each phase of `PERMITS`.

The keys and tokens in that folder belong to no cluster but this one.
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

from copyhold.manager.embedded.storage.journal import Journal
from copyhold.manager.transport.pki import authority
from tests.compatibility.controller import connect
from tests.compatibility.recordings import HERE, ROOT
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.crds import conditions_of
from tests.support.stage import RBAC, VERSION
from tests.support.tether import tethered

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
        command = [sys.executable, "-m", "copyhold", "permit", *words, "-n", NAMESPACE, "--as", user]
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


def record(archive: Path, fill: Callable[[Api, Path], None], *server: str, source: Path = ROOT) -> None:
    """Run `python -m SERVER` from the checkout `source`, call `fill` with its API and kubeconfig, and pack its data folder."""
    with tempfile.TemporaryDirectory() as scratch:
        data, kubeconfig = Path(scratch, "data"), Path(scratch, "kubeconfig")
        # TLS checks the CA against the real time. The ten years that a new cluster gets would give the test an end date.
        lasting = authority("copyhold-ca", datetime(2020, 1, 1, tzinfo=UTC), timedelta(days=200 * 365))
        with closing(Journal(data)) as journal:
            journal.keep("ca", lasting.dump())
        command = tethered(sys.executable, "-m", *server, "--data", str(data), "--kubeconfig", str(kubeconfig))
        with subprocess.Popen(command, cwd=source, env=os.environ | {"PYTHONPATH": str(source)}) as process:
            try:
                with eventually(lambda: kubeconfig.exists() and connect(kubeconfig), timeout=60) as api:
                    fill(api, kubeconfig)
            finally:
                process.terminate()
        with tarfile.open(archive, "x:xz") as packed:
            packed.add(data, "data")


def record_data(archive: Path) -> None:
    """Write the archive with the code of this checkout."""
    record(archive, _fill, "copyhold", "up", "--load", str(HERE / "manifests"), *OPTIONS, "--may-impersonate=*/*")
