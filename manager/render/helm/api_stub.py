"""A read-only API server on loopback for one run of helm. It serves `.Capabilities` and `lookup`, and forwards no request."""

import secrets
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from http import HTTPStatus
from typing import Final
from urllib.parse import unquote

import orjson

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.render.helm.lookup import Lookup
from copyhold.manager.transport.listener import Connection, Listener
from copyhold.manager.transport.server import Answer, Received
from copyhold.policy.kube.capabilities import Capabilities, ServedKind
from copyhold.policy.withheld import secret_values

_JSON: Final = "application/json"
_AGGREGATED: Final = f"{_JSON};g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_NOT_FOUND: Final = Answer(HTTPStatus.NOT_FOUND, b"")
_FAILED: Final = Answer(HTTPStatus.INTERNAL_SERVER_ERROR, b"")


class ApiStub(Listener):
    """`problem` is the failure of a lookup, if any. `withheld` has the values of the Secrets that helm has received."""

    def __init__(self, capabilities: Capabilities, lookup: Lookup | None) -> None:
        super().__init__(connections=64, read=30.0, idle=30.0)
        self.problem: Problem | None = None
        self.withheld: set[str] = set()
        self._version = capabilities.version
        self._lookup = lookup
        # Helm sends no token without TLS, so a secret path keeps other local processes out.
        self._prefix = f"/{secrets.token_hex(16)}/".encode()
        self._groups: dict[str, dict[str, list[ServedKind]]] = {}
        for kind in sorted(capabilities.kinds):
            self._groups.setdefault(kind.group, {}).setdefault(kind.version, []).append(kind)

    @asynccontextmanager
    async def serving(self) -> AsyncIterator[str]:
        """Listen, and yield the text of a kubeconfig for this server. Raises OSError."""
        port = await self._listen(Connection, "127.0.0.1", 0)
        cluster = {"name": "stub", "cluster": {"server": f"http://127.0.0.1:{port}{self._prefix.decode()}"}}
        context = {"name": "stub", "context": {"cluster": "stub"}}
        try:
            yield orjson.dumps({"clusters": [cluster], "contexts": [context], "current-context": "stub"}).decode()
        finally:
            await self.stop(grace=0.0)

    async def answer(self, received: Received) -> Answer:
        """Answer a GET below the secret path."""
        if received.method != "GET" or not secrets.compare_digest(received.target[: len(self._prefix)], self._prefix):
            return _NOT_FOUND
        path, _, query = received.target.removeprefix(self._prefix).decode("latin-1").partition("?")
        steps = [unquote(step) for step in path.split("/")]
        # For a kind that is not served, `lookup` requests a path of discovery. Only the discovery client sets a timeout.
        if query.startswith("timeout=") or steps == ["version"]:
            return self._discover(steps)
        try:
            return await self._find(steps)
        except Problem as problem:
            self.problem = problem
            return _FAILED

    def _discover(self, steps: list[str]) -> Answer:
        match steps:
            case ["version"]:
                major, minor, *_ = self._version.removeprefix("v").split(".")
                return _found({"major": major, "minor": minor, "gitVersion": self._version})
            case ["api"]:
                return self._group_list([""])
            case ["apis"]:
                return self._group_list([group for group in self._groups if group])
            case ["api", version]:
                return self._resource_list("", version)
            case ["apis", group, version]:
                return self._resource_list(group, version)
        return _NOT_FOUND

    def _group_list(self, groups: list[str]) -> Answer:
        items = []
        for group in groups:
            served = self._groups.get(group, {})
            versions = [{"version": version, "resources": list(map(_discovered, kinds))} for version, kinds in served.items()]
            items.append({"metadata": {"name": group}, "versions": versions})
        return _found({"apiVersion": "apidiscovery.k8s.io/v2", "kind": "APIGroupDiscoveryList", "items": items}, _AGGREGATED)

    def _resource_list(self, group: str, version: str) -> Answer:
        """An unknown API has an empty list. `lookup` then finds nothing, where a 404 would fail the chart."""
        resources = [
            {"name": kind.plural, "kind": kind.kind, "namespaced": kind.namespaced} for kind in self._kinds(group, version)
        ]
        return _found({"apiVersion": "v1", "kind": "APIResourceList", "resources": resources})

    def _kinds(self, group: str, version: str) -> list[ServedKind]:
        return self._groups.get(group, {}).get(version, [])

    async def _find(self, steps: list[str]) -> Answer:
        match ["apis", "", *steps[1:]] if steps[0] == "api" else steps:
            case ["apis", group, version, "namespaces", namespace, plural, *name]:
                pass
            case ["apis", group, version, plural, *name]:
                namespace = ""
            case _:
                return _NOT_FOUND
        kind = next((kind for kind in self._kinds(group, version) if kind.plural == plural), None)
        if kind is None or self._lookup is None:
            return _NOT_FOUND

        objects = await self._lookup(kind, namespace, "/".join(name))
        if not objects:
            return _NOT_FOUND  # also for a list, because charts take any list as proof that they can read the cluster
        self.withheld.update(*map(secret_values, objects))
        if name:
            return _found(objects[0])
        return _found({"apiVersion": objects[0]["apiVersion"], "kind": f"{kind.kind}List", "items": objects})


def _discovered(kind: ServedKind) -> Manifest:
    return {
        "resource": kind.plural,
        "responseKind": {"group": kind.group, "version": kind.version, "kind": kind.kind},
        "scope": "Namespaced" if kind.namespaced else "Cluster",
        "verbs": ["get", "list"],
    }


def _found(document: Manifest, content_type: str = _JSON) -> Answer:
    return Answer(HTTPStatus.OK, orjson.dumps(document), content_type)
