"""Maps the status code and the Status body of an API server response to a Problem.

| Response | Problem |
| --- | --- |
| a body that is not a Status, with any code | Unavailable: a proxy's error page has no information about the object |
| 409 with causes FieldManagerConflict | Conflict, naming the field and the field manager |
| other 409; 422 for a failed JSON patch test or another object's UID | Stale |
| any 4xx from an admission webhook or policy | Blocked(Refused); for 403, Forbidden(Refused) |
| `failed to create typed patch object`, with any code (500 in practice) | Invalid, naming the field |
| an apply with a value that cannot be decoded (500) | Invalid |
| other 422 | Rejected, with the fields |
| 400, 405 | Invalid |
| 413; `request is too large` | TooLarge |
| 415 for an apply | Invalid(ApplyUnsupported) |
| 403 because the kind's CRD is being deleted | Blocked(KindUnknown) |
| 401, other 403 | Forbidden; QuotaExceeded for a ResourceQuota; ImpersonationDenied |
| 404 | Gone: the object, its namespace or its kind. The client confirms a missing kind by discovery |
| 410; a resourceVersion that the server has not reached | Expired |
| 429, 5xx and everything else | Unavailable |

Messages are limited in length. For Secrets, the server's message is never passed on, because it may echo values in any form. A
new message is built from names, fields and reasons instead.
"""

import json
import re
from collections.abc import Callable
from typing import Any

import orjson

from copyhold.apis.advice import advised
from copyhold.apis.problems import (
    REVERT,
    AlreadyExists,
    Blocked,
    Conflict,
    Expired,
    FailedCall,
    Forbidden,
    Gone,
    ImpersonationDenied,
    Invalid,
    Problem,
    QuotaExceeded,
    Rejected,
    Stale,
    TooLarge,
    Unavailable,
)
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class

LIMIT = 600
"""The maximum length of a message, in characters."""

PAGE_DELAY = 60.0
"""The longest Retry-After of a proxy's page that is honoured. A maintenance page may ask for hours."""

NOT_SERVED = b"404 page not found"
"""The plain text with which the API server answers for a path that it does not serve. Many proxies use the same text."""

_THROTTLED = b"Too many requests, please try again later."
"""The plain text with which the API server rejects a request before it executes it."""

_SENTENCE = re.compile(rb"(?!.*(?:bearer|token|authoriz|secret))(?:[a-z]{1,15}[.,:]?(?: |$)|\d{3}:? ){1,20}", re.IGNORECASE)
"""A page that consists of a few ordinary words. Other pages are not quoted, because they may echo the request's headers."""


@value_class
class RequestInfo:
    """Describes a request for error messages. `subject` names the object. If `sensitive` is set, its content is secret."""

    method: str
    subject: str
    plural: str = ""
    sensitive: bool = False
    apply: bool = False
    quiet: bool = False  # the API server's warnings are not reported

    @property
    def write(self) -> bool:
        """True for everything but GET."""
        return self.method != "GET"


@value_class
class _Answer:
    request: RequestInfo
    code: int
    text: str
    details: dict[str, Any]
    causes: tuple[dict[str, Any], ...]
    retry_after: float | None

    def has_cause(self, reason: str) -> bool:
        return any(cause.get("reason") == reason for cause in self.causes)

    @property
    def message(self) -> str:
        """The message for users: the subject, and the part of the server's message that is safe to show."""
        words = _without_content(self) if self.request.sensitive else self.text
        return _truncate(f"{self.request.subject}: {words or f'the server answered {self.code}'}")


def problem(request: RequestInfo, code: int, body: bytes, *, retry_after: str | None = None) -> Problem:
    """The Problem for a response with a status code of 400 or more. `retry_after` is its Retry-After header."""
    status = _status(body)
    if status is None:
        if code == 404 and body.strip() == NOT_SERVED:
            return Gone(f"{request.subject}: {NOT_SERVED.decode()}", what="kind")
        return unexpected(request, code, body, retry_after=retry_after)
    answer = _parse_answer(request, code, status, retry_after)
    for recognised in (_refused, _typed_patch, _undecodable, _too_large, _version_gone, _version_ahead):
        found = recognised(answer)
        if found is not None:
            return found
    return _BY_CODE.get(code, _unavailable)(answer)


