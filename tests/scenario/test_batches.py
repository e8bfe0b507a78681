"""A parent that is reconciled in batches keeps the guarantees of one plan. Here each namespace is a batch."""

import pytest

from copyhold.policy.state.layout import shard_order
from tests.support.api import eventually, ref
from tests.support.interleaving import Interleaved
from tests.support.scenario.batches import observed, role
from tests.support.scenario.fleet import NAMES, SPACES, TARGETS, fleet, only_in
from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.usefixtures("small_batches")


def applied(it: Interleaved) -> list[str]:
    """The namespace of each apply."""
    return [call.namespace for call in it.calls if call.verb == "apply"]


def test_a_new_namespace_is_served_during_the_fan_out(stage: Stage) -> None:
    late = stage.namespace("late")
    it = Interleaved(stage, lambda call: call.creates, lambda: it.label(late, {"copyhold.dev/tenant": stage.name("solar")}))
    it.then(lambda call: call.creates and call.namespace != late, lambda: eventually(lambda: applied(it).count(late) == 4))
    it.start()
    parent = fleet(stage, it.manager, group(*TARGETS)).parent
    assert applied(it)[:6].count(late) == 4
    assert len(applied(it)) == len(stage.items(parent)) == 20
    recorded, sizes = set(), []
    for call in it.calls:
        if call.subresource == "status" and (items := call.body["status"].get("processedItems")):
            recorded = {(item["namespace"], item["name"]) for item in items}
            sizes.append(len(recorded))
        assert not call.creates or (call.namespace, call.name) in recorded
    assert sizes == [4, 8, 12, 16, 20, 20]
    statuses = it.statuses_before(lambda call: call.creates)
    assert {status["conditions"][0]["status"] for status in statuses if "conditions" in status} == {"Unknown"}


@pytest.mark.e2e
def test_a_change_of_kind_is_blocked_before_its_new_targets_raise_the_budget(stage: Stage) -> None:
    """No single batch exceeds the budget, and 16 of 32 would not either."""
    it = observed(stage)
    made = fleet(stage, it.manager, group(*TARGETS))
    it.calls.clear()
    stage.edit(made.parent, resources=[group(*(ref("v1", "Secret", name) for name in NAMES))])
    stage.ready(made.parent, "False")
    first = it.statuses_before(lambda call: call.creates)[0]["processedItems"]
    assert sum(item["status"]["reason"] == "PruneBlocked" for item in first) == made.managed() == 16
    made.confirm(made.blocked("16 of"))
    eventually(lambda: made.managed() == 0)
    eventually(lambda: len(stage.items(made.parent)) == 16)


@pytest.mark.e2e
def test_a_restart_repairs_drift_before_it_plans_the_other_namespaces(stage: Stage) -> None:
    """Each namespace reads a source, so the read shows when the namespace is planned."""
    it = observed(stage)
    context = {"resources": [{"apiVersion": "v1", "kind": "Secret", "name": "source", "index": "found", "optional": True}]}
    fleet(stage, it.manager, group(config_map("one"), policy={"protect": False}, context=context))
    it.manager.stop()
    last = max(map(stage.name, SPACES), key=shard_order)
    stage.delete(config_map("one", namespace=last))
    it.calls.clear()
    it.manager.start()
    stage.there(config_map("one", namespace=last))
    it.manager.idle()
    steps = [(call.verb, call.namespace) for call in it.calls if call.verb == "apply" or call.name == "source"]
    assert (steps[:2], applied(it)) == ([("get", last), ("apply", last)], [last])


def test_batches_that_render_one_target_differently_apply_neither(stage: Stage) -> None:
    """Only a plan of all namespaces sees the duplicate."""
    made = fleet(stage, stage.manager(), group(*TARGETS))
    stage.edit(made.parent, resources=[group(*TARGETS), only_in("ad", role(stage, of="{{ namespace.metadata.name }}"))])
    assert "which differ in metadata.labels.of" in stage.ready(made.parent, "False")["message"]
    assert stage.api.get(role(stage)).status == 404


def test_an_unchanged_shared_target_does_not_make_a_new_namespace_plan_the_others(stage: Stage) -> None:
    it = observed(stage)
    late = stage.namespace("late")
    made = fleet(
        stage, it.manager, group(role(stage, a="1")), group(config_map("one"), policy={"condition": "true", "disposable": True})
    )
    it.manager.watches("rbac.authorization.k8s.io", "ClusterRole")
    it.manager.watches("", "ConfigMap")
    it.manager.idle()
    it.calls.clear()
    it.label(late, {"copyhold.dev/tenant": stage.name("solar")})
    stage.there(config_map("one", namespace=late))
    assert {call.namespace for call in it.calls if call.name == "one"} == {late}
    it.label(late, {"copyhold.dev/tenant": "none"})
    eventually(lambda: len(stage.items(made.parent)) == 5)
    assert (stage.api.get(role(stage)).status, applied(it)) == (200, [late])


def test_first_reconcile_of_a_small_parent_has_three_writes_besides_its_targets(stage: Stage) -> None:
    """The three writes are the finalizer, the pending records and the result."""
    home = stage.namespace("a", stage.tenant())
    account = stage.service_account("runner", home, cluster_admin=True)
    it = observed(stage)
    stage.ready(stage.tenant_resource("small", home, group(*TARGETS), serviceAccount={"name": account.name}))
    it.manager.idle()
    writes = [(call.resource.kind, call.subresource) for call in it.calls if call.writes and call.resource.kind != "Tenant"]
    assert writes == [
        ("TenantResource", ""),
        ("TenantResource", "status"),
        *[("ConfigMap", "")] * 4,
        ("TenantResource", "status"),
    ]
