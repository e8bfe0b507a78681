"""Tests for each of the six guarantees and for faults of single requests. `test_sweep.py` tests all of them together."""

import asyncio
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from time import monotonic
from typing import Any

import pytest

from copyhold.apis.meta import FINALIZER, GROUP, ORIGIN_PREFIX
from copyhold.apis.problems import Expired, Problem, Unavailable
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.state.retries import TIMER_SLACK
from copyhold.policy.state.shards import Shard, decode
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.faults import Call, Fault, Faulty, Judge, fail, land_late
from tests.support.ownership import hold_of
from tests.support.stage import VERSION, Stage, config_map, group

CORE = "configmaps"


@dataclass
class Wire:
    """The fault injectors between the test's controllers and the server: one `Faulty` for each controller start."""

    judge: Judge = lambda _call: None
    lives: list[Faulty] = field(default_factory=list)
    blind: bool = False

    def __call__(self, cluster: ApiCluster) -> Faulty:
        """For `Running.wrap`."""
        self.lives.append(Blind(self, cluster))
        return self.lives[-1]

    @property
    def calls(self) -> list[Call]:
        """All requests of all controller starts, in order."""
        return [call for life in self.lives for call in life.calls]


class Blind(Faulty):
    """Simulates a discovery failure for all API groups except Copyhold's, while the wire enables it."""

    def __init__(self, wire: Wire, inner: ApiCluster) -> None:
        super().__init__(inner, lambda call: wire.judge(call))
        self._wire = wire

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Unavailable for other API groups."""
        self._look(api_version)
        return await super().resource(api_version, kind)

    async def any_version(self, group: str, kind: str) -> Resource:
        """Unavailable for other API groups."""
        self._look(group)
        return await super().any_version(group, kind)

    async def served(self) -> tuple[Resource, ...]:
        """Unavailable."""
        self._look("")
        return await super().served()

    async def get_raw(self, path: str, *, accept: str = "application/json") -> bytes:
        """Unavailable."""
        self._look("")
        return await super().get_raw(path, accept=accept)

    def _look(self, group: str) -> None:
        if self._wire.blind and not group.startswith(GROUP):
            raise Unavailable(f"discovery of {group or 'all groups'} fails")


def wired(stage: Stage, judge: Judge = lambda _call: None) -> tuple[RunningController, Wire]:
    """A controller that runs until the end of the test, and its fault injectors."""
    wire = Wire(judge)
    return stage.wrapped_manager(wire), wire


def tenant_space(stage: Stage) -> str:
    """A namespace of a tenant of this test."""
    return stage.namespace("space", stage.tenant("solar", of=stage.mark))


def parent_of(stage: Stage, word: str, *groups: Manifest, **spec: Any) -> Manifest:
    """A GlobalTenantResource for this test's Tenant, without a resync."""
    return stage.global_resource(
        word, *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, **{"resyncPeriod": "0s"} | spec
    )


def place(item: Manifest) -> str:
    """The identifier of an object in a processed item and in a request."""
    return f"{item.get('namespace', '')}/{item['name']}"


# 1. The finalizer is added before the first write.


def test_finalizer_is_added_before_the_first_write(stage: Stage) -> None:
    space = tenant_space(stage)
    seen: list[bool] = []

    def judge(call: Call) -> None:
        if call.writes and call.resource.plural == CORE:
            seen.append(FINALIZER in stage.read(parents[0])["metadata"].get("finalizers", []))

    parents: list[Manifest] = []
    _, wire = wired(stage, judge)
    parents.append(parent_of(stage, "first", *(group(config_map(name)) for name in ("x", "y", "z")), cordoned=True))
    stage.edit(parents[0], cordoned=False)
    stage.ready(parents[0])
    assert seen == [True, True, True]
    ours = [call for call in wire.calls if call.writes and call.name == parents[0]["metadata"]["name"]]
    finalizing = next(call for call in ours if "finalizers" in call.body["metadata"])
    assert finalizing.body["metadata"]["finalizers"] == [FINALIZER]
    assert [call.name for call in wire.calls if call.creates and call.number < finalizing.number] == []
    assert sorted(call.name for call in wire.calls if call.namespace == space and call.creates) == ["x", "y", "z"]


