"""Builds the URL path of a request, and the description of its object for error messages."""

import re
from urllib.parse import quote

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.errors import RequestInfo
from copyhold.manager.kube.interfaces import Resource


def request_info(
    method: str, resource: Resource, namespace: str, name: str = "", *, apply: bool = False, sensitive: bool = False
) -> RequestInfo:
    """Describe a request for its errors. A request for a Secret is always sensitive."""
    place = f"{namespace}/{name}" if namespace else name
    secret = sensitive or (resource.plural == "secrets" and not resource.group)
    return RequestInfo(
        method, f"{resource.kind} {place}" if place else resource.kind, resource.plural, sensitive=secret, apply=apply
    )


# Names come from templates, so a name must not be able to change other segments of the path.

_PLAIN = re.compile(r"[A-Za-z0-9_:.-]+")


def _segment(text: str, what: str) -> str:
    if _PLAIN.fullmatch(text) and text not in (".", ".."):
        return text
    if not text or text in (".", "..") or "/" in text or "%" in text or not text.isprintable():
        raise Invalid(Reason.INVALID, f"{text[:80]!r} cannot be the {what} of an object")
    return quote(text, safe="")


def object_path(resource: Resource, namespace: str, name: str, subresource: str = "") -> str:
    """The path of one object. Raises Invalid."""
    # An empty part would address the collection instead, and DELETE on that deletes everything in it.
    place = _segment(namespace, "namespace") if resource.namespaced else ""
    return resource.path(place, _segment(name, "name"), subresource)


def collection_path(resource: Resource, namespace: str) -> str:
    """The path of the objects in one namespace, or of all objects. Raises Invalid."""
    return resource.path(_segment(namespace, "namespace") if namespace else "")
