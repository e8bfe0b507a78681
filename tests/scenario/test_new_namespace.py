"""A new namespace that several parents serve gets its targets before the parents report them."""

import pytest

from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from tests.support.api import eventually, ref
from tests.support.faults import Faulty, kill_after
from tests.support.interleaving import Interleaved
from tests.support.scenario.request_counts import requests
from tests.support.stage import config_map, group

pytestmark = pytest.mark.e2e

PARENTS = 3


@pytest.fixture
def served(stage, monkeypatch):
    return _serve(stage, monkeypatch)


def _serve(stage, monkeypatch):
    """A controller with one worker, a Tenant, and its parents. They have TargetRecords."""
    monkeypatch.setattr("copyhold.policy.state.layout.INLINE", 0)
    it = Interleaved(stage, lambda _call: False, lambda: None)
    it.manager = stage.stopped_manager(workers=1)
    it.start()
    tenant = stage.tenant("solar", of=stage.mark)
    stage.namespace("first", tenant)
    selector = {"matchLabels": {"of": stage.mark}}
    names = [f"base-{number}" for number in range(PARENTS)]
    groups = {name: (group(config_map(name), policy={"protect": False}), _failing(name)) for name in names}
    parents = [stage.global_resource(name, *groups[name], tenantSelector=selector) for name in names]
    for parent in parents:
        stage.ready(parent)
    requests(it)
    return it, tenant, parents


def _failing(name):
    """A group whose target is invalid, in the namespaces with the label `fails`."""
    return group(config_map(f"{name}-bad", {"not a key": "x"}), namespaceSelector={"matchLabels": {"fails": "yes"}})


def writes(it):
    """The kind of each write of a target, a TargetRecord or a parent."""
    kinds = ("ConfigMap", "TargetRecord", "GlobalTenantResource")
    return [call.resource.kind for call in it.calls if call.resource.kind in kinds and call.verb not in ("get", "list")]


def test_each_target_is_recorded_and_created_before_the_first_report(stage, served):
    it, tenant, parents = served
    stage.namespace("second", tenant)
    eventually(lambda: all(stage.read(parent)["status"]["size"] == 2 for parent in parents))
    assert writes(it) == ["TargetRecord", "ConfigMap"] * PARENTS + ["TargetRecord", "GlobalTenantResource"] * PARENTS


def test_a_failure_is_reported_before_the_next_parent_starts(stage, served):
    it, tenant, parents = served
    stage.namespace("second", tenant, fails="yes")
    eventually(lambda: all(stage.read(parent)["status"]["size"] > 1 for parent in parents))
    # The deletion of an earlier test's namespace can queue a report, which already sees that the selector now matches.
    work = writes(it)[writes(it).index("TargetRecord") :]
    assert work[:5] == ["TargetRecord", "ConfigMap", "ConfigMap", "TargetRecord", "GlobalTenantResource"]


def test_a_restart_before_the_report_loses_no_target(stage, served):
    it, tenant, parents = served
    it.manager.call(_drop_reports)
    second = stage.namespace("second", tenant)
    eventually(lambda: writes(it).count("ConfigMap") == PARENTS)
    stage.namespace("unrelated")
    stage.catch_up()
    it.manager.idle()
    assert 1 in [stage.read(parent)["status"]["size"] for parent in parents]

    it.manager.restart()
    for parent in parents:
        stage.delete(parent)
    for number in range(PARENTS):
        stage.gone(ref("v1", "ConfigMap", f"base-{number}", second))


def test_a_restart_creates_the_targets_of_a_new_namespace_before_it_repairs_any(private_stage, monkeypatch):
    """Another test's parent could start the watch of ConfigMaps. Its list would find the drift, which gets every second turn."""
    stage = private_stage
    it, tenant, parents = _serve(stage, monkeypatch)
    it.manager.stop()
    first, second = stage.name("first"), stage.namespace("second", tenant)
    deleted = [ref("v1", "ConfigMap", f"base-{number}", first) for number in range(PARENTS)]
    for target in deleted:
        stage.delete(target)
    it.calls.clear()

    it.manager.start()
    for parent, target in zip(parents, deleted, strict=True):
        stage.there(target)
        stage.becomes(parent, lambda live: live["status"]["records"]["ready"] == 2)
    applies = [call.namespace for call in it.calls if call.resource.kind == "ConfigMap" and call.writes]
    assert applies == [second] * PARENTS + [first] * PARENTS
    assert writes(it)[: 2 * PARENTS] == ["TargetRecord", "ConfigMap"] * PARENTS


def test_a_failure_in_a_namespace_that_was_created_before_a_restart_is_reported(stage, served):
    it, tenant, parents = served
    it.manager.stop()
    second = stage.namespace("second", tenant, fails="yes")
    it.manager.start()
    for parent in parents:
        assert second in stage.ready(parent, "False")["message"]


@pytest.mark.parametrize("kind", ["TargetRecord", "ConfigMap"])
def test_a_crash_after_the_first_write_of_a_restart_loses_no_target(stage, served, kind):
    it, tenant, parents = served
    it.manager.stop()
    second, killed = stage.namespace("second", tenant), []

    def judge(call):
        if call.writes and call.resource.kind == kind:
            killed.append(call)
            return kill_after
        return None

    it.manager.wrap = lambda cluster: Faulty(cluster, judge)
    it.manager.start()
    eventually(lambda: killed and (kind == "TargetRecord" or stage.there(ref("v1", kind, killed[0].name, second))))
    it.manager.stop()
    for parent in parents:
        stage.api.delete(parent).expect(200)
    it.manager.wrap = lambda cluster: cluster
    it.manager.start()
    for number, parent in enumerate(parents):
        stage.gone(parent, timeout=60)
        stage.api.get(ref("v1", "ConfigMap", f"base-{number}", second)).expect(404)


async def _drop_reports(controller):
    """An event of any other namespace triggers a report too, such as the deletion of an earlier test's."""
    add = controller.queue.add
    controller.queue.later = lambda *_: None
    controller.queue.add = lambda uid, units=None: None if units == {NO_UNIT} else add(uid, units)