# 2. A target is recorded before it is created, and until it is deleted.


def test_target_is_recorded_before_it_is_created(stage: Stage) -> None:
    space = tenant_space(stage)
    remembered: dict[str, bool] = {}

    def judge(call: Call) -> None:
        if call.creates:
            items = stage.read(parents[0])["status"]["processedItems"]
            remembered[f"{call.namespace}/{call.name}"] = f"{call.namespace}/{call.name}" in map(place, items)

    _, _wire = wired(stage, judge)
    parents = [parent_of(stage, "remembers", *(group(config_map(name)) for name in ("x", "y", "z")), cordoned=True)]
    stage.edit(parents[0], cordoned=False)
    stage.ready(parents[0])
    assert remembered == {f"{space}/{name}": True for name in ("x", "y", "z")}


@pytest.mark.e2e
def test_target_records_are_written_before_the_targets_are_created(stage: Stage) -> None:
    space = tenant_space(stage)
    remembered: dict[str, bool] = {}

    def judge(call: Call) -> None:
        if call.creates and (len(remembered) % 40 == 0 or call.name == "x229"):
            remembered[call.name] = f"{call.namespace}/{call.name}" in _in_shards(stage, parents[0])
        elif call.creates:
            remembered.setdefault(call.name, True)

    _, _wire = wired(stage, judge)
    many = "{% for i in range(230) %}\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: 'x{{ i }}'}\n---\n{% endfor %}"
    parents = [parent_of(stage, "many", group(template=many), cordoned=True)]
    stage.edit(parents[0], cordoned=False)
    stage.ready(parents[0], timeout=60)
    assert remembered == {f"x{number}": True for number in range(230)}
    stage.delete(parents[0])
    assert stage.api.list("v1", "ConfigMap", space, labelSelector=f"{GROUP}/managed").expect(200).body["items"] == []
    assert _shards(stage, parents[0]) == []


def _shards(stage: Stage, parent: Manifest) -> list[Manifest]:
    selector = f"{GROUP}/record-of={parent['metadata']['uid']}"
    items: list[Manifest] = stage.api.list(VERSION, "TargetRecord", labelSelector=selector).expect(200).body["items"]
    return items


def _in_shards(stage: Stage, parent: Manifest) -> set[str]:
    found = (Shard(s["metadata"]["name"], s["shard"], s["count"], s["digest"], s["data"]) for s in _shards(stage, parent))
    return {f"{key.namespace}/{key.name}" for shard in found for key in decode(shard)}


def test_target_stays_recorded_until_it_is_deleted(stage: Stage) -> None:
    space = tenant_space(stage)
    letting_go: list[int] = []

    def judge(call: Call) -> None:
        if call.writes and call.body and call.body.get("metadata", {}).get("finalizers") == []:
            letting_go.append(stage.api.get(target).status)

    wired(stage, judge)
    parent = parent_of(stage, "patient", group(config_map("x")))
    stage.ready(parent)
    target = config_map("x", namespace=space)
    stage.api.merge_patch(target, {"metadata": {"finalizers": ["example.com/wait"]}}).expect(200)
    stage.api.delete(parent).expect(200)
    stage.becomes(target, lambda live: "deletionTimestamp" in live["metadata"])
    stage.becomes(parent, lambda live: live["status"]["processedItems"][0]["status"]["reason"] == "Terminating")
    assert letting_go == []
    stage.api.merge_patch(target, {"metadata": {"finalizers": None}}).expect(200)
    stage.gone(parent)
    assert letting_go == [404]


# 3. A render failure prunes nothing.


