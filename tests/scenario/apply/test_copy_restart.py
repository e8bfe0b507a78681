"""`copy --restart --canary`, and what the plans say about restarts."""

import pytest

from tests.support.api import eventually, ref
from tests.support.rotation import install_restarter, restart_annotations, user_of
from tests.support.stage import VERSION
from tests.support.workloads import report

pytestmark = pytest.mark.e2e


def test_the_plan_counts_the_restarts_and_the_canary_comes_first(stage, admin):
    install_restarter(stage.api)
    name, canary, shop = stage.name("db"), stage.namespace("staging"), stage.namespace("shop")
    source = ref("v1", "Secret", name, stage.home)
    stage.create(source | {"stringData": {"password": "1"}})
    unlabelled = user_of(name, namespace=canary)
    labels = unlabelled["metadata"].pop("labels")
    first, second = stage.create(unlabelled), stage.create(user_of(name, namespace=shop))
    stage.create(ref("v1", "ServiceAccount", "plain", stage.home))
    stage.manager()
    copy = f"copy secret/{name} -n {stage.home} --name {name} --yes"
    output = admin.run(f"{copy} --to {canary},{shop} --restart --canary {canary}")
    assert "a later change of the data restarts 1 workload in 1 namespace" in output
    assert f"`kubectl label --overwrite deployment/web copyhold.dev/restart=true --namespace {canary}`" in output
    assert "the canary has no workload" in output

    stage.api.merge_patch(first, {"metadata": {"labels": labels}}).expect(200)
    assert "warning" not in admin.run(f"{copy} --dry-run")
    stage.api.merge_patch(ref(VERSION, "GlobalTenantResource", name), {"spec": {"rollout": {"interval": "0s"}}}).expect(200)
    assert "set interval, or minReadySeconds in each Deployment" in admin.run(f"{copy} --dry-run")
    stage.api.merge_patch(first, {"spec": {"minReadySeconds": 10}}).expect(200)
    assert "warning" not in admin.run(f"{copy} --label tier=1")
    live = stage.read(ref(VERSION, "GlobalTenantResource", name))
    files = ref(VERSION, live["kind"], name) | {"spec": live["spec"]}, source | {"stringData": {"password": "2"}}
    assert "the new data restarts 2 workloads in 2 namespaces" in admin.run("apply --dry-run", *files)

    stage.api.merge_patch(source, {"stringData": {"password": "2"}}).expect(200)
    eventually(lambda: "is not ready after its restart" in admin.status(live))
    assert not restart_annotations(stage, second)
    report(stage, canary)
    eventually(lambda: restart_annotations(stage, second))
    assert "policy.restart applies only" in admin.run(f"copy sa/plain -n {stage.home} --to {shop} --restart --yes", code=1)
