"""API requests and responses as plain data, independent of the HTTP server."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from urllib.parse import parse_qs

from copyhold.apis.values import value_class

Headers = Sequence[tuple[str, str]]
"""The header names and values, as they were received."""

JSON = "application/json"


@dataclass(frozen=True)
class Request:
    """An HTTP request. `path` is decoded, and `query` is the text after the question mark."""

    method: str
    path: str
    query: str = ""
    headers: Headers = ()
    body: bytes = b""

    @cached_property
    def parameters(self) -> dict[str, list[str]]:
        """The decoded query parameters."""
        return parse_qs(self.query, keep_blank_values=True) if self.query else {}

    def parameter(self, name: str) -> str:
        """Return the first value of a query parameter, or ""."""
        return self.parameters[name][0] if name in self.parameters else ""

    def flag(self, name: str) -> bool:
        """Parse a boolean parameter like the real server: any value except false and 0 is true, including an empty one."""
        return name in self.parameters and self.parameter(name).lower() not in ("false", "0")

    def header(self, name: str) -> str:
        """Return the first value of a header, or "". `name` must be in lower case."""
        return self._headers_by_name.get(name, "")

    @cached_property
    def _headers_by_name(self) -> dict[str, str]:
        return {name.lower(): value for name, value in reversed(self.headers)}


@value_class
class Reply:
    """An HTTP response. `warnings` are sent as Warning headers with the code 299."""

    status: int
    body: bytes
    content_type: str = JSON
    warnings: tuple[str, ...] = ()
    headers: Mapping[str, str] = field(default_factory=dict)


# Request paths: https://kubernetes.io/docs/reference/using-api/api-concepts/#resource-uris

_VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch"}


@value_class
class Route:
    """The resource that a request path addresses, and the verb for authorization."""

    verb: str
    group: str
    version: str
    resource: str
    namespace: str = ""
    name: str = ""
    subresource: str = ""
    rest: str = ""  # the path after the subresource, for a proxy


def place(request: Request) -> Route | None:
    """Return the route of a request, or None for a non-resource path such as `/healthz` or `/apis/apps`."""
    parts = request.path.strip("/").split("/")
    if parts[0] == "api" and len(parts) >= 3:
        group, version, parts = "", parts[1], parts[2:]
    elif parts[0] == "apis" and len(parts) >= 4:
        group, version, parts = parts[1], parts[2], parts[3:]
    else:
        return None
    if "" in parts:
        return None
    verb = ""
    if parts[0] == "watch" and request.method == "GET" and len(parts) > 1:  # the deprecated watch path
        verb, parts = "watch", parts[1:]
    namespace = ""
    if parts[0] == "namespaces" and len(parts) > 1:
        namespace = parts[1]
        # For a Namespace and its subresources, the namespace of the request is the Namespace's own name.
        if len(parts) > 2 and not (len(parts) == 3 and parts[2] in ("status", "finalize")):
            parts = parts[2:]
    resource, name, subresource = (*parts[:3], "", "")[:3] if len(parts) > 1 else (parts[0], "", "")
    rest = "/".join(parts[3:])
    return Route(verb or _verb(request, name), group, version, resource, namespace, name, subresource, rest)


def _verb(request: Request, name: str) -> str:
    if request.method in ("GET", "HEAD"):
        if name:
            return "get"
        return "watch" if request.flag("watch") else "list"
    if request.method == "DELETE":
        return "delete" if name else "deletecollection"
    return _VERBS.get(request.method, "")
