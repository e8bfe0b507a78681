"""The request to reconcile: an annotation with a token, which the status repeats after a complete reconcile."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import REQUEST_RECONCILE
from copyhold.policy.ssa.payload import digest_of

HANDLED = "lastHandledReconcileAt"
"""The field of the status. It is empty before the first request, and an earlier release removes it."""

MAX_TOKEN = 128
"""The status has the digest of a longer token."""


def takes_requests(parent: Parent) -> bool:
    """Whether the parent is a TenantResource or a GlobalTenantResource."""
    return parent.kind.is_parent and parent.traits.is_resource


def requested_token(parent: Parent) -> str:
    """The token of the annotation, as the status repeats it. Empty without a request."""
    token = parent.annotations.get(REQUEST_RECONCILE, "") if takes_requests(parent) else ""
    return token if len(token) <= MAX_TOKEN else digest_of(token)


def handled_token(parent: Parent) -> str:
    """The token in the status."""
    return str(parent.status.get(HANDLED, ""))


def gets_answers(parent: Parent) -> bool:
    """Whether the status was written by a controller that answers requests. `takes_requests` only looks at the kind."""
    return HANDLED in parent.status
