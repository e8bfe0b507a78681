"""The Event about targets that were left behind contains commands that can be pasted."""

import pytest

from copyhold.apis.meta import ACCOUNT_PREFIX, MANAGED, ORIGIN_PREFIX, PARENT_PREFIX, Key
from copyhold.policy.prune.cleanup import NOTE_BYTES, Cleanup, cleanup_of, describe, release_command


@pytest.mark.parametrize(
    ("key", "arguments"),
    [
        (Key("", "ConfigMap", "solar", "x"), "ConfigMap x --namespace solar"),
        (Key("rbac.authorization.k8s.io", "ClusterRole", "", "a b;c"), "ClusterRole.rbac.authorization.k8s.io 'a b;c'"),
    ],
)
def test_a_command_names_the_group_and_is_quoted_for_the_shell(key: Key, arguments: str) -> None:
    """The names of roles may contain almost any character."""
    assert release_command(key) == f"copyhold release {arguments}"


@pytest.mark.parametrize(("names", "deletable"), [(["a", "b"], True), (["a", "b"], False), (["x" * NOTE_BYTES], False)])
def test_one_command_covers_all_targets(names: list[str], deletable: bool) -> None:
    note = describe(
        "ServiceAccount a/b does not exist", [Key("", "ConfigMap", "solar", name) for name in names], "p", deletable=deletable
    )
    assert note.endswith("run: copyhold release --parent p")
    assert ("--delete" in note) == deletable


def target(
    mark="created", origin="", title="GlobalTenantResource//app", name="x", applied="2026-01-02T00:00:00Z", annotations=()
):
    """A ConfigMap of the parent `p`. Without `applied`, it has no managedFields."""
    fields = {"f:metadata": {"f:labels": {f"f:{PARENT_PREFIX}p": {}}}}
    entry = {"manager": "copyhold.dev/globaltenantresource/p", "operation": "Apply", "fieldsV1": fields, "time": applied}
    stated = {f"{ORIGIN_PREFIX}p": f"ConfigMap./solar/{name} {origin or mark} Object {title}", f"{ACCOUNT_PREFIX}p": "user"}
    metadata = {
        "name": name,
        "namespace": "solar",
        "uid": "u",
        "resourceVersion": "1",
        "creationTimestamp": "2026-01-02T00:00:00Z",
    }
    metadata |= {"labels": {MANAGED: "true", f"{PARENT_PREFIX}p": mark}, "annotations": stated | dict(annotations)}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata | {"managedFields": [entry] if applied else []}}


@pytest.mark.parametrize(
    ("manifest", "living", "with_all", "with_delete"),
    [
        pytest.param(target(), (), Cleanup.UNLOCK, Cleanup.DELETE, id="created"),
        pytest.param(target("adopted"), (), Cleanup.UNLOCK, Cleanup.UNLOCK, id="adopted"),
        pytest.param(target(origin="adopted"), (), Cleanup.UNLOCK, Cleanup.UNLOCK, id="forged label"),
        pytest.param(target(), ("q",), Cleanup.UNLOCK, Cleanup.UNLOCK, id="shared"),
        pytest.param(target(name="kube-root-ca.crt"), (), Cleanup.UNLOCK, Cleanup.UNLOCK, id="needed by the cluster"),
        pytest.param(target(annotations={"helm.sh/resource-policy": "keep"}), (), Cleanup.UNLOCK, Cleanup.UNLOCK, id="kept"),
        pytest.param(target(applied="2026-01-01T00:00:00Z"), (), Cleanup.RESTORED, Cleanup.DELETE, id="restored"),
        pytest.param(target(applied=""), (), Cleanup.RESTORED, Cleanup.UNLOCK, id="restored without managedFields"),
        pytest.param(target(title="ResourcePermit/solar/p"), (), Cleanup.PERMIT, Cleanup.PERMIT, id="temporary access"),
    ],
)
def test_only_targets_that_the_parent_provably_created_are_deleted(manifest, living, with_all, with_delete) -> None:
    assert cleanup_of(manifest, ["p"], living, "", delete=False) is with_all
    assert cleanup_of(manifest, ["p"], living, "p", delete=True) is with_delete


@pytest.mark.parametrize("applied", ["", "2026-01-01T00:00:00Z"])
@pytest.mark.parametrize("labels", [{"velero.io/restore-name": "nightly"}, {}])
def test_the_restored_target_of_an_instance_keeps_its_label(applied: str, labels: dict) -> None:
    """Without the label, the restored instance would generate its password again."""
    manifest = target(applied=applied)
    manifest["metadata"]["annotations"] = {}
    manifest["metadata"]["labels"] |= labels
    assert cleanup_of(manifest, ["p"], (), "", delete=False) is Cleanup.RESTORED


@pytest.mark.parametrize(("labels", "cleanup"), [({"velero.io/restore-name": "nightly"}, Cleanup.RESTORED), ({}, Cleanup.UNLOCK)])
def test_an_origin_in_another_namespace_is_a_copy_unless_velero_has_restored_it(labels, cleanup) -> None:
    manifest = target(applied="")
    manifest["metadata"]["namespace"] = "wind"
    manifest["metadata"]["labels"] |= labels
    assert cleanup_of(manifest, ["p"], (), "", delete=False) is cleanup


@pytest.mark.parametrize(
    ("parent", "kind", "cleanup"),
    [
        ("globaltenantresource", "Service", Cleanup.DELETE),
        ("globaltenantresource", "PersistentVolumeClaim", Cleanup.DATA),
        ("example.com/database", "PersistentVolumeClaim", Cleanup.DATA),
        ("templateinstance", "PersistentVolumeClaim", Cleanup.DELETE),
        ("templateinstance", "Namespace", Cleanup.DATA),
    ],
)
def test_data_is_deleted_only_if_no_policy_could_have_kept_it(parent, kind, cleanup) -> None:
    manifest = target() | {"kind": kind}
    manifest["metadata"]["managedFields"][0]["manager"] = f"copyhold.dev/{parent}/p"
    assert cleanup_of(manifest, ["p"], (), "p", delete=True) is cleanup


@pytest.mark.parametrize("kind", ["ConfigMap", "Secret"])
@pytest.mark.parametrize(
    ("fields", "cleanup"),
    [({"f:data": {"f:token": {}}}, Cleanup.DATA), ({"f:metadata": {"f:labels": {"f:team": {}}}}, Cleanup.DELETE)],
)
def test_values_that_another_client_has_added_are_not_deleted(kind, fields, cleanup) -> None:
    """The object does not show a change to Orphan that was never applied, and no manifest has these values."""
    manifest = target() | {"kind": kind}
    manifest["metadata"]["managedFields"].append({"manager": "app", "operation": "Update", "fieldsV1": fields})
    assert cleanup_of(manifest, ["p"], (), "p", delete=True) is cleanup
