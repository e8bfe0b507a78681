"""The access that an item of `forEach` withdraws does not wait for a wave."""

import asyncio

import pytest

from copyhold.apis.parts import MAX_LISTED
from copyhold.apis.problems import Stale
from copyhold.manager.transport.client import REVOKING
from tests.support.api import eventually, ref
from tests.support.faults import Faulty, fail
from tests.support.item_rollouts import ACCESS, SLOWLY, binding, edit, pause, rollout, users
from tests.support.scenario.for_each import change, derived, distribute, each, fails_with, has, item
from tests.support.stage import RBAC, config_map


@pytest.mark.essential
def test_only_an_edit_of_its_access_takes_an_item_ahead_of_its_wave(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    item(stage, "x", a, v="alice")
    edited, touched = (item(stage, name, b, v="bob") for name in "xy")
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, binding("{{ item.data.v }}")), *spaces))
    pause(stage, parent, each(stage, binding("{{ item.data.v }}", "new")), spaces)

    manager.stop()
    change(stage, edited, v="carol")
    change(stage, touched, other="1")
    manager.start()
    eventually(lambda: users(stage, "x", b) == ["carol", "new"])
    manager.idle()
    assert users(stage, "y", b) == ["bob"]


@pytest.mark.e2e
def test_an_edit_of_an_item_is_recognized_while_its_query_begins_to_read_the_status(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    _, edited, _ = (item(stage, name, space, v="bob") for name, space in (("x", a), ("x", b), ("y", b)))
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, binding("{{ item.data.v }}")), *spaces))

    manager.stop()
    change(stage, edited, v="carol")
    edit(stage, parent, each(stage, binding("{{ item.data.v }}", "new"), status=True), spaces, rollout=SLOWLY)
    manager.start()
    eventually(lambda: users(stage, "x", b) == ["carol", "new"])
    manager.idle()
    assert users(stage, "y", b) == ["bob"]


@pytest.mark.e2e(but="rules-x")
@pytest.mark.parametrize(("field", "name"), [*((field, "x") for field in ACCESS), ("subjects", "renamed")])
def test_the_access_that_an_item_withdraws_ends_before_its_wave(stage, field, name):
    _, b = spaces = [stage.namespace(word) for word in "ab"]
    _, edited = (item(stage, "x", space, v="edit") for space in spaces)
    one = each(stage) | {"policy": {"recreate": True}}
    target, data = ACCESS[field], config_map("x-d", {"v": "{{ item.data.v }}"})
    manager = stage.manager()
    stage.ready(parent := distribute(stage, one | {"targets": [target, data]}, *spaces))
    changed = target | {"metadata": {"name": name, "labels": {"v": "2"}}}
    pause(stage, parent, one | {"targets": [changed, data]}, spaces)

    change(stage, edited, v="view")
    stage.becomes(ref(f"{RBAC}/v1", target["kind"], name, b), lambda live: "view" in str(live[field]))
    if name != "x":
        stage.gone(ref(f"{RBAC}/v1", target["kind"], "x", b))
    manager.idle()
    has(stage, "x-d", b, "edit")


@pytest.mark.e2e
def test_a_binding_that_the_rollout_removes_ends_early_with_its_item(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    item(stage, "x", a)
    edited, deleted, _ = (item(stage, name, b, v="bob") for name in "xyz")
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, binding("u{{ item.data.v }}")), *spaces))
    pause(stage, parent, each(stage), spaces)

    change(stage, edited, v="carol")
    stage.delete(deleted)
    for name in "xy":
        stage.gone(ref(f"{RBAC}/v1", "RoleBinding", name, b))
    manager.idle()
    assert users(stage, "z", b) == ["ubob"]


@pytest.mark.e2e
@pytest.mark.parametrize("event", ["edited", "deleted"])
@pytest.mark.parametrize("where", ["own", "central"])
def test_a_renamed_binding_of_several_items_ends_early_with_them(stage, where, event):
    a, b, c = spaces = [stage.namespace(name) for name in "abc"]
    item(stage, "x", a, v="alice", to=a)
    place = b if where == "own" else stage.namespace("central")
    sharers = [item(stage, name, space, v="bob", to=place) for name, space in (("x", b), ("y", b if where == "own" else c))]
    first, second = (
        each(stage, binding("{{ item.data.v }}") | {"metadata": {"name": name, "namespace": "{{ item.data.to }}"}})
        for name in ("old", "new")
    )
    second["targets"].append(derived())  # a namespace with only a shared target has no wave
    manager = stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    pause(stage, parent, second, spaces)
    manager.idle()
    assert users(stage, "old", place) == ["bob"]

    for sharer in sharers:
        change(stage, sharer, v="carol") if event == "edited" else stage.delete(sharer)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old", place))
    if event == "edited":
        eventually(lambda: users(stage, "new", place) == ["carol"])
    else:
        stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "new", place))


