"""Validates ConfigMaps: keys, size and immutability."""

from collections.abc import Iterator

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.kinds import metadata, secrets
from copyhold.manager.apimachinery.meta import causes
from copyhold.manager.apimachinery.meta.status import Cause


def check(config: Manifest) -> Iterator[Cause]:
    """Validate the keys of `data` and `binaryData`, which must not overlap, and their total size."""
    texts, binary = config.get("data", {}), config.get("binaryData", {})
    for key in texts:
        yield from secrets.config_key(key, "data")
        if key in binary:
            yield causes.invalid(f"data[{key}]", key, "duplicate of key present in binaryData")
    for key in binary:
        yield from secrets.config_key(key, "binaryData")
    total = sum(len(text.encode()) for text in texts.values()) + sum(map(secrets.size, binary.values()))
    if total > secrets.MOST_DATA:
        # The real server uses this path for the whole object.
        yield causes.too_long("[]", secrets.MOST_DATA)


def check_update(new: Manifest, old: Manifest) -> Iterator[Cause]:
    """Validate an update. The data of an immutable ConfigMap cannot change."""
    yield from secrets.check_fixed(new, old, "data", "binaryData")
    yield from metadata.standard_finalizers(new)
    yield from check(new)
