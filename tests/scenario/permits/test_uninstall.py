"""`copyhold uninstall` ends the access of permits, with or without a controller."""

import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.apis.kind import kinds
from copyhold.manager.admission.policies import AdmissionPolicy, ResourceRule, Validation
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.uninstall.retained import SELECTOR
from tests.realserver.access import Access
from tests.support.api import eventually, ref
from tests.support.controller_rbac import NAMESPACE
from tests.support.embedded import beside
from tests.support.permit_requests import SERVING, granted, permit_namespace, phases, request_permit
from tests.support.permits import role_binding
from tests.support.process import place as places
from tests.support.process import uninstalled
from tests.support.rbac import bind
from tests.support.stage import RBAC, config_map, group


@pytest.mark.soak(but="a file")
@pytest.mark.e2e
@pytest.mark.parametrize("saved_in", ["a file", "ConfigMaps"])
def test_remove_exports_the_retained_permits_and_deletes_everything(active, saved_in: str, tmp_path: Path, monkeypatch) -> None:
    place, _, permit, binding = active
    tenant = place.tenant()
    place.namespace(tenant)
    parent = place.parent(tenant, group(config_map("settings")))
    place.ready(parent)
    copy = place.api.get(permit).expect(200).body
    record = (
        place.api.create(ref(copy["apiVersion"], "PermitRecord", "of-a-deleted-namespace") | {"permit": copy}).expect(201).body
    )
    monkeypatch.chdir(tmp_path)
    hook = ["--hook-job=copyhold-uninstall"] if saved_in == "ConfigMaps" else []

    result = CliRunner().invoke(main, ["uninstall", "--remove", "--yes", *hook, f"--kubeconfig={administrator(place)}"])
    assert (result.exit_code, "exported: 2 retained permits" in result.output) == (0, True), result.output
    assert not place.targets(parent)
    for each in (parent, permit, binding, record):
        eventually(lambda each=each: place.api.get(each).expect(404))
    if hook:
        saved = place.api.list("v1", "ConfigMap", NAMESPACE, labelSelector=SELECTOR).expect(200).body["items"]
        Path("copyhold-permits-saved.jsonl").write_text("".join(each["data"]["permits"] for each in saved))
    (archive,) = tmp_path.glob("copyhold-permits-*.jsonl")
    assert (permit["metadata"]["uid"] in archive.read_text(), "Expired" in archive.read_text()) == (True, True)
    verified = CliRunner().invoke(main, ["permit", "verify", str(archive), "--keys", str(archive)])
    assert verified.exit_code == 0, verified.output


@pytest.mark.soak
def test_remove_keeps_the_retained_permits_if_it_cannot_save_them(active, monkeypatch) -> None:
    place, _, permit, binding = active
    monkeypatch.chdir("/proc")  # not even root can create a file there
    result = CliRunner().invoke(main, ["uninstall", "--remove", "--yes", f"--kubeconfig={administrator(place)}"])
    assert (result.exit_code, "a folder that you can write" in result.output) == (1, True), result.output
    place.api.get(binding).expect(404)
    assert place.api.get(permit).expect(200).body["status"]["phase"] == "Expired"


@pytest.mark.soak
def test_the_prompt_says_that_permits_are_deleted_with_their_audit_trails(active, monkeypatch: pytest.MonkeyPatch) -> None:
    place, _, permit, _ = active
    monkeypatch.setattr("copyhold.manager.cli.shared.terminal.at_terminal", lambda: True)
    result = CliRunner().invoke(main, ["uninstall", "--remove", f"--kubeconfig={administrator(place)}"], input="n\n")
    assert (
        result.exit_code,
        "among them 1 permit with its audit trail; retained permits are exported first. Continue?" in result.output,
    ) == (2, True), result.output
    assert "deletionTimestamp" not in place.api.get(permit).expect(200).body["metadata"]


@pytest.mark.soak
def test_remove_deletes_nothing_without_a_controller(server: Access, tmp_path: Path) -> None:
    with beside(server) as own, places(own, tmp_path) as place:
        replica = place.replica()
        place.settled(replica)
        tenant = place.tenant()
        place.namespace(tenant)
        place.ready(parent := place.parent(tenant, group(config_map("plain"))))
        eventually(lambda: place.api.get(ref("v1", "ConfigMap", "copyhold-settings", NAMESPACE)).expect(200))
        assert replica.terminate() == 0
        code, said = uninstalled(administrator(place), "--remove", "--yes", "--timeout=5")
        assert (code, "nothing was deleted" in said, "no controller runs" in said) == (1, True, True), said
        assert "deletionTimestamp" not in place.api.get(parent).expect(200).body["metadata"]


