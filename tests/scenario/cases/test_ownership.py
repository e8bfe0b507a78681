"""Known failures of similar tools: pruning, ownership and deletion."""

from typing import Any

import pytest

from tests.scenario.cases.reconciles import OPEN, held_by, item, look_again, managed, marks_on, target_writes
from tests.scenario.cases.widgets import definition, install, version, widget
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.faults import Call, Faulty, Once, kill_after, kill_before
from tests.support.stage import RBAC, Stage, config_map, group

pytestmark = pytest.mark.soak

ORPHAN, MERGE = {"deletion": "Orphan"}, {"creation": "Merge"}


def _uid(manifest: Manifest) -> str:
    uid: str = manifest["metadata"]["uid"]
    return uid


def _here(stage: Stage, name: str, value: str = "1") -> Manifest:
    """A target in the home namespace, for scope None."""
    return config_map(name, {"a": value}, stage.home)


def _none(stage: Stage, word: str, *groups: Manifest, **spec: Any) -> Manifest:
    return stage.global_resource(word, *groups, scope="None", **spec)


# Moving and renaming.


def test_moved_target_keeps_its_uid_if_the_new_parent_is_edited_first(stage: Stage) -> None:
    stage.manager()
    target = _here(stage, "moving")
    old = _none(stage, "old", group(_here(stage, "stays")), group(target))
    new = _none(stage, "new", group(_here(stage, "other")))
    stage.ready(old), stage.ready(new)
    before = stage.there(target)

    stage.edit(new, resources=[group(_here(stage, "other")), group(target)])
    stage.ready(new)
    stage.edit(old, resources=[group(_here(stage, "stays"))])
    stage.ready(old)
    moved = stage.becomes(target, lambda live: not held_by(old, live))
    assert _uid(moved) == _uid(before)
    assert held_by(new, moved) == "created"
    assert moved["data"] == {"a": "1"}
    assert "ConfigMap " + f"{stage.home}/moving" not in stage.items(old)

    stage.edit(old, resources=[group(_here(stage, "stays")), group(target)])
    stage.ready(old)
    stage.edit(new, resources=[group(_here(stage, "other"))])
    stage.ready(new)
    back = stage.becomes(target, lambda live: not held_by(new, live))
    assert _uid(back) == _uid(before)
    assert held_by(old, back) == "created"
    stage.delete(old)
    stage.gone(target)


def test_moved_target_keeps_its_uid_if_the_old_parent_is_edited_first(stage: Stage) -> None:
    """The old parent waits briefly before pruning, so the new parent can take over the target."""
    stage.manager()
    target = _here(stage, "moving")
    old = _none(stage, "old", group(_here(stage, "stays")), group(target))
    new = _none(stage, "new", group(_here(stage, "other")))
    stage.ready(old), stage.ready(new)
    before = stage.there(target)
    stage.edit(old, resources=[group(_here(stage, "stays"))])
    stage.edit(new, resources=[group(_here(stage, "other")), group(target)])
    moved = stage.becomes(target, lambda live: not held_by(old, live))
    assert (_uid(moved), held_by(new, moved)) == (_uid(before), "created")
    stage.ready(old), stage.ready(new)
    assert f"ConfigMap {stage.home}/moving" not in stage.items(old)
    stage.delete(new)
    stage.gone(target)


def test_orphaned_and_adopted_target_keeps_its_uid(stage: Stage) -> None:
    stage.manager()
    target = _here(stage, "moving")
    old = _none(stage, "old", group(_here(stage, "stays")), group(target))
    stage.ready(old)
    before = stage.there(target)
    stage.edit(old, resources=[group(_here(stage, "stays")), group(target, policy=ORPHAN)])
    stage.ready(old)
    stage.edit(old, resources=[group(_here(stage, "stays"))])
    stage.ready(old)
    free = stage.becomes(target, lambda live: not held_by(old, live))
    assert (_uid(free), free["data"], marks_on(free)) == (_uid(before), {"a": "1"}, [])
    new = _none(stage, "new", group(target, policy=MERGE))
    stage.ready(new)
    taken = stage.there(target)
    assert (_uid(taken), held_by(new, taken)) == (_uid(before), "adopted")