def _broken_template(_stage: Stage) -> Manifest:
    return group(config_map("broken", {"value": "{{ namespace.nothing.here }}"}))


def _missing_context(stage: Stage) -> Manifest:
    source = {
        "index": "gone",
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "namespace": stage.home,
        "name": "gone",
        "optional": False,
    }
    return group(config_map("broken", {"value": "{{ context.gone[0].data.value }}"}), context={"resources": [source]})


def _missing_copy(stage: Stage) -> Manifest:
    source = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "gone", "optional": False}
    return group(namespacedItems=[source])


def _unknown_kind(stage: Stage) -> Manifest:
    return group(ref("nowhere.example.com/v1", "Nothing", "broken"))


BROKEN = [
    pytest.param(_broken_template, id="template"),
    pytest.param(_missing_context, id="context"),
    pytest.param(_missing_copy, id="copy"),
    pytest.param(_unknown_kind, id="kind"),
]


@pytest.mark.e2e(but="template")
@pytest.mark.parametrize("broken", BROKEN)
def test_a_source_that_fails_removes_nothing(stage: Stage, broken: Callable[[Stage], Manifest]) -> None:
    space = tenant_space(stage)
    manager, _ = wired(stage)
    parent = parent_of(stage, "fails", group(config_map("stays", {"v": "1"})), group(config_map("dropped")))
    stage.ready(parent)
    before = {name: stage.read(config_map(name, namespace=space)) for name in ("stays", "dropped")}
    mark = manager.so_far()
    stage.edit(parent, resources=[group(config_map("stays", {"v": "2"})), broken(stage)])
    condition = stage.ready(parent, "False")
    assert "failed to render" in condition["message"], condition
    assert f"ConfigMap {space}/dropped" in stage.items(parent)
    assert stage.read(config_map("dropped", namespace=space)) == before["dropped"]
    stays = stage.read(config_map("stays", namespace=space))
    assert (stays["data"], stays["metadata"]["uid"]) == ({"v": "2"}, before["stays"]["metadata"]["uid"])
    assert [sent.path for sent in manager.writes_since(mark) if sent.method == "DELETE"] == []
    stage.delete(parent)
    for name in before:
        stage.gone(config_map(name, namespace=space))


def test_a_selection_that_fails_removes_nothing(private_stage: Stage) -> None:
    stage = private_stage  # an invalid Tenant stops the pruning of all parents on its server
    tenant = stage.tenant("solar")
    home, other = stage.namespace("seat", tenant), stage.namespace("other", tenant)
    manager, _ = wired(stage)
    account = stage.service_account("runner", home, cluster_admin=True)
    parent = stage.tenant_resource("lost", home, group(config_map("x")), serviceAccount={"name": account.name})
    stage.ready(parent)
    before = [stage.read(config_map("x", namespace=space)) for space in (home, other)]
    mark = manager.so_far()
    stage.edit(ref(f"{GROUP}/v1alpha1", "Tenant", tenant), namespaceSelector={"matchLabels": {"not a key": "x"}})
    assert stage.ready(parent, "False")["reason"] == "NoTenant"
    assert [sent for sent in manager.writes_since(mark) if "/configmaps" in sent.path] == []
    assert [stage.read(config_map("x", namespace=space)) for space in (home, other)] == before
    stage.delete(parent)
    for space in (home, other):
        stage.gone(config_map("x", namespace=space))


# 4. Only objects with proven ownership are written or deleted.


def test_object_with_forged_labels_is_neither_written_nor_deleted(stage: Stage) -> None:
    space = tenant_space(stage)
    parent = parent_of(stage, "robbed", group(config_map("x", {"v": "1"}), policy={"protect": False}))
    uid = parent["metadata"]["uid"]
    labels = {f"{GROUP}/managed": "true", f"parent.{GROUP}/{uid}": "created"}
    marks = {f"service-account.{GROUP}/{uid}": f"system:serviceaccount:{stage.account.namespace}:{stage.account.name}"}
    forged = stage.create(config_map("x", {"v": "mine"}, space, labels=labels, annotations=marks))
    manager, _ = wired(stage)
    assert "Foreign" in stage.ready(parent, "False")["message"]
    manager.restart()
    stage.delete(parent)
    manager.idle()
    assert stage.read(forged) == forged


