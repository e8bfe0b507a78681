"""`status` lists the locked targets of a deleted parent, with a command that its reader may run."""

import json

import pytest

from copyhold.apis.meta import PROTECTED
from tests.scenario.remedies.scene import GLOBAL, LOCAL, NAMESPACE_ADMIN, Scene, Terminal
from tests.support.api import ref
from tests.support.stage import group

SECRETS = [ref("v1", "Secret", name) for name in ("x", "y")]


def deploy(stage, server, tmp_path, kind):
    scene = Scene(stage, kind, Terminal(server, tmp_path))
    scene.ready(group(*SECRETS))
    return scene


def abandon(scene):
    """Delete the parent without its finalizer, and the permissions of a tenant's ServiceAccount."""
    scene.stage.managers[0].stop()
    scene.api.merge_patch(scene.parent, {"metadata": {"finalizers": None}}).expect(200)
    scene.stage.delete(scene.parent)
    if scene.kind == LOCAL:
        scene.stage.delete([each for each in scene.stage.made if each["kind"] == "ClusterRoleBinding"][-1])


def left(scene, arguments):
    found = json.loads(scene.run(f"status {arguments} -o json").stdout)["findings"]
    return [each for each in found if (each["reason"], each["name"]) == ("TargetsLeftBehind", scene.parent["metadata"]["name"])]


def follow(scene, command):
    result = scene.run(command.removeprefix("copyhold "))
    assert result.exit_code == 0, result.output


def is_locked(scene, namespace, name="x"):
    return PROTECTED in scene.admin.get(ref("v1", "Secret", name, namespace)).expect(200).body["metadata"].get("labels", {})


@pytest.mark.e2e
@pytest.mark.parametrize("named", [False, True], ids=["all", "by name"])
def test_an_administrator_unlocks_all_targets(stage, server, tmp_path, named):
    scene = deploy(stage, server, tmp_path, GLOBAL)
    argument = f"gtr/{scene.parent['metadata']['name']}" if named else ""
    assert left(scene, argument) == []
    abandon(scene)
    (finding,) = left(scene, argument)
    assert (finding["urgency"], finding["namespaces"]) == ("waiting", [scene.a, scene.b])
    assert "has left 4 targets behind, locked" in finding["summary"]
    follow(scene, f"{finding['command']} --yes")
    assert (left(scene, ""), is_locked(scene, scene.b)) == ([], False)


@pytest.mark.essential
def test_a_namespace_admin_unlocks_the_targets_of_a_tenant_resource(stage, server, tmp_path):
    scene = deploy(stage, server, tmp_path, LOCAL)
    with scene.as_tenant():
        assert left(scene, f"-n {scene.b}") == []
    abandon(scene)
    with scene.as_tenant():
        refusal = scene.run(f"release --parent {scene.parent['metadata']['uid']} --yes").output
        assert "run `copyhold status -n NAMESPACE` for the commands that you may run" in refusal
        for name in ("x", "y"):
            (finding,) = left(scene, f"-n {scene.b}")
            assert finding["command"] == f"copyhold release Secret {name} --namespace {scene.b}"
            follow(scene, f"{finding['command']} --yes")
        assert left(scene, f"-n {scene.b}") == []
        assert "nothing to remove" in scene.run(f"release secret/x -n {scene.b} --yes").output
        scene.api.delete(ref("v1", "Secret", "x", scene.b)).expect(200)


@pytest.mark.e2e
def test_a_tenant_is_not_told_that_a_parent_of_the_platform_is_deleted(stage, server, tmp_path):
    scene = deploy(stage, server, tmp_path, GLOBAL)
    with scene.as_tenant():
        assert left(scene, f"-n {scene.a}") == []
        assert "ask an administrator" in scene.run(f"release secret/x -n {scene.a} --force --yes").output
    assert is_locked(scene, scene.a)


@pytest.mark.e2e
@pytest.mark.essential
@pytest.mark.parametrize(
    ("kind", "impersonates", "manager", "code"),
    [
        (LOCAL, True, "copyhold", 200),
        (LOCAL, False, "copyhold", 403),
        (LOCAL, True, "kubectl", 403),
        (GLOBAL, True, "copyhold", 403),
    ],
)
def test_admission_lets_only_a_user_of_the_service_account_unlock(stage, server, tmp_path, kind, impersonates, manager, code):
    scene = deploy(stage, server, tmp_path, kind)
    user, account = stage.name("bob"), stage.read(scene.parent)["status"]["serviceAccount"]
    stage.managers[0].stop()
    stage.grant_user(user, NAMESPACE_ADMIN[:1], scene.b)
    if impersonates:
        stage.grant_user(user, NAMESPACE_ADMIN[1:2], account["namespace"])
    patch = {"metadata": {"labels": {PROTECTED: None}}}
    stage.api.as_user(user).merge_patch(ref("v1", "Secret", "x", scene.b), patch, fieldManager=manager).expect(code)