def event_problem(request: RequestInfo, status: Any) -> Problem:
    """The problem of an ERROR event in a watch, whose object is a Status."""
    code = status.get("code") if isinstance(status, dict) else None
    return problem(request, code if isinstance(code, int) else 500, orjson.dumps(status))


def unexpected(request: RequestInfo, code: int, body: bytes, *, retry_after: str | None = None) -> Unavailable:
    """The problem of a response that is not in the API server's format. A proxy may still have forwarded the request."""
    text, seconds = body.strip(), _seconds(retry_after)
    if code == 429 and text == _THROTTLED:
        return Unavailable(f"{request.subject}: the API server has too many requests: try again later", retry_after=seconds)
    quoted = f' ("{text.decode()}")' if not request.sensitive and _SENTENCE.fullmatch(text) else ""
    return Unavailable(
        f"{request.subject}: the response with HTTP status {code}{quoted} is not from the Kubernetes API: "
        "check the server address, and any proxy or load balancer in front of the API server",
        retry_after=seconds and min(seconds, PAGE_DELAY),
        maybe_done=request.write,
    )


def is_status(body: bytes) -> bool:
    """Whether the body is a Status, the form in which the API server reports errors."""
    return _status(body) is not None


def _status(body: bytes) -> dict[str, Any] | None:
    try:
        found = orjson.loads(body)
    except orjson.JSONDecodeError:
        return None
    return found if isinstance(found, dict) and found.get("kind") == "Status" else None


def _parse_answer(request: RequestInfo, code: int, status: dict[str, Any], retry_after: str | None) -> _Answer:
    details = _mapping(status.get("details"))
    causes = details.get("causes") or ()
    return _Answer(
        request=request,
        code=code,
        text=_text(status.get("message")),
        details=details,
        causes=tuple(_mapping(cause) for cause in causes) if isinstance(causes, list) else (),
        retry_after=_seconds(retry_after if retry_after is not None else details.get("retryAfterSeconds")),
    )


def _mapping(value: Any) -> dict[str, Any]:
    return value if isinstance(value, dict) else {}


def _text(value: Any) -> str:
    return value if isinstance(value, str) else ""


def _seconds(value: Any) -> float | None:
    """The seconds of a Retry-After header. The date form is ignored, because API servers do not send it."""
    try:
        seconds = float(value)
    except TypeError, ValueError:
        return None
    return seconds if 0 < seconds < 86400 else None


def _truncate(text: str) -> str:
    return text if len(text) <= LIMIT else text[: LIMIT - 1] + "…"


# Errors that are recognized by the server's message.

_POLICY = re.compile(r"ValidatingAdmissionPolicy '([^']*)' with binding '([^']*)' denied request")
_WEBHOOK = re.compile(r'admission webhook "([^"]*)" denied the request')
_TYPED = re.compile(r"failed to create typed patch object \([^)]*\): (?:errors:\s+)?")
_UNDECODABLE = re.compile(r"failed to convert new object .*? unable to convert unstructured object to \S+ Kind=\w+: ")
_FORMATS = {
    "quantit": "a quantity is malformed: write a number with an optional suffix, such as 500m or 2Gi",
    "base64": "a value is not base64: encode it, or use a field for text",
    "parsing time": "a time is malformed: write it as in 2030-01-31T12:00:00Z",
}
_FAULT = re.compile(r"(\..*?): (field not declared in schema|expected [a-z]+|[^\n]*)")
_CONVERSIONS = {
    "expected string": ": put quotes around a number or a boolean, or around the expression that renders it",
    "expected numeric": ": write a number without quotes; in Jinja2, convert a string with `value | int`",
    "expected boolean": ': write true or false without quotes; in Jinja2, convert a string with `value == "true"`',
}
_TOO_LARGE = re.compile(r"request is too large|request entity too large|message larger than max", re.IGNORECASE)


