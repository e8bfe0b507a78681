"""A user ends each wait from the first page, in Chromium. The test leaves screenshots of each page in its `tmp_path`."""

import re

import pytest
from playwright.sync_api import expect

from tests.scenario.removal.manifests import CONFIRM, claim, deleted, for_tenant, once, reports
from tests.support.api import eventually
from tests.support.permit.browser import browser, check_layout, visit
from tests.support.rollouts import CANARY, PRODUCTION
from tests.support.stage import config_map, group

pytestmark = pytest.mark.soak

__all__ = ["browser", "visit"]


def settings(name, release, *others):
    return [group(config_map(name, {"release": release}), *others)]


def make_waits(permits):
    """30 namespaces, and a halted rollout, a manual stage, a waiting deletion and a request."""
    stage = permits.stage
    stage.manager(permits=True, patience=0.01)
    tenant = stage.tenant(of=stage.mark)
    spaces = [stage.namespace(f"team-{at:02}", tenant, stage="dev" if at < 4 else "prod") for at in range(30)]
    rollout = {"canary": CANARY, "batchSize": 9}
    halted = for_tenant(stage, "baseline", *settings("logging", "1.4", config_map("dns")), rollout=rollout)
    manual = for_tenant(stage, "proxy", *settings("proxy", "2.7"), rollout=rollout)
    staying = group(config_map("index", namespace=spaces[0]))
    deleting = once(stage, "previews", staying, group(claim("cache", spaces[0]), policy=CONFIRM))
    for parent in (halted, manual):
        stage.ready(parent, timeout=60)
    stage.create(config_map("limits", namespace=spaces[2]))
    stage.edit(halted, resources=settings("logging", "1.5", config_map("dns"), config_map("limits")))
    stage.edit(manual, resources=settings("proxy", "2.8"), rollout={"stages": [PRODUCTION]})
    stage.edit(deleting, resources=[staying])
    reports(stage, deleting, "PruneBlocked")
    return spaces, halted, manual, deleting, permits.asked(permits.template("pod-reader", defaultDuration="1h"), reason="INC-42")


def press(page, control):
    """Reach a control with the Tab key, and press Enter."""
    expect(control).to_be_visible()
    for _ in range(400):
        page.keyboard.press("Tab")
        if control.evaluate("element => element === document.activeElement"):
            with page.expect_navigation():
                return page.keyboard.press("Enter")
    raise AssertionError(f"the Tab key does not reach {control}")


def test_each_wait_ends_in_two_steps_from_the_first_page(permits, stage, console, visit, tmp_path):
    spaces, halted, manual, deleting, permit = make_waits(permits)
    page = visit(console())

    def finding(subject):
        return page.locator(f"[id^=finding-{subject['metadata']['uid']}]")

    def look(name, selector):
        page.wait_for_selector(selector)
        for width in (390, 1360):
            page.set_viewport_size({"width": width, "height": 800})
            page.screenshot(path=tmp_path / f"{name}-{width}.png", full_page=True, caret="initial")
            check_layout(page)

    for subject in (halted, manual, deleting, permit):
        expect(finding(subject)).to_be_visible()
    expect(finding(halted).locator(".primary")).to_have_count(0)
    look("overview", ".finding")
    for name, parent, layout in (("grid", halted, ".grid"), ("list", manual, "#target-list"), ("data", deleting, "#target-list")):
        page.goto("")
        finding(parent).locator("h2 a").click()
        look(name, layout)
    expect(page.locator("#definition")).to_contain_text("ConfigMap index")
    press(page, page.get_by_role("button", name="Reconcile"))
    expect(page.locator("main > .notice.good")).to_contain_text("You requested a reconcile")
    page.goto("request")
    look("request", ".tiles")
    page.goto("namespaces")
    look("namespaces", "#namespace-list")
    page.goto(f"namespaces/{spaces[0]}")
    look("namespace", "#contents")

    page.goto("")
    finding(manual).get_by_role("link", name="Promote").click()
    expect(page.locator("#changes")).to_contain_text(re.compile(r'- "2\.7"\s*\+ "2\.8"'))
    stage.edit(manual, resources=settings("proxy", "2.9"))
    expect(page.locator("#changed")).to_be_visible()
    expect(page.locator("#decide button:enabled")).to_have_count(0)

    steps = (halted, "Resume", "Resume"), (manual, "Promote", "Promote"), (deleting, "Confirm", "Confirm")
    for subject, link, button in (*steps, (permit, "Review", "Approve")):
        page.goto("")
        press(page, finding(subject).locator(".choices").get_by_role("link", name=link))
        look(link.lower(), "[data-reviewing]")
        press(page, page.get_by_role("button", name=button))
        expect(page.locator("main > .notice.good")).to_be_visible()
    eventually(lambda: all(stage.read(each)["status"]["rollout"]["phase"] == "Complete" for each in (halted, manual)))
    deleted(stage, claim("cache", spaces[0]))
    permits.reaches(permit, "Active")
