"""A cordoned parent reports how its targets differ, and writes none of them."""

from datetime import UTC, datetime

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import REQUEST_RECONCILE
from copyhold.manager.app.instrumentation import _share
from copyhold.policy.findings.parents import parent_findings
from tests.support.api import eventually
from tests.support.rollouts import Rollouts, later
from tests.support.stage import config_map, group

OPEN = {"protect": False}


def drift(stage, parent, status="True"):
    def read():
        live = stage.read(parent)
        (found,) = (each for each in live["status"]["conditions"] if each["type"] == "Drifted")
        assert (found["status"], found["observedGeneration"]) == (status, live["metadata"]["generation"]), found
        return found["message"]

    return eventually(lambda: "Drifted" in str(stage.read(parent).get("status")) and read())


def create(stage, *groups, **spec):
    return stage.global_resource("app", *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, **spec)


def written(manager, since=0):
    return [each.path for each in manager.sent[since:] if each.writes and "/configmaps" in each.path]


def test_it_compares_at_the_resync_and_on_request(stage):
    manager, (first, second) = stage.manager(), Rollouts(stage, 2).spaces
    a, b = config_map("a", {"v": "1"}), config_map("b")
    stage.ready(parent := create(stage, group(a, b, policy=OPEN)))
    stage.edit(parent, cordoned=True)
    assert drift(stage, parent, "False") == "no target differed at the last comparison"
    since = len(manager.sent)
    stage.api.merge_patch(config_map("a", namespace=first), {"data": {"v": "2"}}).expect(200)
    stage.api.delete(config_map("a", namespace=second)).expect(200)
    later(manager, seconds=1)
    drift(stage, parent, "False")

    later(manager, hours=1)
    assert drift(stage, parent) == f"1 target missing (ConfigMap {second}/a), 1 target different (ConfigMap {first}/a)"
    assert stage.read(parent)["status"]["summary"].startswith("cordoned: 1 target missing")
    (state,) = manager.controller.states.values()
    manager.metrics.parent(state.parent.ref, _share(state))
    labels = {"kind": "GlobalTenantResource", "namespace": "", "name": parent["metadata"]["name"], "state": "missing"}
    assert manager.metrics.registry.get_sample_value("copyhold_drifted_targets", labels) == 1
    (finding,) = parent_findings(Parent(KIND, stage.read(parent)), datetime.now(UTC))
    assert ("have drifted" in finding.summary, finding.detail) == (True, drift(stage, parent))
    before = len(manager.sent)
    later(manager, hours=1)
    assert [each.path for each in manager.sent[before:] if each.writes and "/leases" not in each.path] == []

    stage.api.delete(config_map("a", namespace=first)).expect(200)
    stage.api.merge_patch(parent, {"metadata": {"annotations": {REQUEST_RECONCILE: "1"}}}).expect(200)
    eventually(lambda: drift(stage, parent).startswith("2 targets missing"))
    stage.edit(parent, resources=[group(a, policy=OPEN)])
    assert f"2 targets to prune (ConfigMap {first}/b, ConfigMap {second}/b)" in drift(stage, parent)
    assert written(manager, since) == []
    stage.ready(stage.edit(parent, cordoned=False))
    assert "Drifted" not in [each["type"] for each in stage.read(parent)["status"]["conditions"]]


@pytest.mark.e2e
@pytest.mark.essential
def test_a_parent_that_is_created_cordoned_reports_what_it_would_take_over(stage):
    manager, (first, second) = stage.manager(), Rollouts(stage, 2).spaces
    stage.create(config_map("a", {"v": "0"}, first))
    parent = create(stage, group(config_map("a", {"v": "1"})), cordoned=True)
    assert drift(stage, parent) == f"1 target missing (ConfigMap {second}/a), 1 target in conflict (ConfigMap {first}/a)"
    stage.edit(parent, resources=[group(config_map("a", {"v": "1"}), policy={"creation": "TakeOver"})])
    assert f"1 target to take over or adopt (ConfigMap {first}/a)" in drift(stage, parent)
    assert (written(manager), stage.read(parent)["metadata"].get("finalizers")) == ([], None)


@pytest.mark.e2e
def test_a_failed_rendering_is_not_reported_as_no_drift(stage):
    manager = stage.manager()
    Rollouts(stage, 1)
    stage.ready(parent := create(stage, group(config_map("a", {"v": "1"}))))
    stage.edit(parent, cordoned=True, resources=[group(config_map("a", {"v": "{{ namespace.missing.field }}"}))])
    assert drift(stage, parent, "Unknown").startswith("not all targets could be compared")
    (state,) = manager.controller.states.values()
    assert _share(state).drift == {}