def sharing(stage, name, **query):
    """The items with the same value share a binding."""
    return each(stage, binding("{{ item.data.v }}") | {"metadata": {"name": name + "-{{ item.data.v }}"}}, **query)


@pytest.mark.soak
def test_a_renamed_binding_of_two_groups_ends_early_beside_an_unrelated_binding(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    _, *sharers = (item(stage, name, space, v="bob") for name, space in (("x", a), ("x", b), ("y", b)))

    def groups(name):
        found = [sharing(stage, name, where=f"item.metadata.name == '{own}'") for own in "xy"]
        found.append({"targets": [binding("admin") | {"metadata": {"name": "unrelated"}}]})
        return [one | {"namespaceNames": {"include": spaces}} for one in found]

    stage.manager()
    stage.ready(parent := stage.global_resource("p", *groups("old"), scope="AllNamespaces"))
    stage.edit(parent, resources=groups("new"), rollout=SLOWLY)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old-bob", a))

    for sharer in sharers:
        change(stage, sharer, v="carol")
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old-bob", b))
    assert users(stage, "unrelated", b) == ["admin"]


@pytest.mark.soak
def test_a_renamed_binding_of_over_100_items_ends_early_with_them(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    item(stage, "x", a)
    sharers = [item(stage, f"x{at}", b, v="bob") for at in range(MAX_LISTED + 1)]
    first, second = (each(stage, binding("u{{ item.data.v }}") | {"metadata": {"name": name}}) for name in ("old", "new"))
    manager = stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    pause(stage, parent, second, spaces)
    manager.idle()
    assert users(stage, "old", b) == ["ubob"]

    manager.stop()
    for sharer in sharers:
        change(stage, sharer, v="carol")
    manager.start()
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old", b))
    stage.becomes(ref(f"{RBAC}/v1", "RoleBinding", "new", b), lambda live: live["subjects"][0]["name"] == "ucarol")


@pytest.mark.e2e
def test_items_that_are_deleted_together_with_an_edit_of_the_spec_lose_their_bindings(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    item(stage, "x", a, v="alice")
    x, y, alone, _ = (item(stage, name, b, v=v) for name, v in (("x", "bob"), ("y", "bob"), ("alone", "dan"), ("kept", "eve")))
    manager = stage.manager()
    stage.ready(parent := distribute(stage, sharing(stage, "old"), *spaces))

    manager.stop()
    stage.delete(x)
    stage.delete(alone)
    change(stage, y, v="carol")
    edit(stage, parent, sharing(stage, "new"), spaces, rollout=SLOWLY)
    manager.start()
    for name in ("old-bob", "old-dan"):
        stage.gone(ref(f"{RBAC}/v1", "RoleBinding", name, b))
    manager.idle()
    assert (users(stage, "new-carol", b), users(stage, "old-eve", b)) == (["carol"], ["eve"])


@pytest.mark.soak
@pytest.mark.parametrize("cause", ["spec", "source"])
def test_a_binding_waits_for_its_wave_if_the_rollout_deselects_its_item(stage, cause):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    for space in spaces:
        item(stage, "x", space, v="bob")
    source = stage.create(config_map("allowed", {"v": "bob"}, stage.home))
    query = {"index": "allowed", "apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "allowed"}
    where = "true" if cause == "spec" else "item.data.v == context.allowed[0].data.v"
    one = sharing(stage, "old", where=where) | {"context": {"resources": [query]}}
    manager = stage.manager()
    stage.ready(parent := distribute(stage, one, *spaces, rollout=SLOWLY | {"interval": "0s"}))
    stage.edit(parent, rollout=SLOWLY)
    stage.ready(parent)

    edit(stage, parent, sharing(stage, "old", where="false"), spaces) if cause == "spec" else change(stage, source, v="typo")
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old-bob", a))
    manager.idle()
    assert users(stage, "old-bob", b) == ["bob"]

    [present] = stage.read(parent)["spec"]["resources"]
    immediate = {"policy": {"rollout": "Immediate"}}
    if cause == "spec":  # the edited group has no name and no remaining target, so it is not recognized
        edit(stage, parent, one | immediate, spaces)
        stage.becomes(ref(f"{RBAC}/v1", "RoleBinding", "old-bob", a), bool)
        manager.idle()
    stage.edit(parent, resources=[present | immediate])
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old-bob", b))


@pytest.mark.e2e
def test_an_item_that_fails_to_render_keeps_a_renamed_binding_that_it_shared(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    _, x, y = (item(stage, name, space) for name, space in (("x", a), ("x", b), ("y", b)))
    first, broken = (
        each(stage) | {"targets": [binding(user) | {"metadata": {"name": name}}, derived()]}
        for name, user in (("old", "bob"), ("new", "{{ item.data.typo }}"))
    )
    manager = stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    edit(stage, parent, broken, spaces, rollout=SLOWLY)
    fails_with(stage, parent, "rollout halted")

    stage.delete(x)
    stage.gone(config_map("x-d", None, b))
    manager.idle()
    assert users(stage, "old", b) == ["bob"]
    stage.delete(y)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old", b))


@pytest.mark.e2e
def test_a_renamed_item_loses_its_role_and_its_binding_before_its_wave(stage):
    _, b = spaces = [stage.namespace(name) for name in "ab"]
    _, old = (item(stage, "x", space, v="pods") for space in spaces)
    name = "{{ item.metadata.name }}"
    role = ACCESS["rules"] | {"metadata": {"name": name}}
    to_role = {"roleRef": {"apiGroup": RBAC, "kind": "Role", "name": name}}
    first, second = (each(stage) | {"targets": [role, binding(*people) | to_role]} for people in (["bob"], ["bob", "new"]))
    stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    pause(stage, parent, second, spaces)

    item(stage, "renamed", b, v="pods")
    stage.delete(old)
    for kind in ("RoleBinding", "Role"):
        stage.gone(ref(f"{RBAC}/v1", kind, "x", b))
    assert rollout(stage, parent)["pending"] == [b]


@pytest.mark.e2e
def test_a_deleted_item_loses_its_targets_while_a_render_error_halts_the_rollout(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    *_, deleted = (item(stage, name, space) for name, space in (("x", a), ("x", b), ("y", b)))
    first, broken = (each(stage) | {"targets": [binding(user), derived()]} for user in ("bob", "{{ item.data.typo }}"))
    stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    edit(stage, parent, broken, spaces, rollout=SLOWLY)
    fails_with(stage, parent, "rollout halted")

    stage.delete(deleted)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "y", b))
    stage.gone(config_map("y-d", None, b))
    assert users(stage, "x", b) == ["bob"]


@pytest.mark.e2e
def test_a_withdrawn_share_does_not_wait_for_the_new_targets_of_its_namespace(stage):
    a, b, old, new = (stage.namespace(name) for name in ("a", "b", "old", "new"))
    item(stage, "canary", a, to=old)
    moved, deleted = (item(stage, name, b, to=old) for name in ("moved", "deleted"))
    manager = stage.manager()
    first, second = (each(stage, config_map("{{ item.metadata.name }}", {"v": v}, "{{ item.data.to }}")) for v in "12")
    stage.ready(parent := distribute(stage, first, a, b))
    edit(stage, parent, second, [a, b], rollout=SLOWLY)
    has(stage, "canary", old, "2")

    manager.stop()
    item(stage, "added", b, to=old)
    change(stage, moved, to=new)
    stage.delete(deleted)
    manager.start()
    stage.gone(config_map("deleted", None, old))
    stage.gone(config_map("moved", None, old))
    assert rollout(stage, parent)["pending"] == [b]


@pytest.mark.e2e
def test_a_secret_that_an_item_withdraws_does_not_wait_for_its_replacement(stage):
    spaces = [stage.namespace(name) for name in "ab"]
    _, edited = (item(stage, "x", space, v="old") for space in spaces)
    first, second = (each(stage, ref("v1", "Secret", "{{ item.data.v }}") | {"stringData": {"k": v}}) for v in "12")
    stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    edit(stage, parent, second, spaces, rollout=SLOWLY)
    stage.becomes(ref("v1", "Secret", "old", spaces[0]), lambda live: live["data"] == {"k": "Mg=="})
    change(stage, edited, v="new")
    stage.gone(ref("v1", "Secret", "old", spaces[1]))


@pytest.mark.soak
def test_the_immediate_target_of_a_replaced_item_stays_until_the_wave_unless_it_is_a_secret(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    old = [item(stage, "v1", space) for space in spaces]

    def groups(name):
        targets = [derived(), ref("v1", "Secret", "{{ item.metadata.name }}")]
        found = [
            each(stage) | {"targets": targets, "policy": {"rollout": "Immediate"}},
            {"targets": [config_map("user", {"v": name})]},
        ]
        return [one | {"namespaceNames": {"include": spaces}} for one in found]

    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", *groups("v1-d"), scope="AllNamespaces", rollout={"batchSize": 1}))
    manager.stop()
    for space, source in zip(spaces, old, strict=True):
        stage.delete(source)
        item(stage, "v2", space)
    stage.edit(parent, resources=groups("v2-d"), rollout=SLOWLY)
    manager.start()
    stage.gone(config_map("v1-d", None, a))
    has(stage, "v2-d", b, "1")
    stage.gone(ref("v1", "Secret", "v1", b))
    manager.idle()
    assert stage.read(config_map("v1-d", None, b))["data"] == {"v": "1"}


def with_immediate_secret(stage, spaces, version, prefix=""):
    """Each item gets a Secret at once, and each namespace gets a ConfigMap with its wave."""
    secrets = each(stage, ref("v1", "Secret", prefix + "{{ item.data.v }}")) | {"policy": {"rollout": "Immediate"}}
    workload = {"targets": [config_map("user", {"v": version})]}
    return [one | {"namespaceNames": {"include": spaces}} for one in (secrets, workload)]


@pytest.mark.e2e
@pytest.mark.parametrize("prefix", ["", "new-"], ids=["same names", "renamed by the rollout"])
def test_an_immediate_secret_stays_for_waiting_workloads_only_while_its_item_is_unchanged(stage, prefix):
    _, b = spaces = [stage.namespace(name) for name in "ab"]
    deleted, edited, _ = (item(stage, name, b, v=name) for name in ("deleted", "edited", "kept"))
    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", *with_immediate_secret(stage, spaces, "1"), scope="AllNamespaces"))
    stage.edit(parent, resources=with_immediate_secret(stage, spaces, "2", prefix), rollout=SLOWLY)
    eventually(lambda: stage.read(parent)["status"].get("rollout", {}).get("waitingFor") == "Interval")

    manager.stop()
    stage.delete(deleted)
    change(stage, edited, v="other")
    item(stage, "added", b, v="added")
    manager.start()
    for name in ("deleted", "edited", f"{prefix}deleted", f"{prefix}edited"):
        stage.gone(ref("v1", "Secret", name, b))
    stage.delete(config_map("added", None, b))
    stage.delete(edited)
    stage.gone(ref("v1", "Secret", f"{prefix}added", b))
    manager.idle()
    assert stage.read(ref("v1", "Secret", "kept", b))
    assert rollout(stage, parent)["pending"] == [b]


@pytest.mark.e2e
def test_a_blocked_parent_ends_a_shared_binding_beside_the_failed_item_of_another_team(stage):
    spaces = [stage.namespace(name) for name in "abcd"]
    broken, *deleted = (item(stage, "x", space, v=v) for space, v in zip(spaces, ("ann", "ann", "bob", "bob"), strict=True))
    central = binding("{{ item.data.v }}") | {"metadata": {"name": "{{ item.data.v }}", "namespace": stage.home}}
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, central), *spaces))
    stage.edit(parent, dependsOn=[{"name": "missing"}])
    fails_with(stage, parent, "missing")

    change(stage, broken, v=None, other="1")
    for source in deleted:
        stage.delete(source)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "bob", stage.home))
    manager.idle()
    assert users(stage, "ann", stage.home) == ["ann"]


