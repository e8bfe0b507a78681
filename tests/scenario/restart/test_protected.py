"""A labelled workload restarts even if another parent protects it. Only that parent can set the label."""

import pytest

from copyhold.apis.meta import RESTART
from tests.support.api import eventually, ref
from tests.support.policies import refused
from tests.support.rollouts import later
from tests.support.rotation import Rotation, restart_annotations, user_of
from tests.support.stage import group

KINDS = ("GlobalTenantResource", "TenantResource")


def password(value):
    return group(ref("v1", "Secret", "db") | {"stringData": {"password": value}}, policy={"restart": True})


@pytest.mark.e2e
@pytest.mark.essential(only="TenantResource-GlobalTenantResource")
@pytest.mark.parametrize("protecting", KINDS)
@pytest.mark.parametrize("restarting", KINDS)
def test_a_protected_workload_restarts_only_if_its_parent_labels_it(stage, restarting, protecting):
    manager, (space,) = stage.manager(), Rotation(stage, 1).spaces
    stage.service_account("runner", space, cluster_admin=True)
    stage.grant_user("alice", [{"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["patch"]}], space)

    def parent(kind, word, *groups):
        if kind == "TenantResource":
            return stage.tenant_resource(word, space, *groups, serviceAccount={"name": "runner"})
        return stage.global_resource(word, *groups, tenantSelector={"matchLabels": {"of": stage.mark}})

    unlabelled = user_of("db") | {"metadata": {"name": "unlabelled"}}
    secret, workloads = (
        parent(restarting, "secret", password("0")),
        parent(protecting, "workloads", group(user_of("db", name="agent"), unlabelled)),
    )
    stage.ready(secret)
    stage.ready(workloads)
    agent, other = (user_of(name=name, namespace=space) for name in ("agent", "unlabelled"))
    refused(stage.api.as_user("alice").merge_patch(other, {"metadata": {"labels": {RESTART: "true"}}}), "copyhold-protection")

    stage.edit(secret, resources=[password("1")])
    annotations = eventually(lambda: restart_annotations(stage, agent))
    later(manager, hours=1)
    assert [stage.read(each)["metadata"]["generation"] for each in (agent, other)] == [2, 1]

    stage.ready(stage.edit(workloads, resources=[group(user_of("db", name="agent", replicas=2), unlabelled)]))
    assert restart_annotations(stage, agent) == annotations
    assert not any(each["type"] == "RestartPending" for each in stage.read(secret)["status"]["conditions"])
