"""`copyhold uninstall` leaves nothing that only Copyhold could remove, and can be repeated after an interruption."""

from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

import pytest

from copyhold.apis.crd import crd
from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE, Parent, kinds
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.manager.admission.sync import keep as keep_policies
from copyhold.manager.cli.uninstall import steps as uninstall_steps
from copyhold.manager.cli.uninstall.steps import Only, UninstallFailure, alive, farewell
from copyhold.manager.client.leftovers.unlock import whoami
from copyhold.manager.kube.client import ApiCluster
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.embedded import EmbeddedServer, beside
from tests.support.manager.uninstall import call, within
from tests.support.ownership import holders, marks
from tests.support.stage import RBAC, Stage, config_map, group
from tests.support.timeouts import scaled

NOW = datetime(2026, 1, 1, 12, 0, 0, tzinfo=UTC)


# Detecting a running controller.


def lease(name: str, holder: str = "pod-1", renewed: str = "2026-01-01T11:59:58.000000Z") -> Manifest:
    """A Lease of four seconds."""
    return {"metadata": {"name": name}, "spec": {"holderIdentity": holder, "renewTime": renewed, "leaseDurationSeconds": 4}}


@pytest.mark.e2e(but="none")
@pytest.mark.parametrize(
    ("leases", "found"),
    [
        pytest.param([], [], id="none"),
        pytest.param([lease("copyhold-shard-0"), lease("copyhold-shard-1", "pod-2")], ["pod-1", "pod-2"], id="two replicas"),
        pytest.param([lease("copyhold-member-pod-1")], ["pod-1"], id="a replica without a shard"),
        pytest.param([lease("copyhold-shard-0", holder="")], [], id="released"),
        pytest.param([lease("copyhold-shard-0", renewed="2026-01-01T11:59:00Z")], [], id="expired"),
        pytest.param([lease("copyhold-shard-0", renewed="2026-01-01T11:59:30Z")], ["pod-1"], id="expired by less than the skew"),
        pytest.param([lease("copyhold-shard-0", renewed="2026-01-01T12:00:20Z")], ["pod-1"], id="a clock that is ahead"),
        pytest.param([lease("leader-of-something-else")], [], id="a Lease of another program"),
        pytest.param([{"metadata": {"name": "copyhold-shard-0"}}], [], id="never acquired"),
    ],
)
def test_leases_show_whether_a_controller_runs(leases: list[Manifest], found: list[str]) -> None:
    assert alive(leases, NOW) == found


@pytest.mark.e2e
def test_controller_of_another_api_group_does_not_block_the_uninstall(server: Access, stage: Stage) -> None:
    lease = held(stage, "pod-1")
    labels = {"metadata": {"labels": {"copyhold.dev/families": "stakater-legacy.stakater-v1"}}}
    stage.api.merge_patch(lease, labels).expect(200)

    def running(*families: Family) -> list[str]:
        asked = frozenset(families) or NATIVE
        return within(server, lambda cluster: uninstall_steps.managers(cluster, stage.home, datetime.now(UTC), asked))

    assert running() == running(Family.V1) == running(Family.V2, Family.LEGACY) == ["pod-1"]
    assert running(Family.V2) == []


@pytest.mark.e2e
def test_remaining_objects_can_be_deleted_by_hand() -> None:
    assert len(farewell("tools", crds=True)) == 2
    assert farewell("tools", crds=False) == ("kubectl delete namespace tools",)


# Stopping the controller.


def deployment(stage: Stage, name: str) -> Manifest:
    """A Deployment of two replicas in the stage's own namespace."""
    labels = {"app": name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "x", "image": "x"}]}}
    manifest = ref("apps/v1", "Deployment", name, stage.home)
    return stage.create(manifest | {"spec": {"replicas": 2, "selector": {"matchLabels": labels}, "template": pod}})


def held(stage: Stage, holder: str) -> Manifest:
    """A shard's Lease in the stage's own namespace, renewed just now."""
    manifest = ref("coordination.k8s.io/v1", "Lease", "copyhold-shard-0", stage.home)
    renewed = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    manifest["spec"] = {"holderIdentity": holder, "renewTime": renewed, "leaseDurationSeconds": 4}
    return stage.create(manifest)


