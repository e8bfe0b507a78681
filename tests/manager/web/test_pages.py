"""The states of pages that a running controller reaches only slowly, or never."""

import asyncio
import re
from dataclasses import replace
from pathlib import Path
from unittest.mock import AsyncMock, Mock

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.copyhold.resourcepermit import KIND as PERMIT
from copyhold.apis.kind import Parent
from copyhold.apis.meta import PAUSE_ROLLOUT
from copyhold.apis.problems import Blocked, Forbidden, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.cli.console import catalog, namespace_list, overview, review, server
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.preview import diff_lines
from copyhold.manager.cli.console.rendering import breakable, coded, visible
from copyhold.manager.cli.console.subjects import Subjects
from copyhold.manager.cli.console.viewer import Found
from copyhold.manager.client.overview.controller_health import ControllerHealth, Health
from copyhold.manager.kube.resources import CONFIG_MAPS
from copyhold.policy.permits.approval.terms import TOO_LONG
from copyhold.policy.permits.status.conditions import with_ready
from copyhold.policy.state.writes import StoredInventory, plan_write
from tests.manager.cli.permit.fake_cluster import KEY_ID, NOW, PUBLIC, active, requested
from tests.support.build import ref
from tests.support.console import MARKUP

GRID = "/resources/globaltenantresources.copyhold.dev/wide"
WIDE = {"name": "wide", "uid": "uid", "resourceVersion": "1", "creationTimestamp": "2020-01-01T00:00:00Z"}
OBSERVED = {"observedGeneration": 1, "conditions": [{"type": "Ready", "status": "Unknown", "reason": "Progressing"}]}


def versioned(permit: dict, version: str = "1") -> dict:
    """The permit as the API server stores it."""
    return permit | {"metadata": permit["metadata"] | {"resourceVersion": version}}


def serve_objects(served, objects: dict) -> None:
    """Let the console read these objects by name. Any other name is forbidden."""

    async def get(_resource, _namespace, name):
        if name not in objects:
            raise Forbidden(f"{name} is forbidden")
        return objects[name]

    served.viewer.cluster.resource = AsyncMock(return_value=CONFIG_MAPS)
    served.viewer.cluster.get = get
    served.viewer.find = AsyncMock(return_value=Found())


def wide_parent(namespaces: int) -> tuple[dict, str]:
    """A parent and its TargetRecords by name, with 10,000 targets, and the last target, which has failed."""
    refs = [ref(f"item-{number // namespaces}", namespace=f"team-{number % namespaces}") for number in range(10_000)]
    records = {each.key: Record(each, "configmaps", False, each.namespace, "", ok=True, reason=Reason.SUCCEEDED) for each in refs}
    records[refs[-1].key] = replace(records[refs[-1].key], ok=False, reason=Reason.REFUSED, message=MARKUP)
    plan = plan_write("uid", StoredInventory(), records, inline=True, room=100_000)
    parent = {"metadata": dict(WIDE), "status": plan.status}
    shards = {
        each.name: {
            "metadata": {"name": each.name},
            "shard": each.number,
            "count": each.count,
            "digest": each.digest,
            "data": each.data,
        }
        for each in plan.puts
    }
    return {"wide": parent, **shards}, str(refs[-1].key)


async def test_the_page_of_a_target_that_was_never_rendered_reads_no_object(served) -> None:
    record = Record(ref("odd", namespace="team"), "", False, "team", "", reason=Reason.RENDER_FAILED, message="quote it")
    status = plan_write("uid", StoredInventory(), {record.key: record}).status
    serve_objects(served, {"wide": {"apiVersion": GLOBAL.api_version, "kind": GLOBAL.kind, "metadata": WIDE, "status": status}})
    served.viewer.cluster.list = AsyncMock(return_value=Mock(items=[]))
    response = await served.client.get(GRID.replace("resources", "targets", 1), params={"target": str(record.key)})
    assert "its manifest is not valid" in response.raise_for_status().text


