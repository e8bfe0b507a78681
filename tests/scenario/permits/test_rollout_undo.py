"""A ReplicaSet keeps the annotations that its Deployment had during an exception, and kubectl copies them back."""

import pytest

from tests.scenario.permits.actions import expire, given
from tests.support.api import ref
from tests.support.kubectl import Kubectl
from tests.support.permit.earlier_values import offer
from tests.support.permit.exceptions import Baseline


def pod(image):
    return {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": image}]}}


def add_revision(stage, deployment, number):
    """No test server has a deployment controller."""
    live = stage.read(deployment)
    replica_set = ref("apps/v1", "ReplicaSet", f"web-{number}", live["metadata"]["namespace"])
    replica_set["metadata"] |= {
        "labels": {"app": "web"},
        "annotations": live["metadata"]["annotations"] | {"deployment.kubernetes.io/revision": str(number)},
        "ownerReferences": [
            {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": live["metadata"]["uid"], "controller": True}
        ],
    }
    stage.create(replica_set | {"spec": {"replicas": 0} | {key: live["spec"][key] for key in ("selector", "template")}})


@pytest.mark.e2e
def test_an_ended_exception_does_not_block_a_rollback_of_a_deployment_with_a_protected_label(permits, server, kubectl, tmp_path):
    stage, web = permits.stage, ref("apps/v1", "Deployment", "web", permits.home)
    stage.create(web | {"spec": {"replicas": 0, "selector": {"matchLabels": {"app": "web"}}, "template": pod("one")}})
    it = Baseline(permits, creation="Merge", protection="Fields")
    it.render(web | {"metadata": web["metadata"] | {"labels": {"cost-center": "7"}}})
    stage.ready(it.parent)
    template = offer(permits, web | {"spec": {"replicas": 1}})
    permit = given(permits, template)
    add_revision(stage, web, 1)
    expire(permits, permit)

    stage.grant_user("editor", [{"apiGroups": ["apps"], "resources": ["*"], "verbs": ["get", "list", "patch"]}], permits.home)
    editor, client = stage.api.as_user("editor"), Kubectl(kubectl, server.kubeconfig(tmp_path / "config"), tmp_path)
    editor.merge_patch(web, {"spec": {"template": pod("two")}}).expect(200)
    add_revision(stage, web, 2)
    it.manager.stop()  # it would remove the annotations
    for revision, image in ((1, "one"), (2, "two"), (1, "one")):
        output = client.run(f"rollout undo deployment/web --to-revision {revision} -n {permits.home} --as editor")
        assert output.code == 0, output
        assert stage.read(web)["spec"]["template"]["spec"]["containers"][0]["image"] == image
    editor.merge_patch(web, {"metadata": {"labels": {"cost-center": "8"}}}).expect(403, 422)

    it.manager.start()
    expire(permits, given(permits, template))
    assert stage.read(web)["spec"]["replicas"] == 0