@pytest.mark.soak
def test_remove_names_the_unconfirmed_data_that_stays(server: Access, tmp_path: Path) -> None:
    with beside(server) as own, places(own, tmp_path) as place:
        place.settled(place.replica())
        tenant = place.tenant()
        place.namespace(tenant)
        guarded = group(config_map("guarded"), policy={"confirmDeletion": True})
        place.ready(place.parent(tenant, group(config_map("plain")), guarded))
        eventually(lambda: place.api.get(ref("v1", "ConfigMap", "copyhold-settings", NAMESPACE)).expect(200))
        code, said = uninstalled(administrator(place), "--remove", "--yes")
        [(namespace, name)] = re.findall(r"ConfigMap (\S+)/(\S+) stays", said)
        assert (code, name) == (0, "guarded"), said
        place.api.delete(config_map(name, namespace=namespace)).expect(200)


@pytest.fixture
def active(server: Access, tmp_path: Path):
    """An installation of its own with a replica, an Active permit, and the permit's RoleBinding."""
    with beside(server) as own, places(own, tmp_path) as place:
        replica = place.replica(*SERVING)
        place.settled(replica)
        namespace = permit_namespace(place, "1h")
        permit = eventually(lambda: request_permit(place, namespace).expect(201)).body
        eventually(lambda: list(phases(place, namespace).values()) == ["Active"])
        yield place, replica, permit, ref(f"{RBAC}/v1", "RoleBinding", permit["metadata"]["name"], namespace)


def administrator(place) -> Path:
    """The kubeconfig of a cluster administrator."""
    return place.server.access.kubeconfig(place.folder / "administrator")


def assert_ended(place, permit) -> None:
    """The permit is Expired, blocks nothing, and has an audit trail that verifies."""
    live = place.api.get(permit).expect(200).body
    status, metadata = live["status"], live["metadata"]
    assert (status["phase"], status["transitions"][-1]["message"]) == ("Expired", "Copyhold was uninstalled")
    assert not status.get("processedItems")
    assert not metadata.get("finalizers")
    words = ["permit", "verify", metadata["name"], "-n", metadata["namespace"], "--kubeconfig", str(administrator(place))]
    assert (result := CliRunner().invoke(main, words)).exit_code == 0, result.output


@pytest.mark.soak
def test_a_running_controller_revokes_the_access_before_it_is_stopped(active) -> None:
    place, replica, permit, binding = active
    with ThreadPoolExecutor() as pool:
        run = pool.submit(uninstalled, administrator(place), "--keep-parents", "--stop=copyhold", "--yes")
        eventually(lambda: place.api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).body["spec"]["replicas"] == 0)
        place.api.get(binding).expect(404)
        assert replica.terminate() == 0
        assert run.result()[0] == 0, run.result()
    assert "Copyhold was uninstalled" in replica.text()
    assert_ended(place, permit)


@pytest.mark.soak
def test_without_a_controller_the_command_revokes_the_access_permanently(active) -> None:
    place, replica, permit, binding = active
    assert replica.terminate() == 0
    place.api.merge_patch(binding, {"metadata": {"finalizers": ["example.com/hold"]}}).expect(200)
    code, said = uninstalled(administrator(place), "--keep-parents", "--yes")
    assert code == 0, said
    assert not place.api.get(binding).expect(200).body.get("subjects")
    assert_ended(place, permit)
    assert not place.api.list("batch/v1", "Job").expect(200).body["items"]
    place.api.merge_patch(binding, {"metadata": {"finalizers": None}}).expect(200)
    assert "Copyhold was uninstalled" in str(place.replica(*SERVING).told("permit"))
    place.api.get(binding).expect(404)


