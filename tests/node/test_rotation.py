"""The rotation of a copied Secret restarts real Pods, and a bad password stops in the canary."""

import shlex
from base64 import b64decode
from pathlib import Path

import pytest
import yaml

from copyhold.apis.meta import RESTART
from tests.node.cluster import Cluster
from tests.node.images import BUSYBOX
from tests.node.workload import VERSION
from tests.support.api import Manifest, eventually, ref

pytestmark = pytest.mark.soak

CANARY, SHOP, BLOG = "team-staging", "team-shop", "team-blog"
KINDS = {CANARY: ("Deployment",), SHOP: ("Deployment",), BLOG: ("DaemonSet", "StatefulSet")}
SOURCE = ref("v1", "Secret", "db", "platform")
PARENT = ref(VERSION, "GlobalTenantResource", "db")

POD = """
terminationGracePeriodSeconds: 1
containers:
- name: web
  command:
  - sh
  - -c
  - |
    echo $user$password
    case $password in good*) httpd -p 8080;; esac
    case $password in *crashes) sleep 15; exit 3;; esac
    sleep 3600
  envFrom: [{secretRef: {name: db}}, {configMapRef: {name: user, optional: true}}]
  readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
"""


def workload(kind: str, release: str) -> Manifest:
    """Its Pod prints the password, and is ready only with a good one. `release` does not change the Pod template."""
    pod, labels = yaml.safe_load(POD), {"app": kind.lower()}
    pod["containers"][0]["image"] = BUSYBOX
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    if kind == "Deployment":
        spec |= {"minReadySeconds": 1, "progressDeadlineSeconds": 15}
    metadata = {"name": "web", "labels": {RESTART: "true", "release": release}}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": spec}


def deploy(cluster: Cluster, folder: Path, release: str) -> None:
    """Each team uses another client: Helm, kubectl, and kubectl with server-side apply."""
    (folder / "templates").mkdir(parents=True, exist_ok=True)
    (folder / "Chart.yaml").write_text(yaml.safe_dump({"apiVersion": "v2", "name": "web", "version": f"{release}.0.0"}))
    (folder / "templates/web.yaml").write_text(yaml.safe_dump(workload("Deployment", release)))
    cluster.client.said("upgrade", "--install", "web", str(folder), "--namespace", CANARY)
    for namespace, flags in ((SHOP, ""), (BLOG, "--server-side")):
        file = folder / f"{namespace}.yaml"
        file.write_text(yaml.safe_dump_all(workload(kind, release) for kind in KINDS[namespace]))
        cluster.kubectl(f"apply {flags} --namespace {namespace} --filename {file}")


def ready_pods(cluster: Cluster, namespace: str) -> list[str]:
    pods = cluster.api.list("v1", "Pod", namespace).expect(200).body["items"]
    staying = (pod for pod in pods if "deletionTimestamp" not in pod["metadata"])
    return [
        pod["metadata"]["name"] for pod in staying if any(each["ready"] for each in pod["status"].get("containerStatuses", ()))
    ]


def serves(cluster: Cluster, password: str, *namespaces: str) -> bool:
    """Assert that each workload of these namespaces has one ready Pod, which has read this password."""
    for namespace in namespaces:
        read = [cluster.kubectl(f"logs {pod} --namespace {namespace}").strip() for pod in ready_pods(cluster, namespace)]
        assert read == [password] * len(KINDS[namespace]), namespace
    return True


def copy_in(cluster: Cluster, namespace: str) -> str:
    return b64decode(cluster.api.get(ref("v1", "Secret", "db", namespace)).expect(200).body["data"]["password"]).decode()


def workloads(cluster: Cluster, *namespaces: str) -> list[Manifest]:
    return [cluster.api.get(ref("apps/v1", kind, "web", each)).expect(200).body for each in namespaces for kind in KINDS[each]]


def templates(cluster: Cluster, *namespaces: str) -> list[Manifest]:
    """A change of a Pod template is a restart."""
    return [each["spec"]["template"] for each in workloads(cluster, *namespaces)]


def has_reason(cluster: Cluster, reason: str, text: str = "") -> bool:
    ready = cluster.api.get(PARENT).expect(200).body["status"]["conditions"][0]
    assert (ready["reason"], text in ready["message"]) == (reason, True), ready
    return True


