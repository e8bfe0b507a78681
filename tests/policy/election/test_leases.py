"""Shard ownership: tables of single decisions, and simulated histories of several members."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from heapq import heappop, heappush
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from copyhold.policy.election.leases import (
    ElectionState,
    Lease,
    LeaseAction,
    LeasePhase,
    LeaseTerm,
    LeaseVerb,
    ObservedLease,
    Terms,
    is_released,
    member_name,
    members,
    observe,
    on_drained,
    on_event,
    on_failure,
    on_response,
    open_until,
    sent,
    shard_name,
    step,
    stopping,
)
from copyhold.policy.election.membership import owner

SHORT = Terms(lease=4.0, renew=1.0, retry=0.5, margin=1.0, request=1.5)
"""The terms of release 9dc2ae4."""

ME, OTHER = "manager-0", "manager-1"
MINE = next(shard for shard in range(99) if owner(shard, [ME, OTHER], 99) == ME)
THEIRS = next(shard for shard in range(99) if owner(shard, [ME, OTHER], 99) == OTHER)


def shard_lease(shard: int, holder: str, version: str = "1") -> Lease:
    """A shard's Lease as a list shows it."""
    return Lease(shard_name(shard), holder, version, uid="u")


def member_lease(identity: str, version: str = "1") -> Lease:
    """A member's Lease as a list shows it."""
    return Lease(member_name(identity), identity, version, uid="u")


def view(*leases: Lease, at: float = 0.0, shards: int = 99, **fields) -> ElectionState:
    """The state of `ME` after it has listed these Leases and renewed its own member Lease."""
    start = ElectionState(ME, shards=shards, terms=SHORT, beaten=at, **fields)
    return observe(start, [member_lease(ME), *leases], at, at)


def decisions(seen: ElectionState, now: float, shard: int) -> list[LeaseVerb]:
    """The decisions about one shard."""
    return [action.do for action in step(seen, now)[1] if action.shard == shard]


def holding(seen: ElectionState, shard: int, *, renewed: float, phase: LeasePhase = LeasePhase.HOLDING) -> ElectionState:
    """The same state with a tenure of this shard."""
    tenure = LeaseTerm(acquired=renewed, renewed=renewed, tried=renewed, phase=phase, drain_by=renewed + 5)
    return replace(seen, tenures={shard: tenure})


@pytest.mark.parametrize(
    ("leases", "shard", "now", "expected"),
    [
        pytest.param([], MINE, 0, [LeaseVerb.ACQUIRE], id="the Lease does not exist"),
        pytest.param([shard_lease(MINE, "")], MINE, 0, [LeaseVerb.ACQUIRE], id="it was released"),
        pytest.param([shard_lease(MINE, OTHER)], MINE, 3.9, [], id="another replica holds it"),
        pytest.param([shard_lease(MINE, OTHER)], MINE, 4.0, [LeaseVerb.ACQUIRE], id="it has expired"),
        pytest.param([shard_lease(MINE, ME)], MINE, 0, [LeaseVerb.ACQUIRE], id="the response to the acquisition was lost"),
        pytest.param([member_lease(OTHER), shard_lease(THEIRS, "")], THEIRS, 0, [], id="it is assigned to another replica"),
        pytest.param(
            [member_lease(OTHER), shard_lease(THEIRS, ME)],
            THEIRS,
            0,
            [LeaseVerb.RELEASE],
            id="this replica holds a shard of another replica",
        ),
        pytest.param(
            [replace(shard_lease(MINE, OTHER), duration=35.0)], MINE, 34.9, [], id="its holder has a longer lease duration"
        ),
        pytest.param(
            [member_lease(OTHER), shard_lease(THEIRS, "")], THEIRS, 4.0, [LeaseVerb.ACQUIRE], id="the assigned replica is dead"
        ),
    ],
)
def test_shard_is_acquired_when_it_is_assigned_and_free_or_expired(leases, shard, now, expected):
    assert decisions(view(*leases), now, shard) == expected


