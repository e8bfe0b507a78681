"""Calls webhooks over HTTPS, and handles the request again until it needs no more responses."""

import asyncio
import ssl
import uuid
from collections.abc import Awaitable, Callable
from urllib.parse import urlsplit

from copyhold.apis.problems import Problem
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.meta.rounds import NAMES
from copyhold.manager.embedded.webhooks.hook import Hook
from copyhold.manager.embedded.webhooks.review import CallResult, WebhookCall, read
from copyhold.manager.embedded.webhooks.webhooks import OUTCOMES, Unanswered
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Endpoint

ROUNDS = 20
"""How many times a request can be handled. Each round of webhook calls takes one."""

HEADERS = "Content-Type: application/json\r\nAccept: application/json\r\n"
OK = 200
Ask = Callable[[WebhookCall], Awaitable[CallResult]]


async def answered[T](handle: Callable[[], T], ask: Ask) -> T:
    """Call `handle` until it needs no more webhook responses. Raises its errors, or 504 after too many rounds."""
    outcomes: dict[str, CallResult] = {}
    names: dict[str, str] = {}
    for _ in range(ROUNDS):
        mark, other = OUTCOMES.set(outcomes), NAMES.set(names)
        try:
            return handle()
        except Unanswered as error:
            calls = error.calls
        finally:
            OUTCOMES.reset(mark)
            NAMES.reset(other)
        found = await asyncio.gather(*map(ask, calls))
        outcomes |= {call.digest: outcome for call, outcome in zip(calls, found, strict=True)}
    raise StatusError(504, "Timeout", "Timeout: request did not complete within requested timeout - context deadline exceeded")


async def ask(call: WebhookCall) -> CallResult:
    """Call one webhook. A connection error or an invalid response is returned as a failed result."""
    hook = call.hook
    if not hook.url:
        return CallResult({}, "failed to call webhook: Services have no endpoints in this cluster; use clientConfig.url")
    if "v1" not in hook.versions:
        return CallResult({}, "could not create admission objects: webhook does not accept known AdmissionReview versions (v1)")
    uid = str(uuid.uuid4())
    where = f"Post {quote(f'{hook.url}?timeout={hook.timeout}s')}"
    try:
        client = Client(_endpoint(hook), connections=1)
    except (ValueError, ssl.SSLError) as error:
        return CallResult({}, f"could not get REST client: {error}")
    try:
        status, _, body = await client.request(
            "POST",
            urlsplit(hook.url).path or "/",
            query=f"timeout={hook.timeout}s",
            headers=HEADERS,
            body=call.body(uid),
            timeout=float(hook.timeout),
        )
    except Problem as problem:
        return CallResult({}, f"failed to call webhook: {where}: {problem.message}")
    finally:
        await client.close(grace=0)
    if status != OK:
        return CallResult({}, f"failed to call webhook: the server answered {status}")
    return read(body, uid, mutating=hook.mutating)


def _endpoint(hook: Hook) -> Endpoint:
    parts = urlsplit(hook.url)
    if parts.scheme != "https" or not parts.hostname:
        raise ValueError(f"{quote(hook.url)} is not an HTTPS URL")
    context = ssl.create_default_context(cadata=hook.ca or None)
    return Endpoint(parts.hostname, parts.port or 443, context)
