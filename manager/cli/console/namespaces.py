"""The page of a namespace. It reads the metadata of the targets, so its user needs no access to their parents."""

import asyncio
from functools import partial
from typing import NamedTuple

from aiohttp import web

from copyhold.apis.kind import Parent
from copyhold.apis.meta import MANAGED, Manifest
from copyhold.apis.problems import Forbidden, Problem
from copyhold.apis.record import Record
from copyhold.manager.cli.console.overview import with_permissions
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.rules.placements import Placement, placements_of, selection_of
from copyhold.manager.cli.console.subjects import read_subjects, with_remains
from copyhold.manager.cli.console.viewer import CONNECTIONS, Viewer
from copyhold.manager.client.overview.namespace_view import read_namespace, read_records
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.policy.findings.collect import KINDS, findings


class Contents(NamedTuple):
    """The targets in a namespace, the kinds that the user may not list, and the other problems."""

    placements: list[Placement]
    denied: list[str]
    problems: list[str]


async def show(page: Page) -> web.Response:
    """The findings, the parents, the exceptions, and the targets by their parent. A reload reads the targets again."""
    viewer, namespace = page.viewer, page.namespace
    key = namespace, "contents"
    if not page.is_refresh:
        viewer.forget(key)
        viewer.forget((namespace, "view"))
    contents = await viewer.cached(key, partial(_read, viewer.cluster, namespace))
    subjects, remains = await with_remains(page, await read_subjects(page, KINDS))
    exceptions = [each for each in contents.placements if each.overrides]
    view = await viewer.cached((namespace, "view"), partial(read_namespace, viewer.cluster, namespace))
    coverages = await view.coverages(subjects.items, partial(_records, viewer, namespace))
    found = page.slice(findings(subjects.items, viewer.now(), namespace, coverages, remains=remains), "findings", 10)
    return page.render(
        "namespace",
        contents=contents,
        exceptions=exceptions,
        part=page.slice([each for each in contents.placements if not each.overrides]),
        parents={each.uid: each for each in subjects.items},
        gaps=subjects.gaps,
        selection=selection_of,
        view=view,
        coverages=page.slice(coverages, "parents", 20),
        found=found,
        rows=await with_permissions(page, found.shown),
    )


async def _records(viewer: Viewer, namespace: str, parent: Parent) -> list[Record]:
    load = partial(read_records, viewer.cluster, parent, namespace)
    return await viewer.cached((parent.uid, namespace, "records"), load, version=parent.resource_version)


async def _read(cluster: ApiCluster, namespace: str) -> Contents:
    contents = Contents([], [], [])
    turns = asyncio.Semaphore(CONNECTIONS - 1)  # the user's other pages need a connection too

    async def read(resource: Resource) -> None:
        try:
            async with turns:
                found = await _metadata(cluster, resource, namespace)
        except Forbidden:
            contents.denied.append(resource.kind)
        except Problem as problem:
            contents.problems.append(f"The kind {resource.kind} is left out: {problem}")
        else:
            contents.placements.extend(placement for live in found for placement in placements_of(live))

    kinds = (each for each in await cluster.served() if each.namespaced and {"list", "patch"} <= each.verbs)
    await asyncio.gather(*map(read, (NAMESPACES, *kinds)))
    return Contents(sorted(contents.placements), sorted(set(contents.denied)), sorted(contents.problems))


async def _metadata(cluster: ApiCluster, resource: Resource, namespace: str) -> list[Manifest]:
    if resource.namespaced:
        return list((await cluster.list(resource, namespace, labels=MANAGED, metadata=True)).items)
    live = await cluster.get(resource, "", namespace, metadata=True)
    return [live] if live else []