@pytest.mark.parametrize(
    ("leases", "shard", "phase", "now", "expected"),
    [
        pytest.param([], MINE, LeasePhase.HOLDING, 0.9, [], id="not yet due"),
        pytest.param([], MINE, LeasePhase.HOLDING, 1.0, [LeaseVerb.RENEW], id="due"),
        pytest.param([], MINE, LeasePhase.HOLDING, 3.0, [LeaseVerb.ACQUIRE], id="the renew deadline has passed"),
        pytest.param(
            [member_lease(OTHER)], THEIRS, LeasePhase.HOLDING, 0.5, [LeaseVerb.DRAIN], id="it is assigned to another replica"
        ),
        pytest.param(
            [member_lease(OTHER)],
            THEIRS,
            LeasePhase.HOLDING,
            1.0,
            [LeaseVerb.DRAIN, LeaseVerb.RENEW],
            id="renewed while it drains",
        ),
        pytest.param([member_lease(OTHER)], THEIRS, LeasePhase.DRAINING, 1.0, [LeaseVerb.RENEW], id="draining"),
        pytest.param([member_lease(OTHER)], THEIRS, LeasePhase.DRAINED, 0.5, [LeaseVerb.RELEASE], id="drained"),
    ],
)
def test_tenure_is_renewed_drained_and_released(leases, shard, phase, now, expected):
    seen = holding(view(shard_lease(shard, ME), *leases), shard, renewed=0.0, phase=phase)
    assert decisions(seen, now, shard) == expected


@pytest.mark.parametrize(
    ("fields", "expected"), [({}, []), ({"stopping": True}, [LeaseVerb.DRAIN]), ({"suspended": True}, [LeaseVerb.DRAIN])]
)
def test_an_older_release_gets_a_shard_only_from_a_replica_that_leaves(fields, expected):
    """The older release cannot verify the permits that this release has signed, and would revoke them."""
    seen = view(shard_lease(THEIRS, ME), replace(member_lease(OTHER), outdated=True), **fields)
    assert decisions(holding(seen, THEIRS, renewed=0.0), 0.5, THEIRS) == expected


def test_tenure_ends_when_another_replica_has_the_lease():
    seen = holding(view(shard_lease(MINE, OTHER)), MINE, renewed=0.0)
    after, actions = step(seen, 0.1)
    assert MINE not in after.tenures
    assert not [action for action in actions if action.shard == MINE]


def test_draining_has_a_time_limit():
    seen = holding(view(shard_lease(THEIRS, ME), member_lease(OTHER)), THEIRS, renewed=4.5, phase=LeasePhase.DRAINING)
    seen = replace(
        seen, tenures={THEIRS: replace(seen.tenures[THEIRS], drain_by=5.0)}, seen=view(member_lease(OTHER), at=4.5).seen
    )
    after, actions = step(seen, 5.0)
    assert open_until(after, THEIRS) is None
    assert [action.do for action in actions if action.shard == THEIRS] == [LeaseVerb.RELEASE]


def test_the_fence_counts_from_the_start_of_the_request():
    """The server may have stored the renewal at any moment since it was sent."""
    seen = view(shard_lease(MINE, ""))
    acquire = LeaseAction(LeaseVerb.ACQUIRE, shard_name(MINE), MINE)
    after = on_response(seen, acquire, shard_lease(MINE, ME, "2"), asked=10.0, now=11.5)
    assert open_until(after, MINE) == 13.0
    assert after.tenures[MINE].acquired == 11.5


def test_a_renewal_that_is_answered_too_late_does_not_reopen_the_fence():
    seen = holding(view(shard_lease(MINE, ME)), MINE, renewed=0.0)
    late = on_response(seen, LeaseAction(LeaseVerb.RENEW, shard_name(MINE), MINE), shard_lease(MINE, ME, "2"), asked=2.0, now=3.5)
    assert MINE not in step(late, 3.5)[0].tenures


def test_list_requested_before_a_write_does_not_undo_it():
    acquire = LeaseAction(LeaseVerb.ACQUIRE, shard_name(MINE), MINE)
    seen = on_response(view(shard_lease(MINE, "")), acquire, shard_lease(MINE, ME, "2"), asked=1.0, now=1.2)
    after = observe(seen, [shard_lease(MINE, "")], asked=1.1, now=1.3)
    assert after.seen[shard_name(MINE)].lease.holder == ME


