"""What a release stored opens in every later one: the `--data` folders in `releases/*.tar.xz`, written by `record.py`.

The clock of the cluster and of the controller is set to the time of the recording, so the permits are as old as they were then.
"""

import asyncio
import json
import sqlite3
import tarfile
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, closing
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from apis.intent import Identity
from apis.kind import EVERY
from apis.meta import ORIGIN_PREFIX
from manager.app.connect import endpoint
from manager.app.inprocess import InProcess, OffsetClock, Wiring, in_process, rest
from manager.app.local_webhook import LocalWebhook
from manager.cli.commands import main
from manager.cli.up import UpSettings
from manager.controller.controller import Options
from manager.embedded.cluster import Embedded
from manager.install.installer import install
from manager.kube.client import ApiCluster
from manager.permits.controller.context import PermitObserver
from manager.transport.client import Client
from policy.inventory import Shard, decode
from tests.compatibility.record import HERE, NAMESPACE, PERMITS, binding, is_ready, parents, permit, reaches
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.ownership import holders, marks
from tests.support.stage import VERSION

RUNNER = Identity("platform", "runner")
SETTINGS = UpSettings(families=EVERY, template_account=RUNNER, template_v2_account=RUNNER)
INSTALLED = ("apiextensions.k8s.io/", "admissionregistration.k8s.io/")
"""API groups of the objects that an upgrade replaces: CRDs, admission policies and webhook configurations."""

HOUR = 3600


@dataclass
class Opened:
    """A recorded folder that today's cluster serves. `stored` are its objects, read from SQLite without the product's code."""

    stored: list[Manifest]
    cluster: Embedded
    api: Api
    kubeconfig: Path
    clock: OffsetClock
    stack: AsyncExitStack

    async def upgrade(self, observer: PermitObserver | None = None) -> InProcess:
        """Install today's CRDs and policies and start today's controller, as `copyhold up --data` does."""
        where = endpoint(self.cluster.url, self.cluster.ca, self.cluster.token)
        client = Client(where)
        self.stack.push_async_callback(client.close)
        await install(ApiCluster(client), namespace=SETTINGS.namespace, update=True, families=EVERY)
        webhook = LocalWebhook(SETTINGS.namespace, observer=observer or PermitObserver())
        wiring = Wiring(where, Options(SETTINGS.accounts, families=EVERY), clock=self.clock, webhook=webhook)
        controller = await self.stack.enter_async_context(in_process(wiring))
        await rest(controller)
        return controller

    def changed(self) -> list[str]:
        """The stored objects whose content differs now. An upgrade may add status fields and reword conditions."""
        kept = [each for each in self.stored if not each["apiVersion"].startswith(INSTALLED) and not _is_address(each)]
        return [name(each) for each in kept if not _same(each, self.api.get(each).expect(200).body)]

    def targets(self) -> list[Manifest]:
        """The stored objects that Copyhold manages."""
        return [each for each in self.stored if "copyhold.dev/managed" in each["metadata"].get("labels", {})]

    def permit(self, *words: str, user: str = "bob") -> str:
        """Run `copyhold permit`, by default as the reviewer, and return its output."""
        result = CliRunner().invoke(main, ["permit", *words, "-n", NAMESPACE, "--as", user, "--kubeconfig", str(self.kubeconfig)])
        assert result.exit_code == 0, result.output
        return result.output


REWRITTEN = ("fields", "lastApply", "digest")
"""What changes in an inventory when its targets gain the origin annotation."""


def name(manifest: Manifest) -> str:
    """`Kind namespace/name`."""
    return f"{manifest['kind']} {manifest['metadata'].get('namespace', '')}/{manifest['metadata']['name']}"


def _is_address(manifest: Manifest) -> bool:
    """The Service `kubernetes` and its endpoints contain the server's port, which is new at every start."""
    return name(manifest).endswith(" default/kubernetes")


def _same(stored: Manifest, live: Manifest) -> bool:
    def content(manifest: Manifest) -> Manifest:
        entries = manifest["metadata"].get("managedFields", [])
        managers = sorted(each["manager"] for each in entries if "subresource" not in each)
        if manifest["kind"] == "TargetRecord":
            shard = Shard(manifest["metadata"]["name"], *(manifest[key] for key in ("shard", "count", "digest", "data")))
            records = [replace(record, fields="", last_apply="") for record in decode(shard).values()]
            manifest = manifest | {"data": records, "digest": None, "metadata": manifest["metadata"] | {"generation": None}}
        annotations = manifest["metadata"].get("annotations", {})
        annotations = {key: value for key, value in annotations.items() if not key.startswith(ORIGIN_PREFIX)}
        return manifest | {
            "status": None,
            "metadata": manifest["metadata"] | {"resourceVersion": None, "managedFields": managers, "annotations": annotations},
        }

    return content(stored) == content(live) and _contains(live.get("status"), stored.get("status"))


def _contains(live: Any, stored: Any) -> bool:
    if isinstance(stored, dict) and isinstance(live, dict):
        stored = {key: value for key, value in stored.items() if key not in REWRITTEN}
        if {"type", "status"} <= stored.keys():
            stored = {key: value for key, value in stored.items() if key != "message"}
        return all(_contains(live.get(key), value) for key, value in stored.items())
    if isinstance(stored, list) and isinstance(live, list):
        remaining = iter(live)
        return all(any(_contains(candidate, each) for candidate in remaining) for each in stored)
    return stored is None or live == stored


