"""Opens a recorded `--data` folder with today's code, and compares what it serves with what was stored.

The clock of the cluster and of the controller is set to the time of the recording, so the objects are as old as they were then.
"""

import json
import sqlite3
import tarfile
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, closing
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from click.testing import CliRunner

from copyhold.apis.intent import Identity
from copyhold.apis.kind import EVERY
from copyhold.apis.meta import LINEAGE_PREFIX, LOCAL_PREFIX, ORIGIN_PREFIX, ORPHAN_PREFIX
from copyhold.manager.app.connect import endpoint
from copyhold.manager.app.inprocess import InProcess, OffsetClock, Wiring, in_process, rest
from copyhold.manager.app.local_webhook import LocalWebhook
from copyhold.manager.cli.commands import main
from copyhold.manager.client.installer import install
from copyhold.manager.embedded.cluster import Embedded
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.permits.controller.context import PermitObserver
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.transport.client import Client
from copyhold.policy.kube.velero import EXCLUDE_LABEL
from copyhold.policy.permits.activation.fail_safe import without_timer_references
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.state.shards import Shard, decode
from tests.compatibility.record_data import NAMESPACE
from tests.support.api import Api, Manifest
from tests.support.stage import RBAC

RUNNER = Identity("platform", "runner")
SETTINGS = ControllerSettings().with_flags(families=EVERY, template_account=RUNNER, template_v2_account=RUNNER)
INSTALLED = ("apiextensions.k8s.io/", "admissionregistration.k8s.io/")
"""API groups of the objects that an upgrade replaces: CRDs, admission policies and webhook configurations."""


@dataclass
class Opened:
    """A recorded folder that today's cluster serves. `stored` are its objects, read from SQLite without the product's code."""

    stored: list[Manifest]
    cluster: Embedded
    api: Api
    kubeconfig: Path
    clock: OffsetClock
    stack: AsyncExitStack

    async def upgrade(self, observer: PermitObserver | None = None, charts: Charts | None = None, **flags: Any) -> InProcess:
        """Install today's CRDs and policies and start today's controller, as `copyhold up --data` does."""
        where = endpoint(self.cluster.url, self.cluster.ca, self.cluster.token)
        client = Client(where)
        self.stack.push_async_callback(client.close)
        await install(ApiCluster(client), namespace=SETTINGS.namespace, update=True, families=EVERY)
        webhook = LocalWebhook(SETTINGS.namespace, observer=observer or PermitObserver())
        # By default a target is pruned a second later, which would be after `changed` has looked.
        options = SETTINGS.with_flags(patience=0.0, **flags)
        wiring = Wiring(where, options, clock=self.clock, webhook=webhook, charts=charts)
        controller = await self.stack.enter_async_context(in_process(wiring))
        await rest(controller)
        return controller

    def changed(self) -> list[str]:
        """The stored objects that are deleted or differ now, and the targets that grant new access.

        An upgrade may add status fields and reword conditions.
        """
        kept = [each for each in self.stored if not each["apiVersion"].startswith(INSTALLED) and not _is_address(each)]
        replies = ((each, self.api.get(each).expect(200, 404)) for each in kept)
        changed = [name(each) for each, reply in replies if reply.status == 404 or not _same(each, reply.body)]
        for kind in ("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"):
            live = self.api.list(f"{RBAC}/v1", kind, labelSelector="copyhold.dev/managed").expect(200).body["items"]
            changed += sorted({name(each | {"kind": kind}) for each in live} - set(map(name, kept)))
        return changed

    def targets(self) -> list[Manifest]:
        """The stored objects that Copyhold manages."""
        return [each for each in self.stored if "copyhold.dev/managed" in each["metadata"].get("labels", {})]

    def permit(self, *words: str, user: str = "bob") -> str:
        """Run `copyhold permit`, by default as the reviewer, and return its output."""
        return run_permit(self.kubeconfig, *words, user=user)


