"""One replica as a process: probes, metrics, logs, idle load, restarts, startup errors and API server outages."""

import asyncio
import base64
import json
import signal
import socket
from pathlib import Path
from urllib.parse import urlsplit

import httpx
import pytest
from prometheus_client.parser import text_string_to_metric_families

from copyhold.manager.permits.controller.records import list_records
from copyhold.manager.telemetry.metrics import CONTENT_TYPE
from tests.manager.permits.snapshot.setup import bench
from tests.support.api import Manifest, eventually, ref
from tests.support.exchange import Broken
from tests.support.process import Place, Replica, failed_start, install, lasts
from tests.support.proxy import Proxy, Sent
from tests.support.stage import GROUP, config_map, group

ADMISSION = "admissionregistration.k8s.io/v1"
SECRET = "wax-under-the-seal"


@pytest.fixture
def lone(place: Place) -> Replica:
    """The only replica."""
    return place.alive(1)[0]


def settings_of(place: Place, *texts: str) -> Manifest:
    """A parent with one ConfigMap for each text, Ready in the one namespace of a new tenant."""
    tenant = place.tenant()
    place.namespace(tenant)
    parent = place.parent(tenant, group(*(config_map(f"settings-{n}", {"text": text}) for n, text in enumerate(texts))))
    eventually(lambda: len(place.targets(parent)) == len(texts))  # the parent can be Ready before its namespace is known
    place.ready(parent)
    return parent


# Probes, metrics, logs.


@pytest.mark.soak
def test_readiness_probe_names_the_unsynced_caches_until_the_replica_is_ready(place: Place) -> None:
    place.end()
    proxy = Proxy(place.server.access)
    policies = proxy.hold(lambda sent: "/validatingadmissionpolicies/" in sent.path)
    namespaces = proxy.hold(lambda sent: sent.path == "/api/v1/namespaces")
    replica = place.replica(proxy=proxy)
    policies.wait()
    assert replica.probe("/healthz") == (200, "ok\n")
    assert replica.probe("/readyz") == (503, "everything: the watches have not started\n")
    policies.release()
    namespaces.wait()
    eventually(lambda: replica.probe("/readyz") == (503, "namespaces\n"))
    assert replica.probe("/healthz") == (200, "ok\n")
    assert replica.lines("running") == []
    namespaces.release()
    replica.ready()
    eventually(lambda: replica.probe("/readyz") == (200, "ok\n"))
    assert replica.probe("/secrets")[0] == 404


@pytest.mark.soak
def test_metrics_are_valid_prometheus_text_and_count_the_work(place: Place, lone: Replica) -> None:
    before = {
        "applies": lone.metric("copyhold_requests_total", verb="PATCH", resource="configmaps", code="201"),
        "ready": lone.metric("copyhold_targets", kind="ConfigMap", state="ready"),
        "passes": lone.metric("copyhold_reconcile_passes_total", kind="GlobalTenantResource"),
    }
    parent = settings_of(place, "a", "b", "c")
    name = parent["metadata"]["name"]
    eventually(lambda: lone.metric("copyhold_targets", kind="ConfigMap", state="ready") == before["ready"] + 3)
    assert lone.metric("copyhold_requests_total", verb="PATCH", resource="configmaps", code="201") == before["applies"] + 3
    assert lone.metric("copyhold_reconcile_passes_total", kind="GlobalTenantResource") > before["passes"]
    assert lone.metric("copyhold_parent_condition", name=name, condition="Ready") == 1
    assert lone.leases() == 4
    answer = httpx.get(f"http://{lone.address}/metrics", trust_env=False)
    assert answer.headers["content-type"] == CONTENT_TYPE
    names = {family.name for family in text_string_to_metric_families(answer.text)}
    assert {name for name in names if not name.startswith(("copyhold_", "process_"))} == set()
    place.remove(parent)
    eventually(lambda: lone.metric("copyhold_targets", kind="ConfigMap", state="ready") == before["ready"])
    assert f'name="{name}"' not in lone.probe("/metrics")[1]


@pytest.mark.e2e
def test_log_has_one_json_object_per_line_and_no_secret(place: Place) -> None:
    place.end()
    replica = place.replica("--log-level", "debug")
    tenant = place.tenant()
    place.namespace(tenant)
    sound = ref("v1", "Secret", "sound") | {"stringData": {"key": SECRET}}
    refused = ref("v1", "Secret", "refused") | {"type": "kubernetes.io/tls", "stringData": {"key": SECRET}}
    broken = ref("v1", "Secret", "broken") | {"data": {"key": SECRET}}  # no base64
    parent = place.parent(tenant, group(sound, refused, broken))
    told = eventually(
        lambda: [line for line in replica.lines("told") if parent["metadata"]["name"] in line["parent"]], timeout=40
    )
    assert {line["type"] for line in told} == {"Warning"}
    assert all({"time", "level", "event"} <= line.keys() for line in replica.lines())
    assert {line["level"] for line in replica.lines()} <= {"debug", "info", "warning"}
    text = replica.text() + json.dumps(place.api.get(parent).expect(200).body["status"])
    for form in (SECRET, base64.b64encode(SECRET.encode()).decode()):
        assert form not in text
    place.api.merge_patch(parent, {"spec": {"resources": [group(sound)]}}).expect(200)
    place.ready(parent)
    place.remove(parent)
    place.end()


