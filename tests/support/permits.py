"""A stage for permits, with active admission in one namespace, and test users."""

import asyncio
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from typing import Any

import uvloop

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.manager.admission.certificates import LocalCertificates
from copyhold.manager.admission.server import Server
from copyhold.manager.admission.webhooks import PERMITS, TEMPLATES, Url
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.webhook.handlers import handlers
from copyhold.manager.transport.client import Client
from copyhold.policy.platforms import NO_PRESET, Preset
from tests.realserver.access import Access
from tests.support.admission import HOST, judging, ours
from tests.support.api import Api, Manifest, Reply, eventually, ref
from tests.support.controller import endpoint
from tests.support.controller_rbac import NAMESPACE
from tests.support.names import fresh
from tests.support.rbac import in_force
from tests.support.rendering import Shared
from tests.support.stage import RBAC, VERSION, Stage
from tests.support.timeouts import scaled

LOCAL, GLOBAL = "ResourcePermitTemplate", "GlobalResourcePermitTemplate"
RULES = [
    {"apiGroups": ["copyhold.dev"], "resources": ["resourcepermits"], "verbs": ["get", "list", "watch", "create", "delete"]},
]
REVIEWS = [
    {"apiGroups": ["copyhold.dev"], "resources": ["resourcepermits"], "verbs": ["get", "list", "watch"]},
    {"apiGroups": ["copyhold.dev"], "resources": ["resourcepermits/status"], "verbs": ["get", "update", "patch"]},
]


@dataclass
class PermitWebhook:
    """Copyhold's admission server in its own thread, with the controller's ServiceAccount and keys."""

    access: Access
    requests: list[Manifest] = field(default_factory=list)
    platform: Preset = NO_PRESET

    def __post_init__(self) -> None:
        self._loop = uvloop.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="admission", daemon=True)
        self.place = Url(HOST, 0)
        self.bundle = ""
        self._certificates: LocalCertificates | None = None

    def start(self) -> PermitWebhook:
        """Listen, on the previous port if there was one."""
        if not self._thread.is_alive():
            self._thread.start()
        self.run(self._start())
        return self

    def stop(self) -> None:
        """Stop listening."""
        self.run(self._stop())

    def close(self) -> None:
        """Stop the server and its thread."""
        self.stop()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def run(self, work: Any) -> Any:
        """Run a coroutine in the server's event loop."""
        return asyncio.run_coroutine_threadsafe(work, self._loop).result(scaled(30))

    async def _start(self) -> None:
        self._client = Client(endpoint(self.access))
        self._renderer = Shared()
        cluster = ApiCluster(self._client)
        now = lambda: datetime.now(UTC)  # noqa: E731
        self.keyring = Keyring(cluster, NAMESPACE, now)
        await self.keyring.refresh()
        if self._certificates is None:  # keep the certificates, so that the API server trusts a restarted webhook
            self._certificates = LocalCertificates([HOST], now)
            await self._certificates.refresh()
            self.bundle = self._certificates.bundle
        decides = handlers(cluster, self._renderer, self.keyring.sign, now, platform=self.platform)
        self._server = Server(decides, self._certificates)
        self.place = Url(HOST, await self._server.start(HOST, self.place.port))

    async def _stop(self) -> None:
        await self._server.stop(0)
        await self._renderer.close()
        await self._client.close()


@contextmanager
def serve_webhook(access: Access) -> Iterator[PermitWebhook]:
    """An admission server that listens within the block."""
    made = PermitWebhook(access).start()
    try:
        yield made
    finally:
        made.close()


