"""Two replicas work for minutes behind proxies that delay, cut and fail requests at random, and leak nothing.

`COPYHOLD_FAULT_SECONDS` sets another duration, and `COPYHOLD_SEED` other faults and changes.
"""

import os
import random
import re
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from time import monotonic

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.manager.permits.signing import verify
from copyhold.manager.permits.signing.keys import NAME as KEYS
from copyhold.manager.permits.signing.keys import public_keys
from tests.realserver.server import RealServer
from tests.support.api import Manifest, eventually, ref
from tests.support.fault_proxy import FaultProxy, at_random
from tests.support.permit_requests import SERVING, granted, permit_namespace, phases, request_permit
from tests.support.process import Place
from tests.support.process import place as places
from tests.support.proxy import NAMESPACE
from tests.support.seed import FULL, SEED
from tests.support.stage import GROUP, VERSION, config_map, group

SECONDS = float(os.environ.get("COPYHOLD_FAULT_SECONDS", "600" if FULL else "150"))
CONVERGED = 180.0
"""Seconds after the last fault in which everything must converge. That includes a Lease duration and a grown back-off."""

pytestmark = pytest.mark.soak


@pytest.fixture
def place(kubectl: Path, tmp_path: Path) -> Iterator[Place]:
    """A real control plane that no other test uses."""
    with RealServer(kubectl.parent) as server, places(server, tmp_path) as prepared:
        yield prepared


@dataclass
class Users:
    """Makes random changes directly on the API server, and knows which ConfigMaps must result."""

    place: Place
    tenant: str
    permits: str  # their namespace
    draw: random.Random
    namespaces: list[str] = field(default_factory=list)
    parents: list[tuple[Manifest, dict[str, str]]] = field(default_factory=list)  # with the value of each target
    deleted: list[Manifest] = field(default_factory=list)
    changes: int = 0

    def change(self) -> None:
        """Make one change."""
        self.changes += 1
        self.draw.choice([self._parent, self._parent, self._edit, self._edit, self._namespace, self._permit])()

    def _values(self, prefix: str) -> tuple[dict[str, str], Manifest]:
        values = {f"{prefix}-{letter}": f"v{self.changes}" for letter in self.draw.sample("abcd", self.draw.randint(1, 3))}
        return values, group(*(config_map(name, {"value": value}) for name, value in values.items()))

    def _parent(self) -> None:
        if len(self.parents) > self.draw.randint(3, 10):
            parent, _ = self.parents.pop(self.draw.randrange(len(self.parents)))
            self.place.drop(parent)
            self.deleted.append(parent)
        else:
            values, targets = self._values(f"p{self.changes}")
            self.parents.append((self.place.parent(self.tenant, targets), values))

    def _edit(self) -> None:
        if self.parents:
            at = self.draw.randrange(len(self.parents))
            parent, before = self.parents[at]
            values, targets = self._values(next(iter(before)).partition("-")[0])
            self.place.edit(parent, targets)
            self.parents[at] = parent, values

    def _namespace(self) -> None:
        if len(self.namespaces) <= self.draw.randint(2, 4):
            self.namespaces.append(self.place.namespace(self.tenant))
            return
        leaving = ref("v1", "Namespace", self.namespaces.pop(self.draw.randrange(len(self.namespaces))))
        if self.draw.random() < 0.5:
            self.place.api.delete(leaving).expect(200)
        else:
            self.place.api.merge_patch(leaving, {"metadata": {"labels": {f"{GROUP}/tenant": None}}}).expect(200)

    def _permit(self) -> None:
        # The webhook reads through a proxy too, so it may refuse the request or the deletion.
        names = sorted(phases(self.place, self.permits))
        if names and self.draw.random() < 0.3:
            self.place.api.delete(ref(VERSION, KIND.kind, self.draw.choice(names), self.permits))
        else:
            request_permit(self.place, self.permits)

    def _confirm(self) -> None:
        """Confirm the removals that exceed the delete budget, with the annotation that the status names."""
        for parent, _ in self.parents:
            conditions = self.place.api.get(parent).expect(200).body.get("status", {}).get("conditions", [])
            if asked := re.search(rf"({GROUP}/confirm-prune)=(\w+)", " ".join(each["message"] for each in conditions)):
                self.place.api.merge_patch(parent, {"metadata": {"annotations": {asked[1]: asked[2]}}}).expect(200)

    def converged(self) -> bool:
        """Assert that exactly the wanted ConfigMaps exist, and that all access has ended."""
        self._confirm()
        items = self.place.api.list("v1", "ConfigMap", labelSelector=f"{GROUP}/managed,!steady").expect(200).body["items"]
        found = {(item["metadata"]["namespace"], item["metadata"]["name"]): item["data"]["value"] for item in items}
        wanted = {(space, name): value for space in self.namespaces for _, of in self.parents for name, value in of.items()}
        assert found == wanted
        assert {name: phase for name, phase in phases(self.place, self.permits).items() if phase != "Expired"} == {}
        assert granted(self.place, self.permits) == []
        return True


def test_two_replicas_converge_after_random_faults_and_leak_nothing(place: Place) -> None:
    proxies = [FaultProxy(place.server.access, at_random(2 * SEED + number)) for number in range(2)]
    replicas = [place.replica(*SERVING, proxy=proxy) for proxy in proxies]
    for replica in replicas:
        replica.ready(timeout=CONVERGED)
    tenant = place.tenant()
    place.namespace(tenant)
    steady = place.parent(tenant, group(config_map("steady", labels={"steady": "yes"})))
    place.ready(steady, timeout=CONVERGED)
    untouched = eventually(lambda: place.targets(steady), timeout=CONVERGED)  # Ready may precede the event of the namespace
    users = Users(place, place.tenant(), permit_namespace(place, "20s"), random.Random(SEED))
    end, tick = monotonic() + SECONDS, threading.Event()
    while monotonic() < end:
        users.change()
        tick.wait(1.0)
    for proxy in proxies:
        assert proxy.faults
        proxy.recover()

    eventually(users.converged, timeout=CONVERGED)
    assert place.targets(steady) == untouched
    remaining = [steady, *(parent for parent, _ in users.parents)]
    place.ready(*remaining, timeout=CONVERGED)
    place.gone(*users.deleted, timeout=CONVERGED)
    place.settled(*replicas, timeout=CONVERGED)
    keys = public_keys(place.api.get(ref("v1", "ConfigMap", KEYS, NAMESPACE)).expect(200).body)
    permits = place.api.list(VERSION, KIND.kind, users.permits).expect(200).body["items"]
    assert permits
    for permit in permits:
        assert verify.check({"apiVersion": VERSION, "kind": KIND.kind} | permit, keys) == []

    place.drop(*remaining)
    place.gone(*remaining, timeout=CONVERGED)
    users.parents.clear()
    assert users.converged()
    assert place.targets(steady) == {}
    assert place.api.list(VERSION, "TargetRecord").expect(200).body["items"] == []
    for replica in replicas:
        assert replica.probe("/readyz")[0] == 200
        assert [line for line in replica.lines() if line["level"] == "error"] == []
