"""An item of `forEach` that fails gets no new or changed target. The access that it withdraws still ends."""

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.support.api import eventually, ref
from tests.support.item_rollouts import binding, pause, users
from tests.support.requested_namespaces import access, requested, requests
from tests.support.scenario.for_each import change, derived, distribute, each, fails_with, has, item
from tests.support.stage import RBAC, config_map

PEOPLE = binding("{{ item.data.v }}", "{{ item.data.w }}")
CLAIMED = config_map("{{ item.data.claim }}", {"v": "{{ item.metadata.name }}"})


def settle(manager):
    manager.watches_sources()
    manager.idle()


def is_absent(stage, manifest):
    return stage.api.get(manifest).status == 404


def plan(server, tmp_path, parent):
    kubeconfig = str(server.kubeconfig(tmp_path / "kubeconfig"))
    return CliRunner().invoke(main, ["plan", "--kubeconfig", kubeconfig, f"gtr/{parent['metadata']['name']}"]).output


@pytest.mark.essential(only="later")
@pytest.mark.e2e(but="later")
@pytest.mark.parametrize("arrival", ["later", "in another group", "in another batch", "during a restart"])
def test_the_second_request_for_a_namespace_gets_no_binding_in_it(stage, server, tmp_path, request, arrival):
    if arrival == "in another batch":
        request.getfixturevalue("small_batches")
    a, b, c = (stage.namespace(name) for name in "abc")
    wanted = stage.name("wanted")
    item(stage, "first", a, v="alice", to=wanted)
    groups = [each(stage, target) for target in (access(), requested())] if arrival == "in another group" else [requests(stage)]
    manager = stage.manager()
    names = {"namespaceNames": {"include": [a, b, c]}}
    stage.ready(parent := stage.global_resource("p", *(one | names for one in groups), scope="AllNamespaces"))
    settle(manager)

    is_stopped = arrival in ("in another batch", "during a restart")
    if is_stopped:
        manager.stop()
    second = item(stage, "second", b, v="mallory", to=wanted)
    if is_stopped:
        predicted = plan(server, tmp_path, parent)
        assert "is also a target of" in predicted
        assert f"{wanted}/second" not in predicted
        manager.start()
    fails_with(stage, parent, f"is also a target of ConfigMap {a}/first")
    manager.idle()
    assert set(stage.items(parent)) == {f"Namespace /{wanted}", f"RoleBinding {wanted}/first"}
    assert is_absent(stage, ref(f"{RBAC}/v1", "RoleBinding", "second", wanted))

    change(stage, second, to=stage.name("other"))
    stage.ready(parent)
    stage.there(ref(f"{RBAC}/v1", "RoleBinding", "second", stage.name("other")))


@pytest.mark.essential
def test_a_request_for_an_existing_namespace_gets_no_binding_in_it(stage, server, tmp_path):
    space, payments = stage.namespace("a"), stage.namespace("payments")
    request = item(stage, "first", space, v="mallory", to=payments)
    manager = stage.manager()
    parent = distribute(stage, requests(stage), space)
    fails_with(stage, parent, "the item must name another Namespace")
    settle(manager)
    assert is_absent(stage, ref(f"{RBAC}/v1", "RoleBinding", "first", payments))
    assert "does not manage the requested Namespace" in plan(server, tmp_path, parent)

    change(stage, request, to=stage.name("other"))
    stage.ready(parent)
    stage.there(ref(f"{RBAC}/v1", "RoleBinding", "first", stage.name("other")))
    stage.read(ref("v1", "Namespace", payments))