def test_after_a_refused_write_a_lease_is_left_alone_until_it_is_seen_again():
    free = shard_lease(MINE, "")
    seen = on_failure(view(free), LeaseAction(LeaseVerb.ACQUIRE, shard_name(MINE), MINE, free), stale=True)
    assert decisions(seen, 0.1, MINE) == []
    assert decisions(observe(seen, [shard_lease(MINE, "", "2")], 0.2, 0.2), 0.2, MINE) == [LeaseVerb.ACQUIRE]


def test_a_renewal_without_an_answer_is_tried_again_soon():
    seen = holding(view(shard_lease(MINE, ME)), MINE, renewed=0.0)
    tried = sent(seen, LeaseAction(LeaseVerb.RENEW, shard_name(MINE), MINE), 1.0)
    assert decisions(tried, 1.4, MINE) == []
    assert decisions(tried, 1.5, MINE) == [LeaseVerb.RENEW]


def test_deleted_lease_is_not_free_at_once():
    """Its holder does not know of the deletion yet, so its fence must close first."""
    seen = view(shard_lease(MINE, OTHER))
    gone = observe(seen, [member_lease(ME)], 1.0, 1.0)
    assert decisions(gone, 4.9, MINE) == []
    assert decisions(gone, 5.0, MINE) == [LeaseVerb.ACQUIRE]


def test_newer_of_a_watch_event_and_a_response_wins():
    released, taken = shard_lease(MINE, "", "2"), shard_lease(MINE, OTHER, "3")
    seen, release = view(shard_lease(MINE, ME)), LeaseAction(LeaseVerb.RELEASE, shard_name(MINE), MINE)
    for after in (
        on_response(on_event(seen, taken, 1.0), release, released, 0.5, 1.5),
        on_event(on_event(seen, taken, 1.0), released, 1.5),
        on_event(on_event(seen, taken, 1.0), taken, 1.5),
        on_event(on_event(seen, taken, 1.0), released, 1.5, deleted=True),
    ):
        assert after.seen[taken.name] == ObservedLease(taken, 1.0)


def test_a_conflict_that_the_watch_has_explained_blocks_nothing():
    """The response to a renewal was lost, and the next renewal had the old version."""
    before = shard_lease(MINE, ME)
    seen = on_event(holding(view(before), MINE, renewed=0.0), shard_lease(MINE, ME, "2"), 1.0)
    seen = on_failure(seen, LeaseAction(LeaseVerb.RENEW, before.name, MINE, before), stale=True)
    assert decisions(seen, 1.5, MINE) == [LeaseVerb.RENEW]


def test_a_watch_reports_deleted_leases():
    seen = view(member_lease(OTHER), shard_lease(MINE, OTHER))
    for lease in (member_lease(OTHER, "2"), shard_lease(MINE, OTHER, "3")):
        seen = on_event(seen, lease, 1.0, deleted=True)
    assert members(seen, 1.0) == [ME]
    assert (decisions(seen, 4.9, MINE), decisions(seen, 5.0, MINE)) == ([], [LeaseVerb.ACQUIRE])


def test_a_suspended_replica_releases_everything_and_does_not_exit():
    seen = replace(holding(view(shard_lease(MINE, ME)), MINE, renewed=0.0), suspended=True)
    assert [action.do for action in step(seen, 0.1)[1]] == [LeaseVerb.DRAIN, LeaseVerb.DELETE]
    empty = observe(ElectionState(ME, suspended=True), [], 0.0, 0.0)
    assert (step(empty, 1.0)[1], is_released(empty)) == ((), False)


def test_the_default_terms_are_those_of_flux_and_cost_few_writes():
    assert Terms.of(35, 30, 5) == Terms()
    assert (Terms().lease, Terms().fence, Terms().retry) == (35, 30, 5)
    assert 5 * (60 / Terms().renew + 1) <= 60


@pytest.mark.parametrize(
    ("times", "message"),
    [
        ((0.5, 0.4, 0.1), "lease duration .0.5s. must be at least 1s"),
        ((15, 30, 5), "renew deadline .30s. must be shorter than the lease duration .15s."),
        ((30, 30, 5), "renew deadline"),
        ((35, 5, 5), "retry period .5s."),
        ((35, 30, 0), "retry period .0s."),
    ],
)
def test_unsafe_terms_are_refused(times, message):
    with pytest.raises(ValueError, match=message):
        Terms.of(*times)