def test_targets_that_move_while_their_old_parent_is_cordoned_keep_their_uid(stage: Stage) -> None:
    stage.manager()
    target = _here(stage, "moving")
    old = _none(stage, "old", group(_here(stage, "stays")), group(target))
    stage.ready(old)
    before = stage.there(target)
    stage.edit(old, cordoned=True, resources=[group(_here(stage, "stays"))])
    eventually(lambda: stage.condition(old, "Cordoned")["status"] == "True")
    new = _none(stage, "new", group(target))
    stage.ready(new)
    stage.edit(old, cordoned=False)
    moved = stage.becomes(target, lambda live: not held_by(old, live))
    assert (_uid(moved), held_by(new, moved)) == (_uid(before), "created")
    stage.ready(old)


def test_a_parent_is_renamed_by_orphaning_and_adopting(stage: Stage) -> None:
    stage.manager()
    targets = [_here(stage, f"keep-{number}") for number in range(3)]
    old = _none(stage, "before", group(*targets))
    stage.ready(old)
    uids = {target["metadata"]["name"]: _uid(stage.there(target)) for target in targets}
    stage.edit(old, resources=[group(*targets, policy=ORPHAN)])
    stage.ready(old)
    stage.delete(old)
    for target in targets:
        live = stage.read(target)
        assert _uid(live) == uids[target["metadata"]["name"]]
        assert live["data"] == {"a": "1"}
        assert marks_on(live) == []
    new = _none(stage, "after", group(*targets, policy=MERGE))
    stage.ready(new)
    for target in targets:
        live = stage.read(target)
        assert (_uid(live), held_by(new, live)) == (uids[target["metadata"]["name"]], "adopted")


# Guards.


def test_unmanaged_objects_do_not_increase_the_delete_budget(stage: Stage) -> None:
    mine = [_here(stage, f"mine-{number}") for number in range(12)]
    foreign = [_here(stage, f"foreign-{number}") for number in range(13)]
    for manifest in foreign:
        stage.create(manifest)
    stage.manager()
    parent = _none(stage, "guarded", group(*mine), group(*foreign))
    stage.ready(parent, "False")
    for manifest in mine:
        stage.there(manifest)
    stage.edit(parent, resources=[group(*foreign)])
    blocked = eventually(lambda: stage.condition(parent, "PruneBlocked"))
    assert blocked["status"] == "True"
    assert blocked["message"].startswith("12 of 12 targets would be removed")
    assert len(managed(stage, stage.home)) == 12
    digest = blocked["message"].rpartition("=")[2]
    stage.api.merge_patch(parent, {"metadata": {"annotations": {"copyhold.dev/confirm-prune": digest}}}).expect(200)
    for manifest in mine:
        stage.gone(manifest)
    for manifest in foreign:
        assert stage.read(manifest)["data"] == {"a": "1"}


def test_refused_deletion_stays_in_the_inventory_and_is_retried(stage: Stage) -> None:
    stage.manager()
    account = stage.service_account("writer")
    rule = {"apiGroups": [""], "resources": ["configmaps"]}
    stage.grant(account, [rule | {"verbs": ["get", "list", "create", "patch", "update"]}], stage.home)
    identity = {"name": account.name, "namespace": account.namespace}
    kept, dropped = _here(stage, "kept"), _here(stage, "dropped")
    parent = _none(stage, "tracked", group(kept), group(dropped), serviceAccount=identity)
    stage.ready(parent)
    stage.edit(parent, resources=[group(kept)])
    condition = stage.ready(parent, "False")
    assert "failed to prune 1 target" in condition["message"]
    assert item(stage, parent, f"ConfigMap {stage.home}/dropped")["reason"] == "Forbidden"
    assert stage.read(dropped)["data"] == {"a": "1"}
    stage.grant(account, [rule | {"verbs": ["delete"]}], stage.home)
    stage.gone(dropped, timeout=35)
    stage.ready(parent)
    assert list(stage.items(parent)) == [f"ConfigMap {stage.home}/kept"]