def rotate(cluster: Cluster, password: str) -> None:
    """Change the source, and wait until the canary's Deployment is patched."""
    before = templates(cluster, CANARY)
    cluster.api.merge_patch(SOURCE, {"stringData": {"password": password}}).expect(200)
    eventually(lambda: templates(cluster, CANARY) != before, timeout=30)
    assert copy_in(cluster, CANARY) == password


def completes(cluster: Cluster, password: str) -> None:
    eventually(lambda: serves(cluster, password, *KINDS), timeout=60)
    eventually(lambda: has_reason(cluster, "Succeeded"), timeout=40)


def install(cluster: Cluster, chart: Path, *flags: str, **source: object) -> None:
    """Copy the password to all teams, with restarts."""
    for name in ("platform", *KINDS):
        cluster.api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {"team": "a"}}}).expect(
            201
        )
    cluster.install(chart=chart)
    cluster.api.create(SOURCE | {"stringData": {"password": "good-1"}, **source}).expect(201)
    cluster.copyhold(*shlex.split("copy secret/db -n platform --name db --to team-* --restart --yes"), *flags)


def test_a_good_password_reaches_all_pods_and_bad_ones_stop_in_the_canary(cluster: Cluster, chart: Path, tmp_path: Path) -> None:
    install(cluster, chart, "--canary", CANARY)
    cluster.api.merge_patch(PARENT, {"spec": {"rollout": {"timeout": "20s", "interval": "0s"}}}).expect(200)
    deploy(cluster, tmp_path / "web", "1")
    completes(cluster, "good-1")

    rotate(cluster, "good-2")
    completes(cluster, "good-2")
    assert [each["metadata"]["generation"] for each in workloads(cluster, *KINDS)] == [2] * 4

    restarted = templates(cluster, *KINDS)
    cluster.kubectl(f"diff --namespace {SHOP} --filename {tmp_path}/web/{SHOP}.yaml")
    cluster.kubectl(f"diff --server-side --namespace {BLOG} --filename {tmp_path}/web/{BLOG}.yaml")
    deploy(cluster, tmp_path / "web", "2")
    assert [each["metadata"]["labels"]["release"] for each in workloads(cluster, *KINDS)] == ["2"] * 4
    assert templates(cluster, *KINDS) == restarted

    for password in ("bad-1", "bad-2"):
        rotate(cluster, password)
        eventually(lambda: has_reason(cluster, "Progressing"), timeout=20)
        eventually(lambda: has_reason(cluster, "RolloutHalted", "ProgressDeadlineExceeded"), timeout=90)
        status = " ".join(cluster.copyhold("status", "gtr/db", code=4).replace("|", "").split())
        assert "Deployment web is not ready after its restart: ProgressDeadlineExceeded" in status
        assert (CANARY in status, password in status) == (True, False)
        assert [copy_in(cluster, each) for each in (SHOP, BLOG)] == ["good-2"] * 2
        assert serves(cluster, "good-2", *KINDS)

    rotate(cluster, "good-2")
    completes(cluster, "good-2")
    status = workloads(cluster, CANARY)[0]["status"]
    assert status["updatedReplicas"] == status["readyReplicas"] == status["replicas"] == 1
    assert templates(cluster, SHOP, BLOG) == restarted[1:]
    assert cluster.restarts() == 0


def test_a_late_crash_stops_in_the_canary_and_a_bad_password_after_an_empty_one(
    cluster: Cluster, chart: Path, tmp_path: Path
) -> None:
    install(cluster, chart, "--canary", CANARY)
    deploy(cluster, tmp_path / "web", "1")
    completes(cluster, "good-1")

    rotate(cluster, "good-but-crashes")
    eventually(lambda: has_reason(cluster, "RolloutHalted", "has restarted (Error, exit code 3)"), timeout=60)
    assert "kubectl logs web-" in " ".join(cluster.copyhold("status", "gtr/db", code=4).replace("|", "").split())
    assert serves(cluster, "good-1", SHOP, BLOG)
    cluster.api.merge_patch(PARENT, {"spec": {"rollout": {"timeout": "20s", "interval": "0s", "batchSize": 1}}}).expect(200)
    rotate(cluster, "good-1")
    completes(cluster, "good-1")

    cluster.kubectl(f"scale deployment/web --replicas 0 --namespace {CANARY}")
    rotate(cluster, "bad")
    eventually(lambda: has_reason(cluster, "RolloutHalted", BLOG), timeout=90)
    assert copy_in(cluster, SHOP) == "good-1"
    assert serves(cluster, "good-1", SHOP)


