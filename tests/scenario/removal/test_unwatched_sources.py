"""Access ends soon, even if no watch reports the change of its source."""

import pytest

from copyhold.manager.controller import controller
from tests.scenario.removal.manifests import binding, for_tenant, reports
from tests.support.api import ref
from tests.support.stage import group


@pytest.mark.essential
def test_the_binding_of_a_deleted_item_is_pruned_without_a_watch_or_a_resync(stage, monkeypatch):
    monkeypatch.setattr(controller, "ACCESS_POLL", 0.2)
    space = stage.namespace("a", stage.tenant(of=stage.mark))
    pod = {"spec": {"containers": [{"name": "app", "image": "app"}]}}
    item = stage.create(ref("v1", "PodTemplate", "alice", space) | {"template": pod})
    manager = stage.manager(patience=0)
    each = group(binding("{{ item.metadata.name }}"), forEach={"apiVersion": "v1", "kind": "PodTemplate"})
    parent = for_tenant(stage, "owner", each, resyncPeriod="0s")
    reports(stage, parent, "WatchForbidden")
    granted = stage.there(binding(namespace=space))
    manager.idle()

    stage.delete(item)
    stage.gone(granted)
