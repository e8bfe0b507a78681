"""Replicas on a slow API server, with watches that are down, and beside a replica of the previous release."""

import json
import subprocess
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support import required_programs
from tests.support.api import Manifest, eventually
from tests.support.ownership import manager_of
from tests.support.process import ROOT, SHORT_LEASES, Place, Replica, lasts
from tests.support.programs import Unavailable
from tests.support.proxy import Proxy, Sent
from tests.support.scenario.shards import applied_for, parents_everywhere, shard
from tests.support.stage import config_map, group

pytestmark = pytest.mark.soak


@pytest.fixture
def tenant(place: Place) -> Iterator[str]:
    """A tenant with one namespace, on a control plane without replicas."""
    place.end()
    name = place.tenant()
    place.namespace(name)
    yield name
    place.end()


def test_slow_writes_lose_no_shard_and_an_idle_replica_sends_few_requests(place: Place, tenant: str) -> None:
    proxy = Proxy(place.server.access)
    proxy.delay = lambda sent: 0.8 if sent.writes else 0.0
    replica = place.replica(proxy=proxy)
    place.settled(replica, timeout=60)
    parents = parents_everywhere(place, tenant)
    place.ready(*parents, timeout=60)
    since = len(proxy.sent)
    lasts(60, lambda: None)
    sent = Counter(each.writes for each in proxy.sent[since:] if each.lease)
    assert 0 < sent[True] <= 60
    assert 0 < sent[False] <= 20
    assert replica.lines("lease lost") == []
    heir = place.replica()
    place.settled(replica, heir)
    assert replica.terminate() == 0
    place.settled(heir, timeout=10)  # far less than a Lease lasts
    place.remove(*parents)


def test_a_write_may_take_longer_than_a_lease_lasts(place: Place, tenant: str) -> None:
    """This happens behind a slow admission webhook."""
    proxy = Proxy(place.server.access)
    proxy.delay = lambda sent: 31.0 if sent.method == "PATCH" and sent.path.endswith("/configmaps/slow") else 0.0
    place.settled(place.replica(*SHORT_LEASES, proxy=proxy))
    parent = place.parent(tenant, group(config_map("slow")))
    eventually(lambda: place.targets(parent), timeout=60)
    place.ready(parent)
    assert [sent.status for sent in proxy.sent if proxy.delay(sent)] == [201]
    place.remove(parent)


def test_a_replica_whose_watches_are_down_is_not_ready_and_releases_its_shards(place: Place, tenant: str) -> None:
    blind, other = place.alive(2)
    blind.proxy.refuse(lambda sent: sent.method == "GET" and not sent.lease)
    eventually(lambda: "has been down" in blind.probe("/readyz")[1])  # the check `api` may fail first
    assert blind.probe("/readyz")[0] == 503
    place.settled(other)
    assert (blind.leases(), blind.probe("/healthz")[0]) == (0, 200)
    parents = parents_everywhere(place, tenant)
    place.ready(*parents)
    blind.proxy.refuse(lambda _sent: False)
    place.settled(blind, other, timeout=60)
    assert blind.probe("/readyz") == (200, "ok\n")
    place.remove(*parents)


@pytest.fixture
def release(tmp_path: Path, pytestconfig: pytest.Config) -> Path:
    """A folder with the source of release 53780f8."""

    def unpack() -> Path:
        archive = tmp_path / "release.tar"
        packed = subprocess.run(["git", "archive", "-o", archive, "53780f8", "apis", "policy", "manager"], cwd=ROOT, check=False)
        if packed.returncode:
            raise Unavailable("the git history does not contain release 53780f8")
        subprocess.run(["tar", "-xf", archive, "-C", tmp_path], check=True)
        return tmp_path

    return required_programs.found(pytestconfig, unpack)


def writers(replicas: list[Replica], leases: dict[str, str]) -> Iterator[tuple[Replica, str, Sent]]:
    """Each write for a parent, with its replica and its Lease. `leases` has the Lease by the name and the UID of a parent."""
    for replica in replicas:
        for sent in replica.proxy.writes():
            yield from ((replica, lease, sent) for word, lease in leases.items() if word in f"{sent.path}?{sent.query}")


def holder_at(replicas: list[Replica], lease: str, moment: float) -> str:
    """The holder in the last successful write of a Lease that was sent before this moment."""
    stored = (sent for replica in replicas for sent in replica.proxy.sent if sent.lease and sent.writes and sent.at < moment)
    bodies = [json.loads(sent.body) for sent in sorted(stored, key=lambda sent: sent.at) if sent.status in (200, 201)]
    holders = [body["spec"]["holderIdentity"] for body in bodies if (body.get("metadata") or {}).get("name") == lease]
    return str(holders[-1])


def policies(place: Place) -> dict[str, Manifest]:
    """The spec of each admission policy, by name."""
    found = (
        place.api.list(
            "admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", labelSelector="app.kubernetes.io/managed-by=copyhold"
        )
        .expect(200)
        .body["items"]
    )
    return {policy["metadata"]["name"]: policy["spec"] for policy in found}


def test_an_old_and_a_new_replica_never_both_write_for_one_parent(place: Place, tenant: str, release: Path) -> None:
    """A rolling upgrade under load.

    The old replica restores its own admission policies while it is responsible for them.
    """
    place.replica().ready()
    wanted = policies(place)
    place.end()
    old = place.replica(source=release)
    place.settled(old)
    assert policies(place) != wanted
    parents = parents_everywhere(place, tenant)
    rounds = iter(range(10_000))

    def edit() -> None:
        text = f"round {next(rounds)}"
        for number, parent in enumerate(parents):
            place.edit(parent, group(config_map(f"shared-{number}", {"text": text})))

    new = place.replica()
    new.ready()
    lasts(3, edit)
    assert not place.shards(new)
    old.process.terminate()
    eventually(lambda: edit() or old.process.poll() is not None, timeout=60)
    edit()
    place.ready(*parents)
    eventually(lambda: policies(place) == wanted)
    assert applied_for(old.proxy) & applied_for(new.proxy) == {manager_of(parent) for parent in parents}
    words = {word: shard(parent) for parent in parents for word in (parent["metadata"]["uid"], parent["metadata"]["name"])}
    for replica, lease, sent in writers([old, new], words):
        assert holder_at([old, new], lease, sent.at).startswith(replica.name), sent
    place.remove(*parents)