@pytest.mark.e2e(but="running")
@pytest.mark.parametrize("restart", [False, True], ids=["running", "restarted"])
def test_replacement_with_forged_labels_is_neither_written_nor_deleted(stage: Stage, restart: bool) -> None:
    space = tenant_space(stage)
    manager, _ = wired(stage)
    parent = parent_of(stage, "replaced", group(config_map("x", {"v": "1"}), policy={"protect": False}))
    stage.ready(parent)
    if restart:
        manager.stop()
    else:
        stage.edit(parent, cordoned=True)
        eventually(lambda: stage.condition(parent, "Cordoned")["status"] == "True")
    live = stage.read(config_map("x", namespace=space))
    stage.delete(live)
    annotations = {key: value for key, value in live["metadata"]["annotations"].items() if not key.startswith(ORIGIN_PREFIX)}
    copy = config_map("x", {"v": "1"}, space, labels=live["metadata"]["labels"], annotations=annotations)
    copied = stage.create(copy)
    if restart:
        manager.start()
    else:
        stage.edit(parent, cordoned=False)
    assert "Foreign" in stage.ready(parent, "False")["message"]
    stage.delete(parent)
    manager.idle()
    assert stage.read(copied) == copied


def test_object_replaced_during_the_deletion_of_its_parent_stays(stage: Stage) -> None:
    space = tenant_space(stage)
    manager, _ = wired(stage)
    parent = parent_of(stage, "late", group(config_map("x"), policy={"protect": False}))
    stage.ready(parent)
    manager.stop()
    stage.delete(config_map("x", namespace=space))
    theirs = stage.create(config_map("x", {"v": "theirs"}, space))
    stage.api.delete(parent).expect(200)
    manager.start()
    stage.gone(parent)
    assert stage.read(theirs) == theirs


# 5. Cleanup needs only the inventory.


def _broken_condition(_stage: Stage) -> Manifest:
    return group(config_map("x"), policy={"condition": "object.data.absent.size() > 0", "disposable": True})


@pytest.mark.e2e(but="running-template")
@pytest.mark.parametrize("broken", [*BROKEN, pytest.param(_broken_condition, id="condition")])
@pytest.mark.parametrize("restart", [False, True], ids=["running", "restarted"])
def test_cleanup_needs_no_template_context_or_condition(stage: Stage, broken: Callable[[Stage], Manifest], restart: bool) -> None:
    space = tenant_space(stage)
    manager, wire = wired(stage)
    pruned = group(config_map("x"), policy={"disposable": True})  # a condition makes it data
    parent = parent_of(stage, "down", pruned, group(config_map("y"), policy={"deletion": "Orphan"}))
    stage.ready(parent)
    stage.edit(parent, resources=[broken(stage)])
    stage.ready(parent, "False")
    if restart:
        manager.stop()
    wire.blind = True
    stage.api.delete(parent).expect(200)
    if restart:
        manager.start()
    stage.gone(parent)
    stage.gone(config_map("x", namespace=space))
    left = stage.read(config_map("y", namespace=space))
    assert hold_of(left, parent) is None


@pytest.fixture
def widgets(stage: Stage) -> Iterator[Callable[[], Manifest]]:
    """A function that creates a CRD for this test and returns it."""
    names = {"kind": "Widget", "plural": "widgets", "singular": "widget", "listKind": "WidgetList"}
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    definition = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"widgets.{stage.mark}.example.com")
    definition["spec"] = {
        "group": f"{stage.mark}.example.com",
        "names": names,
        "scope": "Namespaced",
        "versions": [version],
    }

    def make() -> Manifest:
        stage.api.create(definition).expect(201)
        path = f"/apis/{stage.mark}.example.com/v1/widgets"
        eventually(lambda: stage.api.request("GET", path).status == 200)
        return definition

    yield make
    stage.api.delete(definition).expect(200, 404)


