"""What the report and the lists say about the holder, the period and the end of a permit."""

import csv
from unittest.mock import AsyncMock

import pytest

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.cli.console import overview
from copyhold.manager.cli.console.subjects import Subjects
from copyhold.manager.cli.console.viewer import Found
from copyhold.manager.client.overview import remains
from tests.manager.cli.permit.fake_cluster import FakeCluster, record
from tests.manager.permits.lifecycle import BOB, Life
from tests.manager.web.test_pages import versioned
from tests.support.console import MARKUP
from tests.support.permit.excess import left_behind


def serve(served, permit: Manifest | None, gap: str = "", records: Found | None = None) -> None:
    """Let the console read this permit and these records."""
    permits = Found([versioned(permit)] if permit else [], gap, ("solar",) if gap else ())
    served.viewer.cluster.resource = FakeCluster().resource
    served.viewer.cluster.get = FakeCluster(permits.items).get
    served.viewer.find = AsyncMock(
        side_effect=lambda kind, _namespace="": (records or Found()) if kind.kind == "PermitRecord" else permits
    )
    served.viewer.all_namespaces = AsyncMock(return_value=[])


@pytest.mark.parametrize(
    ("zone", "day", "named"),
    [
        ("", "01", "UTC"),
        ("Pacific/Auckland", "02", "Pacific/Auckland"),
        ("Pacific", "01", "UTC"),
        ("../x", "01", "UTC"),
        ("Etc/Unknown", "01", "UTC"),
    ],
)
async def test_a_date_is_a_day_in_the_zone_of_the_browser(served, zone: str, day: str, named: str) -> None:
    """The permit was active at noon in UTC."""
    serve(served, Life().active().ask("Expired", BOB).permit)
    for each in ("01", "02"):
        text = (await served.client.get(f"/report?since=2026-03-{each}&until=2026-03-{each}&zone={zone}")).text
        assert ("solar/inc-1042" in text, f"days in {named}." in text) == (each == day, True)


@pytest.mark.parametrize("gap", ["", "only solar"])
async def test_a_partial_report_says_so_on_the_page_and_in_its_file(served, gap: str) -> None:
    serve(served, Life().active().permit, gap)
    page, file = [await served.client.get(path) for path in ("/report", "/report?format=csv")]
    (row,) = csv.DictReader(file.text.splitlines())
    assert ("report is partial" in page.text, "partial" in file.headers["Content-Disposition"]) == (bool(gap), bool(gap))
    assert row["gaps"] == gap


async def test_the_active_list_names_the_holder_first(served) -> None:
    permit = Life().active().permit
    permit["status"]["grants"][0]["subject"] = "User/dave"
    serve(served, permit)
    assert "<bdi>dave</bdi></strong>, requested by <bdi>alice" in (await served.client.get("/permits?list=active")).text


@pytest.mark.parametrize("path", ["/permits?list=all", "/report", "/permits/solar/inc-1042"])
async def test_each_page_says_who_ended_a_permit_why_and_what_remains(served, path: str) -> None:
    life = Life().active().ask("Expired", BOB, review={"message": f"left {MARKUP}"})
    life.status["active"]["remains"] = {"count": 1, "objects": [{"kind": "Role", "name": MARKUP, "change": "Created"}]}
    serve(served, life.permit)
    text = (await served.client.get(path)).text
    assert ("Revoked by bob</bdi>: <bdi>left" in text, "at its end: Role" in text, "<img src=x" in text) == (True, True, False)


@pytest.mark.parametrize("has_namesake", [False, True])
async def test_the_report_links_to_the_record_of_a_deleted_namespace(served, *, has_namesake: bool) -> None:
    old, new = Life().active().ask("Expired", BOB).permit, Life().requested().permit
    new["metadata"]["uid"] = "new"
    serve(served, new if has_namesake else None, records=Found([record(old)]))
    link = f"/permits/solar/inc-1042?uid={old['metadata']['uid']}"
    assert link in (await served.client.get("/report")).text
    text = (await served.client.get(link)).text
    assert ("deleted with its namespace" in text, "Revoked by bob" in text, 'name="action"' in text) == (True, True, False)


async def test_a_report_without_the_records_is_partial(served) -> None:
    serve(served, None, records=Found(gap="denied"))
    text = (await served.client.get("/report")).text
    assert ("report is partial" in text, "may not list PermitRecords" in text) == (True, True)


@pytest.mark.parametrize("path", ["/permits?list=active", "/report", "/permits/solar/inc-1042"])
async def test_each_page_says_that_a_permit_is_overdue(served, path: str) -> None:
    serve(served, Life().active().permit)
    text = (await served.client.get(path)).text
    assert ("Overdue, end not recorded" in text, "in 0s" in text) == (True, False)


@pytest.mark.parametrize(
    ("namespace", "may_list", "shown"), [("solar", False, False), ("wind", False, True), ("wind", True, False)]
)
async def test_the_overview_reports_an_object_of_a_record_that_may_exist(
    served, monkeypatch: pytest.MonkeyPatch, namespace: str, may_list: bool, shown: bool
) -> None:
    monkeypatch.setattr(overview, "read_subjects", AsyncMock(return_value=Subjects([], [])))
    monkeypatch.setattr(remains, "list_records", AsyncMock(return_value=[record(left_behind(namespace).permit)]))
    if not may_list:
        served.viewer.cluster.any_version = AsyncMock(side_effect=Forbidden("no list"))
    response = await served.client.get("/overview")
    assert (response.status_code, "extra (created)" in response.text) == (200, shown)


@pytest.mark.parametrize("namespace", ["solar", "wind"])
async def test_the_page_of_a_record_warns_only_of_objects_in_other_namespaces(served, namespace: str) -> None:
    serve(served, None, records=Found([record(left_behind(namespace).permit)]))
    text = (await served.client.get("/permits/solar/inc-1042")).text
    assert ('id="AccessMayRemain"' in text, "at its end: RoleBinding" in text) == (namespace == "wind", True)
