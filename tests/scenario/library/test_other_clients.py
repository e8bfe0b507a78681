"""Owners and targets that the official client has built or read."""

from collections.abc import Iterator
from typing import Any

import pytest

import copyhold
from tests.support.library import OPEN, Shop


@pytest.fixture
def official(shop: Shop) -> Iterator[Any]:
    """An ApiClient for the test cluster."""
    from kubernetes import config

    with config.new_client_from_config(str(shop.kubeconfig)) as made:
        yield made


@pytest.mark.essential
def test_models_without_a_kind_are_applied_once_and_pruned(shop: Shop) -> None:
    from kubernetes import client

    stored = shop.owner()
    owner = stored | {"metadata": client.V1ObjectMeta(name="orders", namespace=shop.home, uid=stored["metadata"]["uid"])}
    metadata, labels = client.V1ObjectMeta(name="web"), {"app": "web"}
    pod = client.V1PodSpec(
        containers=[client.V1Container(name="web", image="web")], volumes=[client.V1Volume(name="tmp", empty_dir={})]
    )
    template = client.V1PodTemplateSpec(metadata=client.V1ObjectMeta(labels=labels), spec=pod)
    spec = client.V1DeploymentSpec(replicas=0, selector=client.V1LabelSelector(match_labels=labels), template=template)
    targets = [client.V1ConfigMap(metadata=metadata, data={"port": "5432"}), client.V1Deployment(metadata=metadata, spec=spec)]

    result = shop.settled(owner, copyhold.Group("web", targets, OPEN))
    assert result.ready, result.message
    assert {(item.api_version, item.kind) for item in result.items} == {("v1", "ConfigMap"), ("apps/v1", "Deployment")}
    assert shop.find("web")["data"] == {"port": "5432"}
    assert [change.action for change in shop.settled(owner).changes] == ["Remove", "Remove"]
    with pytest.raises(copyhold.InvalidOwner):  # the group of this built-in kind has a dot
        shop.reconcile(client.V1Ingress(metadata=client.V1ObjectMeta(name="web", namespace=shop.home)))


@pytest.mark.e2e
@pytest.mark.essential
def test_an_item_of_a_list_call_is_applied_without_the_fields_of_the_server(shop: Shop, official: Any) -> None:
    from kubernetes import client

    core, owner = client.CoreV1Api(official), shop.owner()
    spec = client.V1ServiceSpec(cluster_ip="None", ports=[client.V1ServicePort(port=80)])
    core.create_namespaced_service(shop.home, client.V1Service(metadata=client.V1ObjectMeta(name="web"), spec=spec))
    [web], [renamed] = (core.list_namespaced_service(shop.home).items for _ in range(2))
    renamed.metadata.name = "copy"
    merge = copyhold.Policy(creation="Merge", protect=False)

    result = shop.settled(owner, copyhold.Group("web", [web, renamed], merge))
    assert {change.name: change.action for change in result.changes} == {"web": "Adopt", "copy": "Create"}
    assert shop.find("copy", "Service")["spec"]["clusterIPs"] == ["None"]

    again = core.list_namespaced_service(shop.home).items  # now with Copyhold's labels and annotations
    result = shop.settled(owner, copyhold.Group("web", again, merge))
    assert (result.ready, result.changes) == (True, [])