def widget(stage: Stage, name: str = "w") -> Manifest:
    """An object of that kind."""
    return ref(f"{stage.mark}.example.com/v1", "Widget", name)


@pytest.mark.e2e(but="running")
@pytest.mark.parametrize("restart", [False, True], ids=["running", "restarted"])
def test_parent_can_be_deleted_after_the_crd_of_its_targets(stage: Stage, widgets: Callable[[], Manifest], restart: bool) -> None:
    space = tenant_space(stage)
    definition = widgets()
    manager, _ = wired(stage)
    parent = parent_of(stage, "kinds", group(config_map("x")), group(widget(stage)))
    stage.ready(parent)
    if restart:
        manager.stop()
    stage.delete(definition)
    stage.api.delete(parent).expect(200)
    if restart:
        manager.start()
    stage.gone(parent, timeout=40)
    stage.gone(config_map("x", namespace=space))


@pytest.mark.e2e
def test_discovery_failure_is_not_treated_as_a_deleted_kind(stage: Stage, widgets: Callable[[], Manifest]) -> None:
    space = tenant_space(stage)
    definition = widgets()
    manager, wire = wired(stage)
    parent = parent_of(stage, "unsure", group(config_map("x")), group(widget(stage)))
    stage.ready(parent)
    manager.stop()
    stage.delete(definition)
    stage.api.delete(parent).expect(200)
    wire.blind = True
    manager.start()
    stage.gone(config_map("x", namespace=space))
    stage.becomes(parent, lambda live: [item["kind"] for item in live["status"]["processedItems"]] == ["Widget"])
    wire.blind = False
    stage.gone(parent, timeout=40)


# 6. The same input gives the same plan, so a second run writes nothing.


@pytest.mark.e2e
@pytest.mark.soak(but="targets")
@pytest.mark.parametrize("sources", ["targets", "copies and context"])
def test_a_second_run_writes_nothing(stage: Stage, sources: str) -> None:
    tenant_space(stage)
    stage.create(config_map("source", {"v": "1"}, stage.home))
    source = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "source"}
    reading = group(
        config_map("read", {"v": "{{ context.it[0].data.v }}"}),
        context={"resources": [{"index": "it"} | source]},
        namespacedItems=[source],
    )
    plain = group(
        ref("v1", "Secret", "s") | {"stringData": {"a": "b"}},
        ref("networking.k8s.io/v1", "NetworkPolicy", "n") | {"spec": {"podSelector": {}, "ingress": [{}]}},
        ref("v1", "ServiceAccount", "a"),
        ref("v1", "ResourceQuota", "q") | {"spec": {"hard": {"pods": "{{ 10 * 2 }}", "cpu": "1000m"}}},
        ref("v1", "Service", "svc") | {"spec": {"ports": [{"port": 80}]}},
    )
    manager, wire = wired(stage)
    parent = parent_of(stage, "same", plain if sources == "targets" else reading)
    stage.ready(parent)
    manager.idle()
    for _ in range(2):
        manager.restart()
        manager.idle()
        eventually(lambda: manager.controller is not None and parent["metadata"]["uid"] in manager.controller.states)
        manager.idle()
        assert [str(call) for call in wire.lives[-1].writes] == []


# Other faults of single requests.


@pytest.mark.e2e
def test_retry_after_is_respected(stage: Stage) -> None:
    space = tenant_space(stage)
    times: list[float] = []

    def judge(call: Call) -> Fault | None:
        if not call.creates:
            return None
        times.append(monotonic())
        return fail(Unavailable("too many requests", retry_after=1.5)) if len(times) == 1 else None

    wired(stage, judge)
    parent = parent_of(stage, "slowly", group(config_map("x")))
    stage.ready(parent)
    first, second = times
    assert second - first >= 1.5 - TIMER_SLACK
    stage.there(config_map("x", namespace=space))


