"""`spec.rollout` on a running controller."""

import pytest

from copyhold.apis.meta import CONFIRM_PRUNE, TENANT_LABEL
from copyhold.manager.app.instrumentation import _share
from tests.support.api import eventually, ref
from tests.support.rollouts import CANARY, CHECKED, Rollouts, copy_of, later, running, version
from tests.support.stage import RBAC, config_map, group
from tests.support.workloads import deployment, report, shows

REFUSED = group(config_map("app", {"v": "2", "not a key": "x"}), policy=CHECKED)
OTHER = config_map("other", {"v": "1"})


@pytest.fixture(params=["at once", "in batches"])
def _both_planners(request):
    """Also take the path of a large parent."""
    if request.param == "in batches":
        request.getfixturevalue("small_batches")


@pytest.mark.e2e
@pytest.mark.essential
def test_a_failed_first_batch_leaves_the_other_45_namespaces_as_they_were(stage):
    fleet, manager = running(stage, 50, version("1"), batchSize="100%")

    def others():
        return [stage.read(config_map("app", namespace=space)) for space in fleet.spaces[5:]]

    before, mark = others(), manager.so_far()
    fleet.change(REFUSED, batchSize="10%")
    status = shows(stage, fleet.parent, "RolloutHalted", f"wave 1 of 10: 5 namespaces failed ({', '.join(fleet.spaces[:5])})")
    assert "not a key" in stage.condition(fleet.parent, "Stalled")["message"]
    assert status["rollout"].items() >= {"updated": 0, "total": 50, "failed": 5}.items()

    fleet.change(version("bad", OTHER))
    shows(stage, fleet.parent, "Progressing", "waiting for 5 targets")
    later(manager, minutes=10)
    shows(stage, fleet.parent, "RolloutHalted", "5 targets not healthy within spec.rollout.timeout")

    fleet.change(version("1"))
    assert shows(stage, fleet.parent, "Succeeded", "50 targets")["rollout"]["summary"] == "50/50"
    assert others() == before
    assert {sent.path.split("/")[4] for sent in manager.writes_since(mark) if "configmaps" in sent.path} == set(fleet.spaces[:5])


@pytest.mark.e2e
@pytest.mark.usefixtures("_both_planners")
def test_the_first_apply_waits_for_health_and_the_interval(stage):
    fleet, manager = Rollouts(stage, 4), stage.manager()
    parent = fleet.create(version("1"), group(deployment(), policy={"wait": True}), canary=CANARY, batchSize=2, interval="1h")
    shows(stage, parent, "Progressing", "wave 1 of 3; waiting for 1 target")
    report(stage, fleet.spaces[3])
    shows(stage, parent, "Progressing", "waiting for spec.rollout.interval")
    later(manager.restart(), minutes=30)
    mark = manager.so_far()
    later(manager, minutes=20)
    assert not [sent for sent in manager.since(mark) if sent.method != "WATCH" and stage.mark in sent.path]
    assert fleet.values() == "- - - 1"

    later(manager, minutes=10)
    eventually(lambda: fleet.values() == "1 1 - 1")  # a timer starts the reconcile that applies a saved wave
    manager.idle()
    shows(stage, parent, "Progressing", "wave 2 of 3; waiting for 2 targets")
    stage.edit(parent, rollout={"interval": "50ms"})
    for space in fleet.spaces[:3]:
        report(stage, space)
    stage.ready(parent)
    manager.idle()
    assert [one.reason for one in manager.told if "Rollout" in one.reason] == ["RolloutWaveStarted"] * 3 + ["RolloutCompleted"]


@pytest.mark.e2e
@pytest.mark.usefixtures("_both_planners")
def test_halt_blocks_only_the_change_that_is_rolled_out(stage):
    old = config_map("old", {"v": "1"})
    fleet, manager = running(stage, 4, version("1", OTHER, old), batchSize=1)
    fleet.change(version("bad", OTHER))
    shows(stage, fleet.parent, "Progressing", "waiting for 1 target")
    later(manager, minutes=10)
    for name in ("app", "other"):
        stage.api.delete(config_map(name, namespace=fleet.spaces[1])).expect(200)
    stage.api.merge_patch(ref("v1", "Namespace", fleet.spaces[2]), {"metadata": {"labels": {TENANT_LABEL: None}}}).expect(200)
    fleet.spaces.append(stage.namespace("new", fleet.tenant))
    eventually(lambda: list(map(fleet.values, ("app", "other", "old"))) == ["bad - - 1 -", "1 1 - 1 1", "1 1 - 1 -"])

    stage.nudge(fleet.parent)
    assert shows(stage, fleet.parent, "RolloutHalted")["rollout"]["pending"] == [fleet.spaces[1], *fleet.spaces[3:]]
    item = stage.items(fleet.parent)[f"ConfigMap {fleet.spaces[1]}/app"]["status"]
    assert (item["status"], item["reason"]) == ("False", "RolloutPending")
    stage.delete(fleet.parent)
    assert fleet.values() == fleet.values("old") == "- - - - -"


