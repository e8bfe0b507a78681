"""The HTTPS server for admission webhooks. It accepts a POST of an AdmissionReview v1 on each handler's path, and GET /healthz.

If a handler fails or times out, the response is 200 with `allowed: false` and a status of 500, 503 or 504: an error never allows
a request. Request content is never logged. Nor is the text of an unexpected exception, which may quote it. Clients are not
authenticated, because a response concerns only its own request and changes nothing in the controller.

Limits: BODY_BOUND, 128 headers of 8 KiB, CONNECTIONS, MAX_CONCURRENT_REVIEWS, ANSWER_SECONDS per review (with its wait),
READ_SECONDS to receive a request, and IDLE_SECONDS between two requests on a connection.

Source: https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/
"""

import asyncio
import ssl
from collections.abc import Awaitable, Callable, Mapping
from http import HTTPStatus
from time import monotonic
from typing import Protocol

import orjson
import structlog

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem, Unavailable
from copyhold.manager.transport.listener import Connection, Listener
from copyhold.manager.transport.server import Answer, Received, plain
from copyhold.policy.kube.deep_json import decode_json, limit_depth

log = structlog.get_logger("copyhold")

BODY_BOUND = 3 * 1024 * 1024
"""The maximum size of a review in bytes. It is the API server's own limit for a request."""

CONNECTIONS = 256
MAX_CONCURRENT_REVIEWS = 32
EARLY = 4
"""The number of requests that a client may pipeline."""

READ_SECONDS = 10.0
ANSWER_SECONDS = 8.0
"""Less than the webhook's timeout of 10 s, so that the user gets Copyhold's message instead of a generic timeout."""

IDLE_SECONDS = 180.0
"""More than the 90 s after which the API server closes an idle connection, so that it never writes to a closed one."""

QUIET_SECONDS = 8.0
"""A stopping replica that has received no review for this long assumes that the Service no longer routes to it."""

DRAIN_SECONDS = 20.0
"""The longest that a stopping replica keeps serving. It must exit within the Pod's grace period of 30 seconds."""

API_VERSION = "admission.k8s.io/v1"
KIND = "AdmissionReview"

Handler = Callable[[Manifest], Awaitable[Manifest]]
"""Takes the `request` of a review and returns its `response`. The server adds the uid."""


class CertificateSource(Protocol):
    """Provides the TLS context."""

    def front(self) -> ssl.SSLContext:
        """A TLS context that selects the current certificate at each handshake."""
        ...


