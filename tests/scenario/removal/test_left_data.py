"""A deleted parent waits for no user, and its data waits for the next parent."""

import json
import shlex

import pytest
from click.testing import CliRunner

from copyhold.apis.meta import LEFT_BEHIND, MANAGED, ORIGIN_PREFIX, PARENT_PREFIX, PROTECTED, Ref
from copyhold.manager.cli.commands import main
from copyhold.manager.controller import gc
from tests.scenario.apply.user import User
from tests.scenario.removal.manifests import (
    CONFIRM,
    DISPOSABLE,
    binding,
    claim,
    deleted,
    distribute,
    exists,
    for_tenant,
    namespace,
    once,
    subjects,
)
from tests.support.api import eventually, ref
from tests.support.ownership import hold_of, manager_of
from tests.support.scenario.moves import ONCE, PASSWORD
from tests.support.stage import config_map, group
from tests.support.workloads import shows

LOCKED = {"protect": True}
GROUPS = (group(claim(), config_map("a"), binding("alice"), policy=LOCKED), group(PASSWORD, policy=ONCE | LOCKED))


@pytest.fixture
def user(server, tmp_path):
    return User(str(server.kubeconfig(tmp_path / "admin")))


def password(space):
    return ref("v1", "Secret", "db", space)


def name_of(parent):
    return f"gtr/{parent['metadata']['name']}"


def listed(user, parent, *words):
    """The findings about the data of a parent."""
    result = CliRunner().invoke(main, ["status", *words, "-o", "json", "--kubeconfig", user.kubeconfig])
    found = json.loads(result.stdout)["findings"]
    return [each for each in found if (each["name"], each["reason"]) == (parent["metadata"]["name"], "TargetsLeftBehind")]


def editor(stage, space):
    account = stage.service_account("editor", space)
    stage.grant(
        account, [{"apiGroups": [""], "resources": ["secrets", "configmaps", "persistentvolumeclaims"], "verbs": ["*"]}], space
    )
    return stage.api.as_user(account.user)


@pytest.mark.essential
def test_the_next_parent_of_that_name_takes_the_data_back(stage, user):
    stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    data = [stage.read(each) for each in (claim(namespace=space), password(space))]
    stage.delete(parent)
    for each in (config_map("a", namespace=space), binding(namespace=space)):
        stage.api.get(each).expect(404)
    tenant = editor(stage, space)
    for team in ("shop", None):
        tenant.merge_patch(password(space), {"metadata": {"labels": {"team": team}}}).expect(200)
    (finding,) = listed(user, parent)
    assert finding["detail"] == f"PersistentVolumeClaim {space}/data, Secret {space}/db"
    assert listed(user, parent, name_of(parent)) == [finding]

    stage.ready(again := for_tenant(stage, "owner", *GROUPS))
    for before in data:
        after = stage.read(before)
        assert (after["metadata"]["uid"], after.get("data")) == (before["metadata"]["uid"], before.get("data"))
        assert (hold_of(after, again), after["metadata"]["labels"][PROTECTED]) == ("created", "true")
        assert LEFT_BEHIND not in after["metadata"]["labels"]
        assert parent["metadata"]["uid"] not in str(after)
    assert listed(user, parent) == []


@pytest.mark.essential
def test_confirm_deletes_the_listed_data_without_a_controller(stage, user):
    manager = stage.manager(patience=0)
    parent, first, second = distribute(stage, *GROUPS, count=2)
    stage.delete(parent)
    manager.stop()
    (finding,) = listed(user, parent, "-n", first)
    command = finding["command"].removeprefix("copyhold ")
    assert f"Secret {first}/db, with its data" in user.run(f"{command} --dry-run")
    assert "no waiting removals have the digest" in user.run(f"{command} --yes --digest 0", code=1)
    assert "add --yes" in user.run(command, code=1)
    user.run(f"{command} --yes")
    assert [exists(stage, each) for space in (first, second) for each in (claim(namespace=space), password(space))] == [
        *(False, False),
        *(True, True),
    ]
    user.run(f"confirm {name_of(parent)} --yes")
    assert listed(user, parent) == []
    assert "does not exist" in user.run(f"confirm {name_of(parent)} --yes", code=1)


@pytest.mark.essential
def test_a_tenant_cannot_mark_an_object_for_the_next_parent_or_for_a_deletion(stage, user):
    stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    stage.delete(parent)
    tenant, metadata = editor(stage, space), stage.read(password(space))["metadata"]
    tenant.delete(password(space)).expect(200)
    marks = {place: metadata[place] for place in ("labels", "annotations")}
    forged = password(space) | {"metadata": password(space)["metadata"] | marks}
    assert ORIGIN_PREFIX in tenant.create(forged).expect(403, 422).message
    del forged["metadata"]["labels"][MANAGED]
    tenant.create(forged).expect(201)
    tenant.merge_patch(forged, {"metadata": {"labels": {MANAGED: "true"}}}).expect(403, 422)

    assert "Secret" not in user.run(f"confirm {name_of(parent)} --yes")
    stage.ready(again := for_tenant(stage, "owner", GROUPS[1]))
    assert again["metadata"]["uid"] not in str(stage.read(forged))