@pytest.mark.parametrize("carried_out", [False, True], ids=["before the write", "before the response"])
def test_controller_crash_at_any_write_leaks_nothing(stage: Stage, carried_out: bool) -> None:
    for last in range(1, 20):
        targets = [_here(stage, f"made-{last}-{number}") for number in range(2)]
        parent = _none(stage, f"mortal-{last}", group(*targets))
        if not _dies(stage, parent, last, carried_out=carried_out):
            break
        live = stage.read(parent)
        recorded = stage.items(parent)
        for target in targets:
            made = stage.api.get(target)
            if made.status == 200:
                assert "copyhold.dev/cleanup" in live["metadata"]["finalizers"]
                assert f"ConfigMap {stage.home}/{target['metadata']['name']}" in recorded
                assert held_by(parent, made.body) == "created"
        with stage.stopped_manager() as manager:
            stage.ready(parent)
            for target in targets:
                assert held_by(parent, stage.there(target)) == "created"
            stage.delete(parent)
            for target in targets:
                stage.gone(target)
            manager.idle()
    assert last > 4, "finalizer, record, two targets and the status are five writes"


@pytest.mark.parametrize("carried_out", [False, True], ids=["before the write", "before the response"])
def test_cleanup_is_finished_after_a_crash_at_any_write(stage: Stage, carried_out: bool) -> None:
    for last in range(1, 20):
        targets = [_here(stage, f"unmade-{last}-{number}") for number in range(2)]
        parent = _none(stage, f"leaving-{last}", group(*targets))
        with stage.stopped_manager():
            stage.ready(parent)
        stage.api.delete(parent).expect(200)
        died = _dies(stage, parent, last, carried_out=carried_out)
        left = [target for target in targets if stage.api.get(target).status == 200]
        assert not left or stage.read(parent)["metadata"]["finalizers"] == ["copyhold.dev/cleanup"]
        if died:
            with stage.stopped_manager():
                stage.gone(parent)
        for target in targets:
            stage.gone(target)
        if not died:
            break
    assert last > 2, "two deletes and the finalizer are three writes"


def _dies(stage: Stage, parent: Manifest, last: int, *, carried_out: bool) -> bool:
    """Run a controller until write number `last` or until the parent is reconciled. Returns whether it crashed."""
    crash = Once(last, kill_after if carried_out else kill_before, writes_only=True)
    clusters: list[Faulty] = []

    def wrap(cluster: Any) -> Faulty:
        clusters.append(Faulty(cluster, crash))
        return clusters[-1]

    running = stage.stopped_manager()
    running.wrap = wrap

    def through() -> bool:
        reply = stage.api.get(parent)
        done = reply.status == 404 or any(
            one["type"] == "Ready" and one["status"] == "True" for one in reply.body.get("status", {}).get("conditions", [])
        )
        deleting = reply.status == 200 and "deletionTimestamp" in reply.body["metadata"]
        return clusters[0].killed.is_set() or (done and not deleting)

    with running:
        eventually(through)
    return clusters[0].killed.is_set()


def test_object_with_copied_labels_is_never_changed(stage: Stage) -> None:
    """Other controllers may copy labels, so only the managedFields entry proves ownership."""
    manager = stage.manager()
    target = _here(stage, "original")
    parent = _none(stage, "prolific", group(target, policy=OPEN))
    stage.ready(parent)
    original = stage.there(target)
    child = config_map("child", {"from": "a controller"}, stage.home)
    child["metadata"] |= {
        "labels": original["metadata"]["labels"],
        "annotations": original["metadata"]["annotations"],
    }
    before = stage.create(child)
    look_again(stage, manager, parent)
    stage.edit(parent, resources=[group(_here(stage, "another"), policy=OPEN)])
    stage.gone(target)
    stage.ready(parent)
    stage.delete(parent)
    after = stage.read(child)
    assert (_uid(after), after["metadata"]["resourceVersion"]) == (_uid(before), before["metadata"]["resourceVersion"])
    assert not [one for one in manager.writes_since(0) if one.path.endswith("/child")]


