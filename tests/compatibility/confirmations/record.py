"""Records `confirmations.tar.xz` with `--confirm-data-deletion`: parents that wait to delete data, an offer and an exception.

| Parent | State |
| --- | --- |
| `edited` | An edit has removed its data. |
| `deleted` | `copyhold apply` has written it and its roles. Only the parent is deleted. |
| `removed` | It is deleted together with the output of `copyhold rbac`, as by `kubectl delete -f`. |
"""

from pathlib import Path

import yaml
from click.testing import CliRunner

from manager.cli.commands import main
from tests.compatibility.controller import load
from tests.compatibility.folder import run_permit
from tests.compatibility.record_data import NAMESPACE, is_ready, permit, reaches, record
from tests.compatibility.recordings import HERE, ROOT
from tests.compatibility.roles.record import EXCEPTION, QUOTA, run
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.stage import VERSION

PARENTS = ("edited", "deleted", "removed")

OFFER = ("permit", "offer", "edit", "-n", NAMESPACE, "--to", "user:dana,user:erik", "--approvers", "user:frank")
"""These users have no other permissions. A permit lasts one hour."""

GRANTED, REQUESTED = "granted", "requested"
"""The permits of the offer: dana's is Active, and erik's waits for its review."""


def data(parent: str) -> list[Manifest]:
    """The targets of a parent whose deletion waits: a claim, and a Secret with a `condition`."""
    return [ref("v1", kind, parent, NAMESPACE) for kind in ("PersistentVolumeClaim", "Secret")]


def settings(parent: str) -> Manifest:
    """The target of a parent that is not data."""
    return ref("v1", "ConfigMap", parent, NAMESPACE)


def parent(name: str, *, with_data: bool = True) -> Manifest:
    """The manifest of a parent."""
    claim, secret, config_map = (each | {"metadata": {"name": name}} for each in (*data(name), settings(name)))
    selected = {"namespaceNames": {"include": [NAMESPACE]}}
    volume = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    groups = [selected | {"targets": [config_map | {"data": {"region": "eu"}}]}]
    if with_data:
        once = {"policy": {"condition": "object == null"}, "targets": [secret | {"stringData": {"note": "not a credential"}}]}
        groups += [selected | {"targets": [claim | {"spec": volume}]}, selected | once]
    spec = {"scope": "AllNamespaces", "serviceAccount": {"name": name}, "resources": groups}
    return ref(VERSION, "GlobalTenantResource", name) | {"spec": spec}


def as_file(manifest: Manifest, kubeconfig: Path) -> tuple[str, str]:
    """Write a manifest beside the kubeconfig, and return the option that reads it."""
    path = kubeconfig.with_name("parent.yaml")
    path.write_text(yaml.safe_dump(manifest))
    return "-f", str(path)


def waiting(manifest: Manifest) -> set[str]:
    """The kinds of a parent's targets whose deletion waits for a confirmation."""
    items = manifest["status"].get("processedItems", ())
    return {each["kind"] for each in items if each["status"].get("reason") == "ConfirmationPending"}


def _fill_parents(api: Api, kubeconfig: Path) -> None:
    for name in ("edited", "deleted"):
        run(kubeconfig, "apply", *as_file(parent(name), kubeconfig))
    printed = CliRunner().invoke(main, ["rbac", *as_file(parent("removed"), kubeconfig), "--kubeconfig", str(kubeconfig)])
    assert printed.exit_code == 0, printed.output
    in_git = [*filter(None, yaml.safe_load_all(printed.stdout)), parent("removed")]
    for manifest in in_git:
        api.apply(manifest, manager="kubectl").expect(201)
    eventually(lambda: is_ready(api, parent("removed")) and all(api.get(each).expect(200) for each in data("removed")))

    api.merge_patch(parent("edited"), {"spec": parent("edited", with_data=False)["spec"]}).expect(200)
    for manifest in (parent("deleted"), *in_git):
        api.delete(manifest).expect(200, 202, 404)
    for name in PARENTS:
        eventually(lambda name=name: len(waiting(api.get(parent(name)).expect(200).body)) == len(data(name)), timeout=60)
    for name in ("deleted", "removed"):
        eventually(lambda name=name: api.get(settings(name)).expect(404))


def _fill(api: Api, kubeconfig: Path) -> None:
    eventually(lambda: api.list("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration").body["items"], timeout=60)
    load(
        api,
        ROOT / "deploy/manager/roles-users.yaml",
        HERE / "manifests/cluster/platform.yaml",
        HERE / "confirmations/cluster.yaml",
    )
    _fill_parents(api, kubeconfig)
    run(kubeconfig, *OFFER)
    run(kubeconfig, "apply", "-f", str(HERE / "roles/more-pods.yaml"))
    for template, name, user in (("edit", GRANTED, "dana"), ("edit", REQUESTED, "erik"), ("more-pods", EXCEPTION, "alice")):
        run_permit(kubeconfig, "request", template, "--name", name, "--reason", "compatibility test", user=user)
        reaches(api, permit(name), "Requested")
    run_permit(kubeconfig, "approve", GRANTED, "--yes", "--wait", user="frank")
    run_permit(kubeconfig, "approve", EXCEPTION, "--yes", "--wait")
    eventually(lambda: api.get(QUOTA).expect(200).body["spec"]["hard"] == {"pods": "50"})


def record_confirmations(archive: Path) -> None:
    """Write the archive with the code of this checkout."""
    record(archive, _fill, "manager.cli", "up", "--confirm-data-deletion")