def test_nothing_is_done_before_the_first_list():
    assert step(ElectionState(ME), 100.0)[1] == ()


def test_a_member_that_has_long_been_silent_is_deleted():
    seen = view(member_lease(OTHER))
    assert members(seen, 3.9) == [ME, OTHER]
    assert members(seen, 4.0) == [ME]
    deleted = [action for action in step(seen, 60.0)[1] if action.do is LeaseVerb.DELETE]
    assert [action.name for action in deleted] == [member_name(OTHER)]


def test_leaving_deletes_the_member_and_releases_all_shards():
    seen = stopping(holding(view(shard_lease(MINE, ME)), MINE, renewed=0.0))
    seen, actions = step(seen, 0.1)
    assert [action.do for action in actions] == [LeaseVerb.DRAIN, LeaseVerb.DELETE]
    seen = on_response(seen, actions[1], None, 0.1, 0.2)
    assert not is_released(seen)
    seen, actions = step(on_drained(seen, MINE), 0.2)
    assert [action.do for action in actions] == [LeaseVerb.RELEASE]
    assert open_until(seen, MINE) is None
    assert is_released(on_response(seen, actions[0], shard_lease(MINE, "", "3"), 0.2, 0.3))


def test_shard_acquired_while_leaving_is_only_released():
    seen = stopping(view(shard_lease(MINE, "")))
    after = on_response(seen, LeaseAction(LeaseVerb.ACQUIRE, shard_name(MINE), MINE), shard_lease(MINE, ME, "2"), 0.0, 0.1)
    assert open_until(after, MINE) is None
    assert decisions(after, 0.1, MINE) == [LeaseVerb.RELEASE]


# Simulation

SHARDS = 3


class Server:
    """Serializes writes by resourceVersion, and returns copies."""

    def __init__(self) -> None:
        self.leases: dict[str, Lease] = {}
        self.version = 0

    def act(self, action: LeaseAction, identity: str, duration: float) -> Lease | bool | None:
        """The stored Lease, None after a deletion, or False on a conflict."""
        live = self.leases.get(action.name)
        if (live.version if live else None) != (action.lease.version if action.lease else None):
            return False
        if action.do is LeaseVerb.DELETE:
            del self.leases[action.name]
            return None
        self.version += 1
        holder = "" if action.do is LeaseVerb.RELEASE else identity
        self.leases[action.name] = Lease(action.name, holder, str(self.version), uid="u", duration=duration)
        return self.leases[action.name]


@dataclass
class Process:
    """One replica with its state and its own clock, which keeps running while the process is paused."""

    view: ElectionState
    rate: float
    offset: float
    stopped_until: float = 0.0
    dead: bool = False
    waiting: int = 0
    spans: list[list[float]] = field(default_factory=list)  # shard, from, to: when a fence was open, in real time
    open: dict[int, list[float]] = field(default_factory=dict)

    def clock(self, real: float) -> float:
        """Convert real time to the replica's clock."""
        return self.offset + self.rate * real

    def real(self, clock: float) -> float:
        """Convert the replica's clock to real time."""
        return (clock - self.offset) / self.rate