@pytest.mark.e2e
@pytest.mark.parametrize(("namespaces", "cells"), [(1000, 500), (1, 50)])
async def test_a_page_of_10000_targets_is_small_and_starts_with_the_failure(served, namespaces: int, cells: int) -> None:
    objects, failed = wide_parent(namespaces)
    parent = objects["wide"]

    async def targets(query: str) -> list[str]:
        text = (await served.client.get(f"{GRID}?{query}")).raise_for_status().text
        assert "<img src=x" not in text
        return re.findall('data-target="([^"]*)"', text)

    serve_objects(served, objects)
    first, second = await targets("page=x"), await targets("page=2&columns=2")
    assert (len(first), len(second), first[0]) == (cells, cells, failed)
    assert not set(first) & set(second)
    assert await targets("state=failed") == await targets("q=refused&page=99") == first[:1]

    parent["metadata"]["resourceVersion"] = "2"
    serve_objects(served, {"wide": parent})
    assert await targets("") == first[:1]
    assert re.search("may not read TargetRecords.*only 1 of 10000 targets", (await served.client.get(GRID)).text)


@pytest.mark.e2e
async def test_a_list_of_1000_namespaces_is_small_and_reads_each_inventory_once(served, monkeypatch) -> None:
    objects, _ = wide_parent(1000)
    parent = objects["wide"]
    parent["metadata"]["generation"] = 1
    parent["status"] |= {"observedGeneration": 1, "conditions": [{"type": "Ready", "status": "False", "reason": "Failed"}]}
    monkeypatch.setattr(namespace_list, "read_subjects", AsyncMock(return_value=Subjects([Parent(GLOBAL, parent)], [])))
    served.viewer.all_namespaces = AsyncMock(return_value=[f"team-{number}" for number in range(1000)])

    async def rows() -> list[str]:
        text = (await served.client.get("/namespaces")).raise_for_status().text
        found = re.findall('<li id="namespace-.*?>(.*?)<div>', text, re.DOTALL)
        return [" ".join(re.sub("<[^>]*>", " ", row).split()) for row in found]

    serve_objects(served, objects)
    first = await rows()
    assert (len(first), first[:2]) == (100, ["team-999 Failed 10 targets", "team-0 Ready 10 targets"])
    serve_objects(served, {})
    assert await rows() == first
    parent["metadata"]["resourceVersion"] = "2"
    assert (await rows())[:2] == ["team-999 Failed at least 1 target", "team-0 Unknown"]


async def test_the_search_for_offers_is_limited_and_an_open_page_does_not_repeat_it(served, monkeypatch) -> None:
    """Each namespace costs the dry run of a create."""
    template = {"kind": "GlobalResourcePermitTemplate", "metadata": {"name": "x"}, "spec": {}, "status": {"namespaces": ["n99"]}}
    serve_objects(served, {})
    served.viewer.all_namespaces = AsyncMock(return_value=[f"n{number}" for number in range(100)])
    served.viewer.find = AsyncMock(return_value=Found([template]))
    monkeypatch.setattr(catalog, "read", read := AsyncMock(return_value=([template], [])))
    for headers, reads in (({}, 50), ({"Copyhold-Refresh": "1"}, 50), ({}, 100)):
        text = (await served.client.get("/request", headers=headers)).text
        assert read.call_count == reads
    assert [
        part for part in ("Only 50 of 101 namespaces", "/request/n99/GlobalResourcePermitTemplate/x") if part not in text
    ] == []


@pytest.mark.parametrize(
    ("rollout", "paused", "texts"),
    [
        ({"wave": 1, "stage": "staging"}, "", ["wave 1 of 3 · stage staging", "copyhold rollout status wide"]),
        ({"wave": 0}, "", ["no wave has started", "copyhold rollout status wide"]),
        ({"waitingFor": "Promotion", "nextStage": "prod"}, "", ["stage prod waits", "the change c1", "copyhold plan gtr/wide"]),
        ({"waitingFor": "Promotion", "nextStage": MARKUP, "stage": MARKUP}, "", ["&lt;img", "copyhold plan gtr/wide"]),
        ({"waitingFor": "Promotion"}, "true", ["· paused", "copyhold plan gtr/wide"]),
        ({"phase": "Complete"}, "true", ["· paused", "copyhold plan gtr/wide"]),
    ],
)
async def test_a_rollout_shows_its_stage_and_a_command_that_reads(served, rollout, paused, texts) -> None:
    metadata = WIDE | {"generation": 1, "annotations": {PAUSE_ROLLOUT: paused}}
    status = OBSERVED | {"rollout": {"phase": "Progressing", "waves": 3, "rendered": "c1"} | rollout}
    serve_objects(served, {"wide": {"metadata": metadata, "status": status}})
    page = " ".join((await served.client.get(GRID)).raise_for_status().text.split())
    assert [text for text in texts if text not in page] == []
    assert ("<img src=x" in page, re.findall("copyhold rollout (?:promote|resume)", page)) == (False, [])


