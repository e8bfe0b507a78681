"""The probes and metrics of a failing replica, and the webhook of a stopping one."""

import asyncio
import ssl
from base64 import b64decode
from collections.abc import Callable, Iterator
from typing import Any

import httpx
import pytest
from structlog.testing import capture_logs

from copyhold.manager.app import replica as assembly
from copyhold.manager.app.settings import Settings
from copyhold.manager.controller.controller import Controller
from copyhold.manager.controller.queue import Queue
from tests.support.api import eventually, ref
from tests.support.fault_proxy import Fault, FaultProxy, is_watch
from tests.support.process import SHORT_LEASES, Place, Replica, install, lasts
from tests.support.proxy import NAMESPACE, Sent
from tests.support.stage import RBAC, config_map, group
from tests.support.timeouts import scaled

ERROR = b'{"type":"ERROR","object":{"kind":"Status","code":500,"message":"broken"}}'


@pytest.fixture
def proxy(place: Place) -> Iterator[FaultProxy]:
    """A proxy for the only replica of the test."""
    place.end()
    yield FaultProxy(place.server.access)
    place.end()


def _started(place: Place, proxy: FaultProxy, *options: str) -> Replica:
    replica = place.replica(*SHORT_LEASES, *options, proxy=proxy)
    replica.ready()
    place.settled(replica)
    return replica


def _fails(replica: Replica, check: str, cause: str) -> None:
    eventually(lambda: replica.metric("copyhold_health_check", check=check) == 0 and cause in replica.probe("/readyz")[1])
    assert (replica.probe("/readyz")[0], replica.probe("/healthz")[0]) == (503, 200)


def _recovers(place: Place, replica: Replica) -> None:
    eventually(lambda: replica.probe("/readyz")[0] == 200)
    place.settled(replica)
    assert replica.metric("copyhold_cluster_restores_total") == 0


@pytest.mark.soak
@pytest.mark.parametrize(
    ("fault", "matches", "check", "cause"),
    [
        pytest.param(Fault(401), lambda _: True, "api", "401", id="401"),
        pytest.param(Fault(cut=True), lambda _: True, "api", "closed the connection", id="outage"),
        pytest.param(Fault(403), lambda sent: sent.lease, "leases", "403", id="no Lease"),
        pytest.param(Fault(403), lambda sent: sent.path.endswith("shard-1"), "leases", "shard-1", id="one Lease"),
    ],
)
def test_failing_requests_fail_a_check_although_the_watches_stay_open(
    place: Place, proxy: FaultProxy, fault: Fault, matches: Callable[[Sent], bool], check: str, cause: str
) -> None:
    replica = _started(place, proxy)
    proxy.rule = lambda sent: fault if matches(sent) else None
    _fails(replica, check, cause)
    proxy.recover()
    _recovers(place, replica)


@pytest.mark.soak
def test_deleted_role_binding_fails_a_check(place: Place, proxy: FaultProxy) -> None:
    """Lease requests still work, because they have their own binding."""
    replica = _started(place, proxy)
    place.api.delete(ref(f"{RBAC}/v1", "ClusterRoleBinding", "copyhold-manager")).expect(200)
    try:
        _fails(replica, "api", "requests to the API server have failed")
        eventually(lambda: not place.shards(replica))
    finally:
        install(place.api)
    _recovers(place, replica)


@pytest.mark.soak
def test_watch_that_drops_events_fails_a_check(place: Place, proxy: FaultProxy) -> None:
    replica = _started(place, proxy)
    proxy.fail(lambda sent: Fault(events=b"", lasts=12) if is_watch(sent) and sent.path == "/api/v1/namespaces" else None)
    lasts(14, lambda: _is_ready(replica))
    place.namespace(place.tenant())
    _fails(replica, "watches", "does not deliver the changes")
    proxy.recover()
    _recovers(place, replica)


def _is_ready(replica: Replica) -> None:
    assert replica.probe("/readyz") == (200, "ok\n")


