"""The access report: who had which access, and who approved it."""

import asyncio
from datetime import UTC, tzinfo
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from aiohttp import web

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.console.interning import derived
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.records import find_records
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.records import unwrapped, with_records
from copyhold.manager.client.permits.report import OTHER_NAMESPACES, Checker, build_report
from copyhold.manager.client.permits.report_formats import as_csv
from copyhold.manager.client.permits.trail import cluster_keys
from copyhold.manager.permits.signing.verify import key_ids
from copyhold.policy.permits.audit.report import Filters, parse_period


async def show(page: Page) -> web.Response:
    """Show the report with the newest access first, or send all of it as CSV."""
    viewer = page.viewer
    namespaces = await viewer.all_namespaces()
    try:
        filters = _filters(page)
    except Invalid as problem:
        return page.render("report", problem, namespaces=namespaces, zone=_zone(page))
    permits, unread = await _permits(page)
    records, unrecorded = await find_records(viewer)
    stored = with_records(permits, records)
    check, unverified = await _checker(viewer, list(map(unwrapped, stored)))
    checked = [(unwrapped(each), await derived(each, check)) for each in stored]
    report = await asyncio.to_thread(build_report, checked, filters, (unread, unrecorded), unverified, viewer.now())
    if page.query("format") == "csv":
        name = "-".join(filter(None, ("partial" if report.gaps else "", "access-report", page.namespace)))
        headers = {"Content-Disposition": f'attachment; filename="{name}.csv"'}
        text = "\N{BYTE ORDER MARK}" + await asyncio.to_thread(as_csv, report)  # Excel needs the mark to detect UTF-8
        return web.Response(text=text, content_type="text/csv", headers=headers)
    return page.render("report", report=report, part=page.slice(report.rows[::-1]), namespaces=namespaces, zone=_zone(page))


def _zone(page: Page) -> tzinfo:
    """The browser's zone, in which the script shows all times. The page names the zone that was used."""
    try:
        return ZoneInfo(page.query("zone"))
    except ZoneInfoNotFoundError, ValueError, OSError:  # OSError: the name is a directory in the zone database
        return UTC


def _filters(page: Page) -> Filters:
    try:
        since, until = parse_period(page.query("since"), page.query("until"), page.viewer.now(), _zone(page))
    except ValueError as error:
        raise Invalid(Reason.INVALID, str(error)) from None
    names = {name: page.query(name) for name in ("user", "approver", "template")}
    return Filters(namespace=page.namespace, since=since, until=until, **names)


async def _permits(page: Page) -> tuple[list[Manifest], str]:
    """The readable permits, and what is missing. A permit in any namespace can grant access to the selected one."""
    resource = await client.resource(page.viewer.session(""))
    found = await page.viewer.find(resource)
    if not (found.gap and page.namespace):
        return found.items, found.gap
    local = await page.viewer.find(resource, page.namespace)
    return local.items, local.gap or OTHER_NAMESPACES


async def _checker(viewer: Viewer, permits: list[Manifest]) -> tuple[Checker, str]:
    """The checker, and why it has no keys. The keys are read again when a permit names a new one."""
    version = " ".join(sorted({key for each in permits for key in key_ids(each)}))
    try:
        namespace = await viewer.find_keys_namespace()
        keys = await viewer.cached("public keys", lambda: cluster_keys(viewer.cluster, namespace), version=version)
    except Problem as problem:
        return Checker(), f"The public keys cannot be read: {problem}"
    return Checker(frozenset(keys.items())), ""