# Writing nothing.


@pytest.mark.soak
def test_idle_replica_reads_and_writes_only_leases(place: Place, lone: Replica) -> None:
    """Apart from the Leases, only the health check `api` and the repair of the published settings poll."""
    parent = settings_of(place, "a", "b")
    eventually(lambda: lone.metric("copyhold_queue_depth") == 0)
    _quiet(lone)
    before, since = place.versions(), len(lone.proxy.sent)
    lasts(3, lambda: None)
    seen = lone.proxy.sent[since:]
    assert [f"{sent.method} {sent.path}" for sent in seen if not _periodic(sent)] == []
    assert {sent.method for sent in seen if sent.writes} == {"PUT"}
    assert place.versions() == before
    place.remove(parent)


@pytest.mark.soak
def test_a_restart_over_unchanged_targets_writes_nothing_but_leases(place: Place) -> None:
    place.end()
    first = place.alive(1)[0]
    parents = [settings_of(place, "a", "b", "c"), settings_of(place, "d")]
    _quiet(first)
    assert first.terminate() == 0
    assert place.members(first) == set()
    before = place.versions()
    (second,) = place.alive(1)
    passes = {str(parent["metadata"]["name"]) for parent in parents}
    eventually(lambda: second.metric("copyhold_reconcile_passes_total") >= len(passes))
    eventually(lambda: second.metric("copyhold_targets", state="ready") == 4)
    _quiet(second)
    assert [f"{sent.method} {sent.path}" for sent in second.proxy.sent if sent.writes and not sent.lease] == []
    assert place.versions() == before
    place.remove(*parents)


def _periodic(sent: Sent) -> bool:
    if sent.method == "GET" and sent.path.endswith("/configmaps/copyhold-settings"):
        return True
    return sent.lease or "metadata.name%3Ddefault" in sent.query or sent.path.endswith("/selfsubjectaccessreviews")


def _quiet(replica: Replica) -> None:
    """Wait until the replica has sent only Lease requests for one second."""

    def others() -> int:
        return sum(not _periodic(sent) for sent in replica.proxy.sent)

    def still() -> bool:
        before = others()
        lasts(1, lambda: None)
        return others() == before

    eventually(still)


# Startup errors.


@pytest.mark.soak
def test_replica_without_crds_explains_how_to_install_them_and_exits(place: Place) -> None:
    place.end()
    definition = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"targetrecords.{GROUP}")
    place.api.delete(definition).expect(200)
    try:
        eventually(lambda: place.api.get(definition).expect(404))
        path = f"/apis/{GROUP}/v1alpha1/targetrecords"
        eventually(lambda: place.api.request("GET", path).status == 404)
        code, lines = failed_start(place.kubeconfig())
    finally:
        install(place.api)
    assert code == 1
    (said,) = map(json.loads, lines)
    assert (said["level"], said["reason"]) == ("error", "KindUnknown")
    assert "TargetRecord in copyhold.dev/v1alpha1" in said["message"]
    assert "copyhold crds | kubectl apply --server-side -f -" in said["message"]


@pytest.mark.soak
def test_replica_works_without_the_crd_of_permit_records(place: Place) -> None:
    definition = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"permitrecords.{GROUP}")

    async def listed() -> list[Manifest]:
        async with bench(place.server.access) as at:
            return await list_records(at.cluster)

    place.api.delete(definition).expect(200)
    try:
        eventually(lambda: place.api.request("GET", f"/apis/{GROUP}/v1alpha1/permitrecords").status == 404)
        place.settled(place.replica())
        assert asyncio.run(listed()) == []
    finally:
        install(place.api)


@pytest.mark.soak
def test_port_in_use_is_reported_as_a_user_error(place: Place) -> None:
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        address = f"127.0.0.1:{taken.getsockname()[1]}"
        code, lines = failed_start(place.kubeconfig(), "--listen", address)
    assert code == 1
    (said,) = map(json.loads, lines)
    assert f"cannot listen on {address}" in said["message"]
    assert "--listen" in said["message"]


