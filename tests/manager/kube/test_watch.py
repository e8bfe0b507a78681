"""`follow` delivers a list and then every change, even if the watch fails."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from typing import Any

import pytest

from copyhold.apis.problems import Blocked, Expired, Forbidden, Gone, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Event, Listing, Resource
from copyhold.manager.kube.watch import FIRST, LAST, NOT_INSTALLED, Outage, WatchState, follow
from copyhold.manager.kube.watch_view import Replace, places_of
from copyhold.manager.transport.connections import Interrupted
from copyhold.policy.kube import history
from tests.support.manager.scripted_watch import CONFIG_MAP, Script, item, listing


async def test_list_is_delivered_first_and_then_each_event() -> None:
    first = listing(5, item("a", 1), item("b", 2))
    script = Script([first], [[Event("ADDED", item("c", 6)), Event("MODIFIED", item("a", 7)), Event("DELETED", item("b", 8))]])
    await script.run()
    assert script.got[0] == Replace(first)
    assert script.events == [("ADDED", "c"), ("MODIFIED", "a"), ("DELETED", "b")]
    assert script.since[0] == "5"
    assert [state for state, _ in script.states] == [WatchState.SYNCED]


async def test_namespace_and_selectors_are_passed_to_the_list() -> None:
    script = Script([listing(5)], [])
    await script.run(namespace="team", labels="a=b", fields="metadata.name=x", metadata=True)
    assert script.asked == [{"namespace": "team", "labels": "a=b", "fields": "metadata.name=x", "metadata": True}]


async def test_watch_that_ends_resumes_at_the_last_resource_version() -> None:
    bookmark = Event("BOOKMARK", {"metadata": {"resourceVersion": "9"}})
    script = Script([listing(5)], [[Event("ADDED", item("a", 6)), None], [bookmark, None], [None]])
    await script.run()
    assert script.since == ["5", "6", "9", "9"]
    assert script.slept == []
    assert script.events == [("ADDED", "a")]


async def test_watches_that_end_within_a_second_are_retried_with_backoff() -> None:
    script = Script([listing(5)], [[None]] * 4, lasting=0.1)
    await script.run()
    assert script.slept == [0.5, 1.0, 2.0, 4.0]
    assert script.states[-1][0] == WatchState.UNAVAILABLE


@pytest.mark.parametrize("gap", [Expired("too old"), None], ids=["410 in the watch", "410 in the next watch"])
async def test_after_an_expired_version_the_differences_are_delivered(gap: Problem | None) -> None:
    before = listing(5, item("same", 1), item("changed", 2), item("vanished", 3), item("replaced", 4, uid="old"))
    after = listing(50, item("same", 1), item("changed", 40), item("new", 41), item("replaced", 42, uid="young"))
    expired = Expired("too old")
    script = Script([before, after], [[gap], [expired]] if gap is None else [[gap]])
    await script.run()
    assert script.events == [
        ("DELETED", "vanished"),
        ("DELETED", "replaced"),
        ("MODIFIED", "changed"),
        ("ADDED", "new"),
        ("ADDED", "replaced"),
    ]
    assert script.slept == []
    assert script.since[-1] == "50"
    assert [state for state, _ in script.states] == [WatchState.SYNCED]


async def test_object_deleted_during_a_gap_is_reported_with_its_last_uid() -> None:
    script = Script([listing(5, item("a", 3)), listing(9)], [[Expired("too old")]])
    await script.run()
    assert script.got[-1] == Event("DELETED", item("a", 3))


async def test_deleted_event_of_a_cluster_scoped_object_has_no_namespace() -> None:
    node = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "n", "uid": "u", "resourceVersion": "3"}}
    script = Script([listing(5, node), listing(9)], [[Expired("too old")]])
    await script.run()
    assert script.got[-1] == Event("DELETED", node)


async def test_new_list_does_not_repeat_delivered_events() -> None:
    script = Script(
        [listing(5, item("a", 1)), listing(9, item("b", 7))],
        [[Event("DELETED", item("a", 6)), Event("ADDED", item("b", 7)), Expired("too old")]],
    )
    await script.run()
    assert script.events == [("DELETED", "a"), ("ADDED", "b")]


async def test_repeatedly_expired_versions_are_retried_with_backoff() -> None:
    script = Script([listing(5)] * 5, [[Expired("too old")]] * 4)
    await script.run()
    assert script.slept == [0.5, 1.0, 2.0]


async def test_interrupted_watch_resumes_after_a_pause_without_a_list() -> None:
    cut = Unavailable("cut")
    script = Script([listing(5)], [[Event("ADDED", item("a", 6)), cut], [cut], [None]])
    await script.run()
    assert script.since == ["5", "6", "6", "6"]
    assert [state for state, _ in script.states] == [
        WatchState.SYNCED,
        WatchState.UNAVAILABLE,
        WatchState.SYNCED,
    ]
    assert script.states[1] == (WatchState.UNAVAILABLE, cut)


@pytest.mark.parametrize("jitter", [0.0, 1.0])
async def test_backoff_doubles_up_to_a_limit_with_jitter(jitter: float) -> None:
    script = Script([Unavailable("down")] * 9, [])
    await script.run(jitter=lambda: jitter)
    share = 1.0 if jitter else 0.5
    assert script.slept == [share * min(LAST, FIRST * 2**number) for number in range(9)]


async def test_success_resets_the_backoff() -> None:
    down = Unavailable("down")
    script = Script([down, down, down, listing(5)], [[Event("ADDED", item("a", 6)), down]])
    await script.run()
    assert script.slept == [0.5, 1.0, 2.0, 0.5]


async def test_retry_after_sets_the_pause() -> None:
    script = Script([Unavailable("slow down", retry_after=7.0)], [])
    await script.run(jitter=lambda: 0.0)
    assert script.slept == [7.0]


async def test_missing_permissions_are_reported_and_retried_with_backoff() -> None:
    """No event announces a new permission, and an API server that has just started refuses all users for a moment."""
    refused = Forbidden("cannot list")
    script = Script([*[refused] * 7, listing(5)], [[None]])
    await script.run(jitter=lambda: 0.0)
    assert script.slept == [1.0, 2.0, 4.0, 8.0, 16.0, 30.0, 30.0]
    assert script.states == [(WatchState.FORBIDDEN, refused), (WatchState.SYNCED, None)]


@pytest.mark.parametrize(("optional", "pauses"), [(False, [1.0, 2.0]), (True, [NOT_INSTALLED] * 2)])
async def test_a_kind_that_is_not_served_is_retried(optional: bool, pauses: list[float]) -> None:
    """The new list reports the objects that were deleted with the kind."""
    gone = Gone("no such kind", what="kind")
    script = Script([listing(5, item("a", 1)), gone, listing(9)], [[gone], [None]])
    await script.run(jitter=lambda: 0.0, optional=optional)
    assert script.slept == pauses
    assert script.events == [("DELETED", "a")]
    assert [state for state, _ in script.states] == [WatchState.SYNCED, WatchState.GONE, WatchState.SYNCED]


async def test_a_quiet_watch_is_opened_again_at_once_and_without_a_report() -> None:
    """The client's read timeout and a load balancer's idle timeout need no pause, no list and no change of state."""
    script = Script([listing(5)], [[90.0, Interrupted("silent for 90 s")], [60.0, Interrupted("cut")]] * 2)
    await script.run()
    assert (script.since, script.slept, script.states) == (["5"] * 5, [], [(WatchState.SYNCED, None)])


async def test_watch_that_is_interrupted_at_once_is_retried_with_backoff() -> None:
    """Reconnecting without a pause would overload the proxy."""
    script = Script([listing(5)], [[0.1, Interrupted("cut")]] * 3)
    await script.run()
    assert script.slept == [0.5, 1.0, 2.0]


async def test_successful_list_does_not_clear_the_failure_of_the_watch() -> None:
    """A proxy may pass lists and refuse watches."""
    down = Unavailable("down")
    script = Script([down, listing(5)], [[down], [down]])
    await script.run()
    assert script.states == [(WatchState.UNAVAILABLE, down)]


@pytest.mark.parametrize(
    ("states", "seconds"),
    [
        ({0: "synced"}, 0),
        ({0: "synced", 10: "unavailable"}, 90),
        ({10: "unavailable", 20: "forbidden"}, 90),
        ({10: "unavailable", 20: "synced"}, 0),
        ({10: "unavailable", 20: "synced", 20.5: "unavailable", 99.5: "synced"}, 90),
        ({10: "unavailable", 20: "synced", 70: "unavailable"}, 30),
        ({10: "unavailable", 20: "gone"}, 0),
    ],
)
def test_an_outage_lasts_until_a_watch_stays_open(states: dict[float, str], seconds: float) -> None:
    """The states are recorded at the given times, and the outage is read at second 100."""
    outage = Outage()
    for at, state in states.items():
        outage.note(WatchState(state), at)
    assert outage.seconds(100) == seconds


async def test_an_unexpected_exception_is_reported_and_retried() -> None:
    errors: list[Exception] = []
    error = KeyError("name")
    script = Script([listing(5), listing(9, item("a", 7))], [[error], [None]])
    await script.run(on_error=errors.append)
    assert errors == [error]
    assert script.events == [("ADDED", "a")]
    assert [state for state, _ in script.states] == [WatchState.SYNCED, WatchState.UNAVAILABLE, WatchState.SYNCED]


async def test_again_event_ends_the_pause() -> None:
    again = asyncio.Event()
    script = Script([Forbidden("cannot list"), listing(5)], [[None]])

    async def endless(seconds: float) -> None:
        await asyncio.get_running_loop().create_future()

    script.sleep = endless  # type: ignore[method-assign]
    running = asyncio.ensure_future(script.run(again=again))
    for _ in range(20):
        await asyncio.sleep(0)
    again.set()
    await running
    assert script.states[-1] == (WatchState.SYNCED, None)


async def test_again_event_restarts_the_back_off_of_a_refused_watch() -> None:
    """The authorizer can still refuse the first request after a new role."""
    again, slept = asyncio.Event(), []
    script = Script([*[Forbidden("cannot list")] * 5, listing(5)], [[None]])

    async def sleep(seconds: float) -> None:
        slept.append(seconds)
        if len(slept) == 3:
            again.set()

    script.sleep = sleep  # type: ignore[method-assign]
    await script.run(again=again)
    assert slept[3:5] == slept[:2]


async def test_any_other_problem_is_retried() -> None:
    """For example, a selector that the API server rejects must not end the process."""
    blocked = Blocked(Reason.KIND_UNKNOWN, "no such kind")
    script = Script([blocked, listing(5)], [[None]])
    await script.run()
    assert script.states == [(WatchState.UNAVAILABLE, blocked), (WatchState.SYNCED, None)]


async def test_exception_in_the_handler_is_raised() -> None:
    """It is a bug in Copyhold, and must not be hidden."""

    def handler(message: object) -> None:
        raise ZeroDivisionError

    script = Script([listing(5)], [])
    with pytest.raises(ZeroDivisionError):
        await follow(script, CONFIG_MAP, handler, lambda state, problem: None)  # type: ignore[arg-type]


async def test_watch_is_closed_when_follow_is_cancelled() -> None:
    """The connection must not stay open until garbage collection."""
    closed = asyncio.Event()
    started = asyncio.Event()

    class Watching(Script):
        async def watch(self, resource: Resource, namespace: str = "", *, since: str, **selection: Any) -> AsyncIterator[Event]:
            try:
                started.set()
                await asyncio.get_running_loop().create_future()
                yield Event("ADDED", item("never", 1))
            finally:
                closed.set()

    script = Watching([listing(5)], [])
    following = asyncio.ensure_future(follow(script, CONFIG_MAP, script.got.append, lambda state, problem: None))  # type: ignore[arg-type]
    await started.wait()
    following.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await following
    assert closed.is_set()


async def test_follow_keeps_less_than_400_bytes_per_object() -> None:
    import tracemalloc

    def many() -> Listing:
        return listing(
            5, *(item(f"object-{number}", number, uid=f"0b3c5a1e-0000-4000-8000-{number:012}") for number in range(5000))
        )

    script = Script([], [])
    script.got = _DiscardingList()
    tracemalloc.start()
    try:
        script.lists = [many()]
        following = asyncio.ensure_future(
            follow(script, CONFIG_MAP, script.got.append, lambda state, problem: None)  # type: ignore[arg-type]
        )
        await script.done.wait()
        # Servers of other tests allocate in the same process.
        files = __file__, follow.__code__.co_filename, history.__file__
        own = [tracemalloc.Filter(inclusive=True, filename_pattern=name) for name in files]
        kept = sum(trace.size for trace in tracemalloc.take_snapshot().filter_traces(own).traces)
    finally:
        tracemalloc.stop()
        following.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await following
    assert 100 < kept / 5000 < 400


class _DiscardingList(list[Any]):
    """A list that discards its items."""

    def append(self, message: Any) -> None: ...


async def test_a_paged_list_reports_deletions_only_when_it_is_complete() -> None:
    """The first list expires after one page. The second one corrects what that page has delivered."""

    class Paging(Script):
        async def pages(self, resource: Resource, namespace: str, **_: Any) -> AsyncIterator[Listing]:
            for _page in range(2):
                yield await self.list(resource, namespace)

    first = listing(5, item("a", 1), item("b", 2), item("c", 3), item("d", 4))
    script = Paging([first, Expired("too old"), listing(9, item("b", 6, uid="new")), listing(9, item("c", 7), item("d", 4))], [])
    listed: list[Any] = []
    await script.run(paged=True, on_list=lambda whole: listed.append(sorted(places_of(whole))))
    assert script.events[4:] == [("DELETED", "b"), ("ADDED", "b"), ("MODIFIED", "c"), ("DELETED", "a")]
    assert (listed, script.since) == ([["team/b", "team/c", "team/d"]], ["9"])


async def test_other_tasks_run_during_a_burst_of_events() -> None:
    """Reading buffered events never yields to the event loop. A thousand new parents would delay the expiry of a permit."""
    script = Script(
        [listing(5)], [[Event("ADDED", item("a", 6)), 1.0, Event("ADDED", item("b", 7)), Event("ADDED", item("c", 8))]]
    )
    seen: list[int] = []
    await script.run(on_list=lambda _: asyncio.get_running_loop().call_soon(lambda: seen.append(len(script.events))))
    assert (seen, len(script.events)) == ([2], 3)