def test_targets_are_deleted_in_reverse_order_of_creation(stage: Stage) -> None:
    manager = stage.manager()
    account = ref("v1", "ServiceAccount", "worker", stage.home)
    role = ref(f"{RBAC}/v1", "Role", "worker", stage.home) | {"rules": []}
    binding = ref(f"{RBAC}/v1", "RoleBinding", "worker", stage.home) | {
        "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": "worker"},
        "subjects": [{"kind": "ServiceAccount", "name": "worker", "namespace": stage.home}],
    }
    settings = _here(stage, "worker")
    service = ref("v1", "Service", "worker", stage.home) | {"spec": {"ports": [{"port": 80}]}}
    wanted = ["serviceaccounts", "roles", "rolebindings", "configmaps", "services"]
    parent = _none(stage, "ordered", group(service, settings, binding, role, account))
    stage.ready(parent)
    assert _order(manager, "PATCH", 0) == wanted
    mark = manager.so_far()
    stage.delete(parent)
    assert _order(manager, "DELETE", mark) == wanted[::-1]


def _order(manager: RunningController, method: str, mark: int) -> list[str]:
    return [one.path.split("/")[-2] for one in target_writes(manager.since(mark)) if one.method == method]


def test_parent_can_be_deleted_although_its_source_is_missing(stage: Stage) -> None:
    stage.manager()
    source = stage.create(config_map("source", {"a": "1"}, stage.home))
    read = {"index": "source", "apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "source"}
    context = {"resources": [read | {"optional": False}]}
    target = config_map("derived", {"a": "{{ context.source[0].data.a }}"}, stage.home)
    parent = _none(stage, "reader", group(target, context=context))
    stage.ready(parent)
    assert stage.there(target)["data"] == {"a": "1"}
    stage.api.delete(source).expect(200)
    condition = stage.ready(parent, "False")
    assert "ConfigMap " + f"{stage.home}/source does not exist" in condition["message"]
    assert stage.read(target)["data"] == {"a": "1"}
    stage.delete(parent)
    stage.gone(target)


def test_source_with_labels_of_another_tool_is_copied_and_cleaned_up(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    place = stage.namespace("a", tenant)
    labels = {"share": "yes", "app.kubernetes.io/managed-by": "Helm"}
    source = stage.create(config_map("source", {"a": "1"}, stage.home, labels=labels))
    stage.manager()
    copies = [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "selector": {"matchLabels": {"share": "yes"}}}]
    parent = stage.global_resource("copier", group(namespacedItems=copies), tenantSelector={"matchLabels": {"plan": stage.mark}})
    stage.ready(parent)
    copy = stage.there(config_map("source", namespace=place))
    assert "app.kubernetes.io/managed-by" not in copy["metadata"]["labels"]
    stage.api.delete(source).expect(200)
    stage.gone(copy)
    stage.ready(parent)


def test_copy_of_a_target_does_not_inherit_its_ownership_labels(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    place = stage.namespace("a", tenant)
    stage.manager()
    first = _none(stage, "maker", group(config_map("source", {"a": "1"}, stage.home, labels={"share": "yes"})))
    stage.ready(first)
    copies = [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "selector": {"matchLabels": {"share": "yes"}}}]
    second = stage.global_resource("copier", group(namespacedItems=copies), tenantSelector={"matchLabels": {"plan": stage.mark}})
    stage.ready(second)
    copy = stage.there(config_map("source", namespace=place))
    assert (held_by(first, copy), held_by(second, copy)) == ("", "created")
    stage.delete(first)
    stage.gone(copy)
    stage.ready(second)


def test_delete_spares_a_new_object_with_the_same_name(stage: Stage) -> None:
    """Every delete request has a UID precondition."""
    target = _here(stage, "raced")
    others: list[Manifest] = []

    def replace_it(call: Call) -> None:
        if (call.verb, call.name) == ("delete", "raced") and not others:
            stage.api.delete(target).expect(200)
            others.append(stage.api.create(_here(stage, "raced", "somebody else's")).expect(201).body)

    stage.wrapped_manager(lambda cluster: Faulty(cluster, replace_it))
    parent = _none(stage, "raced", group(target, policy=OPEN))
    stage.ready(parent)
    stage.there(target)
    stage.delete(parent)
    after = stage.read(target)
    assert len(others) == 1
    assert (_uid(after), after["data"]) == (_uid(others[0]), {"a": "somebody else's"})
    assert after["metadata"]["resourceVersion"] == others[0]["metadata"]["resourceVersion"]


@pytest.mark.parametrize("leaver", [0, 1], ids=["the creator leaves first", "the second parent leaves first"])
def test_a_shared_target_stays_until_its_last_parent_leaves(stage: Stage, leaver: int) -> None:
    manager = stage.manager()
    target = _here(stage, "shared")
    first = _none(stage, "first", group(target))
    stage.ready(first)
    before = stage.there(target)
    second = _none(stage, "second", group(target))
    stage.ready(second)
    leaving, staying = (first, second) if leaver == 0 else (second, first)
    stage.delete(leaving)
    after = stage.read(target)
    assert (_uid(after), after["data"]) == (_uid(before), {"a": "1"})
    assert (held_by(leaving, after), held_by(staying, after)) == ("", "created")
    manager.idle()
    stage.ready(staying)
    stage.delete(staying)
    stage.gone(target)


def test_one_object_in_two_versions_is_refused_with_the_names_of_both_sources(stage: Stage) -> None:
    install(stage, definition(stage, version("v1"), version("v2", storage=False)))
    manager = stage.manager()
    old, new = (widget(stage, "web", {"a": "b"}, stage.home, version=name) for name in ("v1", "v2"))
    parent = _none(stage, "twice", group(old, name="old"), group(new, name="new"))
    condition = stage.ready(parent, "False")
    stalled = stage.condition(parent, "Stalled")
    assert (stalled["status"], stalled["reason"]) == ("True", "DuplicateTarget")
    assert "spec.resources[0].targets[0]" in condition["message"]
    assert "spec.resources[1].targets[0]" in condition["message"]
    assert "apiVersion" in condition["message"]
    stage.gone(old)
    assert target_writes(manager.since(0)) == []
    stage.edit(parent, resources=[group(new)])
    stage.ready(parent)
    stage.there(new)


def test_no_target_is_recreated_during_foreground_deletion_of_the_parent(stage: Stage) -> None:
    manager = stage.manager()
    targets = [_here(stage, f"child-{number}") for number in range(3)]
    parent = _none(stage, "foreground", group(*targets))
    stage.ready(parent)
    mark = manager.so_far()
    stage.api.delete(parent, propagation="Foreground").expect(200)
    stage.gone(parent)
    for target in targets:
        stage.gone(target)
    assert sorted(one.method for one in target_writes(manager.since(mark))) == ["DELETE"] * 3


def test_copy_is_deleted_once_after_foreground_deletion_of_its_source(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    place = stage.namespace("a", tenant)
    source = stage.create(config_map("source", {"a": "1"}, stage.home, labels={"share": "yes"}, finalizers=["tests/slow"]))
    manager = stage.manager()
    copies = [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "selector": {"matchLabels": {"share": "yes"}}}]
    parent = stage.global_resource("copier", group(namespacedItems=copies), tenantSelector={"matchLabels": {"plan": stage.mark}})
    stage.ready(parent)
    copy = stage.there(config_map("source", namespace=place))
    mark = manager.so_far()
    with stage.api.watch("v1", "ConfigMap", place, resourceVersion=copy["metadata"]["resourceVersion"]) as events:
        stage.api.delete(source, propagation="Foreground").expect(200)
        look_again(stage, manager, parent)
        assert _uid(stage.read(copy)) == _uid(copy)
        stage.api.merge_patch(source, {"metadata": {"finalizers": None}}).expect(200)
        assert next(events).type == "DELETED"
    look_again(stage, manager, parent)
    stage.gone(copy)
    assert [one.method for one in target_writes(manager.since(mark))] == ["DELETE"]


def test_no_target_ever_gets_an_owner_reference(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    places = [stage.namespace(word, tenant) for word in ("a", "b")]
    account = stage.service_account("default", places[0])
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}])
    manager = stage.manager()
    wide = stage.global_resource(
        "wide", group(config_map("wide", {"a": "1"})), tenantSelector={"matchLabels": {"plan": stage.mark}}
    )
    text = "{% for n in range(120) %}\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: many-{{ n }}}\n---\n{% endfor %}"
    local = stage.tenant_resource("local", places[0], group(template=text))
    stage.ready(wide), stage.ready(local, timeout=40)
    manager.idle()
    objects = [one for place in places for one in managed(stage, place)]
    assert len(objects) == 2 + 240
    records = stage.api.list("copyhold.dev/v1alpha1", "TargetRecord", labelSelector=f"copyhold.dev/record-of={_uid(local)}").body[
        "items"
    ]
    assert records
    assert [one["metadata"]["name"] for one in objects + records if one["metadata"].get("ownerReferences")] == []


