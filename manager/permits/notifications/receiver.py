"""A receiver of notifications: its settings from a Secret, and the request that it gets for a message."""

import hmac
import ssl
from base64 import b64decode, b64encode
from dataclasses import dataclass
from functools import lru_cache
from urllib.parse import urlsplit

from apis.meta import Manifest
from apis.problems import Invalid
from apis.reasons import Reason
from manager.transport.agent import USER_AGENT
from manager.transport.tls import client_context, trust
from policy.permits.formats import Format, body_of
from policy.permits.notification import Notification

KEY_PREFIX = "whsec_"
MIN_KEY_BYTES = 24
"""The form of a key in the Standard Webhooks specification."""

FIELDS = ("url", "format", "key", "previousKey", "ca.crt", "proxy")


@dataclass(frozen=True, slots=True, repr=False)
class Receiver:
    """Where and how messages are sent. The URLs and the keys are credentials."""

    url: str
    format: Format
    keys: tuple[bytes, ...]
    tls: ssl.SSLContext
    proxy: str

    def request(self, message: Notification, timestamp: int) -> tuple[bytes, dict[str, str]]:
        """The body and the headers for a message, signed as Standard Webhooks specifies. `timestamp` is the Unix time."""
        body = body_of(message, self.format, ())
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
    data = secret.get("data") or {}
    url, form, key, previous, authority, proxy = (
        b64decode(data.get(field, "")).decode(errors="replace").strip() for field in FIELDS
    )

    def invalid(field: str, remedy: str) -> Invalid:
        return Invalid(Reason.INVALID, f"Secret {place}: `{field}` is {'invalid' if data.get(field) else 'missing'}: {remedy}")

    if not _is_url(url):
        raise invalid("url", "set it to a percent-encoded URL that starts with https:// or http://")
    if proxy and not _is_url(proxy):
        raise invalid("proxy", "set it to a URL such as http://proxy.example.com:3128")
    if form not in ("", *Format):
        raise invalid("format", f"set it to one of {', '.join(Format)}")
    decoded = _decode_key(key)
    if len(decoded) < MIN_KEY_BYTES and (key or form in ("", Format.JSON)):
        raise invalid("key", f"set it to the output of `echo {KEY_PREFIX}$(openssl rand -base64 32)`, or set `format` to a chat")
    if previous and len(_decode_key(previous)) < MIN_KEY_BYTES:
        raise invalid("previousKey", "set it to the value that `key` had before the rotation, or remove it")
    try:
        tls = _tls(authority)
    except ValueError:
        raise invalid("ca.crt", "set it to PEM-encoded certificates") from None
    return Receiver(url, Format(form or Format.JSON), tuple(filter(None, (decoded, _decode_key(previous)))), tls, proxy)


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