@dataclass
class Permits:
    """A stage with active admission in its namespace `home`, two users, and a ServiceAccount for templates."""

    stage: Stage
    webhook: PermitWebhook
    home: str
    account: str
    alice: str = ""
    bob: str = ""

    # Users.

    def as_(self, user: str, *groups: str) -> Api:
        """A client that impersonates a user."""
        return self.stage.api.as_user(user, groups=list(groups))

    def reviewer(self, word: str, namespace: str = "") -> str:
        """Create a user who may write the status of permits, and return the name."""
        name = f"{word}-{self.stage.mark}"
        self.stage.grant_user(name, REVIEWS, namespace or self.home)
        return name

    def requester(self, word: str, namespace: str = "") -> str:
        """Create a user who may create permits, and return the name."""
        name = f"{word}-{self.stage.mark}"
        self.stage.grant_user(name, RULES, namespace or self.home)
        return name

    def bound(self, word: str, *cluster_roles: str) -> str:
        """A user who is bound to shipped or built-in ClusterRoles in `home`. Returns the user name."""
        name = f"{word}-{self.stage.mark}"
        for role in cluster_roles:
            in_force(self.stage.api, self.stage.create(role_binding(fresh(name), self.home, role, name)))
        return name

    # Templates and permits.

    def template(self, word: str = "reader", *groups: Manifest, ready: str = "True", **spec: Any) -> Manifest:
        """Create a template in `home` with the stage's ServiceAccount, and wait until Ready has the status `ready`."""
        body = {"impersonation": {"name": self.account}, "resources": list(groups) or [config_map()], **spec}
        return self._offered(ref(VERSION, LOCAL, self.stage.name(word), self.home) | {"spec": body}, ready)

    def global_template(self, word: str = "everywhere", *groups: Manifest, ready: str = "True", **spec: Any) -> Manifest:
        """Create a global template with the stage's ServiceAccount, and wait until Ready has the status `ready`."""
        account = {"name": self.account, "namespace": self.home}
        body = {"impersonation": account, "resources": list(groups) or [config_map()], **spec}
        return self._offered(ref(VERSION, GLOBAL, self.stage.name(word)) | {"spec": body}, ready)

    def _offered(self, manifest: Manifest, ready: str) -> Manifest:
        made = self.stage.create(manifest)
        self.stage.ready(made, ready)
        return made

    def ask(self, template: Manifest, *, by: str = "", groups: tuple[str, ...] = (), namespace: str = "", **spec: Any) -> Reply:
        """Request a permit, by default as alice. Returns the response without checking it."""
        body = {"template": {"kind": template["kind"], "name": template["metadata"]["name"]}, **spec}
        permit = ref(VERSION, KIND.kind, fresh(self.stage.name("permit")), namespace or self.home) | {"spec": body}
        reply = self.as_(by or self.alice, *groups).create(permit)
        if reply.status == 201:
            self.stage.made.append(reply.body)
        return reply

    def asked(self, template: Manifest, phase: str = "Requested", **how: Any) -> Manifest:
        """Request a permit, and return it once it has reached the phase."""
        permit: Manifest = self.ask(template, **how).expect(201).body
        return self.reaches(permit, phase)

    def patch(self, permit: Manifest, *, by: str = "", groups: tuple[str, ...] = (), **status: Any) -> Reply:
        """Patch the status of a permit, by default as bob."""
        return self.as_(by or self.bob, *groups).merge_patch(permit, {"status": status}, subresource="status")

    def approve(self, permit: Manifest, *, by: str = "", **status: Any) -> Manifest:
        """Approve the current digest, and return the permit."""
        body: Manifest = self.patch(permit, by=by, phase="Approved", **status).expect(200).body
        return body

    def reaches(self, permit: Manifest, phase: str, timeout: float = 20) -> Manifest:
        """Wait until a permit is in a phase, and return it."""

        def look() -> Manifest:
            live: Manifest = self.stage.api.get(permit).expect(200).body
            status = live.get("status") or {}
            said = [(each["reason"], each["message"]) for each in status.get("conditions") or ()]
            assert status.get("phase") == phase, f"{status.get('phase')}: {said}"
            return live

        return eventually(look, timeout=timeout)

    def over(self, permit: Manifest) -> None:
        """Wait until a permit is deleted, or only waits for the end of its retention."""

        def look() -> bool:
            reply = self.stage.api.get(permit)
            return reply.status == 404 or "keepUntil" in reply.expect(200).body["status"]

        eventually(look)

    def ended(self, permit: Manifest, timeout: float = 20) -> None:
        """Wait until the permit is deleted."""
        eventually(lambda: self.stage.api.get(permit).expect(404), timeout=timeout)


def config_map(name: str = "temporary", namespace: str = "", **policy: Any) -> Manifest:
    """A group with one ConfigMap that contains the name of the requester."""
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    target = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"for": "{{ request.name }}"}}
    return {"policy": policy, "targets": [target]}


def role_binding(name: str, namespace: str, cluster_role: str, user: str) -> Manifest:
    """A RoleBinding of a ClusterRole to a user."""
    return ref(f"{RBAC}/v1", "RoleBinding", name, namespace) | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": cluster_role},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": user}],
    }


@contextmanager
def permits(stage: Stage, webhook: PermitWebhook, namespace: str = "") -> Iterator[Permits]:
    """Activate admission in a namespace within the block, by default in the stage's `home`."""
    home = namespace or stage.home
    made = ours(webhook.place, webhook.bundle, f"permits-{namespace or stage.mark}", home)
    for manifest in made:
        stage.api.create(manifest).expect(201)
    try:
        found = Permits(stage, webhook, home, stage.account.name)
        found.alice, found.bob = found.requester("alice"), found.reviewer("bob")
        eventually(partial(_in_force, found))
        judging(stage.api, home)
        yield found
    finally:
        for manifest in made:
            stage.api.delete(manifest).expect(200, 404)


def _in_force(found: Permits) -> Reply:
    """Probe the webhook with a dry run of a permit for an unknown template, which passes until the webhook is active."""
    nobody = {"template": {"kind": LOCAL, "name": "nobody"}}
    permit = ref(VERSION, KIND.kind, "trial", found.home) | {"spec": nobody}
    return found.as_(found.alice).create(permit, dryRun="All").expect(422)


__all__ = ["GLOBAL", "LOCAL", "PERMITS", "TEMPLATES", "PermitWebhook", "Permits", "config_map", "permits", "serve_webhook"]