@pytest.mark.e2e
def test_controller_is_scaled_to_zero_and_waited_for(server: Access, stage: Stage) -> None:
    manager, shard = deployment(stage, "manager"), held(stage, "pod-1")
    told: list[str] = []

    def tell(text: str) -> None:
        told.append(text)
        assert stage.read(manager)["spec"]["replicas"] == 0
        stage.api.delete(shard).expect(200, 404)

    within(server, lambda cluster: uninstall_steps.stop(cluster, stage.home, "manager", tell, 30))
    assert told == ["waiting for the controller to stop: 0 replicas, Leases of pod-1"]


@pytest.mark.e2e
def test_remaining_replicas_are_waited_for(server: Access, stage: Stage) -> None:
    """A replica without a Lease may be about to acquire one."""
    manager = deployment(stage, "manager")
    status = {"replicas": 1, "observedGeneration": 1}
    stage.api.merge_patch(manager, {"status": status}, subresource="status").expect(200)
    told: list[str] = []

    def tell(text: str) -> None:
        told.append(text)
        stage.api.merge_patch(manager, {"status": {"replicas": 0}}, subresource="status").expect(200)

    within(server, lambda cluster: uninstall_steps.stop(cluster, stage.home, "manager", tell, 30))
    assert told == ["waiting for the controller to stop: 1 replicas, Leases of none"]


@pytest.mark.e2e
def test_wait_for_a_controller_that_does_not_stop_times_out(server: Access, stage: Stage) -> None:
    deployment(stage, "manager")
    held(stage, "pod-1")
    within(server, lambda cluster: uninstall_steps.stop(cluster, stage.home, "manager", lambda _text: None, 0.5))
    assert within(server, lambda cluster: uninstall_steps.managers(cluster, stage.home, datetime.now(UTC))) == ["pod-1"]


@pytest.mark.e2e
def test_missing_deployment_counts_as_stopped(server: Access, stage: Stage) -> None:
    within(server, lambda cluster: uninstall_steps.stop(cluster, stage.home, "manager", lambda _text: None, 30))


# On a real server that other tests share, so only the parents of the stage are affected.


def of(stage: Stage) -> Only:
    """The parents of this stage."""
    return lambda parent: stage.mark in parent.name


def keep(server: Access, stage: Stage, tell: Callable[[str], None] = lambda _text: None) -> list[UninstallFailure]:
    """Drain the parents of this stage and keep their targets."""

    async def work(cluster: ApiCluster) -> list[UninstallFailure]:
        return await uninstall_steps.keep(cluster, await whoami(cluster), of(stage), tell)

    return within(server, work)


def distributed(stage: Stage, *words: str) -> list[Manifest]:
    """Parents that each created one protected ConfigMap and adopted another. The controller is stopped afterwards."""
    stage.api.apply(config_map("theirs", {"a": "1"}, stage.home), manager="kubectl").expect(201)
    manager = stage.manager()
    parents = [
        stage.global_resource(
            word,
            group(config_map(f"made-{word}", {"text": word}, stage.home)),
            group(config_map("theirs", {word: "1"}, stage.home), policy={"creation": "Merge"}),
            scope="None",
        )
        for word in words
    ]
    for parent in parents:
        stage.ready(parent)
    manager.stop()
    return parents


def free(stage: Stage, name: str) -> bool:
    """Whether this ConfigMap has no metadata of Copyhold."""
    live = stage.read(config_map(name, namespace=stage.home))
    return not marks(live) and not holders(live)


@pytest.mark.e2e
def test_keep_leaves_the_content_and_removes_copyhold_metadata(server: Access, stage: Stage) -> None:
    parents = distributed(stage, "one", "two")
    assert keep(server, stage) == []
    for parent in parents:
        stage.api.get(parent).expect(404)
    assert stage.read(config_map("made-one", namespace=stage.home))["data"] == {"text": "one"}
    assert stage.read(config_map("theirs", namespace=stage.home))["data"] == {"a": "1", "one": "1", "two": "1"}
    for name in ("made-one", "made-two", "theirs"):
        assert free(stage, name)
    assert keep(server, stage) == []


