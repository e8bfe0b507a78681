"""One request for a page: its user, its links, its form and its response."""

import asyncio
import re
from collections.abc import Mapping, Sequence
from dataclasses import field
from math import ceil
from typing import Any

from aiohttp import web
from yarl import URL

from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.console.rendering import html
from copyhold.manager.cli.console.viewer import Viewer

ROWS = 50
NAMESPACE = "[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?"

_STATUS = ((Forbidden, 403), (Gone, 404), (Invalid, 422), (Blocked, 409), (Stale, 409))


def http_status(problem: Problem) -> int:
    """The status of a page that reports a problem. With 503, an open page keeps its content and shows that it is disconnected."""
    return next((status for kind, status in _STATUS if isinstance(problem, kind)), 503)


@value_class
class Slice[T]:
    """A part of a long list, and the links to its neighbours."""

    shown: Sequence[T]
    first: int
    total: int
    previous: str
    next: str


@value_class
class Site:
    """The settings that all pages of a console share. `root` starts and ends with a slash."""

    root: str
    cluster_name: str
    shared: bool = False
    planning: asyncio.Lock = field(default_factory=asyncio.Lock)  # one plan runs at a time


@value_class
class Page:
    """A request. In `copyhold up`, the query parameter `as` selects one of several users, so each tab can have its own."""

    site: Site
    request: web.Request
    viewers: Mapping[str, Viewer]
    user: str
    form: Mapping[str, Sequence[str]]

    @property
    def viewer(self) -> Viewer:
        """The connection of the selected user."""
        return self.viewers[self.user]

    @property
    def cluster_name(self) -> str:
        """The name of the cluster, or else the address of its API server."""
        return self.site.cluster_name or self.viewer.cluster.client.endpoint.authority

    @property
    def is_shared(self) -> bool:
        """Whether the user has signed in with OIDC. Such a user has no terminal, and can sign out."""
        return self.site.shared

    @property
    def namespace(self) -> str:
        """The namespace in the path or in the query, if any. Raises Invalid."""
        name = self.request.match_info.get("namespace") or self.query("namespace")
        if name and not re.fullmatch(NAMESPACE, name):
            raise Invalid(Reason.INVALID, f"{name[:80]!r} is not the name of a namespace: use lowercase letters, digits and -")
        return name

    @property
    def root(self) -> str:
        """The path with which all addresses start."""
        return self.site.root

    @property
    def is_refresh(self) -> bool:
        """Whether an open page is updating itself, as opposed to an action of the user."""
        return "Copyhold-Refresh" in self.request.headers

    def query(self, name: str) -> str:
        """A query parameter, or an empty string."""
        return self.request.query.get(name, "").strip()

    def field(self, name: str) -> str:
        """A field of the submitted form, or an empty string."""
        return "".join(self.form.get(name, ())[:1]).strip()

    def url(self, *parts: str, **query: str | int) -> str:
        """A link that keeps the selected user."""
        filled = {name: value for name, value in {"as": self.user, **query}.items() if value}
        return str(URL.build(path=self.root + "/".join(filter(None, parts)), query=filled))

    def here(self, **changes: str | int) -> str:
        """A link to this page with other query parameters."""
        query = {name: value for name, value in {**self.request.query, **changes}.items() if value}
        return str(URL.build(path=self.request.path, query=query))

    def slice[T](self, items: Sequence[T], parameter: str = "page", size: int = ROWS) -> Slice[T]:
        """The part of a list that a query parameter selects. Another page of rows starts with its first columns."""
        last, wanted = max(ceil(len(items) / size), 1), self.query(parameter)
        number = min(int(wanted), last) if re.fullmatch("[1-9][0-9]{0,8}", wanted) else 1
        links = (self.here(**{"columns": "", parameter: str(to)}) if 1 <= to <= last else "" for to in (number - 1, number + 1))
        return Slice(items[(number - 1) * size : number * size], (number - 1) * size + 1, len(items), *links)

    def render(self, template_name: str, problem: Problem | None = None, /, **values: Any) -> web.Response:
        """The response with a page, which reports the problem if there is one."""
        notices: list[tuple[str, str]] = []
        if not self.is_refresh:
            notices, self.viewer.notices = self.viewer.notices, []
        values |= {"page": self, "now": self.viewer.now(), "notices": notices, "problem": problem}
        return html(template_name, 200 if problem is None else http_status(problem), values)

    def redirect(self, notice: str, *parts: str) -> web.Response:
        """Continue on another page after a change, so that a reload does not repeat the change."""
        self.viewer.notices.insert(0, ("good", notice))
        return web.Response(status=303, headers={"Location": self.url(*parts)})
