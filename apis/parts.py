"""Names the items of `forEach`, and the parts of a parent. A part is one item in one unit, and can be reconciled by itself.

A set of units may also contain parts.
"""

from collections.abc import Collection, Iterable
from hashlib import blake2b

from apis.meta import Key

SEVERAL = "*"
"""Starts the item of a target that several items render, or an item and a group without `forEach`."""

MAX_LISTED = 100
"""Up to this number, such a name has a digest of each item."""

ANY_UNIT = "*"
"""In a queued part: every unit may have the item."""

_SEPARATOR = "|"


def is_single(item: str) -> bool:
    """Whether this is the name of one item."""
    return bool(item) and not is_several(item)


def is_several(item: str) -> bool:
    """Whether this name stands for several items."""
    return item.startswith(SEVERAL)


def several(items: Collection[str], *, with_namespace: bool = False) -> str:
    """The name for these items together: `* NAMESPACE/DIGESTS`. A part that is unknown or too long is left out."""
    namespaces = {item_key(item).namespace for item in items if item}
    namespace = namespaces.pop() if with_namespace and len(namespaces) == 1 else ""
    found = [_digests(item) for item in items if item]
    digests = frozenset[str]().union(*found)
    listed = ".".join(sorted(digests)) if all(found) and len(digests) <= MAX_LISTED else ""
    return f"{SEVERAL} {namespace}/{listed}".removesuffix(" /")


class ItemSet:
    """Names of items, of which each may stand for several."""

    def __init__(self, items: Iterable[str] = ()) -> None:
        self._digests: set[str] = set()
        self._has_unlisted = False
        for item in items:
            self.add(item)

    def add(self, item: str) -> None:
        """Add a name."""
        digests = _digests(item)
        self._digests |= digests
        self._has_unlisted |= not digests

    def may_overlap(self, item: str) -> bool:
        """Whether the set may contain an item that this name stands for."""
        digests = _digests(item)
        return self._has_unlisted or bool(digests & self._digests if digests else self._digests)


class PartIndex:
    """Finds the parts of the items that a name lists."""

    def __init__(self, parts: Iterable[str]) -> None:
        self._by_digest: dict[str, list[str]] = {}
        for name in parts:
            for digest in _digests(split_part(name)[1]):
                self._by_digest.setdefault(digest, []).append(name)

    def of(self, item: str) -> list[str]:
        """The result is empty for more than `MAX_LISTED` items."""
        return [name for digest in _digests(item) for name in self._by_digest.get(digest, ())]

    def has_all(self, item: str) -> bool:
        """Whether each listed item has a part."""
        return all(digest in self._by_digest for digest in _digests(item))


def _digests(item: str) -> frozenset[str]:
    if is_several(item):
        return frozenset(item_key(item).name.split(".")) - {""}
    return frozenset({blake2b(item.encode(), digest_size=4).hexdigest()})


def item_key(item: str) -> Key:
    """The object that an item's name stands for. The name is `str(key)`."""
    qualified, _, place = item.partition(" ")
    kind, _, group = qualified.partition(".")
    namespace, _, name = place.rpartition("/")
    return Key(group, kind, namespace, name)


def part(unit: str, item: str) -> str:
    """The part for a single item, and otherwise the unit."""
    return f"{unit}{_SEPARATOR}{item}" if is_single(item) else unit


def is_part(name: str) -> bool:
    """Whether a name is that of a part, and not that of a unit."""
    return _SEPARATOR in name


def split_part(name: str) -> tuple[str, str]:
    """The unit and the item. For the name of a unit, the item is empty."""
    unit, _, item = name.partition(_SEPARATOR)
    return unit, item
