"""A parent that is deleted together with its ServiceAccount and binding, as a GitOps prune does it."""

import shlex
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.apis.intent import Identity
from copyhold.manager.cli.commands import main
from tests.realserver.access import Access
from tests.support.api import Manifest, ref
from tests.support.missing_account import left_behind, let_pass, manifest_of, reports, unbind
from tests.support.ownership import marks
from tests.support.stage import Stage, config_map, group


def deployed(stage: Stage, *targets: Manifest, **fields) -> tuple[Manifest, Identity]:
    """A Ready parent, and its ServiceAccount, which is in another namespace and has lost its binding since."""
    account = stage.service_account("deployer", stage.namespace("gitops"), cluster_admin=True)
    named = {"name": account.name, "namespace": account.namespace}
    parent = stage.global_resource("app", group(*targets, **fields), scope="None", serviceAccount=named)
    stage.ready(parent)
    unbind(stage, account)
    return parent, account


@pytest.mark.parametrize("deleted", ["ServiceAccount", pytest.param("Namespace", marks=pytest.mark.soak)])
def test_a_parent_is_deleted_after_the_grace_period_and_the_reported_commands_unlock_its_targets(
    stage: Stage, server: Access, tmp_path: Path, deleted: str
) -> None:
    manager = stage.manager()
    pod = {"template": {"spec": {"containers": [{"name": "x", "image": "x"}]}}}
    targets = config_map("settings", {"a": "1"}, stage.home), ref("v1", "PodTemplate", "pod", stage.home) | pod
    parent, account = deployed(stage, *targets)
    stage.delete(manifest_of(account) if deleted == "ServiceAccount" else ref("v1", "Namespace", account.namespace))
    stage.api.delete(parent).expect(200)
    reports(stage, parent, f"ServiceAccount {account.namespace}/deployer does not exist: create it again")
    let_pass(stage, manager, parent, 61)
    stage.gone(parent)
    (note,) = left_behind(manager)
    for command in note.partition("run: ")[2].split("; "):
        words = [*shlex.split(command)[1:], "--yes", "--kubeconfig", str(server.kubeconfig(tmp_path / "admin"))]
        assert CliRunner().invoke(main, words).exit_code == 0
    assert [bool(marks(stage.read(target))) for target in targets] == [False, False]


@pytest.mark.e2e
@pytest.mark.essential
@pytest.mark.usefixtures("policies")
def test_one_command_deletes_the_created_targets_and_unlocks_the_adopted_ones(
    stage: Stage, server: Access, tmp_path: Path
) -> None:
    """A GitOps tool prunes the parent together with its ServiceAccount. Until then, and for other parents, nothing changes."""

    def release(*words: str):
        return CliRunner().invoke(main, ["release", *words, "--kubeconfig", str(server.kubeconfig(tmp_path / "admin"))])

    manager, second = stage.manager(), stage.namespace("second")
    created, adopted, other = (config_map(name, {"a": "1"}, stage.home) for name in ("created", "adopted", "other"))
    unlocked = config_map("unlocked", namespace=second)
    stage.create(adopted)
    stage.ready(stage.global_resource("other", group(other), scope="None"))
    parent, account = deployed(stage, created, adopted, unlocked, policy={"creation": "Merge"})
    deleting = ("--parent", parent["metadata"]["uid"], "--delete")
    assert "still exists" in release(*deleting, "--yes").stderr
    stage.delete(manifest_of(account))
    stage.api.delete(parent).expect(200)
    reports(stage, parent, "does not exist: create it again")
    let_pass(stage, manager, parent, 61)
    stage.gone(parent)
    assert "With --delete" in left_behind(manager)[0]
    assert release(*deleting).exit_code == 2
    stage.api.delete(created).expect(403)
    assert "unlocked: 1, deleted: 0, skipped: 0" in release("--all", "--namespace", second, "--yes").stdout
    assert "unlocked: 1, deleted: 1, skipped: 0" in release(*deleting, "--yes").stdout
    assert [stage.api.delete(each).status for each in (created, adopted, unlocked, other)] == [404, 200, 200, 403]


def test_a_service_account_without_its_binding_keeps_the_parent_waiting(stage: Stage) -> None:
    manager = stage.manager()
    target = config_map("settings", {"a": "1"}, stage.home)
    parent, account = deployed(stage, target)
    stage.delete(manifest_of(account))
    stage.api.delete(parent).expect(200)
    reports(stage, parent, "does not exist")
    stage.service_account(account.name, account.namespace)
    let_pass(stage, manager, parent, 3600)
    reports(stage, parent, "Forbidden")
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}])
    let_pass(stage, manager, parent, 0)
    stage.gone(parent)
    assert (stage.api.get(target).status, left_behind(manager)) == (404, [])