GENERATED = """
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: db}
spec:
  scope: AllNamespaces
  rollout: {canary: {matchLabels: {kubernetes.io/metadata.name: team-staging}}, timeout: 20s}
  resources:
  - namespaceNames: {include: ["team-*"]}
    policy: {condition: object == null, restart: true, wait: true}
    targets:
    - {apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: "PREFIX-{{ random_string(8) }}"}}
"""


def test_a_bad_generated_password_stops_in_the_canary_and_an_undo_repairs_it(
    cluster: Cluster, chart: Path, tmp_path: Path
) -> None:
    def apply(prefix: str) -> None:
        (tmp_path / "db.yaml").write_text(GENERATED.replace("PREFIX", prefix))
        cluster.copyhold("apply", "--filename", str(tmp_path / "db.yaml"), "--yes")

    def serves_all(passwords: dict[str, str]) -> bool:
        return all(serves(cluster, password, namespace) for namespace, password in passwords.items())

    for name in KINDS:
        cluster.api.create(ref("v1", "Namespace", name)).expect(201)
    cluster.install(chart=chart)
    apply("good")
    deploy(cluster, tmp_path / "web", "1")
    first = {namespace: copy_in(cluster, namespace) for namespace in KINDS}
    eventually(lambda: serves_all(first), timeout=60)

    apply("bad")
    cluster.copyhold(*shlex.split("rotate gtr/db --name db --yes"))
    eventually(lambda: has_reason(cluster, "RolloutHalted", "copyhold rotate gtr/db --name db --undo"), timeout=90)
    assert [copy_in(cluster, each) == first[each] for each in (CANARY, SHOP, BLOG)] == [False, True, True]

    cluster.copyhold(*shlex.split("rotate gtr/db --name db --undo --yes"))
    eventually(lambda: has_reason(cluster, "Succeeded"), timeout=90)
    assert {namespace: copy_in(cluster, namespace) for namespace in KINDS} == first
    eventually(lambda: serves_all(first), timeout=60)
    assert [each["metadata"]["generation"] for each in workloads(cluster, *KINDS)] == [3, 1, 1, 1]


def test_one_restart_brings_the_data_of_an_immutable_source_and_of_another_parent(
    cluster: Cluster, chart: Path, tmp_path: Path
) -> None:
    install(cluster, chart, immutable=True)
    user = ref("v1", "ConfigMap", "user", "platform")
    cluster.api.create(user | {"data": {"user": "old-"}}).expect(201)
    cluster.copyhold(*shlex.split("copy configmap/user -n platform --to team-* --restart --yes"))
    deploy(cluster, tmp_path / "web", "1")
    completes(cluster, "old-good-1")
    generations = [each["metadata"]["generation"] for each in workloads(cluster, *KINDS)]

    cluster.api.delete(SOURCE).expect(200)
    cluster.api.create(SOURCE | {"stringData": {"password": "good-2"}, "immutable": True}).expect(201)
    cluster.api.merge_patch(user, {"data": {"user": "new-"}}).expect(200)
    completes(cluster, "new-good-2")
    eventually(lambda: "restart" not in cluster.kubectl("get gtr --output jsonpath={.items[*].status.summary}"))
    assert [each["metadata"]["generation"] - 1 for each in workloads(cluster, *KINDS)] == generations


def test_the_pods_of_a_namespace_that_moves_to_another_team_get_its_token(cluster: Cluster, chart: Path, tmp_path: Path) -> None:
    install(cluster, chart, "--selector", "team=a")
    cluster.api.create(ref("v1", "Secret", "other", "platform") | {"stringData": {"password": "good-2"}}).expect(201)
    cluster.copyhold(*shlex.split("copy secret/other -n platform --as db --to team-* --selector team=b --restart --yes"))
    deploy(cluster, tmp_path / "web", "1")
    completes(cluster, "good-1")

    cluster.kubectl(f"label namespace {SHOP} team=b --overwrite")
    eventually(lambda: serves(cluster, "good-2", SHOP), timeout=60)
    assert serves(cluster, "good-1", CANARY, BLOG)
