"""Masks Secret values as digests, so that a reader sees only the keys.

A keyed digest is an HMAC-SHA256 of the value and its location. Without the key, a reader can neither confirm a guess nor see that
two values are equal. A plain SHA-256, as in permits that an earlier release stored, allows both.
"""

import base64
import binascii
import hmac
from collections.abc import Callable, Sequence
from functools import partial
from hashlib import sha256
from typing import Any

from copyhold.apis.meta import Manifest, Ref
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.ssa.payload import LAST_APPLIED


def mask_targets(targets: Sequence[Manifest], key: bytes = b"") -> list[Manifest]:
    """The targets, with each Secret value as `hmac-sha256:<hex>`, or without a key as `sha256:<hex>`."""
    return [_mask_secret(target, key) if is_secret(target) else target for target in targets]


def matches(shown: Sequence[Manifest], clear: Sequence[Manifest], key: bytes = b"") -> bool:
    """Whether masking the `clear` targets gives the `shown` ones."""
    return canonical(mask_targets(clear, key)) == canonical(list(shown))


def is_secret(target: Manifest) -> bool:
    """Whether the target is a Secret of the core group."""
    return target.get("apiVersion") == "v1" and target.get("kind") == "Secret"


def _mask_secret(secret: Manifest, key: bytes) -> Manifest:
    shown, digest = _without_last_applied(secret), partial(_digest, key, Ref.of(secret))
    return {
        field: value if field in _UNMASKED or value is None else _mask_field(field, value, digest)
        for field, value in shown.items()
    }


def _mask_field(field: str, values: Any, digest: Callable[[str, bytes], str]) -> Any:
    read = _READ.get(field)
    if read is None or not isinstance(values, dict):
        return digest(field, canonical(values))  # the server will reject this field, but its content must still be hidden
    return {name: digest(f"{field}.{name}", read(value)) for name, value in values.items()}


def _digest(key: bytes, secret: Ref, path: str, value: bytes) -> str:
    if not key:
        return f"sha256:{sha256(value).hexdigest()}"
    place = canonical([secret.namespace, secret.name, path])
    return f"hmac-sha256:{hmac.new(key, place + value, sha256).hexdigest()}"


def _decode(value: Any) -> bytes:
    try:
        return base64.b64decode(value, validate=True)
    except TypeError, ValueError, binascii.Error:
        return _plain(value)


def _plain(value: Any) -> bytes:
    return value.encode(errors="surrogatepass") if isinstance(value, str) else canonical(value)


_UNMASKED = frozenset({"apiVersion", "kind", "metadata", "type", "immutable"})
"""The fields of a Secret that are not masked. Unknown fields are masked, because one may be a misspelt `stringData`."""

_READ: dict[str, Callable[[Any], bytes]] = {"data": _decode, "stringData": _plain}


def _without_last_applied(secret: Manifest) -> Manifest:
    """Remove the annotation in which `kubectl apply` keeps the whole Secret in clear text."""
    metadata = secret.get("metadata") or {}
    annotations = metadata.get("annotations") or {}
    if LAST_APPLIED not in annotations:
        return secret
    kept = {key: value for key, value in annotations.items() if key != LAST_APPLIED}
    return secret | {"metadata": metadata | {"annotations": kept}}
