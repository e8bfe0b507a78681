"""The embedded server responds like the real one to random sequences of writes by several field managers.

The tests compare status codes, contents, managedFields, and the messages of failed applies. They ignore times, UIDs,
resourceVersions and allocated addresses. `COPYHOLD_DIFFERENTIAL=10000` sets the total number of sequences.
"""

import json
import os
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from tests.contract.bodies import BODIES, kind_of, rounds
from tests.contract.sequences import (
    APPLY,
    CREATE,
    DELETE,
    ENTRIES,
    JSON,
    KINDS,
    MERGE,
    PHASES,
    REPLACE,
    Kind,
    Side,
    Step,
    definition,
    entries,
    seen,
    sequences,
    serve_things,
)
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, Reply, eventually
from tests.support.names import fresh

pytestmark = [pytest.mark.soak]

SEQUENCES = int(os.environ.get("COPYHOLD_DIFFERENTIAL", "504"))
"""The total number, divided evenly between the kinds."""


@pytest.fixture(scope="module")
def sides(realserver: Access, ticking: Access) -> Iterator[tuple[Side, Side]]:
    """The real server and the embedded one, with the custom kind and a namespace of the same name in both."""
    namespace = fresh("differential")
    with (
        Api(realserver.url, realserver.ca, realserver.token) as real,
        Api(ticking.url, ticking.ca, ticking.token) as ours,
    ):
        yield _ready(real, namespace), _ready(ours, namespace)


def _ready(api: Api, namespace: str) -> Side:
    serve_things(api)
    return Side(api, namespace)


def _served(api: Api, api_version: str) -> bool:
    return api.list(api_version, "Thing", "default").status == 200


def compare(real: Side, ours: Side, kind: Kind, steps: tuple[Step, ...]) -> None:
    """Send the steps to both servers, and assert that all responses are equal."""
    target = kind.target(fresh("subject"), real.namespace)
    try:
        alike((real, ours), target, steps)
    finally:
        real.forget(target)
        ours.forget(target)


def alike(sides: tuple[Side, Side], target: Manifest, steps: tuple[Step, ...]) -> None:
    """Send each step to both servers concurrently, and assert that all responses are equal."""
    before: object = "nothing"
    with ThreadPoolExecutor(max_workers=2) as both:
        for number, step in enumerate(steps):
            theirs, answer = both.map(_send, sides, (target, target), (step, step))
            why = f"step {number} on a {target['kind']}: {step}\nbefore: {before}\nreal: {theirs.body}\nembedded: {answer.body}"
            assert seen(answer) == seen(theirs), why
            before = theirs.body


def _send(side: Side, target: Manifest, step: Step) -> Reply:
    """Send a step. A patch with an index into managedFields sorts them first, because their order depends on timestamps."""
    if step.verb == JSON and step.body[0]["path"].startswith(f"{ENTRIES}/") and (live := side.live(target)):
        step = replace(step, body=[{"op": "add", "path": ENTRIES, "value": entries(live)}, *step.body])
    return side.send(target, step)


def kind_named(name: str) -> Kind:
    """One of the kinds that sequences write to."""
    return next(kind for kind in KINDS if kind.name == name)


@pytest.mark.parametrize("kind", [kind.name for kind in KINDS])
@settings(max_examples=-(-SEQUENCES // len(KINDS)), deadline=None, phases=PHASES, suppress_health_check=list(HealthCheck))
@given(data=st.data())
def test_both_servers_respond_alike_to_random_sequences(kind: str, data: st.DataObject, sides: tuple[Side, Side]) -> None:
    chosen = kind_named(kind)
    compare(*sides, chosen, data.draw(sequences(chosen)))


LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
TWICE = [{"containerPort": 80}, {"containerPort": 80, "protocol": "TCP"}]


def _client_side(*, apply_by: str, wanted: Manifest) -> tuple[Step, ...]:
    """A client-side apply by kubectl, followed by a server-side apply."""
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"labels": {"a": "1"}}, "data": {"a": "1", "b": "1"}}
    metadata = {"labels": {"a": "1"}, "annotations": {LAST_APPLIED: json.dumps(manifest)}}
    return (
        Step(CREATE, "kubectl-client-side-apply", {"metadata": metadata, "data": {"a": "1", "b": "1"}}),
        Step(MERGE, "other", {"data": {"c": "1"}}),
        Step(APPLY, apply_by, wanted),
        Step(APPLY, apply_by, wanted, force=True),
        Step(APPLY, apply_by, wanted),
    )


