"""API errors: a `Status` with the code, reason, causes and message that Kubernetes clients expect."""

from collections.abc import Sequence
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class

UNPROCESSABLE = 422


@value_class
class Cause:
    """One of `details.causes`: `reason` is a word such as FieldValueInvalid, `field` a path such as `spec.replicas`."""

    reason: str
    message: str
    field: str = ""

    def manifest(self) -> Manifest:
        """Return the JSON form."""
        return {"reason": self.reason, "message": self.message} | ({"field": self.field} if self.field else {})


@value_class
class ObjectName:
    """The object that a Status refers to. `resource` is the plural, or the kind in validation errors."""

    group: str
    resource: str
    name: str = ""
    uid: str = ""

    def __str__(self) -> str:
        return f"{self.resource}.{self.group}" if self.group else self.resource


class StatusError(Exception):
    """A failed request, with the fields of a `Status`. `retry_after` is in seconds."""

    def __init__(
        self,
        code: int,
        reason: str,
        message: str,
        about: ObjectName | None = None,
        causes: Sequence[Cause] = (),
        retry_after: int = 0,
    ) -> None:
        super().__init__(message)
        self.code = code
        self.reason = reason
        self.message = message
        self.about = about
        self.causes = tuple(causes)
        self.retry_after = retry_after

    def manifest(self) -> Manifest:
        """The `Status` (meta/v1) that the client gets."""
        details: dict[str, Any] = {}
        if self.about is not None:
            named = {"name": self.about.name, "group": self.about.group, "kind": self.about.resource, "uid": self.about.uid}
            details |= {key: value for key, value in named.items() if value}
        if self.causes:
            details["causes"] = [cause.manifest() for cause in self.causes]
        if self.retry_after:
            details["retryAfterSeconds"] = self.retry_after
        status: Manifest = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "message": self.message}
        if self.reason:
            status["reason"] = self.reason
        return status | ({"details": details} if details else {}) | {"code": self.code}


def not_found(about: ObjectName) -> StatusError:
    """404: the object does not exist."""
    return StatusError(404, "NotFound", f'{about} "{about.name}" not found', about)


def no_such_path() -> StatusError:
    """404: nothing is served under this path."""
    return StatusError(404, "NotFound", "the server could not find the requested resource")


def already_exists(about: ObjectName) -> StatusError:
    """409: the object already exists."""
    return StatusError(409, "AlreadyExists", f'{about} "{about.name}" already exists', about)


MODIFIED = "the object has been modified; please apply your changes to the latest version and try again"


def conflict(about: ObjectName, why: str = MODIFIED) -> StatusError:
    """409: a precondition failed."""
    return StatusError(409, "Conflict", f'Operation cannot be fulfilled on {about} "{about.name}": {why}', about)


def forbidden(about: ObjectName, why: str, causes: Sequence[Cause] = ()) -> StatusError:
    """403: not allowed, by RBAC or by admission."""
    subject = f'{about} "{about.name}"' if about.name else f"{about}"
    return StatusError(403, "Forbidden", f"{subject} is forbidden: {why}", about, causes)


def unauthorized() -> StatusError:
    """401: the user is not authenticated."""
    return StatusError(401, "Unauthorized", "Unauthorized")


def invalid(about: ObjectName, causes: Sequence[Cause]) -> StatusError:
    """422: the object breaks rules; `about.resource` is its kind."""
    said = [f"{cause.field}: {cause.message}" if cause.field else cause.message for cause in causes]
    text = said[0] if len(said) == 1 else f"[{', '.join(said)}]"
    subject = f"{about.resource}.{about.group}" if about.group else about.resource
    return StatusError(UNPROCESSABLE, "Invalid", f'{subject} "{about.name}" is invalid: {text}', about, causes)


def bad_request(message: str) -> StatusError:
    """400: the request cannot be understood."""
    return StatusError(400, "BadRequest", message)


def not_allowed(method: str) -> StatusError:
    """405: this resource has no such verb."""
    return StatusError(405, "MethodNotAllowed", f"the server does not allow this method on the requested resource ({method})")


def not_acceptable(offered: Sequence[str]) -> StatusError:
    """406: none of the accepted media types is available."""
    listed = ", ".join(offered)
    return StatusError(406, "NotAcceptable", f"only the following media types are accepted: {listed}")


def unsupported(accepted: Sequence[str]) -> StatusError:
    """415: a body of a type that is not understood."""
    listed = ", ".join(accepted)
    return StatusError(
        415,
        "UnsupportedMediaType",
        f"the body of the request was in an unknown format - accepted media types include: {listed}",
    )


def expired(message: str) -> StatusError:
    """410: the revision or the continue token has expired."""
    return StatusError(410, "Expired", message)


def too_large(message: str) -> StatusError:
    """413: the request is too large."""
    return StatusError(413, "RequestEntityTooLarge", message)


def internal(message: str) -> StatusError:
    """500: an internal error. Server-side apply also returns it for a manifest that does not match its schema."""
    return StatusError(500, "InternalError", message)