def _refused(answer: _Answer) -> Problem | None:
    if not 400 <= answer.code < 500 or answer.code in (401, 429):
        return None
    if not (_POLICY.search(answer.text) or _WEBHOOK.search(answer.text)):
        return None
    if answer.code == 403:
        return Forbidden(answer.message, reason=Reason.REFUSED)
    return Blocked(Reason.REFUSED, answer.message)


def _typed_patch(answer: _Answer) -> Problem | None:
    start = _TYPED.match(answer.text)
    if start is None:
        return None
    found = _FAULT.match(answer.text, start.end())
    words = _describe_fault(found[1], found[2], answer.request) if found else "the manifest does not fit the schema of its kind"
    return Invalid(Reason.INVALID, _truncate(f"{answer.request.subject}: {words}"))


def _describe_fault(path: str, fault: str, request: RequestInfo) -> str:
    """Describe a schema error in an apply. The text after `expected <type>` is dropped, because it quotes the manifest."""
    if request.sensitive and not _FIELD.fullmatch(path):
        return "a field does not fit the schema"
    if fault == "field not declared in schema":
        return f"{path}: {fault}: correct its spelling, or remove it"
    if fault.startswith("expected "):
        return f"{path}: {fault}{_CONVERSIONS.get(fault, '')}"
    return f"{path}: {'does not fit the schema' if request.sensitive else fault.partition(', got ')[0]}"


def _undecodable(answer: _Answer) -> Problem | None:
    """The server does not name the field."""
    start = _UNDECODABLE.match(answer.text)
    if start is None:
        return None
    fault = answer.text[start.end() :]
    other = "a value has the wrong format: correct the manifest" if answer.request.sensitive else fault
    words = next((words for known, words in _FORMATS.items() if known in fault), other)
    return Invalid(Reason.INVALID, _truncate(f"{answer.request.subject}: {words}"))


def _too_large(answer: _Answer) -> Problem | None:
    if answer.code == 413 or (answer.code >= 500 and _TOO_LARGE.search(answer.text)):
        return TooLarge(Reason.INVALID, f"{answer.request.subject}: the object is too large for the API server")
    return None


def _version_gone(answer: _Answer) -> Problem | None:
    """An apply to a custom resource whose managedFields name a version that is not served. It always fails with 500."""
    if answer.code == 500 and answer.request.apply and "request to convert CR to an invalid group/version" in answer.text:
        return Stale(answer.message, reason=Reason.VERSION_GONE)
    return None


def _version_ahead(answer: _Answer) -> Problem | None:
    """A watch from a resourceVersion that the server has not reached, as after a restore of etcd. It needs a new list."""
    return Expired(answer.message) if answer.has_cause("ResourceVersionTooLarge") else None


# By status code.


def _conflict(answer: _Answer) -> Problem:
    fields: dict[str, str] = {}
    for cause in answer.causes:
        if cause.get("reason") != "FieldManagerConflict":
            continue
        field, manager = _text(cause.get("field")), _manager(_text(cause.get("message")))
        fields[field] = f"{fields[field]}, {manager}" if field in fields else manager
    if not fields:
        return (AlreadyExists if answer.text.endswith("already exists") else Stale)(answer.message)
    listed = "; ".join(f"{field} is owned by {manager}" for field, manager in fields.items())
    return Conflict(_truncate(f"{answer.request.subject}: {listed}"), fields)


_MANAGER = re.compile(r'conflict with ("(?:[^"\\]|\\.)*")')


