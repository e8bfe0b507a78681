"""A notifier with a stored permit, a receiver and a manual clock."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.manager.controller.cache import Cache
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.permits.notifications.notifier import CURSOR, Notifier
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.telemetry.metrics import Metrics
from copyhold.manager.transport.client import Client
from tests.manager.permits.lifecycle import Life
from tests.realserver.access import Access
from tests.support.api import Api, ref
from tests.support.controller import Clock, endpoint
from tests.support.receiver import Receiver


@dataclass
class Setup:
    """A notifier with the receiver `hook`, in a namespace of its own."""

    api: Api
    cluster: ApiCluster
    namespace: str
    keyring: Keyring
    receiver: Receiver
    clock: Clock

    def restart(self, cluster_name: str = "", console_url: str = "") -> None:
        """Replace the notifier with a new one."""
        self.metrics = Metrics()
        metrics = self.metrics.notifications
        self.notifier = Notifier(
            self.cluster, self.namespace, ["hook"], self.keyring, metrics, self.clock, cluster_name, console_url
        )

    def configure(self, **fields: str) -> None:
        """Write the receiver's Secret."""
        secret = self.receiver.secret("hook", **fields) | ref("v1", "Secret", "hook", self.namespace)
        self.api.apply(secret).expect(200, 201)

    def life(self, uid: str = "a", **spec: Any) -> Life:
        """A new permit that the keyring signs."""
        life = Life()
        life.sign = self.keyring.sign  # type: ignore[method-assign]
        life.permit["metadata"]["uid"] = uid
        life.permit["spec"] |= spec
        del life.permit["spec"]["requester"]["seal"]
        life.seal()
        return life

    def cache(self, *lives: Life) -> None:
        """Replace the permits that the controller knows."""
        self.notifier.permits.cache = Cache({life.permit["metadata"]["uid"]: Parent(KIND, life.permit) for life in lives})

    async def store(self, life: Life) -> list[str]:
        """Copy all transitions to the outbox. Returns their hashes."""
        self.notifier.submit(life.permit | {"status": life.status | {CURSOR: 0}})
        assert await self.notifier.flush(lambda _uid: None)
        return [each["hash"] for each in life.status["transitions"]]

    async def deliver(self) -> float:
        """Send one batch. Returns the pause that follows."""
        return await self.notifier.senders["hook"].deliver(lambda: True)

    def metric(self, name: str, **labels: str) -> float | None:
        """The value of a series of the receiver."""
        return self.metrics.registry.get_sample_value(f"copyhold_{name}", {"receiver": "hook", **labels})


@pytest.fixture
async def setup(server: Access, api: Api, namespace: str) -> AsyncIterator[Setup]:
    """The receiver listens and is configured."""
    client, clock = Client(endpoint(server)), Clock()
    cluster = ApiCluster(client)
    keyring = Keyring(cluster, namespace, clock)
    await keyring.refresh()
    with Receiver().listen() as receiver:
        made = Setup(api, cluster, namespace, keyring, receiver, clock)
        made.restart()
        made.configure()
        yield made
    await client.close()
