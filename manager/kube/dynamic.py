"""A client that reads, applies, edits and deletes single objects of any kind, optionally impersonating a user."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from time import monotonic
from urllib.parse import quote, urlencode

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Conflict, Gone, Invalid, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.errors import RequestInfo
from copyhold.manager.kube.interfaces import Resource
from copyhold.policy.kube.deep_json import encode_json

MANAGER = "copyhold-hands"
"""The default field manager for applies and edits."""

RETRY_TIMEOUT = 20.0
"""Seconds for which a request is retried after a temporary error."""

RETRY_INTERVAL = 0.1

_JSON = "Accept: application/json\r\nContent-Type: application/json\r\n"
_APPLY = "Accept: application/json\r\nContent-Type: application/apply-patch+yaml\r\n"
_MERGE = "Accept: application/json\r\nContent-Type: application/merge-patch+json\r\n"


@value_class
class DynamicClient:
    """A client for one user. `user` is impersonated. If it is empty, the connection's own credentials are used.

    Each method sends one request, plus discovery if the kind is not cached. It raises the errors of `apis.problems`.
    """

    cluster: ApiCluster
    user: str = ""
    groups: tuple[str, ...] = ()

    def of(self, user: str, groups: Iterable[str] = ()) -> DynamicClient:
        """A client for another user."""
        return replace(self, user=user, groups=tuple(groups))

    async def read(self, ref: Ref) -> Manifest | None:
        """The live object, or None. Raises Invalid if the kind is namespaced and `ref` has no namespace."""
        try:
            return await self._send("GET", ref, _JSON)
        except Gone as gone:
            if gone.what == "kind":
                raise
            return None

    async def apply(self, manifest: Manifest, *, manager: str = "", force: bool = False) -> Manifest:
        """Server-side apply. Returns the stored object."""
        query = {"fieldManager": manager or MANAGER, "force": "true" if force else "false"}
        return await self._send("PATCH", Ref.of(manifest), _APPLY, query, encode_json(manifest))

    async def edit(self, patch: Manifest, *, manager: str = "", subresource: str = "") -> Manifest:
        """Send a JSON merge patch to the object that its apiVersion, kind and metadata name. Returns the stored object."""
        query = {"fieldManager": manager or MANAGER}
        return await self._send("PATCH", Ref.of(patch), _MERGE, query, encode_json(patch), subresource)

    async def create(self, manifest: Manifest, *, dry_run: bool = False) -> Manifest:
        """Create an object. With `dry_run`, the server validates it but does not store it."""
        query = {"fieldManager": MANAGER} | ({"dryRun": "All"} if dry_run else {})
        return await self._send("POST", Ref.of(manifest), _JSON, query, encode_json(manifest))

    async def delete(self, ref: Ref) -> None:
        """Delete an object with background propagation. Raises Gone if it does not exist."""
        options = {"apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": "Background"}
        await self._send("DELETE", ref, _JSON, body=encode_json(options))

    async def _send(
        self,
        method: str,
        ref: Ref,
        headers: str,
        query: dict[str, str] | None = None,
        body: bytes | None = None,
        subresource: str = "",
    ) -> Manifest:
        resource = await self.cluster.resource(ref.api_version, ref.kind)
        path = _path(resource, ref, "" if method == "POST" else ref.name, subresource)
        sensitive = (resource.group, resource.plural) == ("", "secrets")
        request = RequestInfo(method, str(ref), resource.plural, sensitive=sensitive, apply=headers is _APPLY)
        return await self.cluster.send(
            request, path, query=urlencode(query or {}), headers=headers + self._impersonation_headers(), body=body
        )

    def _impersonation_headers(self) -> str:
        if not self.user:
            return ""
        lines = [("Impersonate-User", self.user), *(("Impersonate-Group", group) for group in self.groups)]
        return "".join(f"{name}: {value}\r\n" for name, value in lines)


async def with_retries(attempt: Callable[[], Awaitable[object]], patience: float = RETRY_TIMEOUT) -> None:
    """Retry for up to `patience` seconds, because new permissions and CRDs take effect with a delay.

    Raises Invalid and Conflict at once, because a retry cannot fix them. After the timeout, it raises the last error.
    """
    deadline = monotonic() + patience
    while True:
        try:
            await attempt()
            return
        except (Blocked, Gone, Stale, Unavailable) as problem:
            if isinstance(problem, Conflict) or monotonic() > deadline:
                raise
        await asyncio.sleep(RETRY_INTERVAL)


def _path(resource: Resource, ref: Ref, name: str, subresource: str) -> str:
    if resource.namespaced and not ref.namespace:
        raise Invalid(Reason.INVALID, f"{ref}: metadata.namespace is missing: add it, because there is no default namespace")
    namespace = quote(ref.namespace, safe="") if resource.namespaced else ""
    return resource.path(namespace, quote(name, safe=":"), subresource)
