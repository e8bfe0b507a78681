"""The page on which a user chooses a permit template."""

import asyncio
from functools import partial
from typing import NamedTuple

from aiohttp import web

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, Gone
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.rules.catalog import Offered, grouped, likely_first
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.client.permits import catalog, client
from copyhold.manager.client.permits.terms import terms
from copyhold.manager.kube.permissions import is_allowed

CATALOG_SECONDS = 5.0
SEARCH_SECONDS = 300.0
"""How long an open page keeps the result of a search. Each namespace costs a dry run, which adds a write to the audit log."""


class _Search(NamedTuple):
    """The offers in the `searched` namespaces, which are some of `total`."""

    offers: list[Offered]
    gaps: list[str]
    searched: list[str]
    total: int


async def show(page: Page) -> web.Response:
    """The templates that the user can request in one namespace, or else in all that the console knows."""
    viewer, namespace = page.viewer, page.namespace
    if namespace:
        templates, gaps = await read(viewer, namespace)
        search = _Search(grouped({namespace: templates}), gaps, [namespace], 1)
        if templates:
            viewer.home = namespace
    else:
        if not page.is_refresh:
            viewer.forget("offers")
        search = await viewer.cached("offers", partial(_search, viewer), seconds=SEARCH_SECONDS)
    return page.render("catalog", search=search, namespaces=await viewer.all_namespaces(), terms=terms)


async def read(viewer: Viewer, namespace: str) -> tuple[list[Manifest], list[str]]:
    """The templates of a namespace, and notes about those that could not be listed."""

    async def load() -> tuple[list[Manifest], list[str]]:
        gaps: list[str] = []
        try:
            return await catalog.available(viewer.session(namespace), gaps.append), gaps
        except Forbidden:
            remedy = "Enter another namespace, or ask an administrator for the role copyhold-permit-requester."
            return [], [f"You may not request permits or list templates in namespace {namespace}. {remedy}"]
        except Gone:
            return [], [f"Namespace {namespace} does not exist."]

    return await viewer.cached(("templates", namespace), load, seconds=CATALOG_SECONDS)


async def _search(viewer: Viewer) -> _Search:
    namespaces = await viewer.all_namespaces()
    hints = await _readable_templates(viewer) if len(namespaces) > client.MAX_NAMESPACES else []
    candidates = likely_first(namespaces, (viewer.home, *viewer.namespaces), hints)
    searched = candidates[: client.MAX_NAMESPACES]
    found = dict(zip(searched, await asyncio.gather(*(_requestable(viewer, name) for name in searched)), strict=True))
    gaps = [gap for _, notes in found.values() for gap in notes]
    return _Search(grouped({name: templates for name, (templates, _) in found.items()}), gaps, searched, len(candidates))


async def _readable_templates(viewer: Viewer) -> list[Manifest]:
    resources = [await client.resource(viewer.session(""), kind) for kind in client.TEMPLATES.values()]
    return [template for resource in resources for template in (await viewer.find(resource)).items]


async def _requestable(viewer: Viewer, namespace: str) -> tuple[list[Manifest], list[str]]:
    """A template that the user may only read is no offer."""
    request = {"verb": "create", "group": client.PERMIT.group, "resource": client.PERMIT.plural, "namespace": namespace}
    return await read(viewer, namespace) if await is_allowed(viewer.cluster, request) else ([], [])