def _manager(message: str) -> str:
    """The field manager `a` in `conflict with "a" with subresource "status" using v1 at <time>`. The name has Go's quoting."""
    found = _MANAGER.match(message)
    if found is None:
        return "an unnamed manager"
    try:
        return str(json.loads(found[1]))
    except json.JSONDecodeError:  # an escape that only Go has; the name is readable without decoding it
        return found[1][1:-1]


_IMMUTABLE = re.compile(
    r"\bimmutable\b|\b(?:cannot|can not|may not) (?:be )?(?:change|update|modif)|\bupdates to .* forbidden|self == oldSelf",
    re.IGNORECASE,
)
"""The API server has no reason code for an immutable field, and the message differs between kinds."""

ANEW = f"it cannot be changed on the live object: {REVERT}"
"""The remedy for an immutable field that works for every target."""


def _unprocessable(answer: _Answer) -> Problem:
    if answer.text.startswith("the server rejected our request due to an error in our request"):
        return Stale(answer.message)  # the `test` operation of a JSON patch failed
    fields = frozenset(_text(cause.get("field")) for cause in answer.causes)
    if fields == {"metadata.uid"}:
        return Stale(answer.message)  # the object was replaced by another one with the same name
    if answer.request.apply and any(_IMMUTABLE.search(_text(cause.get("message"))) for cause in answer.causes):
        return Rejected(f"{answer.message}; {ANEW}", fields, immutable=True)
    return Rejected(answer.message, fields)


_CRD_TERMINATING = "create not allowed while custom resource definition is terminating"
_QUOTA = re.compile(r"is forbidden: exceeded quota: \S+, requested: (\S+), used: (\S+), limited: (\S+)$")


def _forbidden(answer: _Answer) -> Problem:
    if answer.text.endswith(_CRD_TERMINATING):
        why = "install the CustomResourceDefinition again after its deletion, or remove the target"
        return Blocked(Reason.KIND_UNKNOWN, advised(answer.message, why))
    if quota := _QUOTA.search(answer.text):
        requested, used, limits = (dict(one.partition("=")[::2] for one in part.split(",")) for part in quota.groups())
        amounts = {name: (requested[name], used.get(name, ""), limits.get(name, "")) for name in requested}
        return QuotaExceeded(advised(answer.message, "raise the quota, or reduce its use in the namespace"), amounts)
    if denied := _IMPERSONATION.search(answer.text):
        name, user, namespace = denied.groups()
        return ImpersonationDenied(
            f'{answer.request.subject}: User "{user}" cannot impersonate ServiceAccount {namespace}/{name}: use another '
            "ServiceAccount, or grant the verb impersonate on this one (for the controller, with the chart value `impersonation`)"
        )
    if '" cannot impersonate resource "' in answer.text:  # for example, the extra with the parent's UID
        return ImpersonationDenied(answer.message)
    return Forbidden(
        answer.message, namespace_terminating=answer.has_cause("NamespaceTerminating"), unauthenticated=answer.code == 401
    )


def _gone(answer: _Answer) -> Problem:
    kind, plural = answer.details.get("kind"), answer.request.plural
    if kind == "namespaces" and plural != "namespaces":
        return Gone(answer.message, what="namespace")
    name = _text(answer.details.get("name"))
    if "could not find the requested resource" in answer.text or not (name or '" not found' in answer.text):
        return Gone(answer.message, what="kind")  # a Status that names no object
    # A multi-cluster gateway reports a missing cluster this way.
    if kind not in (None, plural) and name not in answer.request.subject:
        return Unavailable(answer.message, maybe_done=answer.request.write)
    return Gone(answer.message)


def _unsupported(answer: _Answer) -> Problem:
    if answer.request.apply:
        why = "the server of this kind does not support server-side apply"
        remedy = "remove the target, and create the object with kubectl"
        return Invalid(Reason.APPLY_UNSUPPORTED, advised(f"{answer.request.subject}: {why}", remedy))
    return Invalid(Reason.INVALID, answer.message)


def _invalid(answer: _Answer) -> Problem:
    return Invalid(Reason.INVALID, answer.message)