def run_permit(kubeconfig: Path, *words: str, user: str = "bob") -> str:
    """Run `copyhold permit` in this process, and return its output."""
    result = CliRunner().invoke(main, ["permit", *words, "-n", NAMESPACE, "--as", user, "--kubeconfig", str(kubeconfig)])
    assert result.exit_code == 0, result.output
    return result.output


REWRITTEN = ("fields", "lastApply", "digest")
"""What changes in an inventory when its targets gain the origin annotation."""

CONVERTED = ("stalledAtUpgrade", "keptFor", "offlineFor", "addsSystemNamespaces")
"""The fields that `status.waitsForEdit` replaces."""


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
        if has_timer(live):  # that apply also adds the metadata that releases before 0.5.0 did not write
            manifest = without_timer_references(manifest)
            for field, prefix in (("labels", EXCLUDE_LABEL), ("annotations", LOCAL_PREFIX)):
                kept = {key: value for key, value in manifest["metadata"][field].items() if not key.startswith(prefix)}
                manifest = manifest | {"metadata": manifest["metadata"] | {field: kept}}
        annotations = manifest["metadata"].get("annotations", {})
        annotations = {
            key: value
            for key, value in annotations.items()
            if not key.startswith((ORIGIN_PREFIX, LINEAGE_PREFIX)) and not is_keep(key, value)
        }
        return manifest | {
            "status": None,
            "metadata": manifest["metadata"] | {"resourceVersion": None, "managedFields": managers, "annotations": annotations},
        }

    status = stored.get("status")
    if stored["kind"] == "ResourcePermit" and status and "processedItems" in status:  # the payload of a binding gains its owner
        items = [each | {"payload": None} if each["kind"] == "RoleBinding" else each for each in status["processedItems"]]
        status = status | {"processedItems": items}
    if status and "rollout" in status:
        status = status | {"rollout": _flat(status["rollout"])}
        live = live | {"status": live["status"] | {"rollout": _flat(live["status"]["rollout"])}}
    kept = status and {key: value for key, value in status.items() if key not in CONVERTED}
    return content(stored) == content(live) and _contains(live.get("status"), kept)


def _flat(rollout: Manifest) -> Manifest:
    return rollout | rollout.get("internal", {}) | {"internal": None}


def has_timer(target: Manifest) -> bool:
    """Whether this is a permit's RoleBinding with the owner that 0.8.0 adds."""
    return target["kind"] == "RoleBinding" and without_timer_references(target) != target


def is_keep(key: str, value: str) -> bool:
    """Whether this is the annotation that 0.4.0 adds to the targets with `deletion: Orphan`."""
    return key.startswith(ORPHAN_PREFIX) and value == "keep"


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


def unpack(path: Path, folder: Path) -> tuple[list[Manifest], dict[str, bytes]]:
    """Extract a recorded folder, and return its objects and its facts, such as the CA."""
    with tarfile.open(path) as archive:
        archive.extractall(folder)
    with closing(sqlite3.connect(folder / "data" / "cluster.db")) as database:
        stored = [json.loads(body) for (body,) in database.execute("SELECT body FROM object")]
        return stored, dict(database.execute("SELECT key, value FROM fact"))


@asynccontextmanager
async def open_archive(path: Path, tmp_path: Path) -> AsyncIterator[Opened]:
    """A copy of a recorded folder, opened with the CA and the token that it contains."""
    stored, facts = unpack(path, tmp_path)
    (tmp_path / "ca.crt").write_bytes(facts["ca"])
    recorded = max(datetime.fromisoformat(each["metadata"]["creationTimestamp"]) for each in stored)
    clock = OffsetClock(recorded + timedelta(minutes=1) - datetime.now(UTC))
    async with AsyncExitStack() as stack:
        cluster = await stack.enter_async_context(Embedded(data=tmp_path / "data", clock=clock))
        api = stack.enter_context(Api(cluster.url, tmp_path / "ca.crt", json.loads(facts["tokens"])["admin"]))
        yield Opened(stored, cluster, api, cluster.kubeconfig(tmp_path / "kubeconfig"), clock, stack)
