"""An object in the files is read as its tool would apply it."""

import json
import subprocess

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.cli.shared.connection import connect
from copyhold.manager.dryrun.folder import Folder, Found
from copyhold.manager.dryrun.overlay import Overlay, apply_file
from copyhold.manager.kube.resources import NAMESPACES, SECRETS
from copyhold.policy.ssa.payload import LAST_APPLIED
from tests.helm.assets import find as find_3
from tests.support.api import eventually, ref
from tests.support.kubectl import SECONDS, Kubectl
from tests.support.required_programs import found
from tests.support.stage import VERSION, config_map, group
from tests.support.tether import tethered


def folder(*manifests):
    return Folder(Found(manifest, "a.yaml line 1") for manifest in manifests)


def space(*labels, **metadata):
    return ref("v1", "Namespace", "shop") | {"metadata": {"name": "shop", "labels": dict.fromkeys(labels, "1"), **metadata}}


def entry(manager, operation, *labels, annotations=()):
    fields = {"f:labels": {f"f:{key}": {} for key in labels}, "f:annotations": {f"f:{key}": {} for key in annotations}}
    return {"manager": manager, "operation": operation, "fieldsV1": {"f:metadata": fields}}


@pytest.mark.parametrize(
    ("manager", "operation", "added", "removed"),
    [
        ("kubectl", "Apply", "app.kubernetes.io/managed-by", {"old", "app.kubernetes.io/managed-by"}),
        ("kustomize-controller", "Apply", "kustomize.toolkit.fluxcd.io/name", {"old", "manual"}),
        ("argocd-controller", "Apply", "app.kubernetes.io/instance", {"old"}),
        ("argocd-controller", "Update", "app.kubernetes.io/instance", {"old"}),
        ("helm", "Update", "app.kubernetes.io/managed-by", {"old"}),
        ("helm-controller", "Apply", "helm.toolkit.fluxcd.io/namespace", {"old"}),
        ("pipeline", "Apply", "kept", {"old"}),
        ("kubectl-create", "Update", "kept", set()),
    ],
)
def test_tool_removes_its_own_labels_except_those_that_it_adds(manager, operation, added, removed):
    own = ("kept", "old", added)
    last = {LAST_APPLIED: json.dumps(space(*own))} if (manager, operation) == ("argocd-controller", "Update") else {}
    others = [entry("kubectl-label", "Update", "manual"), entry("operator", "Apply", "theirs")]
    live = space(
        *own, "manual", "theirs", annotations=last, managedFields=[entry(manager, operation, *own, annotations=last), *others]
    )
    assert live["metadata"]["labels"].keys() - apply_file(live, space("kept"))["metadata"]["labels"].keys() == removed


async def test_namespace_that_the_files_only_refer_to_keeps_its_labels():
    below = folder(space("old", managedFields=[entry("kubectl", "Apply", "old")]))
    reader = Overlay(below, folder(config_map("settings", {}, "shop")))
    assert await reader.list(NAMESPACES) == await below.list(NAMESPACES)


async def test_encrypted_secret_does_not_replace_the_live_one():
    secret = ref("v1", "Secret", "token", "shop")
    below = folder(secret | {"stringData": {"a": "1"}})
    reader = Overlay(below, folder(secret | {"data": {"a": "ENC[AES256_GCM]"}, "sops": {"version": "3"}}))
    assert await reader.list(SECRETS) == await below.list(SECRETS)


async def test_error_in_a_secret_names_the_file_and_no_value():
    reader = Overlay(folder(), folder(ref("v1", "Secret", "token", "shop") | {"data": {"a": "hunter2!"}}))
    with pytest.raises(Invalid, match=r"a\.yaml line 1: .*token: .*base64") as caught:
        await reader.list(SECRETS)
    assert "hunter2" not in str(caught.value)


async def predicted(kubeconfig, manifest):
    async with connect(kubeconfig, None) as cluster:
        resource = await cluster.resource(manifest["apiVersion"], manifest["kind"])
        metadata = manifest["metadata"]
        return await Overlay(cluster, folder(manifest)).get(resource, metadata.get("namespace", ""), metadata["name"])


def comparable(live):
    metadata = {name: live["metadata"].get(name) or {} for name in ("uid", "generation", "labels", "annotations")}
    metadata["annotations"] = metadata["annotations"] | {LAST_APPLIED: ""}
    return live | {"metadata": metadata}


def labelled(**labels):
    return {"metadata": {"labels": labels}}


def ports(*numbers):
    return {"spec": {"ports": [{"name": f"p{number}", "port": number} for number in numbers]}}


def parent(data, **spec):
    return {"spec": {"resources": [group(config_map("settings", data))], **spec}}


