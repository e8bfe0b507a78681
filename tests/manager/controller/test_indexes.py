"""The indexes behind the triggers find what a scan of all parents finds, after any sequence of events."""

import asyncio
from types import SimpleNamespace
from unittest.mock import patch

from hypothesis import given, settings
from hypothesis import strategies as st

from copyhold.apis.problems import Blocked
from copyhold.manager.controller import source_watches
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.source_watches import SourceWatches
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.kube.interfaces import Event, Resource
from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.packed import packed, unpacked
from copyhold.policy.render.scope_hints import scope_hints
from copyhold.policy.tenancy import select
from tests.support.build import parent, record, want
from tests.support.manager.triggers import ALL, EVERY, GOLD, READY, local, scene, selecting, space, tenant

SPACES = st.sampled_from(["solar-dev", "solar-prod", "lunar-dev", "free", "kube-x"])
TENANTS = st.sampled_from(["solar", "lunar", "polar"])
PLACE_EVENTS = st.tuples(
    st.dictionaries(SPACES, TENANTS | st.sampled_from(["", None]), max_size=2),
    st.dictionaries(TENANTS, st.sampled_from(["gold", "silver", None]), max_size=1),
    SPACES,
)
SECRETS = Resource("", "v1", "Secret", "secrets", namespaced=True)


def reconciled(there, one, stray: str = "") -> dict:
    """Give a parent the state after a full reconcile, and return what each of its units was rendered from."""
    world, intent = there.state.tenancy, there.state.intent(one)
    records = [record(want(namespace=stray, unit="stray"))] if stray else []
    try:
        selection = select(intent, world)
    except Blocked:
        there.parent_state(one, *records)
        return {}
    hints = scope_hints(intent, world, selection, frozenset())
    there.parent_state(
        one, *records, units=frozenset(selection.units), tenants=selection.tenants, hints=hints, reconciled_generation=1
    )
    inputs = {
        key: (world.tenants.get(unit.tenant), world.namespaces.get(unit.namespace)) for key, unit in selection.units.items()
    }
    return inputs | {NO_UNIT: (selection.tenants, hints)}


@settings(max_examples=40)
@given(st.lists(PLACE_EVENTS, min_size=4, max_size=8))
def test_a_change_of_namespaces_and_tenants_queues_every_unit_whose_inputs_differ(events) -> None:
    indexed, plain = scene(*EVERY), scene(*EVERY)
    plain.triggers.states = indexed.triggers.states
    for spaces, tenants, stray in events:
        before = {one.uid: reconciled(indexed, one, stray) for one in EVERY}
        changes = {
            "spaces": {name: None if owner is None else space(name, owner) for name, owner in spaces.items()},
            "tenants": {name: plan and tenant(name, plan=plan) for name, plan in tenants.items()},
        }
        indexed.places(**changes)
        with patch.object(Triggers, "_candidates", lambda self, _change: self.cache.parents):
            plain.places(**changes)
        queued = asyncio.run(indexed.woken())
        assert queued == asyncio.run(plain.woken())
        for one in EVERY:
            old, new, units = before[one.uid], reconciled(indexed, one), queued.get(one.uid, set())
            differing = {key for key in old | new if old.get(key) != new.get(key)}
            assert units == {ALL} or differing <= (units and units | {NO_UNIT})
            assert units == {ALL} or stray not in spaces or "stray" in units


async def test_a_new_tenant_queues_its_units_and_visits_no_unrelated_parent() -> None:
    """A full reconcile of each GlobalTenantResource would grow with the cluster."""
    parents = selecting("every"), selecting("tenants", scope="Tenant"), selecting("gold", **GOLD), local("sun", "solar-dev")
    there = scene(*parents)
    for one in parents:
        reconciled(there, one)
    with patch.object(Triggers, "_units", autospec=True, side_effect=Triggers._units) as visits:
        there.places(tenants={"polar": tenant("polar")}, spaces={"ice": space("ice", "polar")})
    assert await there.woken() == {"every": {"ice"}, "tenants": {"polar"}}
    assert visits.call_count == 2


async def test_a_namespace_that_leaves_during_the_first_plan_is_queued() -> None:
    """The parent has no record of the namespace yet, but is about to apply its targets."""
    there = scene(selecting("every"))
    there.queue.add("every")
    await there.queue.take()
    there.places(spaces={"solar-prod": space("solar-prod")})
    there.queue.done("every")
    assert await there.woken() == {"every": {"solar-prod"}}


async def test_an_edited_tenant_is_not_interleaved_with_a_running_reconcile() -> None:
    """A part of its removals could fit the delete budget, although all of them exceed it."""
    there = scene(one := selecting("gold", **GOLD))
    reconciled(there, one)
    there.queue.add("gold")
    await there.queue.take()
    there.places(tenants={"solar": tenant("solar")})
    there.queue.done("gold")
    assert await there.woken() == {"gold": {ALL}}


def test_younger_tenant_reports_a_new_namespace_that_an_older_tenant_owns() -> None:
    there = scene()
    there.places(
        tenants={"young": tenant("young") | {"spec": {"namespaceSelector": {"matchLabels": {"copyhold.dev/tenant": "solar"}}}}}
    )
    there.told.clear()
    there.places(spaces={"new": space("new", "solar")})
    assert sorted(there.told) == ["solar", "young"]