@pytest.mark.soak
def test_a_broken_kind_of_target_fails_no_check_and_is_listed_again(place: Place, proxy: FaultProxy) -> None:
    proxy.rule = lambda sent: Fault(events=ERROR) if is_watch(sent) and sent.path.endswith("/configmaps") else None
    tenant = place.tenant()
    namespace, replica = place.namespace(tenant), _started(place, proxy)
    parent = place.parent(tenant, group(config_map("settings"), policy={"protect": False}))
    place.ready(parent)
    place.api.delete(config_map("settings", namespace=namespace)).expect(200)
    eventually(lambda: place.targets(parent))
    lasts(8, lambda: _is_ready(replica))
    assert replica.metric("copyhold_watches_down", resource="configmaps", cause="unavailable") == 1
    place.remove(parent)


@pytest.mark.soak
@pytest.mark.parametrize("check", ["tasks", "workers"])
async def test_a_bug_fails_the_liveness_probe(place: Place, monkeypatch: pytest.MonkeyPatch, check: str) -> None:
    async def bug(*_: Any) -> None:
        if check == "tasks":
            raise KeyError("the content of an object")
        await asyncio.Event().wait()

    place.end()
    monkeypatch.setattr(*((Queue, "review") if check == "tasks" else (Controller, "_attempt")), bug)
    monkeypatch.setattr("copyhold.manager.common.progress.STUCK", 0.0 if check == "workers" else 600.0)
    monkeypatch.setattr(assembly, "_tune_garbage_collector", lambda: None)  # it would tune the collector of the test process
    parent = place.parent(place.tenant(), group(config_map("settings")))
    with capture_logs() as lines:
        async with assembly.replica(Settings(kubeconfig=str(place.kubeconfig()), listen="127.0.0.1:0", leases=False)):
            address = next(line["address"] for line in lines if line["event"] == "listening")
            async with httpx.AsyncClient(base_url=f"http://{address}", trust_env=False, timeout=scaled(10)) as http:
                live, ready, metrics = [await http.get(path) for path in ("/healthz", "/readyz", "/metrics")]
    assert (live.status_code, ready.status_code) == (503, 503)
    assert ("has ended (KeyError)" if check == "tasks" else parent["metadata"]["uid"]) in live.text
    assert f'copyhold_health_check{{check="{check}"}} 0.0' in metrics.text
    place.drop(parent)


@pytest.mark.soak
def test_a_stopping_replica_releases_its_shards_and_keeps_serving_the_webhook(place: Place, proxy: FaultProxy) -> None:
    replica = _started(place, proxy, f"--admission-service={NAMESPACE}/copyhold-admission:443", "--admission-listen=127.0.0.1:0")
    secret = place.api.get(ref("v1", "Secret", "copyhold-admission", NAMESPACE)).expect(200).body
    trust = ssl.create_default_context(cadata=b64decode(secret["data"]["ca.crt"]).decode())
    spec = {"resources": [group(config_map("settings"))]}
    parent = ref("copyhold.dev/v1alpha1", "GlobalTenantResource", "a") | {"spec": spec}
    request = {"uid": "1", "operation": "CREATE", "resource": {"resource": "globaltenantresources"}, "object": parent}
    url, answers = f"https://{replica.told('serving admission')['address']}/parents", []

    def review() -> bool:
        """The replica stops a few seconds after its last review, so each step of the test sends one."""
        body = {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": request}
        with httpx.Client(verify=trust, trust_env=False, timeout=scaled(10)) as http:
            answers.append(http.post(url, json=body, extensions={"sni_hostname": f"copyhold-admission.{NAMESPACE}.svc"}))
        return answers[-1].json()["response"]["allowed"]

    replica.process.terminate()
    eventually(lambda: review() and not place.shards(replica))
    assert review()
    assert answers[-1].headers["connection"] == "close"
    _fails(replica, "running", "stopping")
    assert review()
    assert replica.metric("copyhold_webhook_requests_total", path="/parents", result="allowed") == len(answers)
    assert review()
    assert replica.metric("copyhold_webhook_certificate_expiry_timestamp_seconds") > 0
    assert replica.process.wait(scaled(20)) == 0
    for kind in ("Mutating", "Validating"):
        place.api.delete(ref("admissionregistration.k8s.io/v1", f"{kind}WebhookConfiguration", "copyhold")).expect(200)
