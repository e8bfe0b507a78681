"""The web console in Chromium. Each user runs `copyhold console` with a kubeconfig of their own."""

import re
from datetime import datetime, timedelta

import pytest
from playwright.sync_api import Browser, expect

from tests.realserver.access import Access
from tests.support.api import eventually, ref
from tests.support.console import MARKUP, path_of
from tests.support.oidc import LIFETIME
from tests.support.permit.browser import WAIT_MS, Start, Visit, browser, check_layout, visit
from tests.support.permits import Permits, role_binding
from tests.support.shared_console import sharing
from tests.support.stage import config_map, group

__all__ = ["browser", "visit"]

pytestmark = pytest.mark.e2e


def test_a_permit_is_requested_reviewed_approved_and_expires(permits: Permits, console: Start, visit: Visit) -> None:
    """Neither user reloads a page. The requester's name, reason and parameter contain markup, and the reviewer has a phone."""
    manager, requester = permits.stage.manager(permits=True), permits.requester(MARKUP)
    schema = {"type": "object", "required": ["note"], "properties": {"note": {"type": "string"}, "count": {"type": "integer"}}}
    binding = role_binding("temporary", permits.home, "cluster-admin", "{{ request.username }}")
    targets = group(binding, config_map("note", {"note": "{{ params.note }}"}))
    template = permits.template("debug", targets, paramSchema=schema, defaultDuration="1h", keepFor="24h")
    alice, bob = visit(console(requester), timezone_id="Asia/Kathmandu"), visit(console(permits.bob), width=360)
    expect(bob.get_by_text("Nothing to review")).to_be_visible()
    assert bob.context.cookies("http://127.0.0.1:8080/") == []  # what a port-forward would receive

    alice.get_by_role("link", name="New request").click()
    alice.get_by_role("link", name=template["metadata"]["name"]).click()
    for label, value in {"note": MARKUP, "count": "3", "Reason": MARKUP, "Duration": "soon"}.items():
        alice.get_by_label(label).fill(value)
    alice.keyboard.press("Enter")
    expect(alice.get_by_role("alert")).to_contain_text("The duration 'soon'")
    alice.get_by_label("Duration").fill("30m")
    alice.keyboard.press("Enter")
    expect(alice.locator(".phase")).to_have_text("Requested")
    expect(alice.get_by_role("button", name="Approve")).to_have_count(0)
    permit = permits.stage.read(ref(template["apiVersion"], "ResourcePermit", alice.url.split("/")[-1], permits.home))
    permits.stage.made.append(permit)
    assert permit["spec"]["params"] == {"note": MARKUP, "count": 3}

    expect(bob.locator(".excerpt")).to_have_text(MARKUP)
    check_layout(bob)
    bob.get_by_role("link", name=permit["metadata"]["name"]).click()
    expect(bob.locator("h2")).to_contain_text(["Review", "Preview", "Manifests", "Signatures verified"])
    expect(bob.locator("#access dd")).to_contain_text([requester, "ClusterRole cluster-admin", permits.home, "30m"])
    expect(bob.locator(".grants div")).to_contain_text(["do anything", "all resources"])
    expect(bob.locator("#risks .risk:visible")).to_have_text(["escalate", "grants access", "Secrets", "exec", "workloads"])
    for place in ("#reason blockquote", "#parameters blockquote", "#preview", "#manifests", "#trail"):
        expect(bob.locator(place)).to_contain_text("<script>alert(2)</script>{{ 7 * 7 }}")
    check_layout(bob)
    bob.get_by_role("button", name="Approve").press("Enter")

    expect(alice.locator(".clock")).to_have_text(re.compile(r"Ends\s+in 2\dm \d+s"))
    expect(alice.locator("#duration")).to_contain_text("30m from 2")
    start = datetime.fromisoformat(permits.stage.read(permit)["status"]["active"]["from"]) + timedelta(hours=5, minutes=45)
    expect(alice.locator("#duration time").first).to_have_text(f"{start:%Y-%m-%d %H:%M:%S} GMT+5:45")
    bob.locator("#account summary").click()
    expect(bob.locator("#account").get_by_text("system:authenticated")).to_be_in_viewport(ratio=1)
    review = permits.stage.read(permit)["status"]["review"]
    assert (review["reviewer"]["name"], review["digest"]) == (permits.bob, permit["status"]["request"]["digest"])
    eventually(lambda: permits.as_(requester).list("v1", "Pod", permits.home).expect(200))
    bob.goto("permits?list=active")
    expect(bob.locator(".phase")).to_have_text("Active")

    async def reconcile(controller) -> None:
        controller.gained()

    manager.clock.forward(hours=1)
    manager.call(reconcile)
    expect(alice.locator(".phase")).to_have_text("Expired")
    expect(bob.get_by_text("No active permits")).to_be_visible()
    eventually(lambda: permits.as_(requester).list("v1", "Pod", permits.home).expect(403))