@pytest.mark.parametrize(
    ("forged", "keys", "verdict"),
    [
        (False, {KEY_ID: PUBLIC}, "Signatures verified"),
        (True, {KEY_ID: PUBLIC}, "Verification failed"),
        (False, Forbidden("no keys"), "Not verified"),
    ],
)
async def test_only_a_checked_and_intact_trail_is_called_verified(served, monkeypatch, forged, keys, verdict) -> None:
    permit = active()
    permit["metadata"]["resourceVersion"] = "1"
    permit["status"]["transitions"][1] |= {"message": "forged"} if forged else {}
    serve_objects(served, {"x": permit})
    monkeypatch.setattr(review, "cluster_keys", AsyncMock(side_effect=[keys]))
    text = (await served.client.get("/permits/shop/x")).text
    assert re.findall("Signatures verified|Verification failed|Not verified", text) == [verdict]
    assert ("Do not trust its content" in text) == forged


@pytest.mark.parametrize(
    ("problem", "text"), [(Unavailable("no answer"), "no answer"), (Forbidden("Unauthorized"), "log in again")]
)
async def test_a_slow_server_gives_a_placeholder_and_a_failing_one_503(served, monkeypatch, problem, text) -> None:
    answer = asyncio.get_running_loop().create_future()
    served.viewer.cluster.get_raw = lambda _path: answer
    monkeypatch.setattr(server, "LOADING_SECONDS", 0)
    served.client.headers["Sec-Fetch-Mode"] = "navigate"
    placeholder = (await served.client.get("/")).text
    assert 'id="loading"' in placeholder
    answer.set_exception(problem)
    response = await served.client.get(served.client.base_url.join(re.search('<noscript><meta .*url=(.*?)"', placeholder)[1]))
    assert response.status_code == 503
    assert text in response.text


async def test_a_refused_list_is_repeated_only_when_the_user_acts(served) -> None:
    """An open page must not fill the audit log."""
    viewer, allowed = served.viewer, Mock(wraps=served.viewer.cluster.pages)
    viewer.cluster.pages = denied = Mock(side_effect=Forbidden("no"))
    assert all([(await viewer.find(CONFIG_MAPS, "default")).gap for _ in range(3)])
    viewer.cluster.pages = allowed
    await served.client.get("/missing")
    assert not any([(await viewer.find(CONFIG_MAPS, "default")).gap for _ in range(3)])
    assert (denied.call_count, allowed.call_count) == (1, 1)


async def test_an_open_request_form_does_not_read_its_template_again(served, monkeypatch) -> None:
    """Each read is the dry run of a create."""
    read = AsyncMock(return_value=([{"kind": "ResourcePermitTemplate", "metadata": {"name": "x"}, "spec": {}}], []))
    monkeypatch.setattr(catalog, "read", read)
    for headers, reads in (({}, 1), ({"Copyhold-Refresh": "1"}, 1), ({}, 2)):
        assert "Send request" in (await served.client.get("/request/shop/ResourcePermitTemplate/x", headers=headers)).text
        assert read.call_count == reads


async def test_the_template_pages_show_the_description_as_text_and_the_roles(served, monkeypatch) -> None:
    spec = {"description": MARKUP, "approvals": {"autoIf": "true"}}
    template = {"kind": "ResourcePermitTemplate", "metadata": {"name": "x"}, "spec": spec, "roles": [{"name": "edit"}]}
    monkeypatch.setattr(catalog, "read", AsyncMock(return_value=([template], [])))
    for path in ("/request?namespace=shop", "/request/shop/ResourcePermitTemplate/x"):
        text = (await served.client.get(path)).text
        assert [part for part in ("&lt;img src=x", "role edit", "otherwise reviewed: true") if part not in text] == []
        assert "<img src=x" not in text


async def test_a_waiting_request_shows_why_it_cannot_be_approved_and_an_equal_permit(served, monkeypatch) -> None:
    permit = requested("mine", approvals={"autoIf": "false", "maxStartDelay": "2h"})
    permit["metadata"]["resourceVersion"] = "1"
    permit["status"] = with_ready(permit["status"], NOW, "False", "NotApprovable", "bob is no approver")
    serve_objects(served, {"mine": permit})
    served.viewer.find = AsyncMock(return_value=Found([permit, versioned(active("2999-01-01T00:00:00Z"))]))
    served.viewer.all_namespaces = AsyncMock(return_value=[])
    monkeypatch.setattr(review.client, "refusal", AsyncMock(return_value=None))
    assert "Nothing to review" in (await served.client.get("/permits")).text
    assert "NotApprovable: bob is no approver" in (await served.client.get("/permits?list=all")).text
    text = (await served.client.get("/permits/shop/mine")).text
    parts = ("bob is no approver", "incident-1042 is Active", "otherwise reviewed: false", "at most 2h")
    assert [part for part in parts if part not in text] == []