def test_cleanup_falls_back_to_the_service_account_that_applied_the_target(stage: Stage) -> None:
    stage.manager()
    weak = stage.service_account("weak")
    target = _here(stage, "strong")
    parent = _none(stage, "weakened", group(target))
    stage.ready(parent)
    stage.edit(parent, serviceAccount={"name": weak.name, "namespace": weak.namespace})
    stage.ready(parent, "False")
    assert item(stage, parent, f"ConfigMap {stage.home}/strong")["reason"] == "Forbidden"
    assert stage.read(target)["data"] == {"a": "1"}
    stage.delete(parent)
    stage.gone(target)


def test_parent_deleted_during_an_outage_is_cleaned_up_after_the_restart(stage: Stage) -> None:
    manager = stage.manager()
    target = _here(stage, "waiting")
    account = stage.service_account("writer")
    identity = {"name": account.name, "namespace": account.namespace}
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}], stage.home)
    parent = _none(stage, "uninstalled", group(target), serviceAccount=identity)
    stage.ready(parent)
    manager.stop()
    stage.api.delete(parent).expect(200)
    bindings = stage.api.list(f"{RBAC}/v1", "RoleBinding", stage.home).body["items"]
    for binding in bindings:
        stage.api.delete(ref(f"{RBAC}/v1", "RoleBinding", binding["metadata"]["name"], stage.home)).expect(200)
    manager.start()
    refused = f"ConfigMap {stage.home}/waiting"
    eventually(lambda: item(stage, parent, refused)["reason"] == "Forbidden")
    assert f"{account.namespace}/{account.name}" in item(stage, parent, refused)["message"]
    assert stage.read(target)["data"] == {"a": "1"}
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}], stage.home)
    stage.gone(parent, timeout=35)
    stage.gone(target)


def test_one_group_is_cleaned_up_while_the_rest_is_kept(stage: Stage) -> None:
    stage.manager()
    kept, wrong = _here(stage, "kept"), _here(stage, "wrong")
    parent = _none(stage, "mixed", group(kept, policy=ORPHAN), group(wrong, policy=ORPHAN))
    stage.ready(parent)
    before = stage.there(kept)
    stage.edit(parent, resources=[group(kept, policy=ORPHAN), group(wrong)])
    stage.ready(parent)
    stage.edit(parent, resources=[group(kept, policy=ORPHAN)])
    stage.gone(wrong)
    stage.delete(parent)
    after = stage.read(kept)
    assert (_uid(after), after["data"], marks_on(after)) == (_uid(before), {"a": "1"}, [])
