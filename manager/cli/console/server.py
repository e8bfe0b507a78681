"""The console's HTTP server and all of its routes. No route passes a request on to the API server."""

import asyncio
import socket
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from errno import EADDRNOTAVAIL
from functools import partial
from os import strerror
from pathlib import Path
from urllib.parse import parse_qs

from aiohttp import web
from aiohttp.typedefs import Handler, Middleware

from copyhold.apis.problems import Gone, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.console import (
    actions,
    catalog,
    namespace_list,
    namespaces,
    overview,
    permit_list,
    report,
    request_form,
    resources,
    review,
    target_page,
)
from copyhold.manager.cli.console.guard import HOST, Guard, add_headers
from copyhold.manager.cli.console.page import Page, Site, http_status
from copyhold.manager.cli.console.sign_in import SignIn
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.transport.listener import all_addresses
from copyhold.manager.transport.proxy import authority

View = Callable[[Page], Awaitable[web.Response]]

LOADING_SECONDS = 1.5
"""After this time a browser gets a placeholder, which fetches the page in the background.

Without JavaScript, the placeholder opens the page with the parameter `wait`.
"""

HEADER_BYTES = 64 * 1024
"""The limit of one header. A browser also sends the cookies that other applications have set for the domain."""

STATIC = {"console.css": "text/css", "console.js": "text/javascript", "icon.svg": "image/svg+xml"}


async def _not_found(_page: Page) -> web.Response:
    raise Gone("the console has no page with this address")


ROUTES: tuple[tuple[str, str, View], ...] = (
    ("GET", "/", overview.show_first),
    ("GET", "/overview", overview.show),
    ("GET", "/permits", permit_list.show),
    ("GET", "/permits/{namespace}/{name}", review.show),
    ("POST", "/permits/{namespace}/{name}", review.act),
    ("GET", "/report", report.show),
    ("GET", "/request", catalog.show),
    ("GET", "/request/{namespace}/{kind}/{name}", request_form.show),
    ("POST", "/request/{namespace}/{kind}/{name}", request_form.submit),
    ("GET", "/resources", resources.list_parents),
    ("GET", "/resources/{kind}/{name}", resources.show_parent),
    ("GET", "/resources/{kind}/{namespace}/{name}", resources.show_parent),
    ("GET", "/targets/{kind}/{name}", target_page.show),
    ("GET", "/targets/{kind}/{namespace}/{name}", target_page.show),
    ("GET", "/actions/{verb}/{kind}/{name}", actions.show),
    ("POST", "/actions/{verb}/{kind}/{name}", actions.act),
    ("GET", "/actions/{verb}/{kind}/{namespace}/{name}", actions.show),
    ("POST", "/actions/{verb}/{kind}/{namespace}/{name}", actions.act),
    ("GET", "/namespaces", namespace_list.show),
    ("GET", "/namespaces/{namespace}", namespaces.show),
    ("GET", "/{other:.*}", _not_found),
)


@asynccontextmanager
async def serving(
    viewers: Mapping[str, Viewer], announce: Callable[[str], None], port: int = 0, cluster_name: str = ""
) -> AsyncIterator[Guard]:
    """Serve the local console within the block, and close the viewers after it. The default user is "". Raises Invalid."""
    async with AsyncExitStack() as stack:
        for viewer in viewers.values():
            stack.push_async_callback(viewer.close)
        listener = stack.enter_context(listen(HOST, port))
        guard = Guard(listener.getsockname()[1], announce)
        respond = partial(_respond, Site(f"/{guard.root}/", cluster_name))
        await _start(stack, listener, f"/{guard.root}", guard.check, lambda view: partial(respond, view, viewers))
        yield guard


@asynccontextmanager
async def serving_shared(listener: socket.socket, sign_in: SignIn) -> AsyncIterator[None]:
    """Serve the shared console within the block, and end all sessions after it."""
    async with AsyncExitStack() as stack:
        stack.push_async_callback(sign_in.sessions.close)
        respond = partial(_respond, sign_in.site)
        await _start(stack, listener, "", sign_in.check, lambda view: sign_in.required(partial(respond, view)), sign_in.routes)
        yield


def listen(address: str, port: int) -> socket.socket:
    """A listening socket. `::` stands for all addresses, also on a host without IPv6. Raises Invalid."""
    try:
        if address == "::":
            return all_addresses(port)
        return socket.create_server((address, port), family=socket.AF_INET6 if ":" in address else socket.AF_INET)
    except OSError as error:
        why = f"cannot serve the console on {authority(address, port)} ({strerror(error.errno or 0)})"
        remedy = "--address" if error.errno == EADDRNOTAVAIL else "--port, or leave it out for a free one"
        raise Invalid(Reason.INVALID, f"{why}: choose another {remedy}") from error


async def _start(
    stack: AsyncExitStack,
    listener: socket.socket,
    prefix: str,
    check: Middleware,
    handler_of: Callable[[View], Handler],
    routes: Iterable[web.RouteDef] = (),
) -> None:
    app = web.Application(middlewares=[check])
    app.on_response_prepare.append(add_headers)
    app.add_routes(routes)
    for name, content_type in STATIC.items():
        body = Path(__file__).with_name("static").joinpath(name).read_bytes()
        app.router.add_get(f"{prefix}/static/{name}", partial(_static, body, content_type))
    app.add_routes(web.route(method, prefix + path, handler_of(view)) for method, path, view in ROUTES)
    # An access log would contain the token or the code.
    runner = web.AppRunner(app, access_log=None, shutdown_timeout=1.0, max_field_size=HEADER_BYTES)
    await runner.setup()
    stack.push_async_callback(runner.cleanup)
    await web.SockSite(runner, listener).start()


async def _static(body: bytes, content_type: str, _request: web.Request) -> web.Response:
    return web.Response(body=body, content_type=content_type, charset="utf-8")


async def _respond(site: Site, view: View, viewers: Mapping[str, Viewer], request: web.Request) -> web.Response:
    user = request.query.get("as", "")
    if user not in viewers:
        raise web.HTTPForbidden(text="The console cannot act as this user. Remove the parameter `as` from the address.")
    with viewers[user].in_use():
        fields = parse_qs((await request.read()).decode(errors="replace"))
        form = {name: [each.replace("\r\n", "\n") for each in fields[name]] for name in fields}
        return await _show(view, Page(site, request, viewers, user, form))


async def _show(view: View, page: Page) -> web.Response:
    request = page.request
    if not page.is_refresh:
        page.viewer.forget_problems()
    waiting = request.method == "GET" and request.headers.get("Sec-Fetch-Mode") == "navigate" and not page.query("wait")
    try:
        async with asyncio.timeout(LOADING_SECONDS if waiting else None):
            if request.method == "POST":
                page.viewer.session("").paused()
            else:
                await page.viewer.check_connection()
                await page.viewer.check_controller()
            return await view(page)
    except TimeoutError:
        return page.render("loading")
    except Problem as problem:
        return page.render("error", problem, status=http_status(problem), installed=problem.reason != Reason.KIND_UNKNOWN)
