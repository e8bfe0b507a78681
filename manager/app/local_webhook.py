"""Serves the admission webhook for an in-process controller, with which it shares the signing keys."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import field
from datetime import datetime
from time import monotonic

from copyhold.apis.copyhold.resourcepermit import KIND, TemplateKind
from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.admission.serve import Serving, serve
from copyhold.manager.admission.webhooks import EVERYWHERE, Url, WebhookScope, WebhookSelection
from copyhold.manager.app.optional_groups import optional_groups
from copyhold.manager.kube.dynamic import DynamicClient
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.permits.controller.context import PermitObserver, Permits
from copyhold.manager.permits.signing.keys import NAME as KEYS
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.webhook.handlers import handlers, template_reader
from copyhold.manager.render.pool import Renderer
from copyhold.policy.account import Accounts
from copyhold.policy.platforms import NO_PRESET, Preset
from copyhold.policy.settings import ControllerSettings

LOOPBACK = Serving(Url("127.0.0.1", 0), ("127.0.0.1", 0))
"""A free loopback port, for an API server on the same host."""

NOBODY = Accounts()

RBAC = "rbac.authorization.k8s.io"

REGISTRATION_TIMEOUT = 20.0
"""Seconds to wait until the API server calls a new webhook. A real server takes about one second."""

POLL_INTERVAL = 0.1
PROBE_NAME = "copyhold-trial"
"""The name of the permit whose dry run tests the webhook. No template has this name."""


@value_class
class LocalWebhook:
    """The address and scope of the webhook, and the namespace for the signing keys. Create the objects of `home` first."""

    namespace: str
    serving: Serving = LOOPBACK
    reach: WebhookScope = EVERYWHERE
    observer: PermitObserver = field(default_factory=PermitObserver)

    @property
    def home(self) -> tuple[Manifest, ...]:
        """The namespace, and the Role that lets every user read the public keys in it, as in deploy/manager."""
        metadata = {"name": "copyhold-public-keys", "namespace": self.namespace}
        rule = {"apiGroups": [""], "resources": ["configmaps"], "resourceNames": [KEYS], "verbs": ["get"]}
        group = {"apiGroup": RBAC, "kind": "Group", "name": "system:authenticated"}
        role = {"apiGroup": RBAC, "kind": "Role", "name": metadata["name"]}
        return (
            {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.namespace}},
            {"apiVersion": f"{RBAC}/v1", "kind": "Role", "metadata": metadata, "rules": [rule]},
            {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": metadata, "roleRef": role, "subjects": [group]},
        )


@asynccontextmanager
async def serve_webhook(
    webhook: LocalWebhook,
    cluster: Cluster,
    renderer: Renderer,
    now: Callable[[], datetime],
    families: frozenset[Family] = NATIVE,
    accounts: Accounts = NOBODY,
    platform: Preset = NO_PRESET,
) -> AsyncIterator[Permits]:
    """Serve the webhooks of these API groups within the block. Yields the permit settings for the controller.

    The webhook and the controller share the clock `now`. Certificates use the real time, because the API server checks them.
    Raises Invalid if the address cannot be bound, and API errors.
    """
    keyring = Keyring(cluster, webhook.namespace, now)
    await keyring.refresh()
    optional = optional_groups(ControllerSettings(accounts, families=families))
    paths = {**handlers(cluster, renderer, keyring.sign, now, platform=platform), **optional.handlers(cluster)}
    asked = WebhookSelection(more=optional.configurations)
    async with serve(
        cluster, webhook.serving, paths, namespace=webhook.namespace, holds=lambda: True, reach=webhook.reach, asked=asked
    ):
        yield Permits(keyring, webhook.namespace, template_reader(cluster), webhook.observer)


async def wait_for_webhook(client: DynamicClient, namespace: str) -> None:
    """Wait until the API server calls the webhook for permits of this namespace. Raises Unavailable after the timeout."""
    spec = {"template": {"kind": str(TemplateKind.LOCAL), "name": PROBE_NAME}}
    metadata = {"name": PROBE_NAME, "namespace": namespace}
    permit = {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": metadata, "spec": spec}
    deadline = monotonic() + REGISTRATION_TIMEOUT
    said = "it does not call the webhook"
    while monotonic() < deadline:
        try:
            await client.create(permit, dry_run=True)
        except Problem as problem:
            if problem.reason == Reason.REFUSED:  # the webhook refused it, because the template does not exist
                return
            said = str(problem)
        await asyncio.sleep(POLL_INTERVAL)
    remedy = "pass an address at which it can reach this machine with --admission-url https://HOST:PORT"
    raise Unavailable(f"the API server cannot reach Copyhold's webhook ({said}): {remedy}")
