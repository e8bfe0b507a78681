"""The number of API requests for the main use cases. Unlike times, these counts are the same on every machine."""

from collections import Counter

import pytest

from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.policy.state.writes import stored_size
from tests.scenario.removal.manifests import binding, confirm, for_tenant
from tests.support.api import eventually, ref
from tests.support.scenario.batches import observed
from tests.support.scenario.fleet import fleet
from tests.support.scenario.moves import ONCE
from tests.support.scenario.request_counts import requests
from tests.support.stage import config_map, group

OPEN = {"protect": False}
STATUS = "merge_patch globaltenantresources/status"
FINALIZER = "merge_patch globaltenantresources"


def settings(count):
    """Targets for each namespace."""
    return [config_map(f"settings-{number}", {"a": "1"}) for number in range(count)]


def test_a_target_costs_one_request_when_it_changes_and_none_otherwise(stage):
    it, targets = observed(stage), settings(10)
    requests(it)
    parent = fleet(stage, it.manager, group(*targets, policy=OPEN)).parent
    assert requests(it) == {"apply configmaps": 40, "list configmaps": 1, FINALIZER: 1, STATUS: 2}

    targets[0]["data"]["a"] = "2"
    stage.ready(stage.edit(parent, resources=[group(*targets, policy=OPEN)]))
    assert requests(it) == {"apply configmaps": 4, STATUS: 1}

    stage.nudge(parent)
    assert requests(it) == {STATUS: 1}

    stage.delete(parent)
    others = {"list tenantresources": 4, "list globaltenantresources": 1}  # they may want to take the targets over
    assert requests(it) == {"delete configmaps": 40, "get globaltenantresources": 1, FINALIZER: 1, **others}


@pytest.mark.soak
def test_a_large_inventory_is_written_before_and_after_a_batch(stage):
    it, targets = observed(stage), settings(60)
    requests(it)
    parent = fleet(stage, it.manager, group(*targets, policy=OPEN)).parent
    inventory = {"create targetrecords": 1, "replace targetrecords": 1}
    assert requests(it) == {"apply configmaps": 240, "list configmaps": 1, FINALIZER: 1, STATUS: 2, **inventory}

    targets[0]["data"]["a"] = "2"
    stage.ready(stage.edit(parent, resources=[group(*targets, policy=OPEN)]))
    assert requests(it) == {"apply configmaps": 4, "replace targetrecords": 1, STATUS: 1}

    stage.nudge(parent)
    assert requests(it) == {STATUS: 1}


def test_a_rotated_secret_is_read_once_for_all_its_copies(stage):
    source = stage.create(ref("v1", "Secret", "token", stage.home) | {"stringData": {"token": "old"}})
    copies = [{"apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": "token"}]
    it = observed(stage)
    fleet(stage, it.manager, group(namespacedItems=copies, policy=OPEN))
    requests(it)
    stage.api.merge_patch(source, {"stringData": {"token": "new"}}).expect(200)
    eventually(lambda: any(call.verb == "apply" for call in it.calls))
    assert requests(it) == {"get secrets": 1, "apply secrets": 4, STATUS: 1}


@pytest.mark.soak
@pytest.mark.parametrize(
    ("namespaces", "how"),
    [
        pytest.param(30, "delete", marks=pytest.mark.e2e),
        *(pytest.param(500, how, marks=pytest.mark.soak) for how in ("delete", "deselect")),
    ],
)
@pytest.mark.sampled(2)
def test_a_removal_takes_hardly_more_than_one_request(private_stage, namespaces, how):
    stage = private_stage
    manager = stage.manager()
    tenant = stage.tenant(of=stage.mark)
    for number in range(namespaces):
        stage.namespace(f"n{number}", tenant)
    data = group(config_map("data"), policy=ONCE | {"disposable": True})
    groups = group(*settings(17), binding("alice"), binding("robot", name="robot")), data
    parent = for_tenant(stage, "owner", *groups)
    stage.ready(parent, timeout=300)

    before = manager.so_far()
    if how == "delete":
        stage.api.delete(parent)
        stage.gone(parent, timeout=300)
    else:
        stage.ready(stage.edit(parent, tenantSelector={"matchLabels": {"of": "none"}}), "False", timeout=300)
        confirm(stage, parent)
        stage.ready(parent, timeout=300)
    sent = Counter(request.method for request in manager.since(before))
    assert 1 <= sent.total() / (20 * namespaces) <= 1.05, sent


def inventory_writes(monkeypatch):
    """The size in bytes of each TargetRecord and parent that the API server has stored for an inventory."""
    sizes = []

    def measured(write):
        async def measuring(*arguments):
            answer = await write(*arguments)
            sizes.append(stored_size(answer))
            return answer

        return measuring

    for name in ("_create", "_replace", "_send"):
        monkeypatch.setattr(Inventory, name, measured(getattr(Inventory, name)))
    return sizes


def large_cluster(stage):
    """A controller and a Tenant with 500 namespaces."""
    tenant = stage.tenant(of=stage.mark)
    for number in range(500):
        stage.namespace(f"n{number}", tenant)
    return stage.manager(), tenant


@pytest.mark.soak
@pytest.mark.parametrize(("targets", "limit"), [(3, 40_000), (30, 60_000)], ids=["small", "ten times the size"])
def test_a_new_namespace_stores_few_bytes_for_a_parent(private_stage, monkeypatch, targets, limit):
    stage, sizes = private_stage, inventory_writes(monkeypatch)
    manager, tenant = large_cluster(stage)
    stage.ready(for_tenant(stage, "owner", group(*settings(targets), policy=OPEN)), timeout=600)
    manager.idle()
    sizes.clear()
    stage.namespace("new", tenant)
    eventually(lambda: sizes)
    manager.idle()
    assert len(sizes) == 3
    assert sum(sizes) < limit


@pytest.mark.soak
def test_a_rollout_of_2000_targets_writes_its_inventory_at_most_60_times(private_stage, monkeypatch):
    stage, sizes = private_stage, inventory_writes(monkeypatch)
    manager, _ = large_cluster(stage)
    selector, targets = {"matchLabels": {"of": stage.mark}}, settings(4)
    parent = stage.global_resource("owner", group(*targets, policy=OPEN), tenantSelector=selector, rollout={})
    stage.ready(parent, timeout=600)
    manager.idle()
    assert len(sizes) <= 60

    sizes.clear()
    for target in targets:
        target["data"]["a"] = "2"
    stage.ready(stage.edit(parent, resources=[group(*targets, policy=OPEN)]), timeout=600)
    manager.idle()
    assert len(sizes) <= 60
