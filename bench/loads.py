"""The loads with which a careless tenant can burden the controller. Each returns its parents, after it has prepared the rest."""

import asyncio
import base64
import os
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack

from bench.shapes import API
from bench.stand import RUNNER, Stand, concurrently, manifest_of
from copyhold.apis.meta import Manifest

SPACES = [f"bench-{number:03}" for number in range(21)]
"""The namespaces of the careless tenant."""

SECRETS = {"apiVersion": "v1", "kind": "Secret"}

Load = Callable[[Stand, AsyncExitStack], Awaitable[list[Manifest]]]


def tenant_resource(name: str, group: Manifest, home: str = SPACES[0], account: str = RUNNER.name) -> Manifest:
    """A TenantResource with one group."""
    return manifest_of(API, "TenantResource", name, home) | {"spec": {"serviceAccount": {"name": account}, "resources": [group]}}


def _config_map(name: str, value: str) -> Manifest:
    return manifest_of("v1", "ConfigMap", name) | {"data": {"value": value}}


async def _large_lists(stand: Stand, _stack: AsyncExitStack) -> list[Manifest]:
    content = {"type": "helm.sh/release.v1", "data": {"release": base64.b64encode(os.urandom(400_000)).decode()}}
    releases = (manifest_of("v1", "Secret", f"release-{at}", space) | content for space in SPACES[1:] for at in range(40))
    await concurrently(stand.apply, releases)
    parents = []
    for at, where in enumerate(({}, {}, {"namespace": "{{ namespace.metadata.name }}"})):
        context = {"resources": [SECRETS | where | {"index": "all"}]}
        targets = [_config_map(f"count-{at}", "n{{ context.all | length }}")]
        parents.append(tenant_resource(f"count-{at}", {"context": context, "targets": targets}))
    return parents


async def _filtered_context(stand: Stand, _stack: AsyncExitStack) -> list[Manifest]:
    """200 items, each of which selects its own ConfigMap from 10 MB."""
    home = SPACES[1]
    labels = {"load": "items"}
    for kind, content in (("ServiceAccount", {}), ("ConfigMap", {"data": {"value": "x" * 50_000}})):
        metadata = ({"name": f"app-{at:03}", "namespace": home, "labels": labels} for at in range(200))
        await concurrently(stand.apply, ({"apiVersion": "v1", "kind": kind, "metadata": each} | content for each in metadata))

    query = {"apiVersion": "v1", "selector": {"matchLabels": labels}}
    own = {"index": "own", "kind": "ConfigMap", "where": "item.metadata.name.startsWith(each.metadata.name)"}
    group = {
        "namespaceNames": {"include": [home]},
        "forEach": query | {"kind": "ServiceAccount"},
        "context": {"resources": [query | own]},
        "targets": [_config_map("count-{{ item.metadata.name }}", "n{{ context.own | length }}")],
    }
    return [tenant_resource("items", group)]


async def _slow_templates(_stand: Stand, _stack: AsyncExitStack) -> list[Manifest]:
    endless = "{% for a in range(9999) %}{% for b in range(9999) %}{% for c in range(9999) %}" + "{% endfor %}" * 3
    return [tenant_resource(f"slow-{at}", {"template": endless}) for at in range(12)]


async def _hanging_webhook(stand: Stand, stack: AsyncExitStack) -> list[Manifest]:
    async def ignore(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        stack.callback(writer.close)
        await reader.read()

    server = await asyncio.start_server(ignore, "127.0.0.1", 0)
    stack.callback(server.close)
    webhook = {
        "name": "hanging.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": {"url": f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}/"},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"], "operations": ["CREATE", "UPDATE"]}],
    }
    kind = "ValidatingWebhookConfiguration"
    await stand.apply(manifest_of("admissionregistration.k8s.io/v1", kind, "hanging") | {"webhooks": [webhook]})
    await asyncio.sleep(1)  # until the API server has loaded it
    parents = []
    for word in "abcd":
        group = {
            "namespaceNames": {"include": SPACES[1:]},
            "targets": [manifest_of("v1", "Secret", f"{word}-{at}") for at in range(15)],
        }
        spec = {"serviceAccount": {"name": RUNNER.name, "namespace": RUNNER.namespace}, "resources": [group]}
        parents.append(manifest_of(API, "GlobalTenantResource", word) | {"spec": spec})
    return parents


async def _many_selectors(_stand: Stand, _stack: AsyncExitStack) -> list[Manifest]:
    items = [SECRETS | {"selector": {"matchLabels": {f"for-{at}": "{{ namespace.metadata.name }}"}}} for at in range(10)]
    return [tenant_resource("selectors", {"namespacedItems": items})]


async def _cycle(stand: Stand, _stack: AsyncExitStack) -> list[Manifest]:
    pair = SPACES[:2]
    await concurrently(stand.apply, (manifest_of("v1", "Secret", f"{space}-{at}", space) for space in pair for at in range(20)))
    return [
        tenant_resource(source, {"namespacedItems": [SECRETS | {"namespace": source}], "namespaceNames": {"include": [other]}})
        for source, other in (pair, pair[::-1])
    ]


async def _forbidden(stand: Stand, _stack: AsyncExitStack) -> list[Manifest]:
    await stand.apply(manifest_of("v1", "ServiceAccount", "powerless", SPACES[0]))
    where = {"namespaceNames": {"include": SPACES[:1]}}
    groups = (where | {"targets": [_config_map(f"denied-{at}", "x")]} for at in range(200))
    return [tenant_resource(f"denied-{at}", group, account="powerless") for at, group in enumerate(groups)]


LOADS: dict[str, Load] = {
    "lists": _large_lists,
    "items": _filtered_context,
    "templates": _slow_templates,
    "webhook": _hanging_webhook,
    "selectors": _many_selectors,
    "cycle": _cycle,
    "forbidden": _forbidden,
}
