"""The CRD of a target or a source stops serving the version that a parent uses."""

from collections.abc import Callable

import pytest

from tests.scenario.cases.widgets import definition, install, version, watchable, widget
from tests.support.api import Manifest, eventually
from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.e2e

OLD = "v1alpha1"
REPAIRED = {"protect": False, "force": True}

Drop = Callable[[], None]


@pytest.fixture(params=["removed", pytest.param("not served", marks=pytest.mark.soak)])
def drop(stage: Stage, request: pytest.FixtureRequest) -> Drop:
    """Serves Widgets in two versions. Calling it drops the old one."""
    made = install(stage, definition(stage, version(OLD, storage=False), version("v1")))
    watchable(stage)
    old = [] if request.param == "removed" else [version(OLD, storage=False, served=False)]

    def dropping() -> None:
        stage.api.merge_patch(made, {"spec": {"versions": [*old, version("v1")]}}).expect(200)
        eventually(lambda: stage.api.request("GET", f"/apis/{stage.mark}.test/{OLD}/widgets").status == 404)

    return dropping


def _reports_the_version(stage: Stage, parent: Manifest) -> None:
    remedy = f"does not serve this version of the kind; use `apiVersion: {stage.mark}.test/v1`"
    eventually(lambda: remedy in stage.ready(parent, "False")["message"])
    assert "WatchForbidden" not in str(stage.read(parent)["status"])


@pytest.mark.parametrize("edited", [pytest.param("before", marks=pytest.mark.soak), "after"])
def test_drift_is_repaired_in_the_remaining_version(stage: Stage, drop: Drop, edited: str) -> None:
    """The watch has started in the old version."""
    stage.manager()
    old, new = (widget(stage, "w", {"a": "1"}, stage.home, version=each) for each in (OLD, "v1"))
    parent = stage.global_resource("widgets", group(old, policy=REPAIRED), scope="None")
    stage.ready(parent)
    uid = stage.read(new)["metadata"]["uid"]
    if edited == "after":
        drop()
        _reports_the_version(stage, parent)
    stage.edit(parent, resources=[group(new, policy=REPAIRED)])
    stage.ready(parent)
    if edited == "before":
        drop()
    for drift in "234":
        stage.api.merge_patch(new, {"spec": {"a": drift}}).expect(200)
        assert stage.becomes(new, lambda live: live["spec"] == {"a": "1"})["metadata"]["uid"] == uid
    assert "WatchForbidden" not in str(stage.read(parent)["status"])


@pytest.mark.soak
def test_a_source_in_the_dropped_version_is_reported_and_keeps_its_targets(stage: Stage, drop: Drop) -> None:
    source = stage.create(widget(stage, "source", {"a": "1"}, stage.home))
    target = config_map("copy", {"a": "{{ context.source[0].spec.a }}"}, stage.home)

    def reading(name: str) -> Manifest:
        query = {"apiVersion": f"{stage.mark}.test/{name}", "kind": "Widget", "namespace": stage.home, "name": "source"}
        return group(target, context={"resources": [query | {"index": "source"}]})

    stage.manager()
    parent = stage.global_resource("reader", reading(OLD), scope="None")
    stage.ready(parent)
    drop()
    _reports_the_version(stage, parent)
    assert stage.read(target)["data"] == {"a": "1"}
    stage.edit(parent, resources=[reading("v1")])
    stage.ready(parent)
    stage.api.merge_patch(source, {"spec": {"a": "2"}}).expect(200)
    stage.becomes(target, lambda live: live["data"] == {"a": "2"})


@pytest.mark.soak
@pytest.mark.parametrize("how", ["pruned", "finalized"])
def test_records_of_the_dropped_version_are_removed_released_and_orphaned(stage: Stage, drop: Drop, how: str) -> None:
    """The controller starts after the change, and knows the kind only from the records."""
    policies = {"removed": {"disposable": True}, "orphaned": {"deletion": "Orphan"}, "released": {"creation": "Merge"}}
    stage.create(widget(stage, "released", {"b": "theirs"}, stage.home))
    widgets = {name: widget(stage, name, {"a": "1"}, stage.home, version=OLD) for name in policies}
    groups = [group(widgets[name], name=name, policy=each) for name, each in policies.items()]
    rest = group(config_map("stays", {}, stage.home))
    with stage.stopped_manager():
        parent = stage.global_resource("widgets", rest, *groups, scope="None")
        stage.ready(parent)
    drop()
    stage.manager()
    if how == "pruned":
        stage.edit(parent, resources=[rest])
        eventually(lambda: len(stage.items(parent)) == 1)
    else:
        stage.delete(parent)
    stage.gone(widget(stage, "removed", {}, stage.home))
    kept = [stage.read(widget(stage, name, {}, stage.home)) for name in ("orphaned", "released")]
    assert [(each["spec"], each["metadata"].get("labels", {})) for each in kept] == [({"a": "1"}, {}), ({"b": "theirs"}, {})]


@pytest.mark.soak
def test_a_target_of_the_dropped_version_is_left_to_the_other_parent(stage: Stage, drop: Drop) -> None:
    """The check whether that TenantResource could create the object uses a served version."""
    home = stage.namespace("dev", stage.tenant())
    account = {"name": stage.service_account("deployer", home, cluster_admin=True).name}
    with stage.stopped_manager():
        parents = []
        for name, each in (("old", OLD), ("new", "v1")):
            shared = group(widget(stage, "w", {"a": "1"}, home, version=each))
            parents.append(stage.tenant_resource(name, home, shared, serviceAccount=account))
            stage.ready(parents[-1])
    drop()
    stage.manager()
    stage.delete(parents[0])
    assert stage.read(widget(stage, "w", {}, home))["spec"] == {"a": "1"}
