"""A parent with the status of an earlier release. `tests/compatibility/test_released_code.py` runs the releases themselves."""

import pytest

from tests.support.api import eventually, ref
from tests.support.stage import Stage, config_map, group


def test_a_blocked_parent_keeps_a_namespace_that_left_before_the_upgrade(stage: Stage) -> None:
    tenant, manager = stage.tenant(team=stage.mark), stage.manager()
    early, late = (stage.namespace(word, tenant) for word in ("early", "late"))
    parent = stage.global_resource("app", group(config_map("a")), tenantSelector={"matchLabels": {"team": stage.mark}})
    stage.ready(parent)
    stage.ready(stage.edit(parent, dependsOn=[{"name": "missing"}]), "False")
    manager.idle()
    manager.stop()
    stage.api.merge_patch(parent, {"status": {"appliedSpec": None, "format": None}}, subresource="status").expect(200)
    stage.api.merge_patch(ref("v1", "Namespace", early), {"metadata": {"labels": None}}).expect(200)
    manager.start()
    stage.becomes(parent, lambda live: "KeptSinceUpgrade" in str(live["status"]["conditions"]))
    stage.api.merge_patch(ref("v1", "Namespace", late), {"metadata": {"labels": None}}).expect(200)
    stage.gone(config_map("a", {}, late))
    manager.idle()
    stage.read(config_map("a", {}, early))
    stage.nudge(parent)
    stage.gone(config_map("a", {}, early))


@pytest.mark.soak
@pytest.mark.parametrize("excluded", [False, True], ids=["any edit", "exclude"])
def test_a_system_namespace_stays_closed_until_an_edit(stage: Stage, excluded: bool) -> None:
    """Release 0.1.0 skipped system namespaces. Removing the only name from the selector would select all namespaces."""
    system, manager = stage.namespace("kube-own"), stage.manager()
    selecting = group(config_map("a"), namespaceSelector={"matchLabels": {"kubernetes.io/metadata.name": system}})
    manager.stop()
    parent = stage.global_resource("app", selecting, scope="AllNamespaces")
    ready = {"type": "Ready", "status": "True", "reason": "Succeeded", "message": "", "observedGeneration": 1}
    status = {"observedGeneration": 1, "conditions": [ready | {"lastTransitionTime": "2026-01-01T00:00:00Z"}]}
    stage.api.merge_patch(parent, {"status": status}, subresource="status").expect(200)
    manager.start()
    message = eventually(lambda: stage.condition(parent, "ClosedSinceUpgrade"), timeout=20)["message"]
    assert "unless you add these names to namespaceNames.exclude" in message
    stage.api.get(config_map("a", {}, system)).expect(404)
    if excluded:
        stage.ready(stage.edit(parent, resources=[selecting | {"namespaceNames": {"exclude": [system]}}]))
    else:
        stage.nudge(parent)
    assert list(stage.items(parent)) == ([] if excluded else [f"ConfigMap {system}/a"])
    assert "ClosedSinceUpgrade" not in str(stage.read(parent)["status"])
