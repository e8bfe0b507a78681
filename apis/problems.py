"""Copyhold's exception hierarchy. The class determines who must act and how the operation is retried.

    Problem
    ├── Invalid      the parent's author must act: the parent is Stalled and is not retried until it or the target changes
    │   ├── TooLarge    the object exceeds a size limit of the API server
    │   └── Rejected    the API server's validation refused the values of some fields
    ├── Blocked      another user must act: a change to the blocking object triggers a reconcile
    │   └── Forbidden   RBAC changes produce no event: retried after 1, 2, 4 ... 30 s
    │       ├── ImpersonationDenied
    │       └── QuotaExceeded
    ├── Unavailable  transient: retried with backoff and jitter, or after the delay that the server requested
    └── Stale        transient: the object changed between the read and the write, so it is read and planned again
        ├── Conflict    another field manager owns fields with different values
        ├── AlreadyExists  another object has the name
        └── Gone        the object, namespace or kind does not exist

Messages name the object, the field and the fix. They never include the content of an object.
"""

from collections.abc import Mapping
from typing import NamedTuple, Self

from copyhold.apis.advice import plain_text, remedy_of, with_remedy
from copyhold.apis.reasons import Reason


class Problem(Exception):
    """An error that keeps a target or a parent from reaching its desired state."""

    maybe_done = False
    """Whether the failed write, or an earlier attempt to send it, may have been executed."""

    remedy = ""
    """The end of the message that says what to do, if `advised` has made the message."""

    def __init__(self, reason: Reason, message: str) -> None:
        self.reason = reason
        self.message = plain_text(message)
        self.remedy = remedy_of(message)
        super().__init__(self.message)

    def __str__(self) -> str:
        return self.message

    @property
    def advice(self) -> str:
        """The message with its remedy, for `prefixed` and `remedy_of`."""
        return with_remedy(self.message, self.remedy)

    def reworded(self, message: str) -> Self:
        """A copy with another message."""
        text = plain_text(message)
        copy = type(self).__new__(type(self), text)
        copy.__dict__.update(self.__dict__, message=text, remedy=remedy_of(message) or self.remedy)
        return copy


class Invalid(Problem):
    """The author must edit the parent: the same input always fails."""


class TooLarge(Invalid):
    """The request or the resulting object exceeds a size limit of the API server."""


REVERT = "revert the change"
"""The remedy for an immutable field, unless a better one is known for the target."""


class Rejected(Invalid):
    """422: the API server's validation refused these `fields`. `immutable`: at least one of them cannot be changed."""

    def __init__(self, message: str, fields: frozenset[str], *, immutable: bool = False) -> None:
        super().__init__(Reason.INVALID, message)
        self.fields = fields
        self.immutable = immutable


class Blocked(Problem):
    """A user other than the author must act. The message says who and how."""


class Forbidden(Blocked):
    """RBAC denied the request or the impersonation (403), or the credentials were refused (401, `unauthenticated`)."""

    def __init__(
        self,
        message: str,
        *,
        reason: Reason = Reason.FORBIDDEN,
        namespace_terminating: bool = False,
        unauthenticated: bool = False,
    ) -> None:
        super().__init__(reason, message)
        self.unauthenticated = unauthenticated
        self.namespace_terminating = namespace_terminating


class ImpersonationDenied(Forbidden):
    """The client may not impersonate the ServiceAccount. The permissions of that ServiceAccount were not checked."""


class QuotaExceeded(Forbidden):
    """A ResourceQuota refused the object. `amounts` has, for each exceeded resource: requested, used, and the limit."""

    def __init__(self, message: str, amounts: Mapping[str, tuple[str, str, str]]) -> None:
        super().__init__(message)
        self.amounts = amounts


class FailedCall(NamedTuple):
    """A webhook that the API server could not call. `text` is the first message, which a caller may have extended."""

    webhook: str
    text: str
    has_no_endpoints: bool


class Unavailable(Problem):
    """A transient failure: a timeout, a dropped connection, 429 or 5xx.

    `retry_after` is the delay in seconds that the server requested. `maybe_done`: the unanswered request may have succeeded.
    """

    failed_call: FailedCall | None = None

    def __init__(
        self,
        message: str,
        *,
        reason: Reason = Reason.UNAVAILABLE,
        retry_after: float | None = None,
        maybe_done: bool = False,
    ) -> None:
        super().__init__(reason, message)
        self.retry_after = retry_after
        self.maybe_done = maybe_done


class Stale(Problem):
    """The object changed after the decision was made (409, or a failed JSON patch test), so it must be planned again."""

    def __init__(self, message: str, *, reason: Reason = Reason.STALE) -> None:
        super().__init__(reason, message)


class Conflict(Stale):
    """A server-side apply conflict. `fields` maps each conflicting field path to its field managers, joined by commas."""

    def __init__(self, message: str, fields: Mapping[str, str]) -> None:
        super().__init__(message, reason=Reason.FIELD_TAKEN)
        self.fields = dict(fields)

    @property
    def managers(self) -> set[str]:
        """The field managers that own a conflicting field."""
        return {manager for joined in self.fields.values() for manager in joined.split(", ")}


class AlreadyExists(Stale):
    """409 for a create: another object has the name."""


class Gone(Stale):
    """404: something does not exist. `what` is "object", "namespace" or "kind"."""

    def __init__(self, message: str, *, what: str = "object") -> None:
        super().__init__(message, reason=Reason.ABSENT)
        self.what = what


class Expired(Problem):
    """410: a resourceVersion or a continue token is too old. The partial result is discarded and the list is restarted."""

    def __init__(self, message: str) -> None:
        super().__init__(Reason.UNAVAILABLE, message)
