"""Implements `Cluster` for a Kubernetes API server. Each method returns a value or raises a Problem.

A method sends one request, and repeats it only as `retries.py` allows. A response that does not have the form of the API server's
is Unavailable, whatever its status code: it may be a proxy's error page, which has no information about the object or its kind.
"""

import asyncio
import re
import time
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable
from contextlib import aclosing, suppress
from dataclasses import replace
from functools import lru_cache, partial
from itertools import count
from typing import Any
from urllib.parse import quote, urlencode

import orjson

from copyhold.apis.meta import PARENT_EXTRA, RESTRICTED, Manifest
from copyhold.apis.problems import AlreadyExists, Blocked, Expired, Gone, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.common.jitter import jitter
from copyhold.manager.common.plan_memory import check_limit, keep
from copyhold.manager.common.source_budget import READING
from copyhold.manager.kube import retries
from copyhold.manager.kube.addressing import collection_path, object_path, request_info
from copyhold.manager.kube.discovery import Discovery
from copyhold.manager.kube.errors import RequestInfo, problem, unexpected
from copyhold.manager.kube.interfaces import Actor, Applied, Event, Listing, Resource
from copyhold.manager.kube.responses import parse_event, parse_object, with_kind
from copyhold.manager.kube.warnings import Warnings
from copyhold.manager.transport.client import READ_TIMEOUT, TIMEOUT, Client
from copyhold.manager.transport.connections import NoHeaders
from copyhold.manager.transport.endpoint import Response
from copyhold.policy.kube.deep_json import encode_json, limit_depth

PAGE = 500
"""The number of objects in one page of a list."""

OBJECTS_PAGE = 100
"""The number of full objects in one page of `pages`. A full parent needs ten times the memory of its metadata."""

WATCH_SECONDS = 300.0
"""The timeout of a watch, in seconds. Up to a third is added at random, so that the watches do not all end together."""

HEADER_SECONDS = 3.0
"""Seconds to wait for the headers of a watch. The API server sends them at once, but a proxy may delay them."""

RESTARTS = 5
"""How many times a list restarts after its continue token has expired. After that, it fails with Unavailable."""

_JSON = "Accept: application/json\r\n"
_METADATA = "Accept: application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1\r\n"
_METADATA_LIST = "Accept: application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1\r\n"
_APPLY = "Content-Type: application/apply-patch+yaml\r\n"
_JSON_PATCH = "Content-Type: application/json-patch+json\r\n"
_MERGE_PATCH = "Content-Type: application/merge-patch+json\r\n"
_BODY = "Content-Type: application/json\r\n"

_API_PATH = re.compile(r"/(?:api|apis/(?P<group>[^/]+))/(?P<version>[^/]+)/(?P<plural>[^/]+)")
_DOCUMENTS = {
    "/version": b'"major"',
    "/openapi/v3": b'"paths"',
    "/apis/apiregistration.k8s.io/": b'"items"',
    "/apis/apiextensions.k8s.io/v1/": b'"metadata"',
}
"""For paths with these prefixes, a key that the API server's JSON document contains."""

Operations = list[Manifest]
"""The operations of a JSON patch (RFC 6902)."""

Observer = Callable[[str, str, int, float], None]
"""Called for each request with the method, the path, the status (0 without a response) and the duration in seconds."""

Heard = Callable[[str, float, float], None]
"""Called with the `Date` header of each response, and the start and end times of its request according to `clock`."""


SOURCE_PAGE = 16
SOURCE_PAGE_BYTES = 4 << 20
"""The objects in the first page of a source, whose sizes are unknown, and the intended size of the later pages."""


