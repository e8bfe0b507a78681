"""A parent with the status of release 0.2.0. `tests/compatibility/test_released_code.py` runs the releases themselves."""

from tests.support.api import ref
from tests.support.stage import Stage, config_map, group


def test_a_blocked_parent_keeps_a_namespace_that_left_before_the_upgrade(stage: Stage) -> None:
    """It prunes one that leaves afterwards, and the other after an edit."""
    tenant, manager = stage.tenant(team=stage.mark), stage.manager()
    early, late = (stage.namespace(word, tenant) for word in ("early", "late"))
    parent = stage.global_resource("app", group(config_map("a")), tenantSelector={"matchLabels": {"team": stage.mark}})
    stage.ready(parent)
    stage.ready(stage.edit(parent, dependsOn=[{"name": "missing"}]), "False")
    manager.idle()
    manager.stop()
    stage.api.merge_patch(parent, {"status": {"appliedSpec": None}}, subresource="status").expect(200)
    stage.api.merge_patch(ref("v1", "Namespace", early), {"metadata": {"labels": None}}).expect(200)
    manager.start()
    stage.becomes(parent, lambda live: "KeptSinceUpgrade" in str(live["status"]["conditions"]))
    stage.api.merge_patch(ref("v1", "Namespace", late), {"metadata": {"labels": None}}).expect(200)
    stage.gone(config_map("a", {}, late))
    manager.idle()
    stage.read(config_map("a", {}, early))
    stage.nudge(parent)
    stage.gone(config_map("a", {}, early))
