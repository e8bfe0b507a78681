"""The admission server for Template Operator's API groups, in its own thread and only for one test's objects."""

import asyncio
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from typing import Any

import uvloop

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import EVERY, NATIVE
from copyhold.apis.meta import Manifest
from copyhold.apis.stakater import VERSION
from copyhold.manager.admission.certificates import LocalCertificates
from copyhold.manager.admission.server import Server
from copyhold.manager.admission.webhooks import Url, WebhookScope
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.stakater.admission.handlers import handlers
from copyhold.manager.stakater.families import DROP_IN
from copyhold.manager.stakater.webhook_configurations import configurations
from copyhold.manager.transport.client import Client
from copyhold.policy.account import Accounts
from tests.realserver.access import Access
from tests.support.api import eventually, ref
from tests.support.controller import LABEL, endpoint
from tests.support.templates import V1, TemplateStage
from tests.support.timeouts import scaled

HOST = "127.0.0.1"


class TemplateWebhookServer:
    """Copyhold's handlers and server, running as the controller's ServiceAccount. `down` simulates an outage."""

    def __init__(self, access: Access, account: Identity) -> None:
        self._access = access
        self._account = account
        self._loop = uvloop.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="admission", daemon=True)
        self._thread.start()
        self._run(self._start())

    def down(self) -> None:
        """Stop responding."""
        self._run(self._server.stop(0))

    def close(self) -> None:
        """Stop the server and its thread."""
        self._run(self._stop())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _run(self, work: Any) -> Any:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result(scaled(30))

    async def _start(self) -> None:
        self._client = Client(endpoint(self._access))
        certificates = LocalCertificates([HOST], lambda: datetime.now(UTC))
        await certificates.refresh()
        self.bundle = certificates.bundle
        accounts = Accounts(families=dict.fromkeys(DROP_IN, self._account))
        self._server = Server(handlers(ApiCluster(self._client), EVERY, accounts), certificates)
        self.place = Url(HOST, await self._server.start(HOST, 0))

    async def _stop(self) -> None:
        await self._server.stop(0)
        await self._client.close()

    def configurations(self, name: str, mark: str) -> list[Manifest]:
        """The webhook configurations, limited to the objects with the test's label."""
        made = [*configurations(EVERY - NATIVE, self.place, self.bundle, WebhookScope(name, labels=((LABEL, mark),)))]
        for manifest in made:
            manifest["metadata"].pop("labels")  # so that an uninstall ignores it
        return made


@contextmanager
def template_webhook(stage: TemplateStage) -> Iterator[TemplateWebhookServer]:
    """Activate admission within the block. The stage labels its new objects, so that the webhooks select them."""
    made = TemplateWebhookServer(stage.access, stage.account)
    # The server loads configurations in the order of their writes, so all are active once the last one is.
    told = made.configurations(stage.name("hooks"), stage.mark)
    told.sort(key=lambda manifest: manifest["metadata"]["name"].endswith(Family.V1))
    orphan = ref(f"{V1}/{VERSION}", "TemplateInstance", "trial", "default") | {"spec": {"template": stage.name("nothing")}}
    orphan["metadata"]["labels"] = {LABEL: stage.mark}
    try:
        for manifest in told:
            stage.api.create(manifest).expect(201)
        stage.marks = {LABEL: stage.mark}
        eventually(lambda: stage.api.create(orphan, dryRun="All").expect(403))
        yield made
    finally:
        for manifest in told:
            stage.api.delete(manifest).expect(200, 404)
        made.close()
    eventually(lambda: stage.api.create(orphan, dryRun="All").expect(201))