class ApiCluster:
    """The `Cluster` that sends its requests through a `Client`.

    Returned objects always have their real `apiVersion` and `kind`, although the server omits them in lists and writes
    `PartialObjectMetadata` for metadata. `timeout` limits each request. A watch that receives no data for `silence` seconds is
    closed, so that the caller opens a new one. A request may be retried for `patience` seconds. `warn` receives each warning of
    the API server once.
    """

    def __init__(
        self,
        client: Client,
        *,
        observer: Observer | None = None,
        heard: Heard | None = None,
        timeout: float = TIMEOUT,
        silence: float = READ_TIMEOUT,
        clock: Callable[[], float] = time.monotonic,
        patience: float = retries.PATIENCE,
        sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
        warn: Callable[[str], None] | None = None,
    ) -> None:
        self.client = client
        self.discovery = Discovery(self._fetch, clock)
        self._observer = observer
        self._heard = heard
        self._timeout = timeout
        self._silence = silence
        self._clock = clock
        self._patience = patience
        self._sleep = sleep
        self._warnings = Warnings(warn) if warn is not None else None
        self._user_info: Manifest | None = None

    # Reading.

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Look up a kind. Raises Blocked(KindUnknown), or Unavailable if its API group does not respond."""
        return await self.discovery.resource(api_version, kind)

    async def any_version(self, group: str, kind: str) -> Resource:
        """Look up any served version of a kind.

        Raises Blocked(KindUnknown) if the kind certainly does not exist, or Unavailable.
        """
        try:
            return await self.discovery.any_version(group, kind)
        except Blocked:
            if await self.discovery.gone(group, kind):
                raise
        raise Unavailable(f"{kind}.{group}: discovery is incomplete, so it is unknown whether the kind exists")

    async def served(self) -> tuple[Resource, ...]:
        """Every served kind, each in its preferred version."""
        return await self.discovery.served()

    def doubt(self) -> None:
        """Mark the discovery cache as outdated, so that the next lookup reloads it."""
        self.discovery.doubt()

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object, or None if it does not exist. Raises Gone if its kind is not served, Forbidden, Unavailable."""
        request = request_info("GET", resource, namespace, name)
        headers = (_METADATA if metadata else _JSON) + self.acting(actor)
        try:
            response = await self._send(request, object_path(resource, namespace, name), headers=headers)
        except Gone as gone:
            if gone.what == "kind":
                raise
            return None
        if (step := READING.get()) is not None:
            step.turn.usage.source_bytes += len(response.body)
            keep(len(response.body))
            check_limit()
        return with_kind(resource, parse_object(request, response))

    async def list(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        actor: Actor | None = None,
        metadata: bool = False,
    ) -> Listing:
        """A consistent list of all objects. If the continue token expires, the list starts again from the first page."""
        headers = (_METADATA_LIST if metadata else _JSON) + self.acting(actor)
        for _ in range(RESTARTS):
            try:
                pages = [page async for page in self._pages(resource, namespace, _selectors(labels, fields), headers, PAGE)]
            except Expired:
                continue
            return Listing([item for page in pages for item in page.items], pages[-1].resource_version)
        raise Unavailable(f"list {resource.plural}: the continue token expired {RESTARTS} times before the last page")

    def pages(
        self, resource: Resource, namespace: str, *, labels: str, fields: str, metadata: bool, size: int = 0
    ) -> AsyncGenerator[Listing]:
        """The pages of one list. Raises Expired if the list must start again."""
        headers, usual = (_METADATA_LIST, PAGE) if metadata else (_JSON, OBJECTS_PAGE)
        return self._pages(resource, namespace, _selectors(labels, fields), headers, size or usual)

    async def _pages(
        self, resource: Resource, namespace: str, selected: dict[str, str], headers: str, size: int
    ) -> AsyncGenerator[Listing]:
        """The API server prepares the next page while the caller processes the previous one."""
        # Searches list the metadata of every kind. The user has not chosen the deprecated ones.
        request = replace(request_info("GET", resource, namespace), quiet=_METADATA_LIST in headers)
        send = partial(self._send, request, collection_path(resource, namespace), headers=headers)
        step = READING.get()
        size = size if step is None else SOURCE_PAGE
        response = await send(query=urlencode({**selected, "limit": size}))
        while True:
            if step is not None:
                await step.receive(len(response.body))
                size = min(size * SOURCE_PAGE_BYTES // (len(response.body) + 1) + 1, 4 * size, PAGE)
            page = parse_object(request, response)
            if "items" not in page:
                raise unexpected(request, response.status, response.body)
            metadata, items = page.get("metadata") or {}, page["items"] or ()  # the empty list of metadata is null
            listing = Listing([with_kind(resource, item) for item in items], metadata.get("resourceVersion") or "")
            if not metadata.get("continue"):
                yield listing
                return
            following = asyncio.create_task(send(query=urlencode({**selected, "limit": size, "continue": metadata["continue"]})))
            try:
                await asyncio.sleep(0)  # sends that request
                yield listing
                del page, items, listing  # their memory is needed for the next page
                response = await following
            finally:
                following.cancel()

    async def watch(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        since: str,
        metadata: bool = False,
        accepted: Callable[[], None] = lambda: None,
    ) -> AsyncIterator[Event]:
        """One watch, until the server ends it. Bookmarks come as events of type BOOKMARK.

        A proxy may withhold the headers until the first event, which looks like a server that hangs. A watch of one second
        tells them apart, because the proxy must respond when it ends. After that test, a watch without headers is treated like a
        watch without events.

        Raises Expired when `since` is too old (410 as status or as event), Unavailable when the stream is cut or silent.
        """
        send = partial(self._watch, resource, namespace, _selectors(labels, fields), metadata=metadata)
        seconds = int(WATCH_SECONDS * (1 + jitter() / 3))
        with suppress(NoHeaders):
            async with aclosing(send(since, seconds, min(HEADER_SECONDS, self._timeout), accepted)) as events:
                async for event in events:
                    yield event
            return
        for length, header_timeout, report in ((1, 1 + self._timeout, accepted), (seconds, self._silence, lambda: None)):
            async with aclosing(send(since, length, header_timeout, report)) as events:
                async for event in events:
                    since = (event.object.get("metadata") or {}).get("resourceVersion") or since
                    yield event

    async def _watch(
        self,
        resource: Resource,
        namespace: str,
        selected: dict[str, str],
        since: str,
        seconds: int,
        header_timeout: float,
        accepted: Callable[[], None],
        *,
        metadata: bool,
    ) -> AsyncGenerator[Event]:
        """One watch request, which the server ends after `seconds`."""
        request = request_info("GET", resource, namespace)
        query = urlencode(
            selected | {"watch": "1", "allowWatchBookmarks": "true", "resourceVersion": since, "timeoutSeconds": str(seconds)}
        )
        path = collection_path(resource, namespace)
        headers = _METADATA if metadata else _JSON  # with the Accept header of a list, a watch ends at once
        started = self._clock()
        stream = self.client.stream(
            path, query=query, headers=headers, timeout=self._timeout, read_timeout=self._silence, header_timeout=header_timeout
        )
        async with stream:
            self._observe("WATCH", path, stream.status, started)
            if stream.status != 200:
                found = problem(request, stream.status, await stream.read(), retry_after=stream.header("Retry-After"))
                raise await self._confirm_missing_kind(found, request, path)
            empty_page = stream.header("Content-Length") == "0" and self._clock() - started < seconds / 2
            if "json" not in (stream.header("Content-Type") or "json") or empty_page:
                raise unexpected(request, stream.status, b"")
            accepted()
            async for line in stream:
                if line:
                    yield parse_event(request, resource, line)

    async def get_raw(self, path: str, *, accept: str = "application/json", headers: str = "") -> bytes:
        """The body of a GET on any path and query, such as discovery, OpenAPI or health. `headers` are complete lines."""
        return await self._fetch(path, accept, headers)

    async def version(self) -> tuple[int, int]:
        """The major and minor version of Kubernetes. Some providers write the minor version as `31+`."""
        found = orjson.loads(await self.get_raw("/version"))
        major, minor = (int(re.sub(r"\D", "", found.get(part) or "") or 0) for part in ("major", "minor"))
        return major, minor

    # Writing.

    async def apply(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        body: bytes,
        *,
        manager: str,
        force: bool = False,
        actor: Actor | None = None,
        proof: str = "",
        dry_run: bool = False,
        metadata: bool = True,
        sensitive: bool = False,
    ) -> Applied:
        """Server-side apply. Raises Conflict, Stale (uid, resourceVersion), Invalid, Forbidden, Gone, Unavailable.

        Server-side apply refuses unknown fields by itself. `fieldValidation` would only make the server parse the body again, to
        look for duplicate keys.
        """
        request = request_info("PATCH", resource, namespace, name, apply=True, sensitive=sensitive)
        response = await self._send(
            request,
            object_path(resource, namespace, name),
            query=_patch_query(manager, "true" if force else "false", dry_run=dry_run),
            headers=_APPLY + (_METADATA if metadata else _JSON) + self.acting(actor) + (proof and await self.proving(proof)),
            body=body,
        )
        return Applied(response.status == 201, with_kind(resource, parse_object(request, response)))

    async def json_patch(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        operations: Operations,
        *,
        manager: str = "",
        actor: Actor | None = None,
        subresource: str = "",
        proof: str = "",
    ) -> Manifest:
        """Send a JSON patch. Returns only metadata, except for a subresource. Raises Stale if a `test` operation fails."""
        headers = _JSON_PATCH + (_JSON if subresource else _METADATA) + self.acting(actor) + await self.proving(proof)
        return await self._patch(resource, namespace, name, operations, manager, subresource, headers)

    async def merge_patch(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        patch: Manifest,
        *,
        manager: str = "",
        subresource: str = "",
        proof: str = "",
        dry_run: bool = False,
        actor: Actor | None = None,
    ) -> Manifest:
        """Send a JSON merge patch, by default as the controller, and return the full object.

        Raises Stale if the patch contains an outdated resourceVersion.
        """
        headers = _MERGE_PATCH + _JSON + self.acting(actor) + await self.proving(proof)
        return await self._patch(resource, namespace, name, patch, manager, subresource, headers, dry_run=dry_run)

    async def _patch(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        patch: Any,
        manager: str,
        subresource: str,
        headers: str,
        *,
        dry_run: bool = False,
    ) -> Manifest:
        request = request_info("PATCH", resource, namespace, name)
        path = object_path(resource, namespace, name, subresource)
        query = _patch_query(manager, "", dry_run=dry_run)
        response = await self._send(request, path, query=query, headers=headers, body=encode_json(patch))
        return with_kind(resource, parse_object(request, response))

    async def create(self, resource: Resource, namespace: str, manifest: Manifest, *, dry_run: bool = False) -> Manifest:
        """Create an object as the controller. Raises Stale if it exists."""
        metadata = manifest.get("metadata") or {}
        generated = f"{metadata['generateName']}*" if metadata.get("generateName") else ""
        request = request_info("POST", resource, namespace, metadata.get("name") or generated)
        path, query = collection_path(resource, namespace), "dryRun=All" if dry_run else ""
        response = await self._send(request, path, query=query, headers=_BODY + _JSON, body=encode_json(manifest))
        return with_kind(resource, parse_object(request, response))

    async def check_patch(
        self, resource: Resource, namespace: str, name: str, operations: Operations, *, actor: Actor | None, sensitive: bool
    ) -> Manifest:
        """A server-side dry run of a JSON patch that stands for an apply. Returns the whole object."""
        request = request_info("PATCH", resource, namespace, name, apply=True, sensitive=sensitive)
        headers = _JSON_PATCH + _JSON + self.acting(actor)
        path = object_path(resource, namespace, name)
        response = await self._send(request, path, query="dryRun=All", headers=headers, body=encode_json(operations))
        return with_kind(resource, parse_object(request, response))

    async def check_create(self, resource: Resource, manifest: Manifest, *, actor: Actor | None, sensitive: bool = False) -> None:
        """A server-side dry run of a create. Raises its errors except AlreadyExists, which the server checks last."""
        namespace, name = manifest["metadata"].get("namespace") or "", manifest["metadata"]["name"]
        request = request_info("POST", resource, namespace, name, sensitive=sensitive)
        headers = _BODY + _METADATA + self.acting(actor)
        path = collection_path(resource, namespace)
        with suppress(AlreadyExists):
            await self.send(request, path, query="dryRun=All", headers=headers, body=encode_json(manifest))

    async def replace(self, resource: Resource, manifest: Manifest) -> Manifest:
        """Replace an object as the controller. Raises Stale if the resourceVersion is outdated."""
        metadata = manifest.get("metadata") or {}
        namespace, name = metadata.get("namespace") or "", metadata.get("name") or ""
        request = request_info("PUT", resource, namespace, name)
        path = object_path(resource, namespace, name)
        response = await self._send(request, path, headers=_BODY + _JSON, body=encode_json(manifest))
        return with_kind(resource, parse_object(request, response))

    async def delete(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        *,
        uid: str,
        resource_version: str,
        actor: Actor | None = None,
        proof: str = "",
        late: bool = False,
        orphan: bool = False,
    ) -> bool:
        """Delete an object with background propagation. Returns True if it is deleted at once, and False if it is terminating.

        `uid` and `resource_version` are preconditions, unless they are empty. `late` bypasses the client's gate. With `orphan`,
        the garbage collector first removes the object's owner references from its dependents. Raises Stale if a precondition
        fails, Gone.
        """
        request = request_info("DELETE", resource, namespace, name)
        wanted = {"uid": uid, "resourceVersion": resource_version}
        options = {
            "apiVersion": "v1",
            "kind": "DeleteOptions",
            "preconditions": {key: value for key, value in wanted.items() if value},
            "propagationPolicy": "Orphan" if orphan else "Background",
        }
        headers = _BODY + _METADATA + self.acting(actor) + await self.proving(proof)
        body = orjson.dumps(options)
        response = await self._send(request, object_path(resource, namespace, name), headers=headers, body=body, late=late)
        left = parse_object(request, response)
        return left.get("kind") == "Status" or not (left.get("metadata") or {}).get("deletionTimestamp")

    # One request.

    async def send(
        self, request: RequestInfo, path: str, *, query: str = "", headers: str, body: bytes | None = None
    ) -> Manifest:
        """Send any request whose response is an object, with the same retries and checks as the other methods."""
        return limit_depth(parse_object(request, await self._send(request, path, query=query, headers=headers, body=body)))

    def acting(self, actor: Actor | None) -> str:
        """The headers that impersonate a parent's ServiceAccount, with the parent's UID as the extra."""
        return _impersonation_headers(actor.identity.user, actor.parent, restricted=actor.restricted) if actor is not None else ""

    async def proving(self, proof: str) -> str:
        """The headers with which the controller impersonates itself and adds a parent's UID as the extra.

        Only a user with the permission to `impersonate` that extra can send them.
        """
        if not proof:
            return ""
        me = await self.user_info()
        user = me.get("username") or ""
        # The server adds the groups of a ServiceAccount itself. Naming them would require more permissions.
        named = [] if user.startswith("system:serviceaccount:") else me.get("groups") or []
        groups = "".join(f"Impersonate-Group: {group}\r\n" for group in named if group != "system:authenticated")
        return _impersonation_headers(user, proof) + groups

    async def user_info(self) -> Manifest:
        """The authenticated user, from a SelfSubjectReview that is sent once."""
        if self._user_info is None:
            request, path = RequestInfo("POST", "SelfSubjectReview"), "/apis/authentication.k8s.io/v1/selfsubjectreviews"
            body = orjson.dumps({"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"})
            answer = await self._send(request, path, headers=_BODY + _JSON, body=body)
            self._user_info = (parse_object(request, answer).get("status") or {}).get("userInfo") or {}
        return self._user_info

    async def _send(
        self,
        request: RequestInfo,
        path: str,
        *,
        query: str = "",
        headers: str = _JSON,
        body: bytes | None = None,
        late: bool = False,
    ) -> Response:
        """Send a request with retries, and return the successful response. The client's gate is checked for each attempt."""
        began, maybe_done = self._clock(), False
        for retried in count():
            started = self._clock() if retried else began
            try:
                response = await self.client.request(
                    request.method, path, query=query, headers=headers, body=body, timeout=self._timeout, late=late
                )
            except Problem as failure:
                self._observe(request.method, path, 0, started)
                found, wait = failure, retries.after_failure(request.method, failure, retried)
            else:
                self._note(request, path, response, started)
                if response.status < 300:
                    return response
                found = problem(request, response.status, response.body, retry_after=response.header("Retry-After"))
                wait = retries.after_response(request.method, response, retried) if isinstance(found, Unavailable) else None
            maybe_done = maybe_done or found.maybe_done
            if wait is None or retried == retries.RETRIES or self._clock() + wait - began >= self._patience:
                break
            await self._sleep(wait)
        found = await self._confirm_missing_kind(found, request, path)
        found.maybe_done = found.maybe_done or maybe_done
        raise found

    def _note(self, request: RequestInfo, path: str, response: Response, started: float) -> None:
        self._observe(request.method, path, response.status, started)
        # The HTML or text page of a proxy has the date of the proxy's clock.
        if self._heard is not None and (date := response.header("Date")) and response.body.startswith(b"{"):
            self._heard(date, started, self._clock())
        if self._warnings is not None and not request.quiet:
            self._warnings.read(request, response.headers)

    async def _fetch(self, path: str, accept: str, headers: str = "") -> bytes:
        path, _, query = path.partition("?")
        request = RequestInfo("GET", path)
        response = await self._send(request, path, query=query, headers=f"Accept: {accept}\r\n{headers}")
        key = next((key for prefix, key in _DOCUMENTS.items() if path.startswith(prefix)), None)
        if key is not None and not (response.body.startswith(b"{") and key in response.body):
            raise unexpected(request, response.status, response.body)
        return response.body

    async def _confirm_missing_kind(self, found: Problem, request: RequestInfo, path: str) -> Problem:
        """A 404 for a kind counts only if discovery confirms it, because a proxy may send the same 404 for every path."""
        if not isinstance(found, Gone) or found.what != "kind":
            return found
        self.discovery.doubt()
        place = _API_PATH.match(path)
        with suppress(Unavailable, Blocked):  # without discovery, nothing is confirmed
            if place and await self.discovery.lacks(place["group"] or "", place["version"], request.plural or place["plural"]):
                return found
        why = "discovery does not confirm that the resource is missing: check any proxy in front of the API server"
        return Unavailable(f"{found}; {why}", maybe_done=request.write)

    def _observe(self, method: str, path: str, status: int, started: float) -> None:
        if self._observer is not None:
            self._observer(method, path, status, self._clock() - started)


# Queries and headers.


def _selectors(labels: str, fields: str) -> dict[str, str]:
    return {key: value for key, value in (("labelSelector", labels), ("fieldSelector", fields)) if value}


@lru_cache(maxsize=128)
def _patch_query(manager: str, force: str, *, dry_run: bool) -> str:
    wanted = {"fieldManager": manager, "force": force, "dryRun": "All" if dry_run else ""}
    wanted["fieldValidation"] = "Ignore" if force else ""  # only an apply has `force`
    return urlencode({key: value for key, value in wanted.items() if value}, safe="/")


@lru_cache(maxsize=128)
def _impersonation_headers(user: str, parent: str, *, restricted: bool = False) -> str:
    if not (user + parent).isascii() or not (user + parent).isprintable():
        raise Invalid(Reason.INVALID, f"{user[:80]!r} cannot be the name of a ServiceAccount")
    values = (parent, RESTRICTED) if restricted else (parent,)
    extra = "".join(f"Impersonate-Extra-{quote(PARENT_EXTRA, safe='')}: {value}\r\n" for value in values)
    return f"Impersonate-User: {user}\r\n{extra}"
