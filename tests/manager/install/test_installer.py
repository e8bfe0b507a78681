"""The installer creates CRDs and policies on an embedded cluster, and deletes only those that it created."""

from collections.abc import AsyncIterator

import pytest

from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE, kinds
from copyhold.apis.meta import Ref
from copyhold.apis.problems import Forbidden, Gone, Invalid
from copyhold.manager.app.connect import endpoint
from copyhold.manager.client.installer import Installed, install, remove
from copyhold.manager.embedded.cluster import Embedded
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.dynamic import DynamicClient
from copyhold.manager.kube.resources import CRDS
from copyhold.manager.transport.client import Client

TENANT = {"apiVersion": "copyhold.dev/v1alpha1", "kind": "Tenant", "metadata": {"name": "solar"}}
PLACE = Ref("", "v1", "ConfigMap", "default", "x")


@pytest.fixture
async def cluster() -> AsyncIterator[ApiCluster]:
    """A client for a new embedded cluster."""
    async with Embedded() as running:
        client = Client(endpoint(running.url, running.ca, running.token))
        yield ApiCluster(client)
        await client.close(1.0)


@pytest.mark.soak
async def test_installer_deletes_only_what_it_created(cluster: ApiCluster) -> None:
    first = await install(cluster, namespace="copyhold-system")
    assert first == Installed(tuple(kind.crd_name for kind in kinds()), True)
    second = await install(cluster, namespace="copyhold-system")
    assert second == Installed()
    await DynamicClient(cluster).apply(TENANT)
    await remove(cluster, second)
    assert await DynamicClient(cluster).read(Ref.of(TENANT)) is not None
    await remove(cluster, first)
    assert (await cluster.list(CRDS)).items == []


@pytest.mark.soak
async def test_other_api_groups_are_installed_on_request(cluster: ApiCluster) -> None:
    await install(cluster, namespace="copyhold-system")
    assert await cluster.get(CRDS, "", "templates.templates.v2.stakater.com") is None
    second = await install(cluster, namespace="copyhold-system", families=frozenset({Family.V2}))
    assert second.definitions == tuple(kind.crd_name for kind in kinds(frozenset({Family.V2})))
    template = {"gotemplate": "{}"}
    manifest = {"apiVersion": "templates.v2.stakater.com/v2alpha1", "kind": "Template", "spec": template}
    await DynamicClient(cluster).apply(manifest | {"metadata": {"name": "x", "namespace": "default"}})
    await remove(cluster, second)
    left = {item["metadata"]["name"] for item in (await cluster.list(CRDS)).items}
    assert left == {kind.crd_name for kind in kinds(NATIVE)}


@pytest.mark.soak
async def test_older_crd_is_updated_only_on_request(cluster: ApiCluster) -> None:
    await install(cluster, namespace="copyhold-system")
    edit = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
    names = {"names": {"plural": "tenants", "kind": "Tenant", "singular": "tenant", "shortNames": ["older"]}}
    name = "tenants.copyhold.dev"
    await DynamicClient(cluster).edit(edit | {"metadata": {"name": name}, "spec": names})
    for update, expected in ((False, ["older"]), (True, None)):
        await install(cluster, namespace="copyhold-system", update=update)
        live = await cluster.get(CRDS, "", name)
        assert live is not None
        found = live["spec"]["names"].get("shortNames")
        assert (found == ["older"]) is (expected is not None)


@pytest.mark.soak
async def test_client_impersonates_a_user_with_groups(cluster: ApiCluster) -> None:
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x", "namespace": "default"}, "data": {"a": "1"}}
    editor = DynamicClient(cluster)
    with pytest.raises(Forbidden, match="alice"):
        await editor.of("alice").apply(manifest)
    stored = await editor.of("alice", ["system:masters"]).apply(manifest, manager="hers")
    assert [entry["manager"] for entry in stored["metadata"]["managedFields"]] == ["hers"]
    assert (await editor.edit(manifest | {"data": {"a": "2"}}))["data"] == {"a": "2"}
    await editor.delete(PLACE)
    assert await editor.read(PLACE) is None
    with pytest.raises(Gone):
        await editor.delete(PLACE)
    with pytest.raises(Invalid, match=r"metadata\.namespace is missing"):
        await editor.read(Ref("", "v1", "ConfigMap", "", "x"))


@pytest.mark.soak
async def test_permits_can_be_selected_by_their_fields(cluster: ApiCluster) -> None:
    await install(cluster, namespace="copyhold-system")
    permits = await cluster.resource("copyhold.dev/v1alpha1", "ResourcePermit")
    fields = "status.phase=Requested,spec.requester.name=alice,spec.template.name=debug"
    assert not (await cluster.list(permits, fields=fields)).items
