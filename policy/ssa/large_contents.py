"""Checks and hashes the content of a large ConfigMap or Secret once, however many copies it has.

The copies of one source share its strings, so looking them up takes no time that grows with their size.
"""

import hashlib
import re
from functools import lru_cache
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.ssa.payload import DIGEST_SIZE, digest_of

LARGE = 2_048
"""The characters from which a content is worth remembering."""

REMEMBERED = 32
"""The number of contents. Each has at most 2 MiB."""

_MAX_SIZE = 2 << 20  # the API server refuses more than 1 MiB, which has 1.4 MiB in base64
_BASE64 = re.compile(r"[A-Za-z0-9+/]*={0,2}")
_FIELDS = ("binaryData", "data")
_LEADING = frozenset({"apiVersion", *_FIELDS})

_Entries = tuple[tuple[str, str], ...]


def are_base64(values: tuple[str, ...]) -> bool:
    """Whether the API server can decode all these values. It ignores line breaks."""
    return _remembered_base64(values) if LARGE <= sum(map(len, values)) <= _MAX_SIZE else _are_base64(values)


def _are_base64(values: tuple[str, ...]) -> bool:
    joined = (value.replace("\n", "").replace("\r", "") for value in values)
    return all(len(value) % 4 == 0 and _BASE64.fullmatch(value) for value in joined)


_remembered_base64 = lru_cache(maxsize=REMEMBERED)(_are_base64)


def payload_digest(manifest: Manifest, *others: Any) -> str:
    """The same as `digest_of([manifest, *others])`, which inventories have stored.

    In sorted JSON, the content precedes the metadata, in which copies differ. The hash continues from its state at that point.
    """
    content = _large_content(manifest)
    if content is None:
        return digest_of([manifest, *others])
    rest = {name: value for name, value in manifest.items() if name not in _LEADING}
    state = _after_content(manifest["apiVersion"], content).copy()
    state.update(encode_json([rest, *others], sort_keys=True).removeprefix(b"[{"))
    return state.hexdigest()


def _large_content(manifest: Manifest) -> tuple[tuple[str, _Entries], ...] | None:
    """The entries of `binaryData` and `data`, if they are large texts and no other field is sorted before them."""
    size = 0
    fields = [name for name in _FIELDS if name in manifest]
    for name in fields:
        if not isinstance(manifest[name], dict) or not all(isinstance(value, str) for value in manifest[name].values()):
            return None
        size += sum(map(len, manifest[name].values()))
    if not LARGE <= size <= _MAX_SIZE or any(name < "data" and name not in _LEADING for name in manifest):
        return None
    return tuple((name, tuple(manifest[name].items())) for name in fields)


@lru_cache(maxsize=REMEMBERED)
def _after_content(api_version: str, content: tuple[tuple[str, _Entries], ...]) -> hashlib.blake2b:
    leading = {"apiVersion": api_version} | {name: dict(entries) for name, entries in content}
    text = encode_json([leading], sort_keys=True).removesuffix(b"}]") + b","
    return hashlib.blake2b(text, digest_size=DIGEST_SIZE)
