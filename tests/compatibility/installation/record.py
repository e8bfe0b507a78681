"""Records `installation.tar.xz`, with the default settings of the controller.

Release 0.7.0 had two sets of chart values. Its archive of this name has the production values, and `unguarded.tar.xz` the others.

| Parent | State |
| --- | --- |
| `kept` | It manages a claim and a generated Secret. |
| `deleted` | It is deleted, and the deletion of its data is not confirmed. |
| `copy-db` | A new password has restarted the workload of the canary, which is not ready yet. |
"""

from pathlib import Path

from tests.compatibility.confirmations.recorded import GRANTED, OFFER, as_file, parent
from tests.compatibility.controller import controller, load
from tests.compatibility.folder import run_permit
from tests.compatibility.record_data import permit, reaches, record
from tests.compatibility.recordings import HERE, ROOT
from tests.compatibility.roles.record import run
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.rotation import install_restarter, user_of
from tests.support.stage import VERSION

ENDLESS = "endless"
"""The permit that grants `view` to olga, and has no end."""

CANARY, REST = "team-a", "team-b"
ROTATION = ref(VERSION, "GlobalTenantResource", "copy-db")
SOURCE = ref("v1", "Secret", "db", "platform")


def confirming(name: str, value: bool) -> Manifest:
    """A parent whose data groups have this `confirmDeletion`."""
    manifest = parent(name)
    plain, *with_data = manifest["spec"]["resources"]
    groups = [group | {"policy": group.get("policy", {}) | {"confirmDeletion": value}} for group in with_data]
    return manifest | {"spec": manifest["spec"] | {"resources": [plain, *groups]}}


def workload(namespace: str) -> Manifest:
    """The Deployment that uses the copied password."""
    return user_of("db", namespace=namespace)


def _data(api: Api, kubeconfig: Path) -> None:
    run(kubeconfig, "apply", *as_file(confirming("kept", False), kubeconfig))
    run(kubeconfig, "apply", *as_file(confirming("deleted", True), kubeconfig))
    api.delete(parent("deleted")).expect(200, 202)
    eventually(lambda: api.get(parent("deleted")).expect(404))


def _permits(api: Api, kubeconfig: Path) -> None:
    run(kubeconfig, *OFFER)
    run(kubeconfig, "apply", "-f", str(HERE / "installation/endless.yaml"))
    for template, name, user, reviewer in (("edit", GRANTED, "dana", "frank"), (ENDLESS, ENDLESS, "alice", "bob")):
        run_permit(kubeconfig, "request", template, "--name", name, "--reason", "compatibility test", user=user)
        reaches(api, permit(name), "Requested")
        run_permit(kubeconfig, "approve", name, "--yes", "--wait", user=reviewer)


def _rotation(api: Api, kubeconfig: Path) -> None:
    install_restarter(api)
    api.create(SOURCE | {"stringData": {"password": "first"}}).expect(201)
    for namespace in (CANARY, REST):
        api.create(ref("v1", "Namespace", namespace)).expect(201)
        api.create(workload(namespace)).expect(201)
    run(kubeconfig, "copy", "secret/db", "-n", "platform", "--name=copy-db", "--to=team-*", "--restart", f"--canary={CANARY}")
    api.merge_patch(SOURCE, {"stringData": {"password": "second"}}).expect(200)
    eventually(lambda: "is not ready after its restart" in str(api.get(ROTATION).expect(200).body["status"]))


def _fill(api: Api, kubeconfig: Path) -> None:
    api.create(ref("v1", "Namespace", "copyhold-system")).expect(201)
    load(api, *(ROOT / f"deploy/{name}.yaml" for name in ("accounts-namespace", "manager/roles-users", "manager/role-settings")))
    with controller(api, kubeconfig, more=["--log-level=info"]):
        load(api, HERE / "manifests/cluster/platform.yaml")
        _data(api, kubeconfig)
        _permits(api, kubeconfig)
        _rotation(api, kubeconfig)


def record_installation(archive: Path) -> None:
    """Write the archive with the code of this checkout."""
    record(archive, _fill, "copyhold.manager.embedded")
