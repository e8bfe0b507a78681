"""Caches the kinds that a server serves. It requires aggregated discovery.

A cache miss reloads discovery at most every `REFRESH_INTERVAL` seconds, so new kinds are found without a restart. If the server
of an API group is down, its kinds are reported as Unavailable, never as unknown or deleted.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import field
from sys import intern
from typing import Any

import orjson

from copyhold.apis.advice import advised
from copyhold.apis.meta import split_api_version
from copyhold.apis.problems import Blocked, Forbidden, Gone, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.suggest import did_you_mean_kind
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Resource

REFRESH_INTERVAL = 3.0
"""The minimum number of seconds between two reloads that cache misses cause."""

ACCEPT = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_APISERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
_CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_METADATA_LIST = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"

Fetch = Callable[[str, str], Awaitable[bytes]]
"""`await fetch(path, accept)` returns the body of a GET, or raises a Problem."""


@value_class
class Catalogue:
    """The result of discovery: the kinds in the server's order of preference, and the API groups that do not respond."""

    kinds: dict[tuple[str, str], tuple[Resource, ...]] = field(default_factory=dict)
    stale: frozenset[str] = frozenset()
    listed: frozenset[tuple[str, str]] = frozenset()  # each API group and version, even one without kinds

    def versions(self, group: str, kind: str) -> tuple[Resource, ...]:
        """All served versions of a kind, the preferred one first."""
        return self.kinds.get((group, kind), ())

    def plural(self, group: str, plural: str) -> tuple[Resource, ...]:
        """All served versions of a resource, the preferred one first."""
        return next((found for (of, _), found in self.kinds.items() if of == group and found[0].plural == plural), ())


def catalogue(documents: Iterable[bytes]) -> Catalogue:
    """Parse the APIGroupDiscoveryLists of `/api` and `/apis`. Raises Unavailable for any other document."""
    kinds: dict[tuple[str, str], tuple[Resource, ...]] = {}
    stale: set[str] = set()
    listed: set[tuple[str, str]] = set()
    verbs: dict[tuple[str, ...], frozenset[str]] = {}
    for document in documents:
        for group in _groups(document):
            name = intern((group.get("metadata") or {}).get("name") or "")
            for version in group.get("versions") or ():
                listed.add((name, version["version"]))
                if version.get("freshness") == "Stale":
                    stale.add(name)
                for entry in version.get("resources") or ():
                    resource = _resource(name, version["version"], entry, verbs)
                    if resource is not None:
                        key = name, resource.kind
                        kinds[key] = (*kinds.get(key, ()), resource)
    return Catalogue(kinds, frozenset(stale), frozenset(listed))


def _groups(document: bytes) -> list[dict[str, Any]]:
    try:
        found = orjson.loads(document)
    except orjson.JSONDecodeError as error:
        raise Unavailable("discovery: the response is not JSON") from error
    if not isinstance(found, dict) or found.get("kind") != "APIGroupDiscoveryList":
        raise Unavailable("discovery: the server does not support aggregated discovery (Copyhold needs Kubernetes 1.31 or newer)")
    groups: list[dict[str, Any]] = found.get("items") or []
    return groups


def _resource(group: str, version: str, entry: dict[str, Any], verbs: dict[tuple[str, ...], frozenset[str]]) -> Resource | None:
    kind = (entry.get("responseKind") or {}).get("kind")
    if not kind:
        return None
    names = tuple(entry.get("verbs") or ())
    return Resource(
        group=group,
        version=intern(version),
        kind=intern(kind),
        plural=intern(entry["resource"]),
        namespaced=entry.get("scope") == "Namespaced",
        verbs=verbs.setdefault(names, frozenset(intern(name) for name in names)),
        short_names=(*(entry.get("shortNames") or ()), *_singular(entry, kind)),
        has_status=any(each.get("subresource") == "status" for each in entry.get("subresources") or ()),
    )


def _singular(entry: dict[str, Any], kind: str) -> tuple[str, ...]:
    """The singular name, if it differs from the kind."""
    singular = entry.get("singularResource") or ""
    return () if singular in ("", kind.lower()) else (singular,)