NAMES = st.sampled_from("abcd")


@given(st.lists(st.tuples(st.sampled_from("xy"), NAMES, st.none() | st.sets(NAMES, max_size=2)), min_size=12))
def test_dependants_and_dependencies_equal_a_scan_of_the_siblings(events) -> None:
    cache = Cache()
    for generation, (namespace, name, needs) in enumerate(events, 1):
        spec = {"dependsOn": [{"name": other} for other in sorted(needs or ()) if other != name]}
        one = parent(name, kind="TenantResource", namespace=namespace, uid=namespace + name, generation=generation, spec=spec)
        if needs is None:
            cache.forget(one.uid)
        else:
            cache.parents[one.uid] = packed(one)
        for each in cache.parents.values():
            graph = {other.name: cache.intent(other).depends_on for other in cache.siblings(each)}
            assert {other.name for other in cache.dependants(each)} == {key for key in graph if each.name in graph[key]}
            reached = {each.name}
            for _ in graph:
                reached = reached.union(*(graph.get(key, ()) for key in reached))
            assert cache.dependencies(each)[0] == {key: graph[key] for key in reached & graph.keys()}


def test_a_packed_parent_reads_like_the_plain_one() -> None:
    plain = parent(status=READY, labels={"a": "b"})
    small = packed(plain)
    assert plain == small == unpacked(small)
    assert (small.uid, small.generation, small.labels, small.intent()) == (plain.uid, 1, {"a": "b"}, plain.intent())


class Watching:
    """The source watches of a controller, without a server."""

    def __init__(self, limit: int) -> None:
        self.streams, self.queued = {}, set()
        triggers = scene().triggers
        triggers.queue = SimpleNamespace(
            add_rate_limited=lambda uid, unit=None: self.queued.add((uid, unit)), add=lambda *_: None
        )
        self.watches = SourceWatches(triggers, self._follow, self.streams.pop, limit)

    def _follow(self, name, _resource, handle, **options):
        return self.streams.setdefault(name, SimpleNamespace(handle=handle, refused=False, **options))

    def change(self, namespace: str, name: str) -> set:
        """The parents and units that a change of this Secret queues."""
        self.queued.clear()
        for stream in self.streams.values():
            stream.seen()
            if not stream.refused and stream.namespace in ("", namespace) and stream.fields in ("", f"metadata.name={name}"):
                stream.handle(Event("MODIFIED", {"metadata": {"namespace": namespace, "name": name}}))
        return self.queued


WHERE = st.sampled_from(["", "a", "b"])
SOURCES = st.builds(Source, st.just(SECRETS), WHERE, st.sampled_from(["", "x", "y"]), st.just(""))


@given(st.lists(st.tuples(NAMES, st.dictionaries(SOURCES, st.frozensets(WHERE, min_size=1), max_size=3)), min_size=8))
def test_a_changed_source_queues_exactly_its_readers(events) -> None:
    it, readers = Watching(limit=3), {}
    with patch.object(source_watches, "OWN_WATCHES", 2):
        for uid, sources in events:
            readers[uid] = sources
            it.watches.put(uid, sources, float("inf"))
            assert it.change("a", "x") == {
                (reader, None if "" in units else "a")
                for reader, read in readers.items()
                for source, units in read.items()
                if source.namespace in ("", "a") and source.name in ("", "x") and units & {"", "a"}
            }
        for uid in readers:
            it.watches.put(uid, {}, float("inf"))
    assert not it.streams


def test_sources_get_their_own_watches_if_the_shared_one_is_refused() -> None:
    """The controller may be allowed to watch only some namespaces. The sources beyond the limit are then reported."""
    it, sources = Watching(limit=40), {Source(SECRETS, f"n{number}", "x", ""): frozenset({""}) for number in range(50)}
    it.watches.put("uid", sources, float("inf"))
    assert (len(it.streams), it.watches.unwatched(sources), it.change("n49", "x")) == (5, [], {("uid", None)})
    it.streams["source", Source(SECRETS, "", "", "")].refused = True
    it.watches.put("uid", sources, float("inf"))
    assert (len(it.streams), len(it.watches.unwatched(sources)), it.change("n35", "x")) == (40, 11, {("uid", None)})


def test_a_shared_watch_queues_only_the_readers_of_the_labels_before_and_after_a_change() -> None:
    it = Watching(limit=0)
    for uid, selector in {"a": "for in (a)", "b": "for in (b),!skip", "any": "for", "invalid": "for in ("}.items():
        it.watches.put(uid, {Source(SECRETS, "", "", selector): frozenset({""})}, float("inf"))
    [stream] = it.streams.values()
    stream.seen()

    def readers(type_, labels):
        it.queued.clear()
        stream.handle(Event(type_, {"metadata": {"namespace": "n", "name": "x", "labels": labels}}))
        return {uid for uid, _ in it.queued}

    assert readers("ADDED", {"owner": "helm"}) == set()
    assert readers("MODIFIED", {"for": "b", "skip": ""}) == {"any"}
    assert readers("MODIFIED", {"for": "a"}) == {"a", "any"}
    assert readers("MODIFIED", {"for": "b"}) == {"a", "b", "any"}
    assert readers("DELETED", {}) == {"b", "any"}