def test_the_annotation_in_the_message_resumes_a_halt(stage):
    fleet, manager = running(stage, 3, version("1"), batchSize=1)
    foreign = stage.create(config_map("other", {"v": "mine"}, fleet.spaces[0]))
    fleet.change(version("2", OTHER))
    token = shows(stage, fleet.parent, "RolloutHalted", "Foreign")["conditions"][0]["message"].rpartition("=")[2]
    for cordoned in (True, False):
        stage.edit(fleet.parent, cordoned=cordoned)
        shows(stage, fleet.parent, "RolloutHalted", token)
    manager.idle()
    (state,) = manager.controller.states.values()
    manager.metrics.parent(state.parent.ref, _share(state))
    labels = {"kind": "GlobalTenantResource", "namespace": "", "name": stage.name("app")}
    assert manager.metrics.registry.get_sample_value("copyhold_rollout_halted", labels) == 1
    assert manager.metrics.registry.get_sample_value("copyhold_rollout_namespaces", labels | {"state": "pending"}) == 2

    fleet.annotate(token)
    stage.becomes(fleet.parent, lambda live: live["status"]["rollout"]["phase"] == "Complete")
    assert shows(stage, fleet.parent, "Failed", "Foreign")["rollout"]["failed"] == 1
    assert fleet.values() == "2 2 2"
    stage.api.delete(foreign).expect(200)
    assert shows(stage, fleet.parent, "Succeeded")["rollout"]["summary"] == "3/3"


@pytest.mark.e2e(but="source")
@pytest.mark.parametrize("edited", ["source", "spec"])
def test_a_namespace_that_joins_with_a_change_while_no_controller_runs_waits_only_for_the_changed_group(stage, edited):
    """The status does not list the namespaces of the last rollout, so it looks like one that the change has added."""
    source = stage.create(config_map("app", {"v": "1"}, stage.home))
    fleet, manager = running(stage, 2, copy_of(source) if edited == "source" else version("1"), group(OTHER), canary=CANARY)
    stage.ready(stage.edit(fleet.parent, rollout={"interval": "1h"}))
    manager.stop()
    fleet.spaces.append(stage.namespace("new", fleet.tenant))
    if edited == "source":
        stage.api.merge_patch(source, {"data": {"v": "2"}}).expect(200)
    else:
        fleet.change(version("2"), group(OTHER))
    manager.start()
    fleet.reaches(waitingFor="Interval")
    manager.idle()
    assert (fleet.values(), fleet.values("other")) == ("1 2 -", "1 1 1")

    stage.edit(fleet.parent, rollout={"interval": "0s"})
    stage.ready(fleet.parent)
    assert fleet.values() == "2 2 2"


def test_a_change_of_a_shared_source_is_rolled_out(stage, monkeypatch):
    source = config_map("app", {"v": "1"}, stage.home)
    stage.create(source)
    fleet, manager = running(stage, 3, copy_of(source), canary=CANARY)
    manager.watches_sources()  # a reconcile that has read the old source would repair the deleted target
    with monkeypatch.context() as patch:
        patch.setattr("copyhold.manager.controller.triggers.Triggers.source", lambda *_: None)
        stage.api.merge_patch(source, {"data": {"v": "bad"}}).expect(200)
        stage.api.delete(config_map("app", namespace=fleet.spaces[0])).expect(200)
        shows(stage, fleet.parent, "Progressing", "waiting for 1 target")
    later(manager, minutes=10)
    shows(stage, fleet.parent, "RolloutHalted")
    assert fleet.values() == "- 1 bad"
    stage.api.merge_patch(source, {"data": {"v": "2"}}).expect(200)
    stage.ready(fleet.parent)
    assert fleet.values() == "2 2 2"


def test_a_new_namespace_that_changes_a_shared_source_does_not_end_a_halt(stage):
    query = {"index": "all", "apiVersion": "v1", "kind": "Namespace", "selector": {"matchLabels": {"listed": stage.mark}}}
    context = {"context": {"resources": [query]}}
    fleet, manager = running(stage, 2, version("1") | context)
    fleet.change(version("bad") | context)
    shows(stage, fleet.parent, "Progressing", "waiting for 1 target")
    later(manager, minutes=10)
    fleet.spaces.append(stage.namespace("new", fleet.tenant, listed=stage.mark))
    fleet.reaches(pending=fleet.spaces[1:])
    manager.idle()
    assert fleet.values() == "bad 1 -"
    assert stage.condition(fleet.parent)["reason"] == "RolloutHalted"