@dataclass
class World:
    """A server and some replicas, with random network and scheduling faults until `calm`."""

    random: Random
    terms: Terms
    calm: float
    drains: tuple[float, ...] = (0.0, 0.5, 7.0)  # seconds that the work of a shard may take to end
    upgraded: Terms | None = None  # the terms of every second replica
    now: float = 0.0
    server: Server = field(default_factory=Server)
    processes: list[Process] = field(default_factory=list)
    events: list[tuple[float, int, Process | None, Callable[[], None]]] = field(default_factory=list)
    count: int = 0

    def at(self, when: float, process: Process | None, act: Callable[[], None]) -> None:
        """Schedule an action. The actions of a paused process wait until it resumes."""
        self.count += 1
        heappush(self.events, (when, self.count, process, act))

    def run(self, until: float) -> None:
        """Let time pass."""
        while self.events and self.events[0][0] <= until:
            self.now, _, process, act = heappop(self.events)
            if process is None:
                act()
            elif process.dead:
                continue
            elif process.stopped_until > self.now:
                self.at(process.stopped_until, process, act)
            else:
                act()
                self.note(process)

    def note(self, process: Process) -> None:
        """Record when each fence is open, according to `Fence.remaining`."""
        for shard in range(SHARDS):
            until = open_until(process.view, shard)
            span = process.open.get(shard)
            if until is None or process.real(until) <= self.now:
                if span is not None:
                    span[2] = min(span[2], self.now)
                    del process.open[shard]
            elif span is None:
                process.open[shard] = [shard, self.now, process.real(until)]
                process.spans.append(process.open[shard])
            else:
                span[2] = process.real(until)

    def start(self, identity: str) -> None:
        """A new replica, with a clock of its own."""
        rough = self.now < self.calm
        rate = self.random.uniform(0.9, 1.1) if rough else 1.0
        terms = self.upgraded if self.upgraded and len(self.processes) % 2 else self.terms
        process = Process(ElectionState(identity, SHARDS, terms), rate, self.random.uniform(0, 1e6))
        self.processes.append(process)
        self.look(process)
        self.turn(process)
        self.at(self.now + self.random.uniform(1, 20), None, lambda: self.strike(process))

    def strike(self, process: Process) -> None:
        """Pause a process, crash it, or ask it to leave."""
        if self.now >= self.calm or process.dead:
            return
        fate = self.random.random()
        if fate < 0.7:
            process.stopped_until = self.now + self.random.choice([0.3, 2.5, 3.5, 5.0, 9.0])
        elif fate < 0.85:
            process.dead = True
            for span in process.open.values():
                span[2] = min(span[2], self.now)
            self.at(self.now + 1, None, lambda: self.start(f"m{len(self.processes)}"))
        else:
            process.view = stopping(process.view)
            self.at(self.now + 1, None, lambda: self.start(f"m{len(self.processes)}"))
        self.at(self.now + self.random.uniform(1, 12), None, lambda: self.strike(process))

    def delay(self) -> float:
        """A random network delay."""
        if self.now >= self.calm or self.random.random() < 0.9:
            return self.random.uniform(0.005, 0.05)
        return self.random.choice([0.4, 1.0, 2.0, 4.5, 8.0])

    def request(
        self, process: Process, serve: Callable[[], object], done: Callable[[object], None], failed: Callable[[], None]
    ) -> None:
        """Send a request, which may be delayed or lose its response. The caller waits for 1.5 seconds of its clock."""
        finished = False

        def finish(act: Callable[[], None]) -> None:
            nonlocal finished
            if not finished:
                finished = True
                act()

        def arrive() -> None:
            answer = serve()
            if self.now >= self.calm or self.random.random() < 0.95:
                self.at(self.now + self.delay(), process, lambda: finish(lambda: done(answer)))

        self.at(self.now + self.delay(), None, arrive)
        self.at(self.now + 1.5 / process.rate, process, lambda: finish(failed))

    def look(self, process: Process) -> None:
        """List the Leases, and again after half a second."""
        asked = process.clock(self.now)

        def done(answer: object) -> None:
            process.view = observe(process.view, answer, asked, process.clock(self.now))
            self.at(self.now + 0.5 / process.rate, process, lambda: self.look(process))

        serve = lambda: list(self.server.leases.values())  # noqa: E731
        self.request(process, serve, done, lambda: self.look(process))

    def turn(self, process: Process) -> None:
        """Decide and act; the next turn comes when all requests have ended."""
        process.view, actions = step(process.view, process.clock(self.now))
        self.note(process)
        for action in actions:
            if action.do is LeaseVerb.DRAIN:
                self.drain(process, action.shard)
            else:
                self.send(process, action)
        if not process.waiting:
            self.later(process)

    def later(self, process: Process) -> None:
        """Schedule the next turn."""
        self.at(self.now + 0.2 / process.rate, process, lambda: self.turn(process))

    def drain(self, process: Process, shard: int) -> None:
        """End the work of a shard, at once, soon, or too late."""

        def done() -> None:
            process.view = on_drained(process.view, shard)

        self.at(self.now + self.random.choice(self.drains), process, done)

    def send(self, process: Process, action: LeaseAction) -> None:
        """Carry out one action."""
        asked = process.clock(self.now)
        process.view = sent(process.view, action, asked)
        process.waiting += 1

        def after() -> None:
            process.waiting -= 1
            if not process.waiting:
                self.later(process)

        def done(answer: object) -> None:
            if answer is False:
                process.view = on_failure(process.view, action, stale=True)
            else:
                process.view = on_response(process.view, action, answer, asked, process.clock(self.now))
            after()

        def failed() -> None:
            process.view = on_failure(process.view, action, stale=False)
            after()

        self.request(process, lambda: self.server.act(action, process.view.me, process.view.terms.lease), done, failed)


