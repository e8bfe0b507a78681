"""A permit allows `kubectl exec` only while it is active."""

import pytest

from tests.node.cluster import Cluster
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
