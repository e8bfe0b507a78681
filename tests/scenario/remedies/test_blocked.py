"""Advice in a parent's status that needs more than an edit to provoke or to follow, such as a restart or a restore."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import MANAGED
from copyhold.manager.kube.errors import RequestInfo, problem
from copyhold.policy.account import Accounts
from tests.scenario.remedies.commands import Run, run
from tests.scenario.remedies.records import delete_as_advised, lose_a_target_record
from tests.scenario.remedies.rows import X, Y, in_a
from tests.scenario.remedies.scene import GLOBAL, LOCAL, Scene
from tests.support.api import Manifest, eventually
from tests.support.edits import OLD, ORPHAN, Edits
from tests.support.faults import Faulty, fail
from tests.support.stage import Stage, config_map, group

__all__ = ["run"]

pytestmark = pytest.mark.soak


@pytest.mark.parametrize(
    ("kind", "advice"),
    [
        (GLOBAL, "name another one in spec.serviceAccount"),
        (GLOBAL, "allow it with --allow-service-account"),
        (LOCAL, "create the parent in another namespace"),
        (LOCAL, "allow it with --allow-service-account"),
    ],
)
def test_advice_works_for_a_service_account_in_a_reserved_namespace(stage: Stage, kind: str, advice: str) -> None:
    """A TenantResource can name only the ServiceAccounts of its own namespace, and all of them are refused."""
    scene = Scene(stage, kind)
    account, accounts = stage.service_account("deployer", scene.a, cluster_admin=True), Accounts(manager_namespace=scene.a)
    scene.restart(accounts=accounts)
    scene.create(group(X), serviceAccount={"name": account.name} | ({"namespace": scene.a} if kind == GLOBAL else {}))
    status = scene.says("AccountRefused", advice)
    assert ("name another one" in status) == (kind == GLOBAL)
    if advice.startswith("allow"):
        flag = status.partition("--allow-service-account ")[2].partition('"')[0]
        scene.restart(accounts=replace(accounts, allowed=frozenset({Identity(*flag.split("/"))})))
    elif kind == GLOBAL:
        scene.edit(serviceAccount={"name": stage.account.name, "namespace": stage.account.namespace})
    else:
        stage.service_account("default", scene.b, cluster_admin=True)
        scene.parent = stage.tenant_resource("app", scene.b, group(X))
    stage.ready(scene.parent)
    stage.there(config_map("x", namespace=scene.b))


def without_inventory(scene: Scene, monkeypatch: pytest.MonkeyPatch) -> Manifest:
    """A Ready parent loses a TargetRecord. Returns its backup."""
    monkeypatch.setattr("copyhold.policy.state.layout.INLINE", 1)
    scene.ready(group(X, Y))
    scene.keep(in_a(scene, X))
    return lose_a_target_record(scene.stage, scene.parent)


@pytest.mark.parametrize("kind", [GLOBAL, LOCAL])
def test_a_lost_target_record_is_restored(stage: Stage, monkeypatch: pytest.MonkeyPatch, kind: str) -> None:
    scene = Scene(stage, kind)
    backup = without_inventory(scene, monkeypatch)
    scene.says("Unresolved", "restore it from a backup")
    stage.create(backup)
    scene.check_ready()


@pytest.mark.parametrize("kind", [GLOBAL, LOCAL])
def test_a_parent_without_its_target_record_is_replaced(
    stage: Stage, monkeypatch: pytest.MonkeyPatch, run: Run, kind: str
) -> None:
    scene = Scene(stage, kind)
    without_inventory(scene, monkeypatch)
    delete_as_advised(stage, scene.parent)
    for namespace in (scene.a, scene.b):  # other tests share the server
        run("release", "--all", "--yes", "--namespace", namespace)
    assert MANAGED not in stage.read(in_a(scene, X))["metadata"].get("labels", {})
    scene.parent = {}
    scene.create(group(X, Y, policy={"creation": "TakeOver"}))
    scene.check_ready()


@pytest.mark.parametrize(
    ("advice", "stays"), [("correct that", True), ("Orphan to keep it", True), ("Remove to delete it", False)]
)
def test_advice_works_for_a_target_that_may_belong_to_an_orphan_group(stage: Stage, advice: str, stays: bool) -> None:
    it, elsewhere = Edits(stage), group(OLD, namespaceNames={"include": ["elsewhere"]})
    parent = it.parent("a", group(OLD), elsewhere)
    uid, orphaning = it.uid(OLD), group(OLD, policy=ORPHAN)
    stage.edit(parent, resources=[orphaning, elsewhere], tenantSelector={"matchLabels": {"of": "none"}})
    it.reports(parent, OLD, "OrphanUnmatched")
    assert advice in str(stage.read(parent)["status"])
    if advice == "correct that":
        stage.edit(parent, resources=[orphaning])
    else:
        policy = {"policy": {"deletion": advice.split()[0]}}
        stage.edit(parent, resources=[orphaning | policy, elsewhere | policy])
    eventually(lambda: not stage.items(parent), timeout=40)
    eventually(lambda: it.uid(OLD) == (uid if stays else None), timeout=10)


def test_a_target_without_server_side_apply_is_removed(stage: Stage) -> None:
    """The test simulates the response of an aggregated API server."""
    request = RequestInfo("PATCH", "ConfigMap y", "configmaps", apply=True)
    unsupported = fail(problem(request, 415, b'{"kind": "Status", "status": "Failure", "message": "unsupported"}'))
    scene = Scene(stage)
    [manager] = stage.managers
    manager.wrap = lambda cluster: Faulty(cluster, lambda call: unsupported if call.writes and call.name == "y" else None)
    manager.restart()
    scene.create(group(X, Y))
    scene.says("ApplyUnsupported", "remove the target, and create the object with kubectl")
    scene.keep(in_a(scene, X))
    scene.regroup(targets=[X])
    scene.keep(stage.create(in_a(scene, Y)), locked=False)
    scene.check_ready()
