"""Helpers that trigger a reconcile in a running controller and inspect the result."""

from typing import Any

from copyhold.apis.meta import MANAGED, PARENT_PREFIX
from copyhold.manager.controller.controller import Controller
from tests.support.api import Manifest, eventually
from tests.support.controller import RunningController, Sent
from tests.support.names import fresh
from tests.support.stage import Stage

OPEN = {"protect": False}
"""Turns protection off, so that other clients in the test can write the targets."""


def look_again(stage: Stage, manager: RunningController, parent: Manifest) -> None:
    """Trigger a full reconcile of a parent, and wait for its end."""
    uid, word = parent["metadata"]["uid"], fresh("look")
    stage.api.merge_patch(parent, {"metadata": {"annotations": {"tests/look": word}}}).expect(200)

    async def seen(controller: Controller) -> bool:
        known = controller.cache.parents.get(uid)
        return known is not None and known.annotations.get("tests/look") == word

    eventually(lambda: manager.call(seen))
    manager.idle()


def writes_of_another_look(stage: Stage, manager: RunningController, parent: Manifest) -> list[Sent]:
    """The writes of one more full reconcile."""
    mark = manager.so_far()
    look_again(stage, manager, parent)
    return manager.writes_since(mark)


def appointments(manager: RunningController, parent: Manifest) -> list[str]:
    """The units that are scheduled for later once the queue is idle; `*` means the whole parent."""
    uid = parent["metadata"]["uid"]

    async def ask(controller: Controller) -> list[str]:
        await controller.idle()
        return sorted(unit or "*" for key, unit in controller.queue._timers if key == uid)

    return manager.call(ask)


def held_by(parent: Manifest, manifest: Manifest) -> str:
    """The parent's ownership of an object: `created`, `adopted`, or "" for none."""
    labels = manifest["metadata"].get("labels") or {}
    word: str = labels.get(f"{PARENT_PREFIX}{parent['metadata']['uid']}", "")
    return word


def marks_on(manifest: Manifest) -> list[str]:
    """Copyhold's labels, annotations and field managers on an object."""
    metadata = manifest["metadata"]
    keys = [*(metadata.get("labels") or {}), *(metadata.get("annotations") or {})]
    managers = [entry["manager"] for entry in metadata.get("managedFields") or ()]
    return sorted(word for word in keys + managers if "copyhold.dev/" in word)


def managed(stage: Stage, namespace: str, kind: str = "ConfigMap", api_version: str = "v1") -> list[Manifest]:
    """The managed objects of a kind in a namespace."""
    listing: list[Manifest] = stage.api.list(api_version, kind, namespace, labelSelector=MANAGED).expect(200).body["items"]
    return listing


def item(stage: Stage, parent: Manifest, of: str) -> dict[str, Any]:
    """The status of one processed item, by `Kind namespace/name`."""
    status: dict[str, Any] = stage.items(parent)[of]["status"]
    return status


def target_writes(sent: list[Sent]) -> list[Sent]:
    """The writes to objects other than Copyhold's custom resources."""
    return [one for one in sent if one.writes and "/copyhold.dev/" not in one.path]
