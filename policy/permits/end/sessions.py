"""Decides whether connections can outlast a permit. The API server authorizes a connection only when it is opened."""

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.permissions.grants import amounts_to_all, overlaps
from copyhold.policy.permits.status.fields import active_of

OPEN_SESSIONS = (
    "Open sessions continue after the end of a permit, such as a shell, a port-forward or logs -f. "
    "To end them, delete the Pods that they are connected to."
)

_STREAMS = ("pods/exec", "pods/attach", "pods/portforward", "pods/log", "pods/proxy", "services/proxy", "nodes/proxy")


def session_warning(status: Manifest) -> str:
    """The warning for an ended permit that allowed such connections. Otherwise empty."""
    active = active_of(status)
    if status.get("phase") != Phase.EXPIRED or not active:
        return ""
    grants = (*(status.get("grants") or ()), *(active.get("addedGrants") or ()))
    return OPEN_SESSIONS if any(map(_allows_sessions, grants)) else ""


def _allows_sessions(grant: Manifest) -> bool:
    return amounts_to_all(grant) or overlaps(grant, ("get", "create"), ("",), _STREAMS)
