"""The chart's Pods through install, upgrade, rollback, a rolling restart and a restore of etcd."""

from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import pytest

from tests.deploy.pods.cluster import NAMESPACE, Cluster
from tests.deploy.pods.images import Image, checkout
from tests.deploy.pods.workload import (
    BINDING,
    HOME,
    PARENTS,
    TARGETS,
    TEMPLATE,
    assert_distributes,
    assert_revokes,
    permit,
    phase,
    populate,
)
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.required_programs import found

pytestmark = pytest.mark.soak

RELEASED = {"0.2.0": "7e1067e", "0.3.0": "8806eb9", "0.4.0": "5d52c2d6"}
"""The commit of each release."""


def contents(api: Api) -> list[Manifest]:
    """The UID and the content of each object of the workload."""
    objects = [api.get(each).expect(200).body for each in (*PARENTS, *TARGETS, TEMPLATE, permit(), BINDING)]
    return [each | {"metadata": each["metadata"]["uid"], "status": each.get("status", {}).get("active")} for each in objects]


def test_installed_pods_manage_targets_and_permits_with_only_the_charts_permissions(cluster: Cluster) -> None:
    cluster.install()
    populate(cluster.api)
    assert "copyhold" in cluster.api.as_user("alice").delete(TARGETS[1]).expect(403).message
    assert_distributes(cluster.api, "solar-prod")
    assert_revokes(cluster)
    assert cluster.exit_codes() == []


@pytest.mark.parametrize("release", RELEASED)
def test_upgrade_and_rollback_keep_all_objects_and_the_permit(
    release: str,
    cluster: Cluster,
    image: Image,
    chart: Path,
    pytestconfig: pytest.Config,
    tmp_path_factory: pytest.TempPathFactory,
) -> None:
    source = found(pytestconfig, lambda: checkout(RELEASED[release], tmp_path_factory.mktemp("released")))
    released = Image(source, tmp_path_factory.mktemp("image"))
    released.build()
    cluster.kubelet.load(released)
    cluster.install(chart=source / "deploy/chart")
    api = cluster.api
    populate(api)
    before = contents(api)
    for command, expected in ((("upgrade", str(chart), "--reset-then-reuse-values"), image), (("rollback",), released)):
        cluster.helm(*command)
        cluster.wait_for_rollout()
        assert [pod["spec"]["containers"][0]["image"] for pod in api.list("v1", "Pod").body["items"]] == [expected.name] * 2
        assert_distributes(api, f"solar-{command[0]}")
        assert contents(api) == before
        assert phase(api) == "Active"
        cluster.copyhold("permit", "verify", "debug", "--namespace", HOME)
    assert_revokes(cluster)
    assert cluster.exit_codes() == [0] * 4


def test_no_webhook_call_fails_during_a_rolling_restart(cluster: Cluster) -> None:
    """The Service still routes to each stopping Pod for a second."""
    cluster.install()
    populate(cluster.api)
    cluster.kubectl(f"rollout restart deployment/copyhold --namespace {NAMESPACE}")
    replies = []
    with ThreadPoolExecutor() as threads:
        rollout = threads.submit(cluster.wait_for_rollout)
        while wait([rollout], timeout=0.05).not_done:
            replies.append(cluster.api.as_user("alice").create(permit("another"), dryRun="All"))
        rollout.result()
    assert [reply.message for reply in replies if reply.status != 201] == []
    # The webhook sets the requester.
    assert {reply.body["spec"]["requester"]["name"] for reply in replies} == {"alice"}
    assert cluster.exit_codes() == [0, 0]


def test_pods_keep_working_after_an_etcd_restore(cluster: Cluster, tmp_path: Path) -> None:
    """The restore lowers the resourceVersions, and makes a revoked permit active again."""
    cluster.install()
    api = cluster.api
    populate(api)
    cluster.server.snapshot(tmp_path / "snapshot")
    # The restored cluster must not reach these resourceVersions during the test.
    for number in range(1000):
        api.apply(ref("v1", "ConfigMap", "busy", "default") | {"data": {"number": str(number)}}).expect(200, 201)
    assert_distributes(api, "solar-prod")
    assert_revokes(cluster)

    cluster.server.restore(tmp_path / "snapshot")

    assert phase(api) == "Active"
    # A replica may be unready until it has listed again.
    eventually(lambda: api.as_user("alice").create(permit("another"), dryRun="All").expect(201))
    assert_revokes(cluster)
    # A restarted API server can need 30 seconds to discover the `paramKind` of a policy, and refuses namespaces until then.
    eventually(lambda: api.create(ref("v1", "Namespace", "solar-prod"), dryRun="All").expect(201), timeout=60)
    assert_distributes(api, "solar-prod")
    assert cluster.exit_codes() == []
