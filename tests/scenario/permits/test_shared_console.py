"""Reviews in the shared console, where each user has signed in at a fake provider."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.realserver.access import Access
from tests.support.api import eventually
from tests.support.console import path_of, press
from tests.support.oidc import LIFETIME
from tests.support.permits import Permits
from tests.support.shared_console import SharedConsole, sharing


@pytest.fixture
def shared(permits: Permits, server: Access) -> Iterator[SharedConsole]:
    """The console, and a controller."""
    permits.stage.manager(permits=True)
    with sharing(server) as console:
        yield console


@pytest.mark.e2e
def test_a_token_that_expires_during_a_review_approves_nothing(permits: Permits, shared: SharedConsole) -> None:
    permit = permits.asked(permits.template(defaultDuration="1h"))
    bob = shared.signed_in(permits.bob)
    shown = bob.get(path_of(permit))
    shared.clock.ahead = LIFETIME + 1
    late = press(bob, shown, "approve")
    assert (late.status_code, "was not carried out" in late.text) == (401, True)
    assert permits.stage.read(permit)["status"]["phase"] == "Requested"
    eventually(lambda: shared.gateway.open_requests == 0)

    assert bob.get(shared.callback(bob, permits.bob, shown.url.path)).headers["Location"] == shown.url.path
    assert [press(bob, shown, "approve", **{name: "other"}).status_code for name in ("uid", "digest")] == [409, 409]
    assert press(bob, shown, "approve").status_code == 303
    assert permits.reaches(permit, "Active")["status"]["review"]["reviewer"]["name"] == permits.bob


@pytest.mark.e2e
def test_no_user_sees_what_was_read_for_another(permits: Permits, shared: SharedConsole) -> None:
    permit = permits.asked(permits.template(defaultDuration="1h"), reason="INC-4711")
    browsers = [shared.signed_in(user) for user in (permits.bob, permits.alice, "stranger")]
    paths = [path_of(permit), f"permits?namespace={permits.home}&list=all"] * 3
    with ThreadPoolExecutor(3) as threads:
        pages = list(threads.map(lambda browser: [browser.get(path).text for path in paths], browsers))
    assert [{"INC-4711" in text for text in each} for each in pages] == [{True}, {True}, {False}]
    assert ['value="approve"' in each[-2] for each in pages] == [True, False, False]
    assert press(browsers[0], browsers[0].get(paths[0]), "approve").status_code == 303
    assert ["You approved" in each.get(paths[1]).text for each in reversed(browsers)] == [False, False, True]


def test_a_session_without_an_open_page_keeps_no_watch(permits: Permits, shared: SharedConsole, monkeypatch) -> None:
    template, bob = permits.template(defaultDuration="1h"), shared.signed_in(permits.bob)
    path = f"permits?namespace={permits.home}"
    bob.get(path)
    eventually(lambda: shared.gateway.open_requests and any("watch=" in target for _, target in shared.gateway.requests))
    with monkeypatch.context() as patch:
        patch.setattr("copyhold.manager.cli.console.viewer.IDLE_SECONDS", 0)
        bob.get(path)
    eventually(lambda: shared.gateway.open_requests == 0)
    sent, permit = len(shared.gateway.requests), permits.asked(template)
    assert len(shared.gateway.requests) == sent
    assert permit["metadata"]["name"] in bob.get(path).text
