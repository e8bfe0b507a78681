"""With 300 namespaces, a change causes only the necessary writes."""

from collections import Counter
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest

from copyhold.apis.meta import PARENT_PREFIX
from copyhold.manager.controller.controller import Controller
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.stage import config_map
from tests.support.templates import TemplateStage, labelled

NAMESPACES = {"embedded": 300, "realserver": 60}
"""The real server gets fewer, because deleting 300 namespaces delays other tests. The benchmark uses 300."""

PATIENCE = 120
"""Seconds."""

OURS = frozenset({"clustertemplateinstances", "targetrecords"})
"""The resources that store the status and the inventory."""


@pytest.mark.soak
def test_change_in_many_namespaces_causes_only_the_necessary_writes(stage: TemplateStage, request: pytest.FixtureRequest) -> None:
    size = NAMESPACES[request.node.callspec.params["server"]]
    with ThreadPoolExecutor(8) as hands:
        spaces = [*hands.map(lambda number: stage.namespace(f"n{number}", mark=stage.mark), range(size))]
    source = stage.create(ref("v1", "Secret", "pull", stage.home) | {"stringData": {"password": "one"}})
    running = stage.manager()
    mappings = {"secrets": [{"name": "pull", "namespace": stage.home}]}
    template = stage.template("settings", config_map("settings", {"a": "1"}), resourceMappings=mappings)
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark), sync=True)
    before = _deployed(stage, many, size)
    assert set(_held(stage, "ConfigMap", many)) == set(_held(stage, "Secret", many)) == set(spaces)

    leaver, *stayers = spaces
    _leave(stage, running, many, leaver, stayers)

    mark = running.so_far()
    stage.retext(template, config_map("settings", {"a": "2"}))
    eventually(partial(_all, stage, "ConfigMap", many, {"a": "2"}), timeout=PATIENCE)
    assert _written(running, mark) == {"configmaps": len(stayers)}
    after = _deployed(stage, many, len(stayers))
    assert after["templateManifestsHash"] != before["templateManifestsHash"]
    assert after["templateResourceMappingHash"] == before["templateResourceMappingHash"]

    mark = running.so_far()
    stage.api.merge_patch(source, {"stringData": {"password": "two"}}).expect(200)
    eventually(partial(_all, stage, "Secret", many, {"password": "dHdv"}), timeout=PATIENCE)
    running.idle()
    assert _written(running, mark) == {"secrets": len(stayers)}

    mark = running.so_far()
    running.call(partial(_look, many["metadata"]["uid"]))
    assert running.writes_since(mark) == []
    mark = running.so_far()
    running.restart()
    assert running.writes_since(mark) == []


def _leave(stage: TemplateStage, running: RunningController, many: Manifest, leaver: str, stayers: list[str]) -> None:
    """Relabel a namespace, and check that unmanaged objects and other namespaces are not written."""
    theirs = stage.create(config_map("theirs", {"a": "1"}, leaver))
    other = stage.cluster_instance("other", stage.template("other", config_map("other")), labelled(other=stage.mark), sync=True)
    label = partial(stage.api.merge_patch, ref("v1", "Namespace", leaver))
    label({"metadata": {"labels": {"other": stage.mark}}}).expect(200)
    beside = stage.there(config_map("other", namespace=leaver))
    stage.ready(other)
    running.idle()
    kept = {kind: _held(stage, kind, many) for kind in ("ConfigMap", "Secret")}
    mark = running.so_far()
    label({"metadata": {"labels": {"mark": None}}}).expect(200)
    stage.gone(config_map("settings", namespace=leaver))
    stage.gone(ref("v1", "Secret", "pull", leaver))
    _deployed(stage, many, len(stayers))
    assert _written(running, mark) == {"configmaps": 1, "secrets": 1}
    for kind, versions in kept.items():
        assert _held(stage, kind, many) == {space: versions[space] for space in stayers}
    for each in (theirs, beside):
        assert stage.read(each)["metadata"]["uid"] == each["metadata"]["uid"]


async def _look(uid: str, controller: Controller) -> None:
    """Simulate a resync."""
    controller.queue.add(uid)


def _deployed(stage: TemplateStage, many: Manifest, count: int) -> Manifest:
    """Wait until the instance is deployed in `count` namespaces. Returns the status."""

    def look(live: Manifest) -> bool:
        status = live.get("status") or {}
        entries = status.get("deployedNamespaces") or {}
        words = {one["status"] for one in entries.values()}
        return status.get("namespaceCount") == count == len(entries) and words == {"Deployed"}

    stage.becomes(many, look, timeout=PATIENCE)
    stage.ready(many, timeout=PATIENCE)
    status: Manifest = stage.read(many)["status"]
    return status


def _held(stage: TemplateStage, kind: str, many: Manifest) -> dict[str, str]:
    """The resourceVersion of the instance's object of a kind, by namespace."""
    items = _items(stage, kind, many)
    return {item["metadata"]["namespace"]: item["metadata"]["resourceVersion"] for item in items}


def _items(stage: TemplateStage, kind: str, many: Manifest) -> list[Manifest]:
    found = stage.api.list("v1", kind, labelSelector=PARENT_PREFIX + many["metadata"]["uid"]).expect(200)
    items: list[Manifest] = found.body["items"]
    return items


def _all(stage: TemplateStage, kind: str, many: Manifest, data: Mapping[str, str]) -> bool:
    return all(item["data"] == data for item in _items(stage, kind, many))


def _written(running: RunningController, mark: int) -> dict[str, int]:
    """The controller's writes by kind once it is idle, without the status and the inventory."""
    kinds = Counter(_plural(sent.path) for sent in running.writes_since(mark))
    return {kind: count for kind, count in kinds.items() if kind not in OURS}


def _plural(path: str) -> str:
    """The resource name in a request path."""
    _, root, *rest = path.partition("?")[0].split("/")
    rest = rest[1:] if root == "api" else rest[2:]
    return rest[2] if rest[0] == "namespaces" and len(rest) > 2 else rest[0]