@pytest.mark.soak
@pytest.mark.parametrize(
    ("file", "text", "words"),
    [
        pytest.param("absent", None, ("there is no kubeconfig at", "--kubeconfig"), id="no such file"),
        pytest.param("broken", "{not: [yaml", ("is not valid YAML at line",), id="not YAML"),
    ],
)
def test_a_kubeconfig_that_cannot_be_used_is_named(tmp_path: Path, file: str, text: str | None, words: tuple[str, ...]) -> None:
    path = tmp_path / file
    if text is not None:
        path.write_text(text)
    code, lines = failed_start(path)
    assert code == 1
    (said,) = map(json.loads, lines)
    assert all(word in said["message"] for word in (str(path), *words))


@pytest.mark.soak
def test_unreachable_server_and_rejected_credentials_have_different_messages(place: Place) -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{unused.getsockname()[1]}"
        code, lines = failed_start(place.kubeconfig(server=f"https://{address}"))
    assert code == 1
    (said,) = map(json.loads, lines)
    assert said["reason"] == "Unavailable"
    assert f"no connection to {address}" in said["message"]
    code, lines = failed_start(place.kubeconfig(token="of somebody else"))
    assert code == 1
    (said,) = map(json.loads, lines)
    assert said["reason"] == "Forbidden"
    assert "credentials" in said["message"]


# API server outages.


@pytest.mark.parametrize("how", ["paused", "restarted"])
@pytest.mark.soak
def test_replica_recovers_from_an_api_server_outage_and_deletes_nothing(place: Place, lone: Replica, how: str) -> None:
    parent = settings_of(place, "a", "b")
    before = place.targets(parent)
    since = len(lone.proxy.sent)
    if how == "paused":
        place.server.signal("kube-apiserver", signal.SIGSTOP)
        try:
            eventually(lambda: len(lone.lines("lease lost")) >= 4, timeout=15)
        finally:
            place.server.signal("kube-apiserver", signal.SIGCONT)
    else:
        place.server.restart("kube-apiserver")
    url = urlsplit(place.server.access.url)
    eventually(lambda: _answers(place, f"{url.scheme}://{url.netloc}/readyz"), timeout=30)
    place.settled(lone, timeout=40)
    place.change(parent, resources=[group(*(config_map(f"settings-{n}", {"text": text}) for n, text in enumerate("abc")))])
    place.ready(parent, timeout=60)
    after = place.targets(parent)
    assert len(after) == 3
    assert {name: after[name]["metadata"]["uid"] for name in before} == {
        name: item["metadata"]["uid"] for name, item in before.items()
    }
    assert [sent.path for sent in lone.proxy.writes(since) if sent.method == "DELETE"] == []
    assert lone.metric("copyhold_cluster_restores_total") == 0
    place.drop(parent)


def _answers(place: Place, url: str) -> bool:
    try:
        return place.api.request("GET", urlsplit(url).path).status == 200
    except Broken:
        return False


# Admission policies.


@pytest.mark.soak
def test_deleted_or_weakened_admission_policies_are_restored_without_a_resync(place: Place, lone: Replica) -> None:
    policy = ref(ADMISSION, "ValidatingAdmissionPolicy", "copyhold-protection")
    binding = ref(ADMISSION, "ValidatingAdmissionPolicyBinding", "copyhold-protection")
    right = {manifest["kind"]: place.api.get(manifest).expect(200).body["spec"] for manifest in (policy, binding)}

    def restored() -> bool:
        for manifest in (policy, binding):
            assert place.api.get(manifest).expect(200).body["spec"] == right[manifest["kind"]]
        return True

    for manifest in (policy, binding):
        place.api.delete(manifest).expect(200)
        eventually(restored, timeout=5)
    out = [{"name": "nobody", "expression": "false"}]
    place.api.merge_patch(policy, {"spec": {"matchConditions": out}}).expect(200)
    eventually(restored, timeout=5)
    place.api.merge_patch(binding, {"spec": {"validationActions": ["Audit"]}}).expect(200)
    eventually(restored, timeout=5)
    place.api.merge_patch(policy, {"spec": {"failurePolicy": "Ignore"}, "metadata": {"labels": None}}).expect(200)
    eventually(restored, timeout=5)


@pytest.mark.soak
def test_targets_stay_protected_while_no_replica_runs(place: Place, lone: Replica) -> None:
    parent = settings_of(place, "a")
    (target,) = place.targets(parent).values()
    target |= {"apiVersion": "v1", "kind": "ConfigMap"}
    place.end()
    reply = eventually(lambda: place.api.merge_patch(target, {"data": {"text": "b"}}, dryRun="All").expect(403), timeout=40)
    assert "copyhold" in reply.message
    place.api.merge_patch(target, {"data": {"text": "b"}}).expect(403)
    place.api.delete(target).expect(403)
    assert place.api.get(target).expect(200).body["metadata"]["resourceVersion"] == target["metadata"]["resourceVersion"]
    place.alive(1)
    place.remove(parent)