@pytest.mark.e2e
def test_the_data_stays_marked_through_the_sweep_for_abandoned_objects(stage, user):
    manager = stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    stage.delete(parent)

    async def sweep(controller):
        cluster = controller.ctx.cluster
        return await gc.release(cluster, await cluster.resource("v1", "Secret"), Ref.of(password(space)).key, lambda _uid: False)

    assert not manager.call(sweep)
    assert len(listed(user, parent)) == 1


@pytest.mark.e2e
def test_release_keeps_the_data_without_a_parent(stage, user):
    stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    stage.delete(parent)
    (finding,) = listed(user, parent)
    words = finding["remedy"].split("`")[1].split()[1:]
    result = CliRunner().invoke(main, [*words, "--yes", "--kubeconfig", user.kubeconfig])
    assert result.exit_code == 0, result.output
    assert listed(user, parent) == []
    assert not any("copyhold.dev" in key for key in stage.read(password(space))["metadata"].get("labels", ()))


@pytest.mark.e2e
@pytest.mark.essential(only="accept-condition")
@pytest.mark.parametrize(
    ("remedy", "policy"),
    [
        pytest.param("undo", {}, id="undo-Owner"),
        pytest.param("delete", {"creation": "TakeOver"}, id="delete-TakeOver"),
        pytest.param("accept", {"creation": "Merge"}, id="accept-Merge"),
        pytest.param("accept", ONCE, id="accept-condition"),
    ],
)
def test_an_edit_of_an_unlocked_target_is_not_protected_silently(stage, remedy, policy):
    manager = stage.manager(patience=0)
    forced = group(config_map("a", {"x": "1"}), binding("alice"), policy=CONFIRM | LOCKED | {"force": True} | policy)
    parent, space, other = distribute(stage, forced, count=2)
    stage.delete(parent)
    stage.api.get(binding(namespace=space)).expect(404)
    tenant, target = editor(stage, space), config_map("a", namespace=space)
    entries = stage.read(target)["metadata"]["managedFields"]
    tenant.merge_patch(target, {"data": {"y": "2"}}).expect(200)
    tenant.merge_patch(target, {"metadata": {"managedFields": entries}}).expect(200)
    for is_last in (False, True):  # a second removal and revert must not hide the edit
        again = for_tenant(stage, "owner", forced)
        shows(stage, again, "Failed", "edited while it was left behind")
        assert PROTECTED not in stage.read(target)["metadata"]["labels"]
        assert PROTECTED in stage.read(config_map("a", namespace=other))["metadata"]["labels"]
        if not is_last:
            stage.delete(again)

    forged = config_map("a", namespace=space)
    forged["metadata"]["labels"] = {PARENT_PREFIX + again["metadata"]["uid"]: "created"}
    tenant.apply(forged, manager=manager_of(again)).expect(200)
    manager.restart()
    manager.idle()
    assert PROTECTED not in stage.read(target)["metadata"]["labels"]
    tenant.apply(config_map("a", namespace=space), manager=manager_of(again)).expect(200)

    if remedy == "undo":
        tenant.merge_patch(target, {"data": {"y": None}}).expect(200)
    elif remedy == "delete":
        tenant.delete(target).expect(200)
    else:
        message = shows(stage, again, "Failed", "kubectl annotate")["conditions"][0]["message"]
        *words, annotation = shlex.split(message.split("`")[1])
        assert words == ["kubectl", "annotate", "ConfigMap", "a", "--namespace", space, "--overwrite"]
        accepted = {"metadata": {"annotations": dict([annotation.split("=", 1)])}}
        tenant.merge_patch(target, accepted).expect(403, 422)
        stage.api.merge_patch(target, accepted).expect(200)
    stage.ready(again)
    after = stage.read(target)
    assert after["data"] == {"x": "1"} | ({"y": "2"} if remedy == "accept" else {})
    assert (hold_of(after, again), after["metadata"]["labels"][PROTECTED]) == ("created", "true")


@pytest.mark.e2e
@pytest.mark.essential
def test_a_tenant_cannot_keep_an_owner_reference_on_the_data_that_is_protected_again(stage):
    stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    stage.delete(parent)
    uid = stage.create(config_map("owner", namespace=space))["metadata"]["uid"]
    owners = [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid}]
    data = claim(namespace=space), password(space)
    for each in data:
        editor(stage, space).merge_patch(each, {"metadata": {"ownerReferences": owners}}).expect(200)
    stage.ready(for_tenant(stage, "owner", *GROUPS))
    assert [stage.read(each)["metadata"].get("ownerReferences") for each in data] == [None, None]