@pytest.mark.e2e
def test_a_namespace_waits_for_a_request_that_is_deleted_after_a_failed_edit(stage):
    space, payments, wanted = stage.namespace("a"), stage.namespace("payments"), stage.name("wanted")
    request = item(stage, "first", space, v="alice", to=wanted)
    manager = stage.manager(patience=0)
    stage.ready(parent := distribute(stage, requests(stage), space))
    created = stage.read(ref("v1", "Namespace", wanted))
    settle(manager)

    def waits(reason):
        return stage.items(parent)[f"Namespace /{wanted}"]["status"]["reason"] == reason

    change(stage, request, to=payments)
    eventually(lambda: waits("SourcePending"))
    manager.clock.forward(minutes=3)
    stage.nudge(parent)
    eventually(lambda: waits("ReplacementPending"))
    stage.delete(request)
    eventually(lambda: waits("SourcePending"))
    item(stage, "first", space, v="alice", to=wanted)
    stage.ready(parent)
    live = stage.read(created)["metadata"]
    assert (live["uid"], "deletionTimestamp" in live) == (created["metadata"]["uid"], False)


@pytest.mark.e2e
def test_an_item_gets_all_its_targets_when_its_rival_is_deleted(stage):
    space = stage.namespace("a")
    wanted = stage.name("wanted")
    first = item(stage, "first", space, v="alice", to=wanted)
    manager = stage.manager()
    stage.ready(parent := distribute(stage, requests(stage), space))
    settle(manager)
    item(stage, "second", space, v="bob", to=wanted)
    fails_with(stage, parent, "is also a target of")
    assert f"RoleBinding {wanted}/second" not in stage.items(parent)

    change(stage, first, v="carol")
    eventually(lambda: users(stage, "first", wanted) == ["carol"])
    stage.delete(first)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "first", wanted))
    stage.ready(parent)
    assert users(stage, "second", wanted) == ["bob"]


@pytest.mark.e2e
def test_an_item_of_another_namespace_gets_its_targets_when_the_data_of_its_rival_is_deleted(stage):
    a, b, central = (stage.namespace(name) for name in ("a", "b", "central"))
    first = item(stage, "first", a, v="alice", to=central)
    generated = config_map("password", {"v": "{{ item.data.v }}"}, central)
    one = each(stage) | {"targets": [generated, access()], "policy": {"condition": "object == null", "protect": False}}
    manager = stage.manager()
    stage.ready(parent := distribute(stage, one, a, b))
    item(stage, "second", b, v="bob", to=central)
    fails_with(stage, parent, "is also a target of")

    stage.delete(first)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "first", central))
    settle(manager)
    assert is_absent(stage, ref(f"{RBAC}/v1", "RoleBinding", "second", central))
    stage.api.delete(has(stage, "password", central, "alice")).expect(200)
    has(stage, "password", central, "bob")
    stage.ready(parent)
    assert users(stage, "second", central) == ["bob"]


FAULTS = {
    "template": config_map("f-{{ item.metadata.name }}", {"v": "{{ item.data.missing if item.data.bad else '' }}"}),
    "document": config_map("{{ '' if item.data.bad else 'f-' ~ item.metadata.name }}"),
    "kind": config_map("f-{{ item.metadata.name }}") | {"kind": "{{ 'Unknown' if item.data.bad else 'ConfigMap' }}"},
    "namespace": config_map("f-{{ item.metadata.name }}", None, "{{ 'kube-system' if item.data.bad else '' }}"),
    "rival": config_map("f-{{ 'other' if item.data.bad else item.metadata.name }}", {"v": "{{ item.metadata.name }}"}),
    "itself": config_map("{{ item.metadata.name ~ ('-d' if item.data.bad else '-f') }}", {"v": "0"}),
}