def selecting(**labels):
    return parent({}, tenantSelector={"matchLabels": labels})


EDITS = {  # the kind, the first file, another client's patch, and the second file
    "a label": ("Namespace", labelled(a="1", b="1"), labelled(c="1"), labelled(a="2")),
    "all labels": ("Namespace", labelled(a="1"), labelled(c="1"), {}),
    "an overwritten label": ("ConfigMap", labelled(a="1", b="1"), labelled(b="2"), labelled(a="1")),
    "an annotation": ("ConfigMap", {"metadata": {"annotations": {"a": "1"}}}, {"metadata": {"annotations": {"b": "1"}}}, {}),
    "data": ("ConfigMap", {"data": {"a": "1", "b": "1"}}, {"data": {"c": "1"}}, {"data": {"a": "2"}}),
    "stringData": ("Secret", {"stringData": {"a": "1", "b": "1"}}, {}, {"stringData": {"a": "2"}}),
    "list entries": ("Service", ports(80, 81), ports(80, 81, 82), ports(80)),
    "a selector": ("GlobalTenantResource", selecting(a="1", b="1"), {}, selecting(a="1")),
    "only defaults": ("TenantResource", parent({"a": "1"}), {"spec": {"cordoned": True}}, parent({"a": "1"})),
    "a cordon": ("TenantResource", parent({"a": "1", "b": "1"}, cordoned=True), {}, parent({"a": "1"})),
}


async def compare(stage, kubeconfig, edit, apply):
    kind, first, patch, second = EDITS[edit]
    named = ref(
        VERSION if kind.endswith("TenantResource") else "v1",
        kind,
        stage.name("file"),
        None if kind in ("Namespace", "GlobalTenantResource") else stage.home,
    )
    first, second = (named | each | {"metadata": named["metadata"] | each.get("metadata", {})} for each in (first, second))
    stage.made.append(named)

    apply(first)
    stage.api.merge_patch(named, patch).expect(200)
    prediction = await predicted(kubeconfig, second)
    apply(second)
    assert comparable(prediction) == comparable(stage.read(named))


@pytest.mark.e2e
@pytest.mark.soak(but="a label-apply")
@pytest.mark.parametrize("command", ["apply", "apply --server-side"])
@pytest.mark.parametrize("edit", EDITS)
async def test_prediction_equals_the_result_of_kubectl(stage, kubeconfig, kubectl, tmp_path, edit, command):
    def apply(manifest):
        (tmp_path / "file.json").write_text(json.dumps(manifest))
        output = Kubectl(kubectl, kubeconfig, tmp_path).run(f"{command} -f file.json")
        assert output.code == 0, output

    await compare(stage, kubeconfig, edit, apply)


@pytest.mark.soak
@pytest.mark.parametrize("edit", sorted(EDITS.keys() - {"an overwritten label", "stringData"}))
async def test_prediction_equals_the_result_of_helm(stage, kubeconfig, pytestconfig, tmp_path, edit):
    """The other two edits depend on the previous manifest, which is only in the Secret of the release."""
    chart = tmp_path / "chart"
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text("{apiVersion: v2, name: file, version: 1.0.0}")
    command = tethered(str(found(pytestconfig, find_3)), "upgrade", "--install", "file", str(chart), "-n", stage.home)

    def apply(manifest):
        (chart / "templates/file.yaml").write_text(json.dumps(manifest))
        subprocess.run(command, env={"KUBECONFIG": kubeconfig, "HOME": str(tmp_path)}, check=True, timeout=SECONDS)

    await compare(stage, kubeconfig, edit, apply)


@pytest.mark.e2e
async def test_defaults_of_an_installed_crd_are_no_edit(stage, kubeconfig):
    api_group = f"{stage.mark}.example.com"
    member = {"type": "object", "properties": {"role": {"type": "string", "default": "view"}}}
    schema = {"type": "object", "properties": {"members": {"type": "array", "items": member}}}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    spec = {"group": api_group, "scope": "Namespaced", "names": {"kind": "Team", "plural": "teams"}, "versions": [version]}
    stage.established(
        stage.create(ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"teams.{api_group}") | {"spec": spec})
    )
    eventually(lambda: stage.api.request("GET", f"/openapi/v3/apis/{api_group}/v1").expect(200))
    team = ref(f"{api_group}/v1", "Team", "shop", stage.home) | {"members": [{}]}
    live = eventually(lambda: stage.api.apply(team, manager="kubectl").expect(201)).body
    assert await predicted(kubeconfig, team) == live
    with pytest.raises(Invalid, match=r"metadata\.namespace is missing"):
        await predicted(kubeconfig, team | {"metadata": {"name": "shop"}})