@pytest.mark.e2e
@pytest.mark.essential
def test_the_finalizer_of_one_tenant_does_not_keep_a_revert_from_the_others(stage, monkeypatch):
    monkeypatch.setattr("copyhold.manager.reconcile.finalize.FINALIZER_WAIT", 0.5)
    manager = stage.manager(patience=0)
    parent, blocking, other = distribute(stage, *GROUPS, count=2)
    pinned = [stage.read(each) for each in (config_map("a", namespace=blocking), binding(namespace=blocking))]
    for each in pinned:
        stage.api.merge_patch(each, {"metadata": {"finalizers": ["example.com/pin"]}}).expect(200)
    stage.delete(parent)
    assert subjects(stage, blocking) == []
    assert any(f"ConfigMap {blocking}/a" in each.note for each in manager.told if each.reason == "TargetsLeftBehind")

    again = for_tenant(stage, "owner", *GROUPS)
    stage.there(binding(namespace=other))
    shows(stage, again, "Failed", "example.com/pin")
    # No event of a target would trigger this parent, so it must watch the object itself.
    eventually(lambda: any(each.path.partition("?")[0].endswith(f"/{blocking}/configmaps") for each in manager.sent))
    for each in pinned:
        stage.api.merge_patch(each, {"metadata": {"finalizers": None}}).expect(200)
    stage.ready(again)


@pytest.mark.e2e
def test_confirm_deletes_nothing_that_a_present_parent_may_take_back(stage, user):
    stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    stage.delete(parent)
    again = for_tenant(stage, "owner", GROUPS[1], cordoned=True)
    assert "may still take back" in user.run(f"confirm {name_of(parent)} --yes", code=1)
    stage.ready(stage.edit(again, cordoned=False))
    user.run(f"confirm {name_of(parent)} --yes")
    assert (exists(stage, claim(namespace=space)), exists(stage, password(space))) == (False, True)


@pytest.mark.e2e
def test_confirm_deletes_nothing_that_another_parent_has_adopted(stage, user):
    stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    stage.delete(parent)
    stage.ready(for_tenant(stage, "other", group(claim(), policy={"creation": "Merge"})))
    user.run(f"confirm {name_of(parent)} --yes")
    assert (exists(stage, claim(namespace=space)), exists(stage, password(space))) == (True, False)


@pytest.mark.e2e
@pytest.mark.parametrize("policy", [{}, DISPOSABLE], ids=["all data", "only the claim"])
def test_a_namespace_stays_and_returns_with_its_data(stage, user, policy):
    stage.manager(patience=0)
    made = namespace(stage)
    inside = claim(namespace=made["metadata"]["name"])
    groups = [group(made, policy=policy), group(inside)]
    for _ in range(2):
        parent = once(stage, "owner", *groups)
        assert hold_of(stage.read(made), parent) == hold_of(stage.read(inside), parent) == "created"
        stage.delete(parent)
        assert exists(stage, made)
        assert exists(stage, inside)
    assert "with all objects in it" in user.run(f"confirm {name_of(parent)} --yes")
    deleted(stage, made)


@pytest.mark.e2e
def test_a_namespace_is_not_deleted_with_the_data_that_another_parent_has_left(stage, user):
    stage.manager(patience=0)
    made = namespace(stage)
    outer = once(stage, "outer", group(made, policy=DISPOSABLE))
    inner = once(stage, "inner", group(config_map("a", namespace=made["metadata"]["name"]), policy=CONFIRM))
    stage.delete(inner)
    stage.delete(outer)
    assert "stays, because it contains ConfigMap" in user.run(f"confirm {name_of(outer)} --yes", code=3)
    assert exists(stage, made)
    for each in (inner, outer):
        user.run(f"confirm {name_of(each)} --yes")
    deleted(stage, made)


def test_a_parent_that_stays_still_waits_for_the_confirmation(stage):
    stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    stage.edit(parent, resources=[GROUPS[0]])
    shows(stage, parent, "PruneBlocked")
    assert PROTECTED in stage.read(password(space))["metadata"]["labels"]


@pytest.mark.e2e
def test_delete_predicts_the_data_that_stays(stage, user):
    stage.manager(patience=0)
    parent, space = distribute(stage, *GROUPS)
    words = ["plan", "--delete", name_of(parent)]
    plan = CliRunner().invoke(main, [*words, "--kubeconfig", user.kubeconfig]).output
    (line,) = (line for line in plan.splitlines() if f"Secret {space}/db" in line)
    assert line.split()[0] == "orphan"
    assert f"copyhold confirm {name_of(parent)}" in line