@pytest.mark.soak
def test_the_facts_and_the_buttons_fit_the_first_screen_of_a_phone(permits: Permits, console: Start, visit: Visit) -> None:
    permits.stage.manager(permits=True)
    requester = permits.requester("alexandra.featherstonehaugh@platform.engineering.example.com")
    page = visit(console(permits.bob), 390, 660, java_script_enabled=False)
    for roles, users, reason in (
        (["edit"], [requester], "INC-1042: the checkout Pods crash after the last release"),
        (["cluster-admin"], [requester], "The database is down. " * 180),
        (["view", "edit", "admin"], [f"on.call.{number}@example.com" for number in range(3)], "INC-1042"),
    ):
        bindings = [role_binding(f"{role}-{user}", permits.home, role, user) for role in roles for user in users]
        template = permits.template(roles[0], group(*bindings), defaultDuration="1h")
        page.goto(path_of(permits.asked(template, by=requester, reason=reason)))
        for name in ("cluster", "who", "roles", "where", "duration", "risks", "reason", "rules", "approve", "deny"):
            expect(page.locator(f"#{name}")).to_be_in_viewport(ratio=1)
        assert page.locator("#approve").bounding_box()["height"] >= 44
        expect(page.locator(".grants").first).to_be_hidden()
        page.locator("#rules > summary").click()
        expect(page.locator("#rules h2")).to_have_text(users)
        check_layout(page)


@pytest.mark.soak
def test_an_open_review_keeps_the_comment_and_never_swaps_the_request(permits: Permits, console: Start, visit: Visit) -> None:
    permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h", keepFor="0s", approvals={"required": 3}, maxDuration="0s"))
    page = visit(console(permits.bob))
    page.goto(path_of(permit))
    page.get_by_label("Comment").fill("half a sentence")
    permits.approve(permit, by=permits.reviewer("carol"))
    expect(page.locator("#decision")).to_contain_text("1 of 3")
    expect(page.get_by_label("Comment")).to_be_focused()
    expect(page.get_by_label("Comment")).to_have_value("half a sentence")

    permits.approve(permit, by=permits.reviewer("dave"), request={"duration": "0ns"})
    expect(page.get_by_role("alert")).to_contain_text("has changed since you opened it")
    expect(page.get_by_role("button", name="Approve")).to_be_disabled()
    page.get_by_role("link", name="Review the new version").click()
    expect(page.locator("#duration")).to_contain_text("No time limit")
    expect(page.get_by_role("button", name="Approve")).to_be_enabled()
    expect(page.locator("#decision")).to_contain_text("Approval no longer counts carol")
    expect(page.get_by_label("Comment")).to_have_value("half a sentence")

    permits.patch(permit, by=permits.reviewer("erin"), phase="Denied", review={"message": "too long"}).expect(200)
    expect(page.get_by_text("the last version of a deleted permit")).to_be_visible()
    expect(page.locator("#live .notice.bad:not(#down)")).to_contain_text("too long")