class Discovery:
    """The discovery cache of one server. `clock` returns monotonic seconds."""

    def __init__(self, fetch: Fetch, clock: Callable[[], float]) -> None:
        self._fetch = fetch
        self._clock = clock
        self._known: Catalogue | None = None
        self._read_at = float("-inf")
        self._outdated = False
        self._reading: asyncio.Task[Catalogue] | None = None
        self._confirming = asyncio.Lock()
        self._gone: dict[tuple[str, str], bool] = {}  # the answers of `gone` since the last reload

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Look up a kind in this version. Raises Blocked(KindUnknown), or Unavailable if its API group does not respond."""
        group, version = split_api_version(api_version)

        def find(known: Catalogue) -> Resource | None:
            return next((found for found in known.versions(group, kind) if found.version == version), None)

        return await self._find(find, group, f"{api_version} {kind}", (api_version, kind))

    async def any_version(self, group: str, kind: str) -> Resource:
        """Look up a kind in its preferred version. Raises the same errors as `resource`."""
        return await self._find(lambda known: next(iter(known.versions(group, kind)), None), group, f"{kind}.{group}".rstrip("."))

    async def by_plural(self, group: str, plural: str, version: str = "") -> Resource:
        """Look up a resource in `version` if that is served, or else in its preferred version. Raises like `resource`."""

        def find(known: Catalogue) -> Resource | None:
            versions = known.plural(group, plural)
            return next((found for found in versions if found.version == version), versions[0] if versions else None)

        return await self._find(find, group, f"{plural}.{group}".rstrip("."))

    async def served(self) -> tuple[Resource, ...]:
        """Every kind, each in its preferred version."""
        known = await self._recent() if self._outdated or self._known is None else self._known
        return tuple(versions[0] for versions in known.kinds.values())

    async def gone(self, group: str, kind: str) -> bool:
        """Whether the kind certainly does not exist. Raises Unavailable if discovery fails.

        That requires a recent discovery result without the kind. Discovery may lag on one of several API servers, so consistent
        reads of the APIServices and the CRDs must confirm it. All callers share these reads until the next reload.
        """
        known = await self._recent()
        if known.versions(group, kind) or group in known.stale:
            return False

        answers = self._gone
        async with self._confirming:
            if (group, kind) not in answers:
                answers[group, kind] = not (await self._lacks_service(known, group) or await self._has_crd(known, group, kind))
        return answers[group, kind]

    async def lacks(self, group: str, version: str, plural: str) -> bool:
        """Whether discovery confirms that the resource is not served in this version. Raises Unavailable."""

        def lacking(known: Catalogue) -> bool:
            return group not in known.stale and all(found.version != version for found in known.plural(group, plural))

        before = self._known
        known = await self._recent()
        return lacking(known) or (known is before and lacking(await self.refresh()))

    async def refresh(self) -> Catalogue:
        """Reload discovery now. Concurrent callers share one reload. Raises Unavailable."""
        if self._reading is None:
            self._reading = asyncio.create_task(self._read(), name="discovery")
            self._reading.add_done_callback(self._done)
        # A caller that is cancelled must not cancel the reload for the others.
        return await asyncio.shield(self._reading)

    def doubt(self) -> None:
        """Mark the cache as outdated. The next lookup reloads it, but at most every `REFRESH_INTERVAL` seconds."""
        self._outdated = True

    async def _find(
        self, find: Callable[[Catalogue], Resource | None], group: str, name: str, written: tuple[str, str] | None = None
    ) -> Resource:
        known = self._known
        if known is None or self._outdated:
            known = await self._recent()
        found = find(known)
        if found is None:
            known = await self._recent()
            found = find(known)
        if found is not None:
            return found
        if group in known.stale:
            raise Unavailable(f"{name}: the server of API group {group!r} does not answer")
        if written and (versions := known.versions(group, written[1])):
            others = " or ".join(f"`apiVersion: {each.api_version}`" for each in versions)
            raise Blocked(Reason.KIND_UNKNOWN, f"{name}: the server does not serve this version of the kind; use {others}")
        served = [(each.api_version, each.kind) for versions in known.kinds.values() for each in versions]
        remedy = (written and did_you_mean_kind(*written, served)) or "install its CustomResourceDefinition or correct the name"
        raise Blocked(Reason.KIND_UNKNOWN, advised(f"{name}: the server has no such kind", remedy, "; "))

    async def _recent(self) -> Catalogue:
        """The cached catalogue, reloaded if it is older than `REFRESH_INTERVAL` seconds."""
        if self._known is not None and self._clock() - self._read_at < REFRESH_INTERVAL:
            return self._known
        return await self.refresh()

    async def _read(self) -> Catalogue:
        at = self._clock()
        try:
            core, groups = await asyncio.gather(self._fetch("/api", ACCEPT), self._fetch("/apis", ACCEPT))
        except Gone as problem:  # every API server has these paths, and callers would conclude that their object is deleted
            raise Unavailable(f"discovery: {problem}") from problem
        self._known = catalogue((core, groups))
        self._read_at = at
        self._gone = {}
        self._outdated = False
        return self._known

    def _done(self, reading: asyncio.Task[Catalogue]) -> None:
        self._reading = None
        if not reading.cancelled():
            reading.exception()  # mark it as retrieved, because all callers may have been cancelled

    async def _lacks_service(self, known: Catalogue, group: str) -> bool:
        """Whether an APIService of the group is unavailable, or has a server that discovery does not list yet."""
        for service in (await self._document(_APISERVICES)).get("items") or ():
            spec = service.get("spec") or {}
            is_unlisted = bool(spec.get("service")) and (group, spec.get("version")) not in known.listed
            if spec.get("group", "") == group and (is_unlisted or not _is_true(service, "Available")):
                return True
        return False

    async def _has_crd(self, known: Catalogue, group: str, kind: str) -> bool:
        """Whether a CRD serves the kind. CRDs are large, so only those that discovery lacks are read in full."""
        for item in (await self._document(_CRDS, _METADATA_LIST)).get("items") or ():
            name = item["metadata"]["name"]
            plural, _, its_group = name.partition(".")
            is_unlisted = its_group == group and not known.plural(group, plural)
            if is_unlisted and _serves(await self._document(f"{_CRDS}/{name}"), kind):
                return True
        return False

    async def _document(self, path: str, accept: str = "application/json") -> dict[str, Any]:
        """It is empty if it is absent, or if a minimal role may not read it. Discovery alone decides then."""
        try:
            document: dict[str, Any] = orjson.loads(await self._fetch(path, accept))
        except Forbidden, Gone:
            return {}
        return document


def _serves(crd: dict[str, Any], kind: str) -> bool:
    if not _is_true(crd, "Established"):
        return False
    return crd["spec"]["names"]["kind"] == kind and any(version["served"] for version in crd["spec"]["versions"])


def _is_true(found: dict[str, Any], type_: str) -> bool:
    conditions = (found.get("status") or {}).get("conditions") or ()
    return any(condition.get("type") == type_ and condition.get("status") == "True" for condition in conditions)
