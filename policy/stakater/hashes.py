"""The hashes in the status of a v1 instance. Two hashes are equal exactly when the same objects were rendered."""

import hashlib
from collections.abc import Iterable

import orjson

from copyhold.apis.meta import Manifest


def manifests_hash(manifests: Iterable[Manifest]) -> str:
    """The SHA-256 (hex) of rendered manifests, independent of their order and key order. Empty if there are none."""
    return _hash(manifests)


def mapping_hash(copies: Iterable[Manifest]) -> str:
    """The SHA-256 (hex) of the mappings of Secrets and ConfigMaps. Empty if there are none."""
    return _hash(copies)


def _hash(manifests: Iterable[Manifest]) -> str:
    parts = sorted(hashlib.sha256(orjson.dumps(manifest, option=orjson.OPT_SORT_KEYS)).digest() for manifest in manifests)
    return hashlib.sha256(b"".join(parts)).hexdigest() if parts else ""