def _containers(*names: str, **more: object) -> Manifest:
    """A Deployment's content whose container has these variables, and more fields."""
    variables = [{"name": name, "value": str(number)} for number, name in enumerate(names)]
    container = {"name": "main", "image": "a", "env": variables, **more}
    template = {"metadata": {"labels": {"a": "1"}}, "spec": {"containers": [container]}}
    return {"spec": {"selector": {"matchLabels": {"a": "1"}}, "template": template}}


CHOSEN = [
    pytest.param(
        "ConfigMap",
        (
            Step(CREATE, "m00", {"data": {"k00": "1"}}),
            *(Step(MERGE, f"m{number:02}", {"data": {f"k{number:02}": "1"}}) for number in range(1, 14)),
            Step(APPLY, "one", {"data": {"k00": "2", "k13": "2"}}),
            Step(APPLY, "one", {"data": {"k00": "2"}}, force=True),
        ),
        id="more than ten updaters are merged into ancient-changes",
    ),
    pytest.param(
        "ConfigMap",
        _client_side(apply_by="kubectl", wanted={"metadata": {"labels": {"a": "2"}}, "data": {"a": "2"}}),
        id="kubectl migrates from client-side to server-side apply",
    ),
    pytest.param(
        "ConfigMap",
        _client_side(apply_by="kubectl", wanted={"metadata": {"labels": {"a": "2"}}, "data": {"a": "2", "c": "2"}}),
        id="kubectl migrates and conflicts with another field manager",
    ),
    pytest.param(
        "ConfigMap",
        _client_side(apply_by="one", wanted={"metadata": {"labels": {"a": "2"}}, "data": {"a": "2"}}),
        id="other field managers do not migrate",
    ),
    pytest.param(
        "Deployment",
        (
            Step(CREATE, "one", _containers("a", "a", "b")),
            Step(APPLY, "two", _containers("a")),
            Step(APPLY, "two", _containers("a"), force=True),
            Step(REPLACE, "three", _containers("b", "b")),
            Step(APPLY, "two", _containers("a", "a")),
            Step(APPLY, "two", _containers("b", "c"), force=True),
        ),
        id="duplicate list items",
    ),
    pytest.param(
        "Deployment",
        (
            Step(APPLY, "one", _containers("a")),
            Step(MERGE, "scaler", {"spec": {"replicas": 3}}, subresource="scale"),
            Step(APPLY, "one", {"spec": {**_containers("a")["spec"], "replicas": 2}}),
            Step(APPLY, "one", {"spec": {**_containers("a")["spec"], "replicas": 2}}, force=True),
            Step(MERGE, "scaler", {"spec": {"replicas": 2}}, subresource="scale"),
            Step(MERGE, "scaler", {"spec": {"replicas": 4}}, subresource="scale"),
            Step(APPLY, "one", _containers("a")),
        ),
        id="ownership through the scale subresource",
    ),
    pytest.param(
        "Thing",
        (
            Step(APPLY, "one", {"spec": {"tags": ["a", "b", "c"], "parts": [{"name": "a"}, {"name": "b"}, {"name": "c"}]}}),
            Step(APPLY, "two", {"spec": {"tags": ["c", "a"], "parts": [{"name": "c"}, {"name": "d"}, {"name": "a"}]}}),
            Step(APPLY, "one", {"spec": {"tags": ["b"], "parts": [{"name": "b"}]}}),
            Step(APPLY, "two", {"spec": {"tags": [], "parts": []}}),
            Step(APPLY, "one", {"spec": {"tags": None, "parts": None}}),
            Step(APPLY, "one", {}),
        ),
        id="the order of items that two managers share",
    ),
    pytest.param(
        "Thing",
        (
            Step(CREATE, "one", {"spec": {"anything": {"a": {"b": 1}}, "open": {"a": [1, {"b": 2}]}, "atom": {"a": "1"}}}),
            Step(APPLY, "two", {"spec": {"anything": "text", "open": {"a": {"b": 1}}, "atom": {"b": "1"}}}),
            Step(APPLY, "two", {"spec": {"anything": "text", "open": {"a": {"b": 1}}, "atom": {"b": "1"}}}, force=True),
            Step(MERGE, "one", {"spec": {"anything": {"c": [1]}}}),
            Step(APPLY, "two", {"spec": {"anything": {"c": {}}}}, force=True),
            Step(APPLY, "two", {}),
        ),
        id="fields that change their type",
    ),
    pytest.param(
        "Service",
        (
            Step(CREATE, "one", {"spec": {"ports": [{"name": "a", "port": 80}, {"name": "b", "port": 80, "protocol": "UDP"}]}}),
            Step(APPLY, "two", {"spec": {"ports": [{"name": "a", "port": 80, "targetPort": 81}]}}, force=True),
            Step(APPLY, "two", {"spec": {"ports": [{"name": "c", "port": 82}]}}),
            Step(APPLY, "three", {"metadata": {"labels": {"a": "1"}}}),
            Step(JSON, "one", [{"op": "replace", "path": f"{ENTRIES}/0/manager", "value": "renamed"}]),
            Step(APPLY, "two", {"spec": {"ports": [{"name": "c", "port": 82}]}}),
        ),
        id="ports with a defaulted key",
    ),
    pytest.param(
        "ConfigMap",
        (
            Step(APPLY, "two", {"data": {"a": "1"}}),
            Step(APPLY, "one", {"data": {"b": "1"}}),
            Step(JSON, "three", [{"op": "remove", "path": f"{ENTRIES}/0"}]),
        ),
        id="an entry is removed while name order and time order differ",
    ),
    pytest.param(
        "Deployment",
        (
            Step(APPLY, "one", _containers(ports=TWICE)),
            Step(CREATE, "one", _containers(ports=TWICE)),
            Step(APPLY, "two", _containers(ports=TWICE[:1])),
            Step(APPLY, "two", _containers(ports=TWICE[:1]), force=True),
        ),
        id="duplicate items through a defaulted key",
    ),
    pytest.param(
        "Role",
        (
            Step(APPLY, "one", {"metadata": {"finalizers": ["tests.example/a"]}}),
            Step(DELETE),
            Step(APPLY, "one", {"rules": []}),
        ),
        id="an apply removes the last finalizer",
    ),
]


