"""Pairs new values with old ones for validation ratcheting: a value that an update does not change is not rejected."""

from typing import Any

from copyhold.manager.apimachinery.meta.schema import ListType, Schema


class Correlation:
    """A new value and its old value. The pairs for their children are found with the schema, and cached.

    A list item has an old value only if the list type is `map`.
    """

    __slots__ = ("_below", "_by_key", "_equal", "new", "old", "schema")

    def __init__(self, new: Any, old: Any, schema: Schema) -> None:
        self.new = new
        self.old = old
        self.schema = schema
        self._below: dict[str | int, Correlation | None] = {}
        self._by_key: dict[Any, Any] | None = None
        self._equal: bool | None = None

    def key(self, name: str) -> Correlation | None:
        """Return the pair for a field, or None if either value or the schema lacks the field."""
        if name not in self._below:
            self._below[name] = self._field(name)
        return self._below[name]

    def index(self, place: int) -> Correlation | None:
        """Return the pair for a list item, or None if it has no old value."""
        if place not in self._below:
            self._below[place] = self._item(place)
        return self._below[place]

    def unchanged(self) -> bool:
        """Return True if the values are equal according to the schema.

        A whole resource never is, because its metadata changes.
        """
        if self._equal is None:
            self._equal = self._compare()
        return self._equal

    def _field(self, name: str) -> Correlation | None:
        if not isinstance(self.new, dict) or not isinstance(self.old, dict) or name not in self.new or name not in self.old:
            return None
        child = self.schema.child(name)
        return None if child is None else Correlation(self.new[name], self.old[name], child)

    def _item(self, place: int) -> Correlation | None:
        if not isinstance(self.new, list) or not isinstance(self.old, list) or self.schema.items is None:
            return None
        if self.schema.list_type != ListType.MAP or not self.schema.list_keys or place >= len(self.new):
            return None
        if self._by_key is None:
            self._by_key = by_key(self.schema, self.old)
        old = self._by_key.get(key_of(self.schema, self.new[place]))
        return None if old is None else Correlation(self.new[place], old, self.schema.items)

    def _compare(self) -> bool:
        if self.schema.reference:
            return False  # metadata, which a CRD does not describe
        match self.new, self.old:
            case dict(), dict():
                return len(self.new) == len(self.old) and all(_unchanged(self.key(name)) for name in self.new)
            case list(), list():
                if self.schema.list_type == ListType.MAP and self.schema.list_keys:
                    every = (_unchanged(self.index(place)) for place in range(len(self.new)))
                    return len(self.new) == len(self.old) and all(every)
                return same(self.new, self.old)
        return same(self.new, self.old)


def _unchanged(below: Correlation | None) -> bool:
    return below is not None and below.unchanged()


def same(new: Any, old: Any) -> bool:
    """Return True if the values are equal in content and type. True is not equal to 1."""
    if type(new) is not type(old):
        return False
    match new:
        case dict():
            return new.keys() == old.keys() and all(same(new[each], old[each]) for each in new)
        case list():
            return len(new) == len(old) and all(map(same, new, old, strict=True))
    return bool(new == old)


def by_key(schema: Schema, items: list[Any]) -> dict[Any, Any]:
    """Index the items of a `map` list by key. The first of duplicates is used, and items without keys are omitted."""
    found: dict[Any, Any] = {}
    for item in items:
        key = key_of(schema, item)
        if key is not None:
            found.setdefault(key, item)
    return found


def key_of(schema: Schema, item: Any) -> tuple[tuple[str, Any], ...] | None:
    """Return the key of an item in a `map` list, or None. The key includes the types, so True differs from 1."""
    if not isinstance(item, dict):
        return None
    values = [item.get(name) for name in schema.list_keys]
    if any(not isinstance(value, bool | int | float | str) for value in values):
        return None
    return tuple((type(value).__name__, value) for value in values)