@pytest.mark.e2e
def test_a_binding_that_skips_its_wave_still_does_after_a_conflict(stage):
    _, b = spaces = [stage.namespace(name) for name in "ab"]
    _, deleted = (item(stage, "x", space) for space in spaces)
    faults = [fail(Stale("the binding has changed"))]

    def judge(call):
        return faults.pop() if faults and (call.verb, call.namespace) == ("delete", b) else None

    manager = stage.wrapped_manager(lambda cluster: Faulty(cluster, judge))
    stage.ready(parent := distribute(stage, each(stage, binding("bob")), *spaces))
    pause(stage, parent, each(stage), spaces)
    manager.idle()
    stage.delete(deleted)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "x", b))
    assert not faults


def after(event):
    """A fault that delays a request until the event."""

    async def fault(_faulty, send):
        await event.wait()
        return await send()

    return fault


@pytest.mark.e2e
def test_a_shared_binding_ends_with_its_items_while_the_reconcile_hangs(stage, monkeypatch):
    a, b, c = spaces = [stage.namespace(name) for name in "abc"]
    _, *sharers = (item(stage, "x", space, v="1", to=place) for space, place in ((a, a), (b, stage.home), (c, stage.home)))
    central = binding("bob") | {"metadata": {"name": "old", "namespace": "{{ item.data.to }}"}}
    removed = asyncio.Event()
    faults = []

    def judge(call):
        if (call.verb, call.namespace) == ("delete", stage.home):
            removed.set()
        return faults.pop() if faults and call.resource.kind == "ConfigMap" and not REVOKING.get() else None

    manager = stage.wrapped_manager(lambda cluster: Faulty(cluster, judge))
    stage.ready(parent := distribute(stage, each(stage, central), *spaces))
    pause(stage, parent, each(stage), spaces)
    manager.idle()
    monkeypatch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0.05)
    faults.append(after(removed))
    for sharer in sharers:
        stage.delete(sharer)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old", stage.home))


