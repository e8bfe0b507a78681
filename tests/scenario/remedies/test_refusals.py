"""The refusal of a request to a protected object names the smallest change that would allow it."""

from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.realserver.access import Access
from tests.scenario.remedies.rows import X, Y, in_a, only_a
from tests.scenario.remedies.scene import GLOBAL, LOCAL, Scene
from tests.support.api import Api, Reply, ref
from tests.support.missing_account import left_behind, let_pass
from tests.support.policies import refused
from tests.support.stage import Stage, group

PROTECTION = "copyhold-protection"
Request = Callable[[Scene], Reply]


def user(scene: Scene) -> Api:
    """A user who may edit ConfigMaps. The protection of a TenantResource does not bind an administrator."""
    name = scene.stage.name("alice")
    scene.stage.grant_user(name, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["patch", "delete"]}])
    return scene.stage.api.as_user(name)


def add_key(scene: Scene) -> Reply:
    """Change nothing that the parent applies."""
    return user(scene).merge_patch(in_a(scene, X), {"data": {"theirs": "1"}})


def change_key(scene: Scene) -> Reply:
    """Change a field that the parent applies."""
    return user(scene).merge_patch(in_a(scene, X), {"data": {"applied": "2"}})


def delete(scene: Scene) -> Reply:
    """Delete the target."""
    return user(scene).delete(in_a(scene, X))


def run(message: str, server: Access, folder: Path) -> None:
    """Run the command at the end of a message as the administrator, and confirm it."""
    words = message.partition("run: copyhold ")[2].split()
    result = CliRunner().invoke(main, [*words, "--yes", "--kubeconfig", str(server.kubeconfig(folder / "kubeconfig"))])
    assert result.exit_code == 0, result.output


def options(message: str, server: Access, folder: Path) -> str:
    """The output of the `copyhold explain` at the end of a refusal."""
    words = message.partition("If the parent is deleted, or for other options, run: copyhold ")[2].split()
    result = CliRunner().invoke(main, [*words, "--kubeconfig", str(server.kubeconfig(folder / "kubeconfig"))])
    assert result.exit_code == 0, result.output
    return result.stdout


BY_HAND = "set policy.protect: false and policy.condition: object == null", {"protect": False, "condition": "object == null"}
SOAK = pytest.mark.soak


@pytest.mark.e2e(but="other field-GlobalTenantResource")
@pytest.mark.essential(only="other field-GlobalTenantResource")
@pytest.mark.parametrize("kind", [GLOBAL, pytest.param(LOCAL, marks=SOAK)])
@pytest.mark.parametrize(
    ("protection", "send", "advice", "policy"),
    [
        pytest.param("Object", add_key, "set policy.protection: Fields", {"protection": "Fields"}, id="other field"),
        pytest.param("Object", change_key, *BY_HAND, id="applied field"),
        pytest.param("Fields", change_key, *BY_HAND, id="applied field under Fields", marks=SOAK),
        pytest.param("Object", delete, "set policy.protect: false", {"protect": False}, id="deletion"),
        pytest.param("Fields", delete, "set policy.protect: false", {"protect": False}, id="deletion under Fields", marks=SOAK),
    ],
)
def test_the_advised_policy_lets_the_request_pass(
    stage: Stage,
    server: Access,
    tmp_path: Path,
    kind: str,
    protection: str,
    send: Request,
    advice: str,
    policy: dict[str, object],
) -> None:
    scene = Scene(stage, kind)
    scene.ready(group(X, policy={"protection": protection}))
    message = refused(send(scene), PROTECTION)
    assert ("protect: false" in message, "Fields" in message) == (False, send == add_key)
    assert advice in (message if send == add_key else options(message, server, tmp_path))
    scene.regroup(policy=policy)
    scene.check_ready()
    answer = send(scene).expect(200).body
    assert stage.nudge(scene.parent)["status"] == "True"
    assert stage.there(in_a(scene, X))["data"] == answer.get("data", X["data"])