class Server(Listener):
    """Passes each review to the handler of its path, such as `/permits`."""

    def __init__(
        self,
        handlers: Mapping[str, Handler],
        certificates: CertificateSource,
        *,
        answer_seconds: float = ANSWER_SECONDS,
        reviewed: Callable[[str, str], None] = lambda _path, _result: None,
    ) -> None:
        super().__init__(connections=CONNECTIONS, read=READ_SECONDS, idle=IDLE_SECONDS, body=BODY_BOUND, pipelined=EARLY)
        self._handlers = handlers
        self._certificates = certificates
        self._answer_seconds = answer_seconds
        self._reviewed = reviewed
        self._called = 0.0  # when the last review arrived
        self._slots = asyncio.Semaphore(MAX_CONCURRENT_REVIEWS)

    async def start(self, host: str, port: int) -> int:
        """Listen and return the port. With port 0, the system chooses one. Raises OSError if the port is in use."""
        tls = self._certificates.front()
        return await self._listen(Connection, host, port, ssl=tls, ssl_handshake_timeout=READ_SECONDS, ssl_shutdown_timeout=1.0)

    async def drain(self, quiet: float = QUIET_SECONDS, longest: float = DRAIN_SECONDS) -> None:
        """Keep serving until the reviews have stopped. Connections are no longer kept alive, or they would outlast the route."""
        self.draining, began = True, monotonic()
        while (left := min(max(began, self._called) + quiet, began + longest) - monotonic()) > 0:  # noqa: ASYNC110 - a deadline
            await asyncio.sleep(left)

    async def answer(self, received: Received) -> Answer:
        """Answer one HTTP request."""
        path = received.target.partition(b"?")[0].decode("latin-1")
        if path == "/healthz":
            return plain(HTTPStatus.OK, "ok") if received.method in ("GET", "HEAD") else _method_not_allowed("GET, HEAD")
        handler = self._handlers.get(path)
        if handler is None:
            return plain(HTTPStatus.NOT_FOUND, f"the available paths are {', '.join(sorted(self._handlers))} and /healthz")
        if received.method != "POST":
            return _method_not_allowed("POST")
        if len(received.body) > BODY_BOUND:
            return plain(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"the body exceeds {BODY_BOUND} bytes")
        request = _request(received.body)
        if request is None:
            return plain(HTTPStatus.BAD_REQUEST, f"not an {KIND} of {API_VERSION} with a request and its uid")
        self._called = monotonic()
        response = await self._run_handler(path, handler, request)
        self._reviewed(path, _result(response))
        review = {"apiVersion": API_VERSION, "kind": KIND, "response": {**response, "uid": request["uid"]}}
        return Answer(HTTPStatus.OK, orjson.dumps(review), "application/json")

    async def _run_handler(self, path: str, handler: Handler, request: Manifest) -> Manifest:
        try:
            async with asyncio.timeout(self._answer_seconds), self._slots:
                return await handler(request)
        except TimeoutError:
            log.warning("admission took too long", path=path, seconds=self._answer_seconds)
            return _failed(HTTPStatus.GATEWAY_TIMEOUT, "Timeout", "Copyhold could not decide in time: try again")
        except Problem as problem:
            log.warning("admission could not decide", path=path, reason=str(problem.reason), message=str(problem))
            busy = isinstance(problem, Unavailable)
            code = HTTPStatus.SERVICE_UNAVAILABLE if busy else HTTPStatus.INTERNAL_SERVER_ERROR
            return _failed(code, "ServiceUnavailable" if busy else "InternalError", f"Copyhold could not decide: {problem}")
        except Exception as error:
            log.error("admission failed with an internal error", path=path, error=type(error).__name__, where=_location(error))
            remedy = "see the controller's log, and please report it"
            said = f"Copyhold had an internal error ({type(error).__name__}): {remedy}"
            return _failed(HTTPStatus.INTERNAL_SERVER_ERROR, "InternalError", said)


def _request(body: bytes) -> Manifest | None:
    """Return the `request` of an AdmissionReview v1, or None for any other body."""
    try:
        review = decode_json(body)
    except ValueError:
        return None
    if not isinstance(review, dict) or (review.get("apiVersion"), review.get("kind")) != (API_VERSION, KIND):
        return None
    request = review.get("request")
    if not isinstance(request, dict) or not isinstance(request.get("uid"), str):
        return None
    return request | {key: limit_depth(request[key]) for key in ("object", "oldObject") if isinstance(request.get(key), dict)}


def _result(response: Manifest) -> str:
    if response.get("allowed"):
        return "allowed"
    return "error" if (response.get("status") or {}).get("code", 0) >= HTTPStatus.INTERNAL_SERVER_ERROR else "denied"


def _failed(code: HTTPStatus, reason: str, message: str) -> Manifest:
    return {"allowed": False, "status": {"code": code.value, "reason": reason, "message": message}}


def _location(error: Exception) -> str:
    """The file and line that raised an exception."""
    place = error.__traceback__
    while place is not None and place.tb_next is not None:
        place = place.tb_next
    return f"{place.tb_frame.f_code.co_filename}:{place.tb_lineno}" if place is not None else ""


def _method_not_allowed(methods: str) -> Answer:
    return plain(HTTPStatus.METHOD_NOT_ALLOWED, f"only {methods}", allow=methods)