@pytest.mark.e2e
def test_interrupted_keep_can_be_repeated(server: Access, stage: Stage) -> None:
    parents = distributed(stage, "one", "two")

    def interrupt(text: str) -> None:
        if text.startswith("2 of 2"):
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        keep(server, stage, interrupt)
    assert sorted(stage.api.get(parent).status for parent in parents) == [200, 404]
    assert keep(server, stage) == []
    assert [stage.api.get(parent).status for parent in parents] == [404, 404]
    assert free(stage, "theirs")


@pytest.mark.e2e
def test_metadata_shared_with_a_remaining_parent_stays(server: Access, stage: Stage) -> None:
    one, two = distributed(stage, "one", "two")

    async def work(cluster: ApiCluster) -> list[UninstallFailure]:
        return await uninstall_steps.keep(
            cluster, await whoami(cluster), lambda parent: parent.uid == one["metadata"]["uid"], print
        )

    assert within(server, work) == []
    left = marks(stage.read(config_map("theirs", namespace=stage.home)))
    assert any(two["metadata"]["uid"] in key for key in left)
    assert "copyhold.dev/managed" in left
    assert not any(one["metadata"]["uid"] in key for key in left)


@pytest.mark.e2e
def test_parent_with_a_damaged_inventory_is_drained_by_its_label(server: Access, stage: Stage) -> None:
    (parent,) = distributed(stage, "one")
    shard = {"name": f"lost-{stage.mark}", "digest": "x", "count": 1}
    status = {"processedItems": None, "records": {"count": 1, "shards": [shard]}}
    stage.api.merge_patch(parent, {"status": status}, subresource="status").expect(200)
    assert keep(server, stage) == []
    assert free(stage, "made-one")


@pytest.mark.e2e
def test_remove_waits_until_the_controller_has_cleaned_up(server: Access, stage: Stage) -> None:
    parents = distributed(stage, "one")
    with stage.stopped_manager():
        told: list[str] = []
        left = within(server, lambda cluster: uninstall_steps.remove(cluster, of(stage), told.append, told.append, 60))
    assert left == []
    assert told[0].startswith("1 parents left; the first is GlobalTenantResource one-")
    stage.api.get(parents[0]).expect(404)
    stage.api.get(config_map("made-one", namespace=stage.home)).expect(404)
    assert stage.read(config_map("theirs", namespace=stage.home))["data"] == {"a": "1"}


@pytest.mark.soak
def test_remove_without_a_controller_warns_and_gives_up(server: Access, stage: Stage, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(uninstall_steps, "STALL_TIMEOUT", 0.5)
    distributed(stage, "one")
    warned: list[str] = []
    left = within(
        server, lambda cluster: uninstall_steps.remove(cluster, of(stage), lambda _text: None, warned.append, scaled(2.5))
    )
    assert [failure.problem.reason for failure in left] == [Reason.UNAVAILABLE]
    assert "check that the controller runs" in str(left[0].problem)
    assert len(warned) == 1
    assert "copyhold.dev/cleanup" in warned[0]
    assert keep(server, stage) == []


# The command. Other tests share this server, so each test must stop before the first change.


@pytest.mark.e2e
def test_keep_is_refused_while_a_controller_runs(stage: Stage, kubeconfig: str) -> None:
    """The controller would apply the targets again. The advice must not stop other Deployments in the namespace."""
    held(stage, "pod-1")
    result = call("uninstall", "--orphan", "--namespace", stage.home, "--kubeconfig", kubeconfig)
    assert result.exit_code == 1
    assert "a controller is running (pod-1)" in result.stderr
    assert ("add --stop with the name of its Deployment" in result.stderr, "--all" in result.stderr) == (True, False)
    for flags in (["--stop", "copyhold"], ["--ignore-running-controller"]):
        advised = call("uninstall", "--orphan", *flags, "--namespace", stage.home, "--kubeconfig", kubeconfig)
        assert (advised.exit_code, "not confirmed" in advised.stderr) == (2, True)


@pytest.mark.e2e
def test_a_controller_in_another_namespace_is_found_by_its_binding(tmp_path: Path) -> None:
    binding = ref(f"{RBAC}/v1", "ClusterRoleBinding", "copyhold-settings")
    binding["roleRef"] = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "copyhold-settings"}
    binding["subjects"] = [{"kind": "ServiceAccount", "name": "copyhold", "namespace": "tools"}]
    shard = ref("coordination.k8s.io/v1", "Lease", "copyhold-shard-0", "tools")
    with EmbeddedServer() as server, Api(server.access.url, server.access.ca, server.access.token) as api:
        renewed = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        shard["spec"] = {"holderIdentity": "pod-1", "renewTime": renewed, "leaseDurationSeconds": 600}
        for manifest in (ref("v1", "Namespace", "tools"), binding, shard):
            api.create(manifest).expect(201)
        result = call("uninstall", "--orphan", "--kubeconfig", str(server.access.kubeconfig(tmp_path / "kubeconfig")))
    assert (result.exit_code, "a controller is running (pod-1)" in result.stderr) == (1, True)


