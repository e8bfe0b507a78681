"""The parents, generated roles and Active exception from the commands of an earlier release survive an upgrade."""

from pathlib import Path

import pytest

from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from tests.compatibility.controller import load
from tests.compatibility.record_data import NAMESPACE, permit, reaches
from tests.compatibility.recordings import HERE
from tests.compatibility.roles.record import COMMANDS, EXCEPTION, QUOTA
from tests.node.cluster import Cluster
from tests.node.images import Image
from tests.node.workload import VERSION, exists
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.stage import RBAC

pytestmark = pytest.mark.soak

COPY = ref("v1", "Secret", "db", "blog")
TARGETS = (QUOTA, COPY, ref("v1", "ConfigMap", "settings", "solar-prod"), ref(f"{RBAC}/v1", "RoleBinding", "auditors", NAMESPACE))


def contents(api: Api) -> list[Manifest]:
    """The UID and the content of each target."""
    live = (api.get(target).expect(200).body for target in TARGETS)
    return [each | {"metadata": each["metadata"]["uid"], "status": None} for each in live]


def has_pods(api: Api, limit: str) -> bool:
    return api.get(QUOTA).expect(200).body["spec"]["hard"] == {"pods": limit}


def generated_roles(api: Api) -> list[str]:
    """The generated Roles of the cluster-scoped parents and templates, which a namespace admin can edit."""
    roles = api.list(f"{RBAC}/v1", "Role", labelSelector="app.kubernetes.io/managed-by=copyhold-rbac").expect(200).body["items"]
    return [name for role in roles if ":settings" not in (name := role["metadata"]["name"])]


def assert_copies(api: Api, data: dict[str, str]) -> None:
    api.merge_patch(ref("v1", "Secret", "db", "shop"), {"data": data}).expect(200)
    eventually(lambda: api.get(COPY).expect(200).body["data"] == data, timeout=90)


@pytest.mark.parametrize(("release", "has_roles"), [("0.5.0", True), ("0.6.0", False)], indirect=["release"])
def test_the_checklist_of_the_upgrade_keeps_the_targets_and_the_exception_ends(
    release: tuple[Path, Image], cluster: Cluster, chart: Path, *, has_roles: bool
) -> None:
    released_chart, released = release
    source, api = released_chart.parents[1], cluster.api
    cluster.node.load(released)
    cluster.install(chart=released_chart)
    load(api, HERE / "manifests/cluster/platform.yaml", HERE / "roles/cluster.yaml")
    for words in COMMANDS.values():
        cluster.copyhold(*words, "--yes", source=source)
    cluster.copyhold("permit", "request", "more-pods", "--name", EXCEPTION, "-n", NAMESPACE, "--as", "alice", source=source)
    reaches(api, permit(EXCEPTION), "Requested")
    cluster.copyhold("permit", "approve", EXCEPTION, "-n", NAMESPACE, "--as", "bob", "--yes", "--wait", source=source)
    eventually(lambda: has_pods(api, "50"))
    before = contents(api)
    assert bool(generated_roles(api)) is has_roles

    cluster.helm("upgrade", str(chart), "--reuse-values")
    cluster.wait_for_rollout()
    assert_copies(api, {"note": "bmV3"})
    assert_copies(api, before[1]["data"])
    assert contents(api) == before
    reaches(api, permit(EXCEPTION), "Active")

    for words in COMMANDS.values():
        cluster.copyhold(*words, "--yes")
    parents = api.list(VERSION, "GlobalTenantResource").expect(200).body["items"]
    (copying,) = (each for each in parents if each["metadata"]["name"].startswith("copy-db"))
    assert copying["spec"]["serviceAccount"]["namespace"] == ACCOUNTS_NAMESPACE
    assert contents(api) == before
    assert_copies(api, {"note": "bmV3"})

    cluster.copyhold("permit", "expire", EXCEPTION, "-n", NAMESPACE, "--as", "bob")
    eventually(lambda: has_pods(api, "10"), timeout=60)
    cluster.copyhold("permit", "verify", EXCEPTION, "-n", NAMESPACE)

    for name in ("baseline", copying["metadata"]["name"]):
        cluster.copyhold("delete", f"gtr/{name}", "--yes")
    assert [exists(api, target) for target in TARGETS] == [False, False, True, False]
    eventually(lambda: not [name for name in generated_roles(api) if ":more-pods" not in name], timeout=90)
    assert cluster.restarts() == 0