@pytest.mark.e2e(but="cut")
@pytest.mark.parametrize(
    "problem",
    [
        pytest.param(Unavailable("the connection was cut"), id="cut"),
        pytest.param(Expired("too old resource version"), id="410"),
    ],
)
def test_changes_during_a_watch_outage_are_applied_afterwards(stage: Stage, problem: Problem) -> None:
    tenant = stage.tenant("solar", of=stage.mark)
    space = stage.namespace("space", tenant)
    manager, wire = wired(stage)
    parent = parent_of(stage, "cut", group(config_map("x", {"v": "1"}), policy={"protect": False, "force": True}))
    stage.ready(parent)
    uid = stage.read(config_map("x", namespace=space))["metadata"]["uid"]

    async def disturb(_controller: object) -> None:
        wire.lives[-1].disturb(problem)

    manager.idle()
    mark = len(wire.calls)
    manager.call(disturb)
    stage.api.merge_patch(config_map("x", namespace=space), {"data": {"v": "drifted"}}).expect(200)
    joined = stage.namespace("joined", tenant)
    assert stage.there(config_map("x", namespace=joined))["data"] == {"v": "1"}
    repaired = stage.becomes(config_map("x", namespace=space), lambda live: live["data"] == {"v": "1"})
    assert repaired["metadata"]["uid"] == uid
    stage.ready(parent)
    assert [call.verb for call in wire.calls[mark:] if call.resource.plural == CORE and call.writes] == ["apply", "apply"]


@pytest.mark.soak
@pytest.mark.parametrize("end", ["dropped", "deleted"])
def test_late_create_of_an_unwanted_target_is_pruned(stage: Stage, end: str) -> None:
    space = tenant_space(stage)
    gate: list[asyncio.Event] = []

    def judge(call: Call) -> Fault | None:
        if not (call.creates and call.name == "late"):
            return None
        if gate:
            return fail(Unavailable("not now"))
        gate.append(asyncio.Event())
        return land_late(gate[0])

    manager, wire = wired(stage, judge)
    parent = parent_of(stage, "late", group(config_map("x")), group(config_map("late")))
    stage.ready(parent, "False")
    if end == "dropped":
        stage.edit(parent, resources=[group(config_map("x"))])
        stage.ready(parent)
    else:
        stage.api.delete(parent).expect(200)
        stage.gone(config_map("x", namespace=space))
    eventually(lambda: stage.items(parent)[f"ConfigMap {space}/late"]["status"]["reason"] == "Absent")

    async def land(_controller: object) -> None:
        gate[0].set()
        await asyncio.gather(*wire.lives[-1].late)

    manager.call(land)
    stage.read(config_map("late", namespace=space))
    stage.gone(config_map("late", namespace=space), timeout=30)
    if end == "dropped":
        eventually(lambda: list(stage.items(parent)) == [f"ConfigMap {space}/x"])
    else:
        stage.gone(parent)


@pytest.mark.e2e(but="apply")
@pytest.mark.parametrize("verb", ["apply", "delete", "json_patch", "merge_patch"])
def test_a_write_that_was_never_sent_is_sent_again(stage: Stage, verb: str) -> None:
    space = tenant_space(stage)
    seen: list[Call] = []

    def judge(call: Call) -> Fault | None:
        if call.verb != verb:
            return None
        seen.append(call)
        return fail(Unavailable("no connection")) if len(seen) == 1 else None

    wired(stage, judge)
    parent = parent_of(stage, "again", group(config_map("x")), group(config_map("y"), policy={"deletion": "Orphan"}))
    stage.ready(parent)
    stage.delete(parent)
    stage.gone(config_map("x", namespace=space))
    assert hold_of(stage.read(config_map("y", namespace=space)), parent) is None
    assert len(seen) > 1
