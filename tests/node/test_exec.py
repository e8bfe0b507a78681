"""A permit allows `kubectl exec` only while it is active, and ends without the controller."""

import re

import pytest

from tests.docs.pages import ROOT
from tests.node.cluster import NAMESPACE, Cluster
from tests.node.images import BUSYBOX
from tests.node.workload import HOME, TEMPLATE, VERSION, permit, populate
from tests.support.api import eventually, ref

pytestmark = pytest.mark.soak

EXEC = f"exec shell --as bob --namespace {HOME} -- hostname"


def test_exec_works_between_the_approval_and_the_end_of_a_permit(cluster: Cluster) -> None:
    cluster.install()
    api = cluster.api
    populate(api)
    container = {"name": "shell", "image": BUSYBOX, "resources": {"requests": {"cpu": "100m"}, "limits": {"cpu": "1"}}}
    api.create(
        ref("v1", "Pod", "shell", HOME) | {"spec": {"serviceAccountName": "copyhold-runner", "containers": [container]}}
    ).expect(201)
    cluster.kubectl(f"wait pod/shell --for=condition=Ready --timeout=120s --namespace {HOME}")
    spec = api.get(TEMPLATE).expect(200).body["spec"]
    spec["resources"][0]["targets"][0]["roleRef"]["name"] = "edit"
    api.create(ref(VERSION, TEMPLATE["kind"], "editor", HOME) | {"spec": spec}).expect(201)
    cluster.kubectl(f"create role requester --verb create --resource resourcepermits --namespace {HOME}")
    cluster.kubectl(f"create rolebinding requester --role requester --user bob --namespace {HOME}")
    request = permit("shell")
    request["spec"]["template"]["name"] = "editor"
    eventually(lambda: api.as_user("bob").create(request).expect(201))
    eventually(lambda: api.get(request).body["status"]["phase"] == "Requested")
    assert "Forbidden" in cluster.run_kubectl(EXEC).err

    api.merge_patch(request, {"status": {"phase": "Approved"}}, subresource="status").expect(200)
    assert eventually(lambda: cluster.kubectl(EXEC)) == "shell"

    cluster.copyhold("permit", "expire", "shell", "--namespace", HOME)
    eventually(lambda: "Forbidden" in cluster.run_kubectl(EXEC).err)


def test_the_permit_of_the_readme_ends_while_no_pod_of_copyhold_runs(cluster: Cluster) -> None:
    cluster.install()
    [offer] = re.findall(r"^\$ copyhold (permit offer .*)", (ROOT / "README.md").read_text(), re.MULTILINE)
    cluster.kubectl("create namespace shop")
    cluster.copyhold(*offer.split())
    template, as_ann = offer.split()[2], "-n shop --as ann --as-group devs"
    eventually(lambda: cluster.copyhold(*f"permit request {template} --name p --reason Why --duration 45s {as_ann}".split()))
    eventually(
        lambda: cluster.copyhold(*["permit", "approve", "p", "-n", "shop", "--yes", "--wait", "--as", "bob", "--as-group", "sre"])
    )

    cluster.kubectl(f"scale deployment/copyhold --replicas 0 --namespace {NAMESPACE}")
    eventually(lambda: not cluster.api.list("v1", "Pod", NAMESPACE).body["items"], timeout=40)
    assert cluster.run_kubectl(f"get pods {as_ann}").code == 0
    eventually(lambda: "Forbidden" in cluster.run_kubectl(f"get pods {as_ann}").err, timeout=100)
    assert cluster.kubectl("get resourcepermit p -n shop -o jsonpath={.status.phase}") == "Active"
    assert not cluster.kubectl("get jobs,pods -n shop -o name")