@pytest.mark.e2e
def test_permits_cannot_be_both_removed_and_kept(kubeconfig: str) -> None:
    result = call("uninstall", "--remove", "--keep-permits", "--kubeconfig", kubeconfig)
    assert result.exit_code == 2
    assert "leave out --keep-permits" in result.stderr


@pytest.mark.e2e
def test_yes_flag_is_required_without_a_terminal(stage: Stage, kubeconfig: str) -> None:
    parent = stage.global_resource("one", group(config_map("x", namespace=stage.home)), scope="None")
    for mode in ("--orphan", "--remove"):
        result = call("uninstall", mode, "--namespace", stage.home, "--kubeconfig", kubeconfig)
        assert result.exit_code == 2
        assert "add --yes" in result.stderr
    assert Parent(kinds()[0], stage.read(parent)).deleting is False


# The whole command, on a server of its own.


@pytest.mark.e2e
def test_uninstall_leaves_nothing_that_blocks_a_deletion(server: Access, tmp_path: Path) -> None:
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        config = str(own.access.kubeconfig(tmp_path / "own"))
        for kind in kinds():
            api.create(crd(kind)).expect(201)
        eventually(lambda: [api.list(kind.api_version, kind.kind).expect(200) for kind in kinds()])
        eventually(lambda: within(own.access, lambda cluster: keep_policies(cluster, manager_namespace="copyhold-system")))
        stage = Stage(api, own.access)
        distributed(stage, "one", "two")
        tenant_resource = stage.tenant_resource("local", stage.home, group(config_map("x")))
        api.merge_patch(tenant_resource, {"metadata": {"finalizers": ["copyhold.dev/cleanup"]}}).expect(200)
        result = call("uninstall", "--orphan", "--crds", "--yes", "--kubeconfig", config)
        assert result.exit_code == 0, result.output
        assert "removed: 3 parents" in result.stdout
        for name in ("made-one", "made-two", "theirs"):
            assert free(stage, name)
        eventually(lambda: [api.get(crd(kind)).expect(404) for kind in kinds()])
        admission = "admissionregistration.k8s.io/v1"
        assert (
            api.list(admission, "ValidatingAdmissionPolicy", labelSelector="app.kubernetes.io/managed-by=copyhold")
            .expect(200)
            .body["items"]
            == []
        )
        # A TenantResource's finalizer would block the deletion of its namespace forever.
        api.delete(ref("v1", "Namespace", stage.home)).expect(200, 202)
        eventually(lambda: api.get(ref("v1", "Namespace", stage.home)).expect(404), timeout=40)
        again = call("uninstall", "--orphan", "--crds", "--yes", "--kubeconfig", config)
        assert again.exit_code == 0, again.output