@pytest.fixture
def waiting(served, monkeypatch) -> dict:
    """A permit that the user can approve, at /permits/shop/x."""
    permit = versioned(requested("x"))
    serve_objects(served, {"x": permit})
    served.viewer.all_namespaces = AsyncMock(return_value=[])
    monkeypatch.setattr(review.client, "refusal", AsyncMock(return_value=None))
    return permit


@pytest.mark.parametrize(
    ("path", "found", "title"),
    [
        ("/permits", Found(), "Nothing to review"),
        ("/permits?namespace=shop", Found(), "Nothing to review in shop"),
        ("/permits", Found(gap="denied", only=("shop",)), "Nothing to review in shop"),
        ("/permits?list=active", Found(gap="denied", only=("a", "b")), "No active permits in a, b"),
        ("/permits", Found(gap="denied"), "Enter a namespace to see its permits"),
        ("/resources", Found(), "No resources"),
        ("/resources", Found(gap="denied", only=("shop",)), "No resources that you may list in shop"),
        ("/resources", Found(gap="denied"), "Enter a namespace to see its resources"),
        ("/request", Found(), "No templates for you in default"),
        ("/request", Found(gap="denied"), "Enter a namespace to see its templates"),
    ],
)
@pytest.mark.usefixtures("waiting")
async def test_empty_list_names_the_namespaces_that_were_read(served, monkeypatch, path: str, found: Found, title: str) -> None:
    served.viewer.find = AsyncMock(return_value=found)
    monkeypatch.setattr(catalog, "read", AsyncMock(return_value=([], [found.gap] if found.gap else [])))
    text = (await served.client.get(path)).text
    assert re.findall("<h2>(.*)</h2>", text) == [title]
    assert (text.count('type="search" name="namespace"'), "denied" in text) == (1, bool(found.gap))
    assert not ("Enter" in title and 'class="count"' in text)


async def test_a_failed_dry_run_is_not_reported_as_nothing_to_review(served, waiting) -> None:
    served.viewer.find = AsyncMock(return_value=Found([waiting]))
    review.client.refusal.side_effect = Unavailable("no webhook")
    text = (await served.client.get("/permits")).text
    assert re.findall("<h2>(.*)</h2>", text) == ["Requests may be waiting for you"]
    assert 'To review <span class="count">?' in text


async def test_the_warnings_come_before_the_buttons(served, waiting) -> None:
    waiting["status"]["request"]["resources"][0]["policy"]["deletion"] = "Orphan"
    served.viewer.find = AsyncMock(return_value=Found([versioned(active("2999-01-01T00:00:00Z"))]))
    above, button, _ = (await served.client.get("/permits/shop/x?uid=earlier")).text.partition('id="approve"')
    parts = ("not the permit of your link", "grants the same access", "deletion: Orphan", "writes the Secret")
    assert button
    assert [part for part in parts if part not in above] == []
    assert parts[0] not in (await served.client.get("/permits/shop/x?uid=uid-x")).text


@pytest.mark.usefixtures("waiting")
async def test_overlaps_are_computed_again_only_after_a_change(served, monkeypatch) -> None:
    monkeypatch.setattr(review, "overlap_warnings", compare := Mock(return_value=[]))
    for version, calls in (("1", 1), ("1", 1), ("2", 2)):
        served.viewer.find = AsyncMock(return_value=Found([versioned(active(), version)]))
        await served.client.get("/permits/shop/x")
        assert compare.call_count == calls


@pytest.mark.parametrize("shared", [False, True])
async def test_only_a_shared_console_offers_to_sign_out(served, monkeypatch, shared: bool) -> None:
    monkeypatch.setattr(Page, "is_shared", shared)
    metadata = WIDE | {"generation": 1, "annotations": {PAUSE_ROLLOUT: "true"}}
    serve_objects(served, {"wide": {"metadata": metadata, "status": OBSERVED | {"rollout": {"phase": "Complete"}}}})
    text = (await served.client.get(GRID)).text
    assert ('/sign-out"><button>Sign out' in text, "copyhold plan gtr/" in text) == (shared, not shared)
    assert 'aria-current="page">Resources' in text


