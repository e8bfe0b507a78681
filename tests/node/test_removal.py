"""After any kind of removal of Copyhold and a restart of the API server, other objects can still be written."""

from collections.abc import Callable

import pytest

from tests.node.cluster import NAMESPACE, Cluster
from tests.node.workload import BINDING, HOME, PARENTS, RBAC, TARGETS, VERSION, exists, phase, populate
from tests.support.api import eventually, ref
from tests.support.helm import CHART

pytestmark = pytest.mark.soak

DEPLOY = CHART.parent


def install(cluster: Cluster, *values: str) -> None:
    """Install the chart, and create the workload."""
    cluster.install(*values)
    populate(cluster.api)


def wait_for_no_pods(cluster: Cluster) -> None:
    """Wait for the Pods to be deleted, because a stopping controller can still write."""
    eventually(lambda: not cluster.api.list("v1", "Pod").expect(200).body["items"])


def delete_crds(cluster: Cluster) -> None:
    """Delete the CRDs, and wait until they are deleted. A failure shows the conditions of the remaining CRDs."""
    # The API server can stall for minutes if it deletes the CRD of a kind whose storage no request has initialized.
    for path in DEPLOY.glob("crds/*.yaml"):
        eventually(lambda path=path: cluster.api.request("GET", f"/apis/{VERSION}/{path.stem.partition('_')[2]}").expect(200))
    cluster.kubectl(f"delete -f {DEPLOY}/crds --wait=false")

    def deleted() -> bool:
        crds = cluster.api.list("apiextensions.k8s.io/v1", "CustomResourceDefinition").expect(200).body["items"]
        left = "; ".join(f"{crd['metadata']['name']}: {crd['status']['conditions']}" for crd in crds)
        assert not left, left
        return True

    eventually(deleted)


def helm_keep(cluster: Cluster) -> None:
    """By default, `helm uninstall` ends the permit, and keeps parents and targets. The targets also outlive the CRDs."""
    install(cluster)
    cluster.helm("uninstall")
    assert not exists(cluster.api, BINDING)
    wait_for_no_pods(cluster)
    assert all(exists(cluster.api, each) for each in (*PARENTS, *TARGETS))
    delete_crds(cluster)
    assert all(exists(cluster.api, each) for each in TARGETS)


def helm_permits_keep(cluster: Cluster) -> None:
    """A chart value keeps the permit."""
    install(cluster, "uninstall.permits=keep")
    cluster.helm("uninstall")
    wait_for_no_pods(cluster)
    assert exists(cluster.api, BINDING)
    assert phase(cluster.api) == "Active"


def helm_remove(cluster: Cluster) -> None:
    """The full uninstall of the guide."""
    install(cluster, "uninstall.targets=remove")
    cluster.helm("uninstall")
    assert not any(exists(cluster.api, each) for each in (*PARENTS, *TARGETS, BINDING))
    delete_crds(cluster)
    wait_for_no_pods(cluster)


def helm_no_hooks(cluster: Cluster) -> None:
    """The uninstall Job does not run."""
    install(cluster)
    cluster.helm("uninstall", "--no-hooks")
    wait_for_no_pods(cluster)


def kustomize(cluster: Cluster) -> None:
    """`kubectl delete -k` without `copyhold uninstall` before it."""
    cluster.kubectl(f"apply --server-side -f {DEPLOY}/crds")
    cluster.kubectl(f"apply -f {DEPLOY}/accounts-namespace.yaml")
    cluster.kubectl(f"apply --server-side -k {DEPLOY}/manager")
    cluster.wait_for_rollout()
    populate(cluster.api)
    cluster.kubectl(f"delete -k {DEPLOY}/manager --ignore-not-found")
    wait_for_no_pods(cluster)


def gitops_prune(cluster: Cluster) -> None:
    """All rendered manifests are deleted at once. The CRDs of objects with finalizers stay terminating."""
    install(cluster)
    (cluster.client.folder / "rendered.yaml").write_text(cluster.helm("template", str(CHART), "--no-hooks"))
    cluster.kubectl("delete -f rendered.yaml --wait=false")
    wait_for_no_pods(cluster)
    cluster.kubectl("wait --for=delete crd/tenants.copyhold.dev")


def only_crds(cluster: Cluster) -> None:
    """The controller keeps running."""
    install(cluster)
    delete_crds(cluster)


def only_namespace(cluster: Cluster) -> None:
    """The CRDs and all other cluster-scoped objects stay."""
    install(cluster)
    cluster.kubectl(f"delete namespace {NAMESPACE}")


@pytest.mark.parametrize(
    "remove", [helm_keep, helm_permits_keep, helm_remove, helm_no_hooks, kustomize, gitops_prune, only_crds, only_namespace]
)
@pytest.mark.sampled(4)
def test_other_objects_stay_writable(cluster: Cluster, remove: Callable[[Cluster], None]) -> None:
    """An ordinary user creates, labels and deletes objects, in a new namespace and next to Copyhold's targets."""
    remove(cluster)
    cluster.server.restart("kube-apiserver")
    cluster.server.wait_until_ready()

    user = cluster.api.with_token(cluster.server.access.tokens["carol"])
    role = {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "ordinary"}}
    objects = [ref("v1", "Namespace", "shop")]
    for namespace in ("shop", HOME):
        objects += [ref("v1", kind, "cart", namespace) for kind in ("ServiceAccount", "ConfigMap", "Secret")]
        objects.append(ref(f"{RBAC}/v1", "RoleBinding", "cart", namespace) | role)
    for each in objects:
        user.create(each).expect(201)
        user.merge_patch(each, {"metadata": {"labels": {"team": "shop"}}}).expect(200)
    for each in reversed(objects):
        user.delete(each).expect(200)
    eventually(lambda: not exists(cluster.api, objects[0]))