@pytest.mark.e2e(but="rival")
@pytest.mark.parametrize("fault", FAULTS)
def test_a_failed_item_only_loses_the_people_that_it_withdraws(stage, fault):
    space = stage.namespace("a")
    other, failing = (item(stage, name, space, v="alice", w="bob", claim=f"{name}-1", bad="") for name in ("other", "x"))
    names = {"namespaceNames": {"include": [space]}}
    groups = each(stage) | {"targets": [derived(), PEOPLE, CLAIMED]} | names, each(stage, FAULTS[fault]) | names
    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", *groups, scope="AllNamespaces"))
    settle(manager)
    before = set(stage.items(parent))

    change(stage, failing, v="carol", claim="x-2", bad="yes")
    fails_with(stage, parent, f"ConfigMap {space}/x:")
    eventually(lambda: users(stage, "x", space) == ["bob"])
    change(stage, other, v="dave")
    has(stage, "other-d", space, "dave")
    manager.idle()
    has(stage, "x-d", space, "alice")
    assert set(stage.items(parent)) == before
    assert "RevocationPending" not in str(stage.read(parent)["status"]["conditions"])

    change(stage, failing, bad="")
    stage.gone(config_map("x-1", None, space))
    stage.ready(parent)
    has(stage, "x-2", space, "x")
    assert users(stage, "x", space) == ["carol", "bob"]


@pytest.mark.e2e(but="running")
@pytest.mark.parametrize("blocked", [False, True], ids=["running", "blocked"])
def test_a_binding_that_a_refused_item_has_renamed_keeps_only_the_people_of_its_replacement(stage, blocked):
    space = stage.namespace("a")
    _, failing = (item(stage, name, space, v="alice", w="bob", claim=name + "-1") for name in ("other", "x"))
    renamed = PEOPLE | {"metadata": {"name": "{{ item.metadata.name }}-{{ item.data.claim }}"}}
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage) | {"targets": [renamed, CLAIMED]}, space))
    if blocked:
        fails_with(stage, stage.edit(parent, dependsOn=[{"name": "missing"}]), "missing")
    settle(manager)

    change(stage, failing, v="carol", claim="other-1")
    eventually(lambda: users(stage, "x-x-1", space) == ["bob"])
    assert is_absent(stage, ref(f"{RBAC}/v1", "RoleBinding", "x-other-1", space))


@pytest.mark.e2e
def test_a_refused_item_loses_a_person_before_its_wave_only_by_its_own_edit(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    item(stage, "x", a, v="alice", w="bob", claim="x-1")
    _, failing = (item(stage, name, b, v="alice", w="bob", claim=name + "-1") for name in ("other", "x"))
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage) | {"targets": [PEOPLE, CLAIMED]}, *spaces))

    contested = CLAIMED | {"metadata": {"name": "contested"}}
    pause(stage, parent, each(stage) | {"targets": [binding("{{ item.data.v }}"), contested]}, spaces)
    manager.idle()
    assert users(stage, "x", b) == ["alice", "bob"]
    change(stage, failing, v="carol")
    eventually(lambda: users(stage, "x", b) == [])


@pytest.mark.e2e
def test_an_item_keeps_its_target_while_its_namespace_cannot_be_rendered(stage):
    a, b, central = (stage.namespace(name) for name in ("a", "b", "central"))
    required, _ = (stage.create(config_map("required", None, space)) for space in (a, b))
    item(stage, "x", a, v="alice")
    context = {"resources": [{"index": "r", "apiVersion": "v1", "kind": "ConfigMap", "name": "required", "optional": False}]}
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, derived(space=central)) | {"context": context}, a, b))

    manager.stop()
    stage.delete(required)
    item(stage, "x", b, v="mallory")
    manager.start()
    eventually(lambda: "is also a target of" in str(stage.read(parent)["status"].get("renderFailures")))
    has(stage, "x-d", central, "alice")


@pytest.mark.e2e
def test_an_item_can_render_a_crd_together_with_an_object_of_it(stage):
    space = stage.namespace("a")
    item(stage, "x", space)
    api_group = f"{stage.mark}.example.com"
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec = {"group": api_group, "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"}, "versions": [version]}
    definition = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"things.{api_group}") | {"spec": spec}
    stage.manager()
    parent = distribute(stage, each(stage) | {"targets": [definition, ref(f"{api_group}/v1", "Thing", "x")]}, space)
    stage.ready(parent)
    stage.delete(parent)
