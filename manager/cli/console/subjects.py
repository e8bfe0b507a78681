"""Reads parents, permits and templates for a page, as its user."""

import asyncio
from collections.abc import Iterable
from functools import partial
from typing import NamedTuple

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, Kind, Parent, parents
from copyhold.apis.problems import Gone
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.viewer import Found, Viewer
from copyhold.manager.client.overview.remains import read_remains, reported_keys
from copyhold.manager.client.permits.records import FORBIDDEN
from copyhold.manager.kube.permissions import is_allowed
from copyhold.policy.findings.permits import Remains

PARENT_KINDS = {kind.crd_name: kind for kind in parents(EVERY) if not kind.traits.temporary}


class Subjects(NamedTuple):
    """The objects of several kinds, and for each kind what the user may not list."""

    items: list[Parent]
    lists: list[Found]

    @property
    def gaps(self) -> list[str]:
        """Why some objects are missing."""
        return [each.gap for each in self.lists if each.gap]

    @property
    def is_unreadable(self) -> bool:
        """Whether the user may list none of the kinds."""
        return all(each.gap and not each.only for each in self.lists)


async def read_subjects(page: Page, kinds: Iterable[Kind]) -> Subjects:
    """The objects of the installed kinds in all readable namespaces, because a parent can have targets outside its own."""
    viewer, namespace = page.viewer, page.namespace
    served = await viewer.cached("discovery", viewer.cluster.discovery.refresh)
    installed = [kind for kind in kinds if kind.family is Family.NATIVE or served.versions(kind.group, kind.kind)]

    async def read(kind: Kind) -> Found:
        resource = await viewer.cluster.resource(kind.api_version, kind.kind)
        found = await viewer.find(resource)
        if found.gap and kind.namespaced and namespace and namespace not in found.only:
            return await viewer.find(resource, namespace)
        return found

    lists = await asyncio.gather(*map(read, installed))
    return Subjects([Parent(kind, each) for kind, found in zip(installed, lists, strict=True) for each in found.items], lists)


async def with_remains(page: Page, subjects: Subjects) -> tuple[Subjects, Remains]:
    """What remains of ended permits, and the subjects with the gap of that read. A reload reads it again."""
    viewer, key = page.viewer, ("remains", page.namespace)
    if not page.is_refresh:
        viewer.forget(key)
    version = " ".join(sorted(map(str, reported_keys(subjects.items))))
    remains = await viewer.cached(key, partial(read_remains, viewer.cluster, subjects.items), version=version)
    if remains.recorded is None and not subjects.gaps:  # any other gap already says that the user sees only a part
        subjects = subjects._replace(lists=[*subjects.lists, Found(gap=FORBIDDEN)])
    return subjects, remains


async def fetch_parent(page: Page) -> Parent:
    """The latest version of the parent in the page's path. Raises Gone."""
    cluster, path = page.viewer.cluster, page.request.match_info
    kind = PARENT_KINDS.get(path["kind"])
    if kind is None:
        raise Gone("the console shows only Copyhold's parents")
    live = await cluster.get(await cluster.resource(kind.api_version, kind.kind), page.namespace, path["name"])
    if live is None:
        raise Gone(f"{kind.title({'metadata': {'namespace': page.namespace, 'name': path['name']}})} does not exist.")
    return Parent(kind, live)


async def may_patch(viewer: Viewer, parent: Parent) -> bool:
    """Whether a page offers the actions on this parent. The API server authorizes each action again."""
    kind = parent.kind
    request = {"verb": "patch", "group": kind.group, "resource": kind.plural, "namespace": parent.namespace, "name": parent.name}
    return await viewer.cached((parent.uid, "patch"), partial(is_allowed, viewer.cluster, request))
