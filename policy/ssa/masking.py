"""Masks Secret values as digests, so that a reader sees only the keys.

A keyed digest is an HMAC-SHA256 of the value and its place. Without the key it confirms no guess, and does not show that a value
equals a known one elsewhere. A plain SHA-256, as in permits that an earlier release stored, does both.
"""

import base64
import binascii
import hmac
from collections.abc import Callable, Sequence
from functools import partial
from hashlib import sha256
from typing import Any

from apis.meta import Manifest, Ref
from policy.kube.canonical import canonical
from policy.ssa.payload import LAST_APPLIED


def mask_targets(targets: Sequence[Manifest], key: bytes = b"") -> list[Manifest]:
    """The targets, with each Secret value as `hmac-sha256:<hex>`, or without a key as `sha256:<hex>`."""
    return [_masked(target, key) if is_secret(target) else target for target in targets]


def matches(shown: Sequence[Manifest], clear: Sequence[Manifest], key: bytes = b"") -> bool:
    """Are these the clear targets behind the masked ones?"""
    return canonical(mask_targets(clear, key)) == canonical(list(shown))


def is_secret(target: Manifest) -> bool:
    """Is it a Secret of the core group?"""
    return target.get("apiVersion") == "v1" and target.get("kind") == "Secret"


def _masked(secret: Manifest, key: bytes) -> Manifest:
    shown, digest = _without_last_applied(secret), partial(_digest, key, Ref.of(secret))
    return {field: value if field in _OPEN or value is None else _hidden(field, value, digest) for field, value in shown.items()}


def _hidden(field: str, values: Any, digest: Callable[[str, bytes], str]) -> Any:
    read = _READ.get(field)
    if read is None or not isinstance(values, dict):
        return digest(field, canonical(values))  # the server will refuse it; what it holds is hidden all the same
    return {name: digest(f"{field}.{name}", read(value)) for name, value in values.items()}


def _digest(key: bytes, secret: Ref, path: str, value: bytes) -> str:
    if not key:
        return f"sha256:{sha256(value).hexdigest()}"
    place = canonical([secret.namespace, secret.name, path])
    return f"hmac-sha256:{hmac.new(key, place + value, sha256).hexdigest()}"


def _decoded(value: Any) -> bytes:
    try:
        return base64.b64decode(value, validate=True)
    except (TypeError, ValueError, binascii.Error):
        return _plain(value)


def _plain(value: Any) -> bytes:
    return value.encode(errors="surrogatepass") if isinstance(value, str) else canonical(value)


_OPEN = frozenset({"apiVersion", "kind", "metadata", "type", "immutable"})
"""The fields of a Secret that tell nothing. One that is none of its fields may be `stringData`, misspelt."""

_READ: dict[str, Callable[[Any], bytes]] = {"data": _decoded, "stringData": _plain}


def _without_last_applied(secret: Manifest) -> Manifest:
    """`kubectl apply` keeps the whole Secret there, in clear text."""
    metadata = secret.get("metadata") or {}
    annotations = metadata.get("annotations") or {}
    if LAST_APPLIED not in annotations:
        return secret
    kept = {key: value for key, value in annotations.items() if key != LAST_APPLIED}
    return secret | {"metadata": metadata | {"annotations": kept}}