def test_a_change_of_one_namespace_starts_no_rollout(stage):
    """Otherwise a tenant could make the others wait."""
    fleet, manager = running(stage, 2, version("{{ namespace.metadata.labels.stage }}"))
    for space, value in zip(fleet.spaces, ("bad", "qa"), strict=True):
        stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"labels": {"stage": value}}}).expect(200)
    eventually(lambda: fleet.values() == "bad qa")
    later(manager, hours=1)
    assert stage.read(fleet.parent)["status"]["rollout"]["phase"] == "Complete"


@pytest.mark.e2e
@pytest.mark.usefixtures("_both_planners")
def test_one_confirmation_covers_the_removals_of_all_waves(stage):
    fleet, manager = running(stage, 3, version("1", *(config_map(f"old{at}", {"v": "1"}) for at in range(4))), batchSize=1)
    fleet.change(version("1"), interval="2h")
    digest = shows(stage, fleet.parent, "PruneBlocked", "12 of 15")["conditions"][-1]["message"].rpartition("=")[2]
    assert fleet.values("old0") == "1 1 1"
    fleet.annotate(digest, CONFIRM_PRUNE)
    for wave, values in ((1, "- 1 1"), (2, "- - 1")):
        shows(stage, fleet.parent, "Progressing", f"wave {wave} of 3; waiting for spec.rollout.interval")
        assert fleet.values("old0") == values
        later(manager, hours=2)
    shows(stage, fleet.parent, "Succeeded", "3 targets")


@pytest.mark.e2e
@pytest.mark.usefixtures("_both_planners")
def test_a_shared_target_is_created_with_the_first_wave_and_pruned_with_the_last(stage):
    """The namespaces that wait may still need it."""
    old, new = (ref(f"{RBAC}/v1", "ClusterRole", stage.name(word)) for word in ("old", "new"))
    fleet, manager = running(stage, 3, version("1"), group(old), batchSize=2)
    fleet.change(version("2"), group(new), interval="1h")
    shows(stage, fleet.parent, "Progressing", "interval")
    assert (fleet.values(), stage.api.get(old).status, stage.api.get(new).status) == ("2 2 1", 200, 200)
    later(manager, hours=1)
    stage.ready(fleet.parent)
    assert (fleet.values(), stage.api.get(old).status) == ("2 2 2", 404)


@pytest.mark.e2e
def test_a_tenant_resource_applies_the_rest_when_its_rollout_is_removed(stage):
    fleet = Rollouts(stage, 2)
    stage.manager()
    rollout = {"interval": "1h", "canary": {"matchLabels": {"stage": "typo"}}}
    fleet.parent = stage.tenant_resource("app", fleet.spaces[0], version("1"), rollout=rollout)
    shows(stage, fleet.parent, "RolloutHalted", "continues when this cause is removed")
    stage.service_account("default", fleet.spaces[0], cluster_admin=True)
    shows(stage, fleet.parent, "Progressing", "spec.rollout.canary selects nothing")
    fleet.change(version("{{"))
    assert shows(stage, fleet.parent, "RenderFailed")["rollout"]["pending"] == fleet.spaces[1:]
    stage.edit(fleet.parent, resources=[version("1")], rollout=None)
    assert "rollout" not in shows(stage, fleet.parent, "Succeeded")
    assert fleet.values() == "1 1"


def test_scope_tenant_rolls_out_tenant_by_tenant(stage):
    tenants = [stage.tenant(word, of=stage.mark, stage=word) for word in ("alpha", "dev")]
    stage.manager()
    broken = group(config_map("{{ tenant.metadata.name }}", {"v": "{{ tenant.spec.absent }}"}, stage.home))
    selector = {"matchLabels": {"of": stage.mark}}
    parent = stage.global_resource("app", broken, scope="Tenant", tenantSelector=selector, rollout={"canary": CANARY})
    shows(stage, parent, "RolloutHalted", f"1 tenant failed ({tenants[1]}): failed to render for 1 tenant")


def test_a_target_that_was_unhealthy_before_the_change_has_time_to_recover(stage):
    """The fix is in a ConfigMap, so the Deployment still reports its failure when the wave starts."""
    fleet, web = Rollouts(stage, 2), group(deployment(), policy={"wait": True})
    stage.manager()
    fleet.create(version("1"), web)
    report(stage, fleet.spaces[0], healthy=False)
    shows(stage, fleet.parent, "RolloutHalted", "ProgressDeadlineExceeded")
    fleet.change(version("2"), web)
    assert shows(stage, fleet.parent, "Unhealthy")["rollout"]["phase"] == "Progressing"
    for space in fleet.spaces:
        report(stage, space)
    stage.ready(fleet.parent)
