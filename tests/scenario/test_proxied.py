"""`copyhold run` and the other commands behind a proxy that fails for a while."""

import subprocess
import sys
from collections import Counter
from collections.abc import Iterator

import pytest

from copyhold.manager.app.instrumentation import plural_of
from copyhold.manager.kube.retries import PAGE_RETRIES
from tests.support.api import eventually
from tests.support.fault_proxy import Fault, FaultProxy, first, is_watch
from tests.support.permit_requests import SERVING
from tests.support.process import ROOT, SHORT_LEASES, Place, environment
from tests.support.proxy import Sent
from tests.support.stage import config_map, group
from tests.support.tether import tethered
from tests.support.timeouts import scaled

pytestmark = pytest.mark.soak


@pytest.fixture
def proxy(place: Place) -> Iterator[FaultProxy]:
    """A proxy for the only replica of the test."""
    place.end()
    made = FaultProxy(place.server.access)
    yield made
    used = any(replica.proxy is made for replica in place.replicas)
    place.end()
    if not used:
        made.close()


@pytest.mark.parametrize("fault", [Fault(404, "text"), Fault(403), Fault(200, "json")], ids=["404", "403", "200"])
def test_changes_during_an_outage_are_applied_after_it(place: Place, proxy: FaultProxy, fault: Fault) -> None:
    tenant = place.tenant()
    namespace = place.namespace(tenant)
    replica = place.replica(proxy=proxy)
    kept, deleted = (place.parent(tenant, group(config_map(name))) for name in ("before", "deleted"))
    place.ready(kept, deleted)
    proxy.fail(lambda _: fault)
    eventually(lambda: {"namespaces", "configmaps"} <= {line["resource"] for line in replica.lines("watch interrupted")})
    place.edit(kept, group(config_map("after")))
    place.drop(deleted)
    # With lists and watches, the replica sees the changes. Its writes still fail.
    proxy.rule = lambda sent: None if is_watch(sent) or "limit=" in sent.query else fault
    eventually(lambda: replica.lines("reconcile blocked"), timeout=30)
    proxy.recover()
    place.ready(kept)
    eventually(lambda: list(place.targets(kept)) == [f"{namespace}/after"], timeout=30)
    place.gone(deleted)
    assert place.targets(deleted) == {}
    place.remove(kept)


def test_a_replica_without_watches_is_not_ready_and_releases_its_shards(place: Place, proxy: FaultProxy) -> None:
    replica = place.replica(*SHORT_LEASES, proxy=proxy)
    replica.ready()
    place.settled(replica)
    proxy.fail(lambda sent: Fault(404, "text") if is_watch(sent) and not sent.lease else None)
    eventually(lambda: "has been down for" in replica.probe("/readyz")[1], timeout=30)  # the cut can first delay a Lease
    assert replica.probe("/readyz")[0] == 503
    eventually(lambda: not place.shards(replica), timeout=30)
    proxy.recover()
    eventually(lambda: replica.probe("/readyz")[0] == 200, timeout=30)
    place.settled(replica)


def test_the_start_survives_a_failure_of_each_request(place: Place, proxy: FaultProxy) -> None:
    requests = Counter[tuple[str, str]]()

    def once(sent: Sent) -> Fault:
        request = sent.method, plural_of(sent.path)
        requests[request] += 1
        failing = requests[request] <= (1 + PAGE_RETRIES if sent.method == "GET" else 1)
        return Fault(502) if failing else Fault(headers='Warning: 299 - "this cluster is old"\r\n')

    proxy.rule = once
    replica = place.replica(*SERVING, proxy=proxy)
    replica.ready(timeout=90)
    assert {"checking the CRDs", "registering the webhooks"} <= {line["step"] for line in replica.lines("start delayed")}
    assert [line["message"] for line in replica.lines("warning from the API server")].count("this cluster is old") == 1
    proxy.recover()
    assert replica.terminate() == 0


def test_a_delayed_start_answers_the_probes_and_ends_on_sigterm(place: Place, proxy: FaultProxy) -> None:
    """The kubelet must neither restart the Pod nor have to kill it."""
    proxy.rule = lambda _: Fault(503)
    replica = place.replica(proxy=proxy)
    replica.told("start delayed")
    assert replica.probe("/healthz")[0] == 200
    status, text = replica.probe("/readyz")
    assert status == 503
    assert "HTTP status 503" in text
    assert replica.terminate() == 0


def test_a_command_retries_a_429_and_shows_a_warning_once(place: Place, proxy: FaultProxy) -> None:
    throttle = first(3, Fault(429, headers="Retry-After: 0\r\n"))
    proxy.rule = lambda sent: throttle(sent) or Fault(headers='Warning: 299 - "this cluster is old"\r\n')
    kubeconfig = place.kubeconfig(server=proxy.url, token=place.server.access.token)
    command = tethered(sys.executable, "-m", "copyhold", "permit", "list", "--kubeconfig", str(kubeconfig))
    ended = subprocess.run(command, cwd=ROOT, env=environment(), capture_output=True, text=True, timeout=scaled(60), check=False)
    assert (ended.returncode, proxy.faults) == (0, 3), ended.stderr
    assert ended.stderr.splitlines().count("Warning: this cluster is old") == 1
