"""Builds 403 Forbidden errors with the same messages as Kubernetes."""

from collections.abc import Iterable

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.attributes import RequestAttributes
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.status import ObjectName, StatusError

_MARKUP = str.maketrans({"&": "&amp;", "<": "&lt;", ">": "&gt;"})


def quoted_list(texts: Iterable[str]) -> str:
    """Format a list of strings like Go's `%q`: `["a" "b"]`."""
    return f"[{' '.join(map(quote, texts))}]"


def refusal(asked: RequestAttributes, reason: str = "") -> StatusError:
    """Build the 403 error for a request. `reason` comes from the authorizer, and may name a missing role."""
    # Like the real server, escape HTML, because a browser may show this message. The reason is not escaped.
    said = _message(asked).translate(_MARKUP) + (f": {reason}" if reason else "")
    if not asked.resource and not asked.group:
        return _NonResourceForbidden(403, "Forbidden", f"forbidden: {said}")
    about = ObjectName(asked.group, asked.resource, asked.name)
    subject = f"{about} {quote(asked.name)}" if asked.name else f"{about}"
    return StatusError(403, "Forbidden", f"{subject} is forbidden: {said}", about)


class _NonResourceForbidden(StatusError):
    """A 403 error for a non-resource request. Its Status has empty `details`."""

    def manifest(self) -> Manifest:
        status = super().manifest()
        return {key: value for key, value in status.items() if key != "code"} | {"details": {}, "code": self.code}


def _message(asked: RequestAttributes) -> str:
    who = f"User {quote(asked.user.name)} cannot {asked.verb}"
    if asked.path:
        return f"{who} path {quote(asked.path)}"
    resource = f"{asked.resource}/{asked.subresource}" if asked.subresource else asked.resource
    place = f"in the namespace {quote(asked.namespace)}" if asked.namespace else "at the cluster scope"
    return f"{who} resource {quote(resource)} in API group {quote(asked.group)} {place}"