@pytest.mark.e2e
def test_a_binding_waits_for_its_wave_if_a_slow_reconcile_starts_the_rollout_during_a_forecast(stage, monkeypatch):
    _, b = spaces = [stage.namespace(name) for name in "ab"]
    for space in spaces:
        item(stage, "x", space)
    planned, started = asyncio.Event(), asyncio.Event()
    clusters, lists = [], []

    def judge(call):
        if call.resource.kind != "ConfigMap":
            return None
        if call.writes:
            started.set()
        if not REVOKING.get():
            return after(planned)
        lists.append(call)
        if len(lists) > len(spaces):  # the removals are planned, and the forecast has begun
            planned.set()
        return after(started) if planned.is_set() else None

    def wrap(cluster):
        clusters.append(Faulty(cluster, judge) if clusters else cluster)
        return clusters[-1]

    manager = stage.wrapped_manager(wrap)
    stage.ready(parent := distribute(stage, each(stage, binding("bob")), *spaces))
    manager.stop()
    monkeypatch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0.05)
    edit(stage, parent, each(stage), spaces, rollout=SLOWLY)
    manager.start()
    eventually(lambda: stage.read(parent)["status"].get("rollout", {}).get("waitingFor") == "Interval")
    manager.idle()
    assert users(stage, "x", b) == ["bob"]


