"""A watch after repeated errors, after a restore of etcd, and behind a proxy that drops its events."""

import pytest

from copyhold.apis.problems import Unavailable
from copyhold.manager.kube.interfaces import Event, Listing
from copyhold.manager.kube.watch import RESUMES, WatchState
from tests.support.manager.scripted_watch import Script, Step, item, listing

BEFORE = listing(50, item("a", 40))
BOOKMARK = Event("BOOKMARK", {"metadata": {"resourceVersion": "50"}})


@pytest.mark.parametrize("first", [0.0, 5.0, BOOKMARK], ids=["at once", "after a while", "after a bookmark"])
async def test_a_watch_that_keeps_receiving_an_error_lists_again(first: Step) -> None:
    script = Script([BEFORE, listing(60, item("a", 55))], [[first, Unavailable("500", retry_after=1.0)]] * RESUMES)
    await script.run()
    assert (script.events, script.since[-1]) == ([("MODIFIED", "a")], "60")


async def test_a_throttled_watch_does_not_list_again() -> None:
    """A list would add to the load."""
    script = Script([BEFORE], [[Unavailable("429", retry_after=1.0)]] * RESUMES * 2)
    await script.run()
    assert len(script.asked) == 1


@pytest.mark.parametrize(
    ("after", "restored"),
    [
        pytest.param(BEFORE, False, id="unchanged"),
        pytest.param(listing(90, item("a", 51), item("b", 60)), False, id="changed"),
        pytest.param(listing(90), False, id="deleted"),
        pytest.param(listing(45, item("a", 40)), True, id="the cluster is behind"),
        pytest.param(listing(90, item("a", 30)), True, id="an object is older"),
        pytest.param(listing(90, item("a", 50)), True, id="a revision is used again"),
        pytest.param(listing(90, item("a", 40), item("b", 10)), True, id="a deleted object is back"),
    ],
)
async def test_a_restore_is_reported_before_the_cache_is_confirmed(after: Listing, restored: bool) -> None:
    calls: list[object] = []
    script = Script([BEFORE, after, after], [[None], [BOOKMARK]])
    await script.run(on_confirmed=calls.append, on_rewound=lambda: calls.append("restored"))
    assert calls[:3] == [True, False, "restored" if restored else True]


async def test_older_object_is_delivered_as_deleted_and_added() -> None:
    """The target index would ignore a MODIFIED event with an older resourceVersion."""
    script = Script([BEFORE, listing(90, item("a", 30))], [[Unavailable("503")]] * RESUMES)
    await script.run()
    assert script.events == [("DELETED", "a"), ("ADDED", "a")]


async def test_watch_that_omits_a_change_is_unavailable_until_it_delivers_the_change() -> None:
    """The lists keep the handler up to date in the meantime."""
    after = listing(60, item("a", 55))
    script = Script([BEFORE, *[after] * 3], [[None], [], [Event("MODIFIED", item("a", 55))], [None]])
    await script.run(on_confirmed=lambda _: None)
    assert [state for state, _ in script.states] == [WatchState.SYNCED, WatchState.UNAVAILABLE, WatchState.SYNCED]
    assert (script.events, script.since) == ([("MODIFIED", "a")], ["50", "50", "50", "60"])
