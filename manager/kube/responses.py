"""Reads the objects in the API server's successful responses. A body of another form is Unavailable."""

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Unavailable
from copyhold.manager.kube.errors import RequestInfo, event_problem, unexpected
from copyhold.manager.kube.interfaces import Event, Resource
from copyhold.manager.transport.endpoint import Response
from copyhold.policy.kube.deep_json import decode_json, limit_depth
from copyhold.policy.upgrade.migrate import migrate


def parse_object(request: RequestInfo, response: Response) -> Manifest:
    """The object or list in a successful response. Only a DELETE may be answered with a Status."""
    try:
        found = decode_json(response.body)
    except ValueError:
        found = None
    if isinstance(found, dict):
        if found.get("kind") == "Status":
            if request.method == "DELETE" and found.get("status") != "Failure":
                return found
        elif isinstance(found.get("metadata"), dict) or {"kind", "apiVersion"} <= found.keys():
            return found
    raise unexpected(request, response.status, response.body)


def with_kind(resource: Resource, manifest: Manifest) -> Manifest:
    """Set `apiVersion` and `kind`, which the server may omit, limit the depth, and convert an old status.

    This modifies `manifest`.
    """
    manifest["apiVersion"] = resource.api_version
    manifest["kind"] = resource.kind
    return migrate(resource.group, limit_depth(manifest))


def parse_event(request: RequestInfo, resource: Resource, line: bytes) -> Event:
    """The event in one line of a watch. Raises the problem of an ERROR event, or Unavailable."""
    try:
        found = decode_json(line)
        kind, item = found["type"], found["object"]
    except (ValueError, KeyError, TypeError) as error:
        raise Unavailable(f"watch {resource.plural}: a line is not an event") from error
    if kind == "ERROR":
        raise event_problem(request, item)
    if kind not in ("ADDED", "MODIFIED", "DELETED", "BOOKMARK") or not isinstance(item, dict) or "metadata" not in item:
        raise Unavailable(f"watch {resource.plural}: a line is not an event")
    return Event(kind, with_kind(resource, item))