def overlaps(world: World) -> list[tuple[list[float], list[float]]]:
    """Pairs of spans of one shard in which two replicas' fences were open at the same moment."""
    spans = sorted((*span, number) for number, process in enumerate(world.processes) for span in process.spans)
    found = []
    for i, (shard, start, end, who) in enumerate(spans):
        for other, begin, finish, whose in spans[i + 1 :]:
            if other == shard and whose != who and begin < end and start < finish:
                found.append(((shard, start, end, who), (other, begin, finish, whose)))
    return found


def simulate(seed: int, terms: Terms) -> World:
    """Ninety seconds with faults, and then forty seconds without."""
    world = World(Random(seed), terms, calm=90.0)
    for n in range(3):
        world.start(f"m{n}")
    world.run(130.0)
    return world


@settings(max_examples=25, deadline=None)
@given(st.integers(0, 2**32))
@pytest.mark.soak
def test_two_fences_of_one_shard_are_never_open_at_once(seed):
    """The simulation has pauses, crashes, delays, lost messages and 20% clock drift."""
    world = simulate(seed, SHORT)
    assert overlaps(world) == []
    alive = [process for process in world.processes if not process.dead and not process.view.stopping]
    for shard in range(SHARDS):
        holders = [process.view.me for process in alive if open_until(process.view, shard) is not None]
        assert holders == [owner(shard, [process.view.me for process in alive], SHARDS)]


@settings(max_examples=25, deadline=None)
@given(st.integers(0, 2**32))
@pytest.mark.soak
def test_replicas_with_different_terms_never_have_one_shard_at_once(seed):
    """This happens during a rolling upgrade."""
    world = World(Random(seed), SHORT, calm=90.0, upgraded=replace(Terms(), margin=8.0))  # clock rates differ by 20% here
    for n in range(3):
        world.start(f"m{n}")
    world.run(90.0)
    assert overlaps(world) == []


def crash(process: Process) -> None:
    """End the process without releasing anything."""
    process.dead = True


def leave(process: Process) -> None:
    """Ask the process to leave. It has no work to finish."""
    process.view = stopping(process.view)


@pytest.mark.e2e
@pytest.mark.soak(but="leave-2.0")
@pytest.mark.parametrize(("end", "seconds"), [(leave, 2.0), (crash, 6.0)])
@settings(max_examples=25)
@given(seed=st.integers(0, 2**32), moment=st.floats(20, 21))
def test_other_replica_takes_over_all_shards_in_time(end, seconds, seed, moment):
    world = World(Random(seed), SHORT, calm=0.0, drains=(0.0,))
    world.start("m0")
    world.start("m1")
    world.run(moment)
    ending, heir = world.processes
    assert ending.open
    end(ending)
    world.run(moment + seconds)
    assert set(heir.open) == set(range(SHARDS))


def test_simulation_detects_the_overlap_of_an_unsafe_fence():
    assert any(overlaps(simulate(seed, replace(SHORT, margin=-2.0))) for seed in range(20))


@pytest.mark.e2e
def test_shards_often_change_owners_in_the_simulation():
    world = simulate(1, SHORT)
    assert sum(len(process.spans) for process in world.processes) > 10
    assert all(isinstance(seen, ObservedLease) for process in world.processes for seen in process.view.seen.values())
