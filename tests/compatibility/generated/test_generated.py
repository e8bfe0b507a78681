"""Generated passwords, keys and certificates survive an upgrade. `record.py` in this folder writes `generated.tar.xz`."""

import asyncio
from contextlib import AsyncExitStack
from dataclasses import replace
from functools import partial

import pytest

from copyhold.manager.app.inprocess import rest
from copyhold.manager.render.helm import archives
from tests.compatibility.folder import SETTINGS, name, open_archive, unpack
from tests.compatibility.generated.record import CHART_FILE, INSTANCES, chart_repository
from tests.compatibility.record_data import is_ready
from tests.compatibility.recordings import each_release
from tests.realserver import assets as kubernetes
from tests.support.api import eventually

pytestmark = each_release("generated.tar.xz", since="0.3.0")

KINDS = {"Secret": "v1", "ConfigMap": "v1", "Deployment": "apps/v1"}


@pytest.fixture
def repository(recording, monkeypatch):
    """Serve the recorded chart. The port in the stored Templates may be in use, so only the pull process gets the new URL."""
    pull = archives._run_pull_process
    with chart_repository(recording.with_name(CHART_FILE).read_bytes()) as url:
        monkeypatch.setattr(archives, "_run_pull_process", lambda job: pull(replace(job, url=url)))
        yield


def contents(objects):
    """The identity and the content of each target. The generation of a Deployment also shows a change that was undone."""
    found = {}
    for manifest in objects:
        metadata = manifest["metadata"]
        if "copyhold.dev/managed" in metadata.get("labels", {}) and metadata.get("namespace") != SETTINGS.namespace:
            body = {key: value for key, value in manifest.items() if key not in ("apiVersion", "metadata", "status")}
            found[name(manifest)] = (metadata["uid"], metadata.get("generation"), body)
    return found


def differences(opened):
    """The targets that have been added, removed or changed since the recording."""
    stored = contents(opened.stored)
    live = {}
    for kind, version in KINDS.items():
        live |= contents(item | {"kind": kind} for item in opened.api.list(version, kind).expect(200).body["items"])
    return [
        *(f"added: {target}" for target in live if target not in stored),
        *(f"removed: {target}" for target in stored if target not in live),
        *(f"changed: {target}" for target in live if target in stored and live[target] != stored[target]),
    ]


def expect_version_of_helm(stored):
    """Without the cluster, a chart prints the version that helm was built for. The recording has an older one."""
    for each in stored:
        if each["kind"] == "ConfigMap" and name(each).endswith("-cluster"):
            each["data"]["version"] = f"v{kubernetes.version().rpartition('.')[0]}.0"


def test_the_folder_has_the_targets_of_every_instance(recording, tmp_path):
    """A recording that lacks one of them would pass the other test and prove less."""
    expected = set()
    for release in ("solar-dev/chart-v1", "solar-dev/chart-v2", "solar-dev/chart-all", "solar-prod/chart-all"):
        expected |= {f"Secret {release}-password", f"Secret {release}-keys", f"Deployment {release}"}
        expected |= {f"ConfigMap {release}-settings", f"ConfigMap {release}-cluster"}
        if recording.parent.name != "0.3.0":  # its charts did not see the cluster's APIs
            expected.add(f"ConfigMap {release}-discovered")
    for instance in ("solar-dev/go-v1", "solar-dev/go-v2"):
        expected |= {f"Secret {instance}", f"Deployment {instance}"}

    stored, _ = unpack(recording, tmp_path)
    assert set(contents(stored)) == expected


@pytest.mark.e2e
@pytest.mark.soak(but="0.6.0")
@pytest.mark.usefixtures("repository")
async def test_an_upgrade_and_a_restart_change_no_target(recording, tmp_path, helm, monkeypatch):
    """The chart prints the version of Kubernetes, so the cluster keeps the recorded one."""
    stored, _ = unpack(recording, tmp_path / "stored")
    (printed,) = (each["data"]["version"] for each in stored if name(each) == "ConfigMap solar-dev/chart-v1-cluster")
    monkeypatch.setattr("copyhold.manager.embedded.apiserver.discovery.VERSION", printed.removeprefix("v").rpartition(".")[0])
    async with open_archive(recording, tmp_path) as opened:
        if recording.parent.name == "0.3.0":
            expect_version_of_helm(opened.stored)
        for step in ("the upgrade", "a restart"):
            async with AsyncExitStack() as running:
                charts = helm()
                running.push_async_callback(charts.close)
                controller = await replace(opened, stack=running).upgrade(charts=charts)
                for instance in INSTANCES:
                    await asyncio.to_thread(eventually, partial(is_ready, opened.api, instance))
                await rest(controller)
                assert len(controller.states) == len(INSTANCES)
            assert await asyncio.to_thread(differences, opened) == [], f"after {step}"