@pytest.mark.soak
@pytest.mark.parametrize("deleted", ["permit", "keys", "CRDs"])
def test_the_access_ends_after_parts_of_the_installation_were_deleted(active, deleted: str) -> None:
    """`--orphan` would otherwise leave the binding without the labels that identify it."""
    place, replica, permit, binding = active
    assert replica.terminate() == 0
    crds = [ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", kind.crd_name) for kind in kinds()]
    for each in {"permit": [permit], "keys": [ref("v1", "Secret", "copyhold-permit-keys", NAMESPACE)], "CRDs": crds}[deleted]:
        place.api.delete(each).expect(200)
    if deleted == "permit":
        place.api.merge_patch(permit, {"metadata": {"finalizers": None}}).expect(200)
    code, said = uninstalled(administrator(place), "--orphan", "--yes")
    assert (code, "is not signed" in said) == (0, deleted == "keys"), said
    place.api.get(binding).expect(404)
    for each in crds if deleted == "CRDs" else [permit]:
        eventually(lambda each=each: place.api.get(each).expect(404))


@pytest.mark.soak
def test_the_uninstall_stops_at_access_that_it_cannot_revoke(active) -> None:
    place, replica, permit, binding = active
    assert replica.terminate() == 0
    policy = AdmissionPolicy(
        "frozen", (ResourceRule((RBAC,), ("rolebindings",), ("DELETE",)),), (Validation("false", "no", "'no'"),)
    )
    made = [place.api.create(each).expect(201).body for each in policy.manifests()]
    probe = ref(f"{RBAC}/v1", "RoleBinding", "granter", permit["metadata"]["namespace"])
    eventually(lambda: place.api.delete(probe, dryRun="All").expect(403))
    code, said = uninstalled(administrator(place), "--keep-parents", "--yes")
    assert (code, "revoking RoleBinding" in said, "the uninstall has stopped" in said) == (1, True, True), said
    assert place.api.get(permit).body["metadata"]["finalizers"]
    place.api.delete(made[1]).expect(200)
    eventually(lambda: place.api.delete(probe, dryRun="All").expect(200))
    assert uninstalled(administrator(place), "--keep-parents", "--yes")[0] == 0
    place.api.get(binding).expect(404)


@pytest.mark.soak
def test_the_binding_of_a_deleted_permit_is_revoked_or_the_uninstall_fails(active) -> None:
    """The user may first not revoke the other permit, and then not list RoleBindings."""
    place, replica, _, stuck = active
    namespaces = [permit_namespace(place, "1h") for _ in range(2)]
    permits = [eventually(lambda name=name: request_permit(place, name).expect(201)).body for name in namespaces]
    eventually(lambda: all(list(phases(place, name).values()) == ["Active"] for name in namespaces))
    assert replica.terminate() == 0
    for permit in permits:
        place.api.delete(permit).expect(200)
        place.api.merge_patch(permit, {"metadata": {"finalizers": None}}).expect(200)

    reader = limited(place, "reader", [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "impersonate"]}])
    bind(place.api, role_binding("reader", namespaces[0], "cluster-admin", f"system:serviceaccount:{NAMESPACE}:reader"))
    code, said = uninstalled(reader, "--keep-parents", "--yes")
    assert (code, said.count("revoking RoleBinding"), granted(place, namespaces[0])) == (1, 2, []), said

    others = {"", *(each["name"] for each in place.api.request("GET", "/apis").body["groups"])} - {RBAC}
    rules = [
        {"apiGroups": sorted(others), "resources": ["*"], "verbs": ["*"]},
        {"apiGroups": [RBAC], "resources": ["*"], "verbs": ["get", "patch", "delete"]},
    ]
    code, said = uninstalled(limited(place, "writer", rules), "--keep-parents", "--yes")
    assert (code, "listing rolebindings" in said, "the uninstall has stopped" in said) == (1, True, True), said
    place.api.get(stuck).expect(404)

    code, said = uninstalled(administrator(place), "--keep-parents", "--yes")
    assert (code, granted(place, namespaces[1])) == (0, []), said


def limited(place, name: str, rules: list[dict]) -> Path:
    """The kubeconfig of a new ServiceAccount with these permissions in the whole cluster."""
    place.api.create(ref("v1", "ServiceAccount", name, NAMESPACE)).expect(201)
    place.api.create(ref(f"{RBAC}/v1", "ClusterRole", name) | {"rules": rules}).expect(201)
    binding = role_binding(name, NAMESPACE, name, f"system:serviceaccount:{NAMESPACE}:{name}")
    bind(place.api, binding | ref(f"{RBAC}/v1", "ClusterRoleBinding", name))
    access = place.server.access
    return access.kubeconfig(place.folder / name, token=access.account_token(NAMESPACE, name))


@pytest.mark.soak
def test_a_running_controller_revokes_and_prunes_when_the_crds_are_deleted(active) -> None:
    """The inventory of the parent is in TargetRecords, whose CRD terminates too. A CRD without objects is deleted first."""
    place, _, _, binding = active
    tenant = place.tenant()
    for _ in range(3):
        place.namespace(tenant)
    parent = place.parent(tenant, group(*(config_map(f"settings-{number}") for number in range(70))))
    eventually(lambda: len(place.targets(parent)) == 210)
    place.ready(parent)
    unused = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", "tenantresources.copyhold.dev")
    eventually(lambda: place.api.delete(unused).expect(404))
    for kind in kinds():
        place.api.delete(ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", kind.crd_name)).expect(200, 404)
    eventually(lambda: place.api.get(binding).expect(404))
    eventually(lambda: not place.targets(parent))
    eventually(lambda: place.api.get(parent).expect(404))