@pytest.mark.soak
def test_a_shared_binding_waits_for_its_replacements_while_the_reconcile_hangs(stage, monkeypatch):
    a, b, c = spaces = [stage.namespace(name) for name in "abc"]
    _, *sharers = (item(stage, "x", space, v="1", to=place) for space, place in ((a, a), (b, stage.home), (c, stage.home)))
    first, second = (
        each(stage, binding("bob") | {"metadata": {"name": name, "namespace": "{{ item.data.to }}"}})
        for name in ("old", "{{ item.metadata.namespace }}")
    )
    revoked = asyncio.Event()
    faults, lists = [], []

    def judge(call):
        if call.resource.kind != "ConfigMap":
            return None
        if REVOKING.get():
            lists.append(call)
        if len(lists) > 4 * len(spaces):  # two revocations have planned and surveyed all namespaces
            revoked.set()
        return faults.pop() if faults and not REVOKING.get() else None

    manager = stage.wrapped_manager(lambda cluster: Faulty(cluster, judge))
    stage.ready(parent := distribute(stage, first, *spaces))
    pause(stage, parent, second, spaces)
    manager.idle()
    monkeypatch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0.05)
    faults.append(after(revoked))
    for sharer in sharers:
        change(stage, sharer, other="1")
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "old", stage.home))
    assert users(stage, b, stage.home) == users(stage, c, stage.home) == ["bob"]
