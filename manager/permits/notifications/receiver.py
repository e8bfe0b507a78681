"""A receiver of notifications: its settings from a Secret, and the request that it gets for a message."""

import hmac
import ssl
from base64 import b64decode, b64encode
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import lru_cache
from urllib.parse import urlsplit

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.suggest import closest
from copyhold.manager.controller.cache import Cache
from copyhold.manager.transport.agent import USER_AGENT
from copyhold.manager.transport.tls import client_context, trust
from copyhold.policy.permits.notifications.formats import Format, body_of
from copyhold.policy.permits.notifications.notification import Notification
from copyhold.policy.permits.notifications.subscription import KEYS, InvalidKey, Subscription, parse_subscription

KEY_PREFIX = "whsec_"
MIN_KEY_BYTES = 24
"""The form of a key in the Standard Webhooks specification."""

FIELDS = ("url", "format", "key", "previousKey", "ca.crt", "proxy", *KEYS)


@dataclass(frozen=True, slots=True, repr=False)
class Receiver:
    """Where and how messages are sent. The URLs and the keys are credentials. `unknown` are ignored keys of the Secret."""

    url: str
    format: Format
    keys: tuple[bytes, ...]
    tls: ssl.SSLContext
    proxy: str
    subscription: Subscription
    unknown: tuple[str, ...]

    def doubts(self, cache: Cache) -> Iterator[str]:
        """The settings that are probably mistakes, each with a remedy. They may be intended, so they delay no message."""
        for key in self.unknown:
            yield f"`{key}` is unknown, and is ignored: remove it, or rename it to one of {', '.join(FIELDS)}"
        for key, position in self.subscription.unmatched(cache.namespaces, cache.permit_templates.values()):
            yield f"entry {position} of `{key}` matches nothing that exists: correct or remove it"

    def request(self, message: Notification, timestamp: int) -> tuple[bytes, dict[str, str]]:
        """The body and the headers for a message, signed as Standard Webhooks specifies. `timestamp` is the Unix time."""
        body = body_of(message, self.format, self.subscription.mentions)
        headers = {
            "Content-Type": "application/json",
            "User-Agent": USER_AGENT,
            "webhook-id": message.id,
            "webhook-timestamp": str(timestamp),
        }
        if self.keys:
            signatures = (hmac.digest(key, f"{message.id}.{timestamp}.".encode() + body, "sha256") for key in self.keys)
            headers["webhook-signature"] = " ".join(f"v1,{b64encode(each).decode()}" for each in signatures)
        return body, headers


def parse_receiver(secret: Manifest | None, place: str) -> Receiver:
    """The receiver that the Secret `place` (namespace/name) describes. Raises Invalid, without any value of the Secret."""
    if secret is None:
        raise Invalid(Reason.INVALID, f"Secret {place} does not exist: create it with the keys `url`, `format` and `key`")
    values = {key: b64decode(value).decode(errors="replace").strip() for key, value in (secret.get("data") or {}).items()}
    try:
        return _parse(values)
    except InvalidKey as error:
        state = "unknown" if error.key not in FIELDS else "invalid" if values.get(error.key) else "missing"
        raise Invalid(Reason.INVALID, f"Secret {place}: `{error.key}` is {state}: {error.remedy}") from None


def _parse(values: Mapping[str, str]) -> Receiver:
    """Refuse a misspelt key, because messages could reach the wrong readers. Other unknown keys are allowed, as before."""
    unknown = tuple(key for key in values if key not in FIELDS)
    for key in unknown:
        if meant := closest(key, set(FIELDS).difference(values)):
            raise InvalidKey(key, f"rename it to `{meant}`, or remove it")
    url, proxy, name = values.get("url", ""), values.get("proxy", ""), values.get("format") or Format.JSON
    if not _is_url(url):
        raise InvalidKey("url", "set it to a percent-encoded URL that starts with https:// or http://")
    if proxy and not _is_url(proxy):
        raise InvalidKey("proxy", "set it to a URL such as http://proxy.example.com:3128")
    if name not in tuple(Format):
        raise InvalidKey("format", f"set it to one of {', '.join(Format)}")
    form = Format(name)
    try:
        tls = _tls(values.get("ca.crt", ""))
    except ValueError:
        raise InvalidKey("ca.crt", "set it to PEM-encoded certificates") from None
    return Receiver(url, form, _keys(values, form), tls, proxy, parse_subscription(values, form), unknown)


def _keys(values: Mapping[str, str], form: Format) -> tuple[bytes, ...]:
    key, previous = (_decode_key(values.get(field, "")) for field in ("key", "previousKey"))
    if len(key) < MIN_KEY_BYTES and (values.get("key") or form is Format.JSON):
        remedy = f"set it to the output of `echo {KEY_PREFIX}$(openssl rand -base64 32)`; only the format `json` needs it"
        raise InvalidKey("key", remedy)
    if len(previous) < MIN_KEY_BYTES and values.get("previousKey"):
        raise InvalidKey("previousKey", "set it to the value that `key` had before the rotation, or remove it")
    return tuple(filter(None, (key, previous)))


def _is_url(text: str) -> bool:
    try:
        parts = urlsplit(text)
        complete = parts.scheme in ("http", "https") and bool(parts.hostname) and parts.port != 0
    except ValueError:  # a malformed host or port
        return False
    return complete and text.isascii() and text.isprintable() and " " not in text


def _decode_key(text: str) -> bytes:
    try:
        return b64decode("".join(text.removeprefix(KEY_PREFIX).split()), validate=True)
    except ValueError:  # the caller reports a key that is too short
        return b""


@lru_cache(maxsize=16)
def _tls(authority: str) -> ssl.SSLContext:
    """Trusts the system's CAs and `authority`. It is cached, because loading them blocks the event loop."""
    context = client_context()
    if authority:
        trust(context, authority)
    return context