@SOAK
def test_advised_change_of_the_parent_achieves_the_refused_edit(stage: Stage) -> None:
    scene = Scene(stage)
    scene.ready(group(X, Y))
    assert "make the change in the spec of the parent" in refused(change_key(scene), PROTECTION)
    scene.regroup(targets=[X | {"data": {"applied": "2"}}, Y])
    stage.becomes(in_a(scene, X), lambda live: live["data"] == {"applied": "2"})
    assert "remove the object from the spec of the parent" in refused(delete(scene), PROTECTION)
    scene.regroup(targets=[Y])
    stage.gone(in_a(scene, X))


@SOAK
def test_each_of_two_parents_needs_the_change(stage: Stage) -> None:
    scene = Scene(stage)
    scene.ready(group(X), word="first")
    scene.ready(group(X))
    for parent in (scene.parent, *scene.others):
        assert "set policy.protection: Fields in the spec of each parent" in refused(add_key(scene), PROTECTION)
        stage.ready(stage.edit(parent, resources=[group(X, policy={"protection": "Fields"})]))
    add_key(scene).expect(200)


@SOAK
def test_the_command_in_a_refusal_unlocks_the_target_of_a_deleted_parent(stage: Stage, server: Access, tmp_path: Path) -> None:
    scene = Scene(stage)
    scene.ready(group(X))
    stage.stack.close()
    stage.api.delete(scene.parent).expect(200, 202)
    stage.api.merge_patch(scene.parent, {"metadata": {"finalizers": None}}).expect(200)
    shown = options(refused(add_key(scene), PROTECTION), server, tmp_path)
    assert "policy.protect" not in shown
    run(shown, server, tmp_path)
    assert add_key(scene).expect(200).body["data"] == {"applied": "1", "theirs": "1"}


@SOAK
def test_the_command_in_an_event_unlocks_the_targets(stage: Stage, server: Access, tmp_path: Path) -> None:
    scene, account = Scene(stage), stage.service_account("brief", cluster_admin=True)
    scene.ready(group(X), serviceAccount={"name": account.name, "namespace": account.namespace})
    stage.delete([each for each in stage.made if each["kind"] == "ClusterRoleBinding"][-1])
    stage.delete(ref("v1", "ServiceAccount", account.name, account.namespace))
    stage.api.delete(scene.parent).expect(200, 202)
    manager = stage.managers[0]
    stage.becomes(scene.parent, lambda live: "leaves the target behind" in str(live["status"]))
    let_pass(stage, manager, scene.parent, 3600)
    stage.gone(scene.parent)
    [note] = left_behind(manager)
    run(note, server, tmp_path)
    assert add_key(scene).expect(200).body["data"] == {"applied": "1", "theirs": "1"}


@SOAK
def test_explain_has_the_command_that_restores_a_secret(stage: Stage, server: Access, tmp_path: Path) -> None:
    scene, secret = Scene(stage), ref("v1", "Secret", "x")
    scene.ready(group(secret))
    message = refused(stage.api.delete(in_a(scene, secret)), PROTECTION)
    assert len(message.partition("request: ")[2].split()) < 35
    shown = options(message, server, tmp_path)
    assert f"--include-namespaces {scene.a} " in shown
    assert "--selector copyhold.dev/managed --existing-resource-policy update" in shown
    assert "copyhold release" not in shown


@SOAK
def test_explain_shows_the_parents_if_the_refusal_cannot_name_them(stage: Stage, server: Access, tmp_path: Path) -> None:
    """The API server uses the fixed message of a policy if the computed one is longer than 5 KiB."""
    scene = Scene(stage)
    for number in range(22):
        scene.create(only_a(scene, X), word=f"{'long' * 55}{number}")
    scene.check_ready()
    parents = (scene.parent, *scene.others)
    assert refused(add_key(scene), PROTECTION).endswith("make the change in its parent, which `copyhold explain` shows")
    kubeconfig = str(server.kubeconfig(tmp_path / "kubeconfig"))
    shown = CliRunner().invoke(main, ["explain", "configmap/x", "-n", scene.a, "--kubeconfig", kubeconfig])
    assert [each for each in parents if each["metadata"]["name"] not in shown.stdout] == [], shown.output
    scene.regroup(targets=[X | {"data": X["data"] | {"theirs": "1"}}])
    stage.becomes(in_a(scene, X), lambda live: live["data"] == {"applied": "1", "theirs": "1"})