def _expired(answer: _Answer) -> Problem:
    return Expired(answer.message)


def _unavailable(answer: _Answer) -> Problem:
    # A failed webhook call happens before the object is stored. After any other 5xx, the write may have been executed.
    untouched = answer.code < 500 or "failed calling webhook" in answer.text
    found = Unavailable(answer.message, retry_after=answer.retry_after, maybe_done=answer.request.write and not untouched)
    if failed := _FAILED_CALL.match(answer.text):
        found.failed_call = FailedCall(
            failed[1], answer.message, has_no_endpoints="no endpoints available for service" in answer.text
        )
    return found


_BY_CODE: dict[int, Callable[[_Answer], Problem]] = {
    400: _invalid,
    401: _forbidden,
    403: _forbidden,
    404: _gone,
    405: _invalid,
    409: _conflict,
    410: _expired,
    413: _invalid,
    415: _unsupported,
    422: _unprocessable,
}


# Secrets.

_NAME = r"[A-Za-z0-9.:_/-]+"
_SAFE = tuple(
    re.compile(pattern)
    for pattern in (
        rf'{_NAME} "{_NAME}" (?:not found|already exists)',
        rf'{_NAME}(?: "{_NAME}")? is forbidden: User "{_NAME}" cannot {_NAME} resource "{_NAME}" in API group "(?:{_NAME})?"'
        rf'(?: (?:in the namespace "{_NAME}"|at the cluster scope))?',
        r"the server could not find the requested resource",
        r"the server rejected our request due to an error in our request",
    )
)
_IMPERSONATION = re.compile(
    rf'^serviceaccounts "({_NAME})" is forbidden: User "([\w@.:/-]{{1,300}})" cannot impersonate resource "serviceaccounts" '
    rf'in API group "" in the namespace "({_NAME})"'
)
_ESCALATION = re.compile(
    rf'({_NAME} "{_NAME}" is forbidden: user "{_NAME}" )\(groups=[^()]*\) '
    r"(is attempting to grant RBAC permissions not currently held)"
)
_CAUSES = frozenset(
    {
        "FieldValueInvalid",
        "FieldValueRequired",
        "FieldValueForbidden",
        "FieldValueNotSupported",
        "FieldValueDuplicate",
        "FieldValueTooLong",
        "FieldValueTooMany",
        "FieldValueTypeInvalid",
        "FieldValueNotFound",
    }
)
_FAILED_CALL = re.compile(rf'Internal error occurred: failed calling webhook "({_NAME})"')
_FIELD = re.compile(r"[A-Za-z0-9.\[\]_-]+")


def _without_content(answer: _Answer) -> str:
    """The parts of the server's message that are known not to contain any content of a sensitive object."""
    for known, words in ((_POLICY, "denied by the ValidatingAdmissionPolicy"), (_WEBHOOK, "denied by the admission webhook")):
        found = known.search(answer.text)
        if found and re.fullmatch(_NAME, found[1]):
            return f"{words} {found[1]}"
    if failed := _FAILED_CALL.match(answer.text):
        return f"failed calling webhook {failed[1]}: check that it is running and responds in time"
    if any(shape.fullmatch(answer.text) for shape in _SAFE):
        return answer.text
    if escalation := _ESCALATION.match(answer.text):
        return "".join(escalation.groups())  # the permissions that follow are content of the role
    if _QUOTA.search(answer.text):
        return "it exceeds a ResourceQuota of its namespace"
    if answer.has_cause("NamespaceTerminating"):
        return "its namespace is being terminated"
    fields = [
        f"{cause['field']}: {cause['reason']}"
        for cause in answer.causes
        if cause.get("reason") in _CAUSES and _FIELD.fullmatch(_text(cause.get("field")))
    ]
    if fields:
        return "; ".join(fields)
    return f"the server answered {answer.code}; its message is hidden because it may contain the content of a Secret"
