"""The page of one target: its last result, its live manifest and its recent Events, which are read as the user."""

import asyncio
from typing import NamedTuple

from aiohttp import web

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, split_api_version, text_at
from copyhold.apis.problems import Blocked, Forbidden, Gone
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.rules.grid import Cell
from copyhold.manager.cli.console.rules.manifests import may_contain_secret, shown_manifest
from copyhold.manager.cli.console.subjects import fetch_parent
from copyhold.manager.cli.console.targets import read_targets
from copyhold.manager.cli.console.viewer import HEARTBEAT_SECONDS, Viewer
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.resources import SECRETS
from copyhold.manager.reconcile.read.resources import resource_of

EVENTS = Resource("", "v1", "Event", "events", namespaced=True)
RECENT = 20


class LiveManifest(NamedTuple):
    """What the page shows of an object. `gap` says why some or all of it is missing."""

    manifest: Manifest | None
    gap: str = ""


class Events(NamedTuple):
    """Each Event with the time when it was last seen, the newest first. `gap` says why they are unknown."""

    items: list[tuple[str, Manifest]]
    gap: str = ""


async def show(page: Page) -> web.Response:
    """Show the target that the query parameter `target` names. It must be in the parent's inventory."""
    viewer, parent, name = page.viewer, await fetch_parent(page), page.query("target")
    targets = await read_targets(viewer, parent)
    cell = next((cell for row in targets.rows for cell in row.cells.values() if str(cell.record.key) == name), None)
    if cell is None:
        raise Gone(f"{parent} lists no target {name[:300]!r}. {targets.gap or 'Choose one on the page of that resource.'}")

    async def load() -> tuple[LiveManifest, Events]:
        return await asyncio.gather(_manifest(viewer, parent, cell), _events(viewer, cell.record.key))

    live, events = await viewer.cached((parent.uid, cell.record.key), load, seconds=HEARTBEAT_SECONDS)
    return page.render("target", parent=parent, cell=cell, live=live, events=events)


async def _manifest(viewer: Viewer, parent: Parent, cell: Cell) -> LiveManifest:
    key, resource = cell.record.key, resource_of(cell.record)
    if not resource.plural:
        return LiveManifest(None, "The parent has not applied this target, because its manifest is not valid.")
    is_secret = key[:2] == (SECRETS.group, SECRETS.kind)
    try:
        found = await viewer.cluster.get(resource, key.namespace, key.name, metadata=is_secret)
    except Forbidden:
        return LiveManifest(None, f"You may not read {key}: ask for the permission to get {resource.plural}.")
    except Blocked as problem:
        return LiveManifest(None, str(problem))
    if found is None:
        return LiveManifest(None, f"{key} does not exist.")
    live = found | {"apiVersion": resource.api_version, "kind": resource.kind}  # a read of the metadata has another kind
    hides_values = may_contain_secret(live, parent, cell.state)
    manifest = shown_manifest(live, hides_values=hides_values)
    if is_secret:
        return LiveManifest(manifest, "The console shows neither the data of a Secret nor the values of its annotations.")
    return LiveManifest(manifest, "The values are hidden, because they may come from a Secret." if hides_values else "")


async def _events(viewer: Viewer, key: Key) -> Events:
    """An Event about an earlier object with this name counts too."""
    namespace = key.namespace or "default"  # which has the Events of cluster-scoped objects
    name = key.name.translate({ord(sign): f"\\{sign}" for sign in "\\,="})
    try:
        listing = await viewer.cluster.list(
            EVENTS, namespace, fields=f"involvedObject.kind={key.kind},involvedObject.name={name}"
        )
    except Forbidden:
        return Events([], f"You may not read the Events in namespace {namespace}: ask for the permission to list events.")
    own = (each for each in listing.items if split_api_version(text_at(each, "involvedObject", "apiVersion"))[0] == key.group)
    return Events(sorted(((_last_seen(each), each) for each in own), key=lambda pair: pair[0], reverse=True)[:RECENT])


def _last_seen(event: Manifest) -> str:
    """The two APIs for Events fill different fields."""
    seen = text_at(event, "series", "lastObservedTime") or event.get("lastTimestamp") or event.get("eventTime")
    return str(seen or event["metadata"]["creationTimestamp"])