@pytest.mark.parametrize(("kind", "steps"), CHOSEN)
def test_both_servers_respond_alike_to_rare_sequences(kind: str, steps: tuple[Step, ...], sides: tuple[Side, Side]) -> None:
    compare(*sides, kind_named(kind), steps)


@pytest.mark.parametrize("body", BODIES, ids=lambda body: body["kind"])
def test_both_servers_respond_alike_for_kinds_of_every_shape(body: Manifest, sides: tuple[Side, Side]) -> None:
    for steps in rounds(body):
        compare(*sides, kind_of(body), steps)


def test_owner_of_a_part_owns_the_whole_field_after_it_becomes_atomic(sides: tuple[Side, Side]) -> None:
    group = f"{fresh('atomic')}.example.com"
    kind = Kind(f"{group}/v1", "Thing", st.nothing(), (), st.nothing())
    target, probe = (kind.target(name, sides[0].namespace) for name in ("subject", "probe"))
    spec = {"map": {"a": "1"}, "tags": ["a"], "open": {"a": {"b": 1}}, "text": "1"}
    wider = {"map": {"a": "1", "b": "1"}, "tags": ["a", "b"]}
    became = definition(group)
    fields = became["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
    for side in sides:
        side.api.create(definition(group)).expect(201)
        eventually(partial(_served, side.api, kind.api_version))
    before = (Step(APPLY, "one", {"spec": spec}), Step(MERGE, "two", {"spec": wider}))
    alike(sides, target, before)
    fields["map"] |= {"x-kubernetes-map-type": "atomic"}
    fields["tags"] |= {"x-kubernetes-list-type": "atomic"}
    for side in sides:
        side.api.apply(became, force=True).expect(200)
        eventually(partial(_atomic_now, side.api, probe))
    after = (
        Step(MERGE, "three", {"spec": {"text": "2"}}),
        Step(APPLY, "one", {"spec": spec}),
        Step(APPLY, "one", {}, force=True),
    )
    alike(sides, target, after)


def _atomic_now(api: Api, probe: Manifest) -> bool:
    """Whether an apply would own the list as a whole."""
    tried = api.apply(probe | {"spec": {"tags": ["a"]}}, dryRun="All").expect(201).body
    return bool(tried["metadata"]["managedFields"][0]["fieldsV1"] == {"f:spec": {"f:tags": {}}})