@pytest.mark.soak
def test_a_failing_target_is_first_in_the_grid_until_it_is_fixed(permits: Permits, console: Start, visit: Visit) -> None:
    stage = permits.stage
    stage.manager()
    good, bad = stage.namespace("a"), stage.namespace("z")
    unmanaged = stage.api.create(config_map("settings", namespace=bad)).expect(201).body
    targets = group(config_map("limits"), config_map("settings"), namespaceNames={"include": [good, bad]})
    parent = stage.global_resource("baseline", targets, scope="AllNamespaces", rollout={"batchSize": 1, "interval": "0s"})
    stage.ready(parent, "False")
    served = console()
    page = visit(served, width=360)
    page.goto(f"resources?q={stage.mark}")
    page.get_by_role("link", name=parent["metadata"]["name"]).click()
    expect(page.get_by_role("rowheader")).to_contain_text([bad, good])
    expect(page.locator(".grid button")).to_have_class(["failed", "applied", "applied", "applied"])
    expect(page.locator("#rollout")).to_contain_text(re.compile(r"Failed\s+1 of 2 updated"))
    expect(page.locator("#cell [data-shows]")).to_contain_text([f"{bad}/settings", "Foreign", "creation: Merge"])
    check_layout(page)
    page.locator(".grid button.failed").press("ArrowDown")
    expect(page.locator("#cell h2")).to_have_text(f"ConfigMap {good}/settings")

    stage.api.delete(unmanaged).expect(200)
    stage.edit(parent, rollout=None)
    expect(page.locator("h1")).to_contain_text("Ready")
    expect(page.locator(".grid button")).to_have_class(["applied"] * 4)
    expect(page.get_by_role("button", name=f"ConfigMap {good}/settings")).to_be_focused()

    page.get_by_role("link", name="Manifest and Events").click()
    expect(page.locator("#manifest")).to_contain_text(f"namespace: {good}")

    served.process.terminate()
    served.process.wait()
    expect(page.get_by_role("alert")).to_contain_text("Disconnected")


@pytest.mark.soak
def test_an_open_page_follows_the_end_of_its_session(permits: Permits, browser: Browser, server: Access) -> None:
    permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h"), reason="INC-4711")
    with sharing(server, origin="http://127.0.0.1:{}".format) as shared, browser.new_context() as context:
        context.set_default_timeout(WAIT_MS)
        page, other, address = context.new_page(), context.new_page(), f"http://127.0.0.1:{shared.port}/{path_of(permit)}"
        shared.provider.user = permits.bob
        page.goto(address)
        page.fill("#review [name=message]", "checked with the team")
        page.route(address, lambda route: route.fulfill(status=503, content_type="text/html", body="<h1>No backend</h1>"))
        expect(page.locator("#disconnected")).to_contain_text("The console does not answer. Check your connection.")
        page.unroute(address)

        shared.clock.ahead = LIFETIME + 1
        expect(page.locator("h1")).to_have_text("Your session has ended")
        page.click("#sign-in")
        expect(page.locator("#review [name=message]")).to_have_value("checked with the team")

        page.route(address, lambda route: route.abort())  # this tab must miss the time without a session
        other.goto(address)
        other.get_by_role("button", name="Sign out").click()
        shared.provider.user = carol = permits.reviewer("carol")
        other.click("#sign-in")
        expect(other.locator("header")).to_contain_text(carol)
        page.unroute(address)
        page.bring_to_front()
        expect(page.locator("header")).to_contain_text(carol)
        expect(page.locator("#review [name=message]")).to_have_value("")


def test_the_report_filters_by_the_days_of_the_browser(permits: Permits, console: Start, visit: Visit) -> None:
    page = visit(console(permits.bob), timezone_id="Asia/Tokyo")
    page.goto("report")
    page.fill("[name=since]", "2026-03-01")
    page.click("#filters button")
    expect(page.locator("#report-filters")).to_contain_text("days in Asia/Tokyo")
    page.goto("report?until=2026-03-01&zone=Europe/Berlin")
    expect(page.locator("#report-filters")).to_contain_text("days in Asia/Tokyo")