@pytest.mark.parametrize(
    ("health", "text"),
    [
        (ControllerHealth(Health.DOWN, "no Leases"), "The controller is down: no Leases"),
        (ControllerHealth(Health.UNKNOWN, "not allowed"), "Controller health unknown"),
        (Unavailable("no answer"), "Controller health unknown"),
    ],
)
@pytest.mark.usefixtures("waiting")
async def test_every_page_shows_the_health_of_the_controller_from_one_read(served, monkeypatch, health, text) -> None:
    monkeypatch.setattr("copyhold.manager.cli.console.viewer.read_health", read := AsyncMock(side_effect=[health]))
    served.client.headers["Copyhold-Refresh"] = "1"
    for path in ("/overview", "/resources", GRID, "/permits", "/permits/shop/x", "/missing"):
        page = (await served.client.get(path)).text
        assert (page.count(text), 'id="live" class="outdated"' in page) == (1, "down" in text)
    assert read.call_count == 1


@pytest.mark.parametrize(
    ("refusal", "may_decide"),
    [(None, True), (Blocked(Reason.REFUSED, TOO_LONG), True), (Forbidden("no reviewer"), False), (Unavailable("no"), False)],
)
async def test_only_a_reviewer_gets_the_button_of_a_request(served, waiting, monkeypatch, refusal, may_decide: bool) -> None:
    waiting["spec"]["reason"] = "run `this`"
    review.client.refusal.return_value = refusal
    monkeypatch.setattr(overview, "read_subjects", AsyncMock(return_value=Subjects([Parent(PERMIT, waiting)], [])))
    text = (await served.client.get("/overview")).text
    assert [part in text for part in ("Review…", "Approve or deny", "permit approve")] == [may_decide] * 3
    assert [part for part in (">x</a>", "run `this`") if part not in text] == []


@pytest.mark.parametrize(
    ("message", "markup"),
    [
        ("run `a <b>`, or `c`", "run <code>a &lt;b&gt;</code>, or <code>c</code>"),
        ("one ` <b>", "one ` &lt;b&gt;"),
        ("`a 2026-03-01T12:00:00Z`", "<code>a 2026-03-01T12:00:00Z</code>"),
        (
            "until 2026-03-01T12:00:00Z.",
            'until <time datetime="2026-03-01T12:00:00Z" title="2026-03-01 12:00:00 UTC">2026-03-01 12:00:00 UTC</time>.',
        ),
    ],
)
def test_a_message_has_its_commands_as_code_and_its_times_as_elements(message: str, markup: str) -> None:
    assert coded(message) == markup


def test_only_known_elements_scroll_or_lack_an_underline_and_every_link_has_an_address() -> None:
    """A keyboard must reach what scrolls, colour alone must not mark a link in a text, and a faded link is hard to read."""
    folder = Path(server.__file__).parent
    rules = re.findall(r"^\s*([^{}\n]+?) \{([^{}]*)\}", (folder / "static/console.css").read_text(), re.MULTILINE)

    def selectors(declaration: str) -> list[str]:
        return [selector for selector, body in rules if declaration in body]

    assert selectors("overflow: auto") == [".menu > :is(nav, div)", ".columns > aside", ".scroll"]
    assert selectors("text-decoration: none") == ["nav a, .brand, .tiles a", "button, .button"]
    assert selectors("opacity") == [".busy form button", "button:disabled"]
    links = [link for path in folder.glob("templates/*") for link in re.findall("<a [^>]*", path.read_text())]
    assert [link for link in links if not re.match(r'<a( [\w-]+="[^"]*")* href="', link)] == []


def test_email_address_may_wrap_at_its_dots_and_its_at_sign() -> None:
    assert breakable("v1.2 <a.b@c.d>") == "v1.2 &lt;a.<wbr>b<wbr>@c.<wbr>d&gt;"


def test_characters_that_hide_or_reorder_text_are_replaced() -> None:
    assert visible("a\u202eb\u200bc\x1b\ud800") == "a\ufffdb\ufffdc\ufffd\ufffd"
    assert visible(text := "障害\u3000対応\né\u00a0👩\u200d💻") == text


def test_a_changed_list_is_compared_as_a_whole() -> None:
    row = {"verb": "Adopt", "paths": [".users[1]", ".users[2]"]}
    assert list(diff_lines(row, {"users": ["a", "c"]}, {"users": ["a", "b", "c"]})) == ["@ .users", "  - a", "- - b", "  - c"]
