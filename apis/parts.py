"""Names the items of `forEach`, and the parts of a parent. A part is one item in one unit, and can be reconciled by itself.

A set of units may also contain parts.
"""

from collections.abc import Collection, Iterable
from hashlib import blake2b

from copyhold.apis.meta import Key

SEVERAL = "*"
"""Starts the item of a target that several items render, or an item and a group without `forEach`."""

MAX_LISTED = 100
"""Up to this number, such a name has a digest of each item."""

ANY_UNIT = "*"
"""In a queued part: every unit may have the item."""

_SEPARATOR = "|"
_WITH_SPEC = f"{SEVERAL}+"


def is_single(item: str) -> bool:
    """Whether this is the name of one item."""
    return bool(item) and not is_several(item)


def is_several(item: str) -> bool:
    """Whether this name stands for several items."""
    return item.startswith(SEVERAL)


def is_shared_with_spec(item: str) -> bool:
    """Whether this name stands for several items, and for a rendering that depends on none of a unit's own items."""
    return item.startswith(_WITH_SPEC)


def several(items: Collection[str], *, with_namespace: bool = False) -> str:
    """The name for these items together: `* NAMESPACE/DIGESTS`. A part that is unknown or too long is left out.

    An empty item stands for the spec. The name then starts with `*+`.
    """
    namespaces = {item_key(item).namespace for item in items if item}
    namespace = namespaces.pop() if with_namespace and len(namespaces) == 1 else ""
    found = [listed_digests(item) for item in items if item]
    digests = frozenset[str]().union(*found)
    listed = ".".join(sorted(digests)) if all(found) and len(digests) <= MAX_LISTED else ""
    mark = _WITH_SPEC if any(not item or is_shared_with_spec(item) for item in items) else SEVERAL
    return f"{mark} {namespace}/{listed}".removesuffix(" /")


class ItemSet:
    """Names of items, of which each may stand for several."""

    def __init__(self, items: Iterable[str] = ()) -> None:
        self._digests: set[str] = set()
        self._has_unlisted = False
        for item in items:
            self.add(item)

    def add(self, item: str) -> None:
        """Add a name."""
        digests = listed_digests(item)
        self._digests |= digests
        self._has_unlisted |= not digests

    def may_overlap(self, item: str) -> bool:
        """Whether the set may contain an item that this name stands for."""
        digests = listed_digests(item)
        return self._has_unlisted or bool(digests & self._digests if digests else self._digests)


def listed_digests(item: str) -> frozenset[str]:
    """A digest for each item that a name stands for. The set is empty for more than `MAX_LISTED` items."""
    if is_several(item):
        return frozenset(item_key(item).name.split(".")) - {""}
    return frozenset({digest_of_item(item)})


def digest_of_item(item: str) -> str:
    """A short digest of the name of one item."""
    return blake2b(item.encode(), digest_size=4).hexdigest()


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