@pytest.fixture(params=sorted((HERE / "releases").glob("*.tar.xz")), ids=lambda path: path.name.removesuffix(".tar.xz"))
async def opened(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[Opened]:
    """The folder of each release."""
    async with open_archive(request.param, tmp_path) as folder:
        yield folder


@asynccontextmanager
async def open_archive(path: Path, tmp_path: Path) -> AsyncIterator[Opened]:
    """A copy of a recorded folder, opened with the CA and the token that it contains."""
    with tarfile.open(path) as archive:
        # Python has the filter since 3.11.4, and warns since 3.12 if none is set.
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(tmp_path)
    with closing(sqlite3.connect(tmp_path / "data" / "cluster.db")) as database:
        stored = [json.loads(body) for (body,) in database.execute("SELECT body FROM object")]
        facts = dict(database.execute("SELECT key, value FROM fact"))
    (tmp_path / "ca.crt").write_bytes(facts["ca"])
    recorded = max(datetime.fromisoformat(each["metadata"]["creationTimestamp"]) for each in stored)
    clock = OffsetClock(recorded + timedelta(minutes=1) - datetime.now(UTC))
    async with AsyncExitStack() as stack:
        cluster = await stack.enter_async_context(Embedded(data=tmp_path / "data", clock=clock))
        api = stack.enter_context(Api(cluster.url, tmp_path / "ca.crt", json.loads(facts["tokens"])["admin"]))
        yield Opened(stored, cluster, api, cluster.kubeconfig(tmp_path / "kubeconfig"), clock, stack)


async def test_an_upgrade_changes_no_content(opened: Opened) -> None:
    """Every object is still there after every parent was reconciled; a target gains at most its origin annotation."""
    controller = await opened.upgrade()
    assert await asyncio.to_thread(opened.changed) == []
    targets = opened.targets()
    now = await asyncio.to_thread(lambda: [opened.api.get(each).body for each in targets])
    rewritten = [stored != live for stored, live in zip(targets, now, strict=True)]
    assert rewritten == [any("tenantresource/" in holder for holder in holders(each)) for each in targets]
    assert rewritten == [any(key.startswith(ORIGIN_PREFIX) for key in marks(each)) for each in now]
    assert len(controller.states) == len(parents()) + len(PERMITS)


async def test_the_folder_has_both_forms_of_inventory_and_all_generations(opened: Opened) -> None:
    """A recording that lacks one of them would pass the other tests and prove less."""
    inline = {each["metadata"]["name"] for each in opened.stored if each.get("status", {}).get("processedItems")}
    recorded = {each["parent"]["name"] for each in opened.stored if each["kind"] == "TargetRecord"}
    assert inline >= {"inline", "merging", "active"}
    assert recorded >= {"recorded", "legacy", "legacy-group", "v1", "v1-cluster", "v2"}


async def test_stored_permits_verify_and_continue(opened: Opened) -> None:
    """Old audit trails are accepted and extended: a request is approved, a window opens, and access ends on time."""
    controller, api = await opened.upgrade(), opened.api

    def expect(**phases: str) -> None:
        for recorded, phase in phases.items():
            reaches(api, permit(recorded), phase)
            eventually(partial(_exists, api, binding(recorded), phase == "Active"))
            assert "proved:" in opened.permit("verify", recorded.lower())

    await asyncio.to_thread(expect, **{phase: phase for phase in PERMITS})
    await asyncio.to_thread(opened.permit, "approve", "requested", "--yes")
    await asyncio.to_thread(expect, Requested="Active")
    controller.advance(24 * HOUR)
    await asyncio.to_thread(expect, Requested="Expired", Active="Expired", Approved="Active")


def _exists(api: Api, manifest: Manifest, wanted: bool) -> bool:
    return bool(api.get(manifest).expect(200 if wanted else 404))


async def test_stored_parents_repair_and_clean_up_their_targets(opened: Opened) -> None:
    """Created targets are deleted, adopted and orphaned ones are released, and no TargetRecord remains."""
    await opened.upgrade()
    api = opened.api

    def repair() -> None:
        for target in ("recorded-7", "legacy", "v1", "v2"):
            manifest = ref("v1", "ConfigMap", target, NAMESPACE)
            before = api.get(manifest).expect(200).body
            api.merge_patch(manifest, {"data": None}).expect(200)
            eventually(lambda manifest=manifest, before=before: api.get(manifest).body["data"] == before["data"])
        for parent in parents():
            eventually(partial(is_ready, api, parent))

    def clean_up() -> dict[str, Any]:
        opened.permit("expire", "active")
        for parent in parents():
            api.delete(parent).expect(200, 202)
        for parent in parents():
            eventually(partial(_exists, api, parent, False))
        eventually(lambda: not api.list(VERSION, "TargetRecord").expect(200).body["items"])
        eventually(lambda: not api.list("v1", "ConfigMap", labelSelector="copyhold.dev/managed").expect(200).body["items"])
        eventually(partial(_exists, api, binding("Active"), False))
        left = [reply.body for reply in map(api.get, opened.targets()) if reply.status != 404]
        return {name(each): (each.get("data"), marks(each) | holders(each)) for each in left}

    await asyncio.to_thread(repair)
    assert await asyncio.to_thread(clean_up) == {
        "ConfigMap solar-dev/adopted": ({"owner": "application"}, set()),
        "ConfigMap solar-dev/orphaned": ({"tenant": "solar"}, set()),
        "ConfigMap solar-prod/orphaned": ({"tenant": "solar"}, set()),
    }
