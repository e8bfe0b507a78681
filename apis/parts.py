"""Names the items of `forEach`, and the parts of a parent. A part is one item in one unit, and can be reconciled by itself.

A set of units may also contain parts.
"""

from collections.abc import Iterable

from apis.meta import Key

SEVERAL = "*"
"""The item of a target that several items render, or an item and a group without `forEach`."""

ANY_UNIT = "*"
"""In a queued part: every unit may have the item."""

_SEPARATOR = "|"


def is_single(item: str) -> bool:
    """Whether this is the name of one item."""
    return bool(item) and not is_several(item)


def is_several(item: str) -> bool:
    """Whether this name stands for several items."""
    return item.startswith(SEVERAL)


def several(items: Iterable[str]) -> str:
    """The name for these items together. It keeps their namespace if they have only one, as in `* shop/*`."""
    namespaces = {item_key(item).namespace for item in items if item}
    namespace = namespaces.pop() if len(namespaces) == 1 else ""
    return f"{SEVERAL} {namespace}/{SEVERAL}" if namespace else SEVERAL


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
