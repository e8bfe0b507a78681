"""Field sets in the `fieldsV1` format of `metadata.managedFields`, and operations on them.

The operations are those of structured-merge-diff v6 (https://github.com/kubernetes-sigs/structured-merge-diff). A set contains
paths. Membership of a path implies nothing about the paths below it.

A tree is a dict from element to tree. Elements are written as in `fieldsV1`: `f:<field>`, `k:<keys of an item>`, `v:<value of an
item>`, `i:<index>`. The key `.` makes the node itself a member. Trees are shared and never modified.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

import orjson

type Tree = dict[str, Any]

HERE = "."
LEAF: Tree = {HERE: {}}
"""A member without members below it."""

_ORDER = {"f": 0, "k": 1, "v": 2, "i": 3}
_MARKS = str.maketrans({"<": "\\u003c", ">": "\\u003e", "&": "\\u0026", "\u2028": "\\u2028", "\u2029": "\\u2029"})
_MARKED = re.compile("[<>&\u2028\u2029]")


class BadFieldSet(ValueError):
    """An invalid `fieldsV1`."""


class FieldSet:
    """An immutable set of paths."""

    __slots__ = ("_json", "fitting", "tree")

    def __init__(self, tree: Tree, json: dict[str, Any] | None = None) -> None:
        self.tree = tree
        self._json = json
        self.fitting: object = None  # the type for which `typed.reconcile` last found no change

    @classmethod
    def parse(cls, fields: Mapping[str, Any]) -> FieldSet:
        """Parse a `fieldsV1`. Elements of an unknown kind are ignored. Raises BadFieldSet."""
        return _parse(orjson.dumps(fields))

    @classmethod
    def of(cls, *paths: Iterable[str]) -> FieldSet:
        """Build a set from sequences of field names: `FieldSet.of(("status",), ("metadata", "labels"))`."""
        tree: Tree = {}
        for path in paths:
            single: Tree = LEAF
            for name in reversed(list(path)):
                single = {f"f:{name}": single}
            tree = union(tree, single)
        return cls(tree)

    def fields_v1(self) -> dict[str, Any]:
        """Return the set as `fieldsV1`, in the server's order. The dict is cached, so do not modify it."""
        if self._json is None:
            self._json = _encode(self.tree)
        return self._json

    def union(self, other: FieldSet) -> FieldSet:
        """Return the paths that are in either set."""
        return FieldSet(union(self.tree, other.tree))

    def intersection(self, other: FieldSet) -> FieldSet:
        """Return the paths that are in both sets."""
        return FieldSet(intersection(self.tree, other.tree))

    def difference(self, other: FieldSet) -> FieldSet:
        """Return the paths that are not in `other`. Paths below a path of `other` are kept."""
        return FieldSet(difference(self.tree, other.tree))

    def without(self, other: FieldSet) -> FieldSet:
        """Return the paths that are neither in `other` nor below one of its paths."""
        return FieldSet(without(self.tree, other.tree))

    def leaves(self) -> FieldSet:
        """Return the paths that have no other path below them."""
        return FieldSet(_leaves(self.tree))

    def contains(self, path: Iterable[str]) -> bool:
        """Return True if the path, a sequence of elements such as `["f:data", "f:a"]`, is a member."""
        tree = self.tree
        for element in path:
            if element not in tree:
                return False
            tree = tree[element]
        return HERE in tree and tree is not self.tree

    def paths(self) -> list[str]:
        """All members as the server writes them: `.data.a`, `.spec.ports[port=80,protocol="TCP"]`; shorter ones first."""
        return list(paths(self.tree))

    def __bool__(self) -> bool:
        return bool(self.tree)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, FieldSet) and self.tree == other.tree

    def __hash__(self) -> int:
        return hash(orjson.dumps(self.fields_v1()))

    def __repr__(self) -> str:
        return f"FieldSet({', '.join(self.paths())})"


def union(one: Tree, other: Tree) -> Tree:
    """The paths of either tree."""
    if one is other or not other:
        return one
    if not one:
        return other
    out = dict(one)
    for element, below in other.items():
        mine = out.get(element)
        out[element] = below if mine is None else union(mine, below)
    return out


def intersection(one: Tree, other: Tree) -> Tree:
    """The paths of both trees."""
    if one is other:
        return one
    out: Tree = {}
    for element, below in one.items():
        if element not in other:
            continue
        if element == HERE:
            out[HERE] = below
        elif both := intersection(below, other[element]):
            out[element] = both
    return out


def difference(one: Tree, other: Tree) -> Tree:
    """The paths of the first tree that the second does not have."""
    if not other:
        return one
    out: Tree = {}
    for element, below in one.items():
        if element not in other:
            out[element] = below
        elif element != HERE and (rest := difference(below, other[element])):
            out[element] = rest
    return out


def without(one: Tree, other: Tree) -> Tree:
    """The paths of the first tree that are neither in the second nor below one of its paths."""
    if not other:
        return one
    out: Tree = {}
    for element, below in one.items():
        if element not in other:
            out[element] = below
        elif element != HERE and HERE not in other[element] and (rest := without(below, other[element])):
            out[element] = rest
    return out


def within(one: Tree, other: Tree) -> bool:
    """Return True if the second tree contains all paths of the first."""
    return one is other or all(
        element in other and (not below or within(below, other[element])) for element, below in one.items()
    )


def _leaves(tree: Tree) -> Tree:
    return {element: below if below.keys() == {HERE} else _leaves(below) for element, below in tree.items() if element != HERE}


def paths(tree: Tree, prefix: str = "") -> Iterator[str]:
    """Yield the members in the server's order: those of one level first, then the descendants of each."""
    elements = _sorted_elements(tree)
    for element in elements:
        if HERE in tree[element]:
            yield prefix + readable(element)
    for element in elements:
        yield from paths(tree[element], prefix + readable(element))


# Elements


def json_text(value: Any) -> str:
    """Encode a value for an element as Go does: HTML characters are escaped, keys are sorted, and 80.0 is 80."""
    text = orjson.dumps(_plain(value), option=orjson.OPT_SORT_KEYS).decode()
    return text.translate(_MARKS) if _MARKED.search(text) else text


def _plain(value: Any) -> Any:
    if isinstance(value, float) and value.is_integer() and abs(value) < 1e21:
        return int(value)
    if isinstance(value, list):
        return [_plain(item) for item in value]
    if isinstance(value, dict):
        return {name: _plain(item) for name, item in value.items()}
    return value


def key_element(keys: Iterable[tuple[str, Any]]) -> str:
    """Return the element for an item of an associative list. The keys must be sorted by name."""
    return f"k:{{{','.join([f'{_text(name)}:{scalar_text(value)}' for name, value in keys])}}}"


def value_element(value: Any) -> str:
    """The element of an item of a set."""
    return f"v:{scalar_text(value)}"


@lru_cache(maxsize=8192)
def _text(value: str) -> str:
    return json_text(value)


def scalar_text(value: Any) -> str:
    """`json_text`, with fast paths for strings and integers."""
    kind = value.__class__
    return _text(value) if kind is str else str(value) if kind is int else json_text(value)


@lru_cache(maxsize=8192)
def readable(element: str) -> str:
    """Format an element for a message: `.name`, `[port=80,protocol="TCP"]`, `[="value"]` or `[0]`."""
    kind, text = element[0], element[2:]
    if kind == "f":
        return f".{text}"
    if kind == "i":
        return f"[{text}]"
    if kind == "v":
        return f"[={_readable(orjson.loads(text))}]"
    return f"[{','.join(f'{name}={_readable(value)}' for name, value in orjson.loads(text).items())}]"


def _readable(value: Any) -> str:
    if isinstance(value, str):
        return quoted(value)
    if isinstance(value, list):
        return f"[{','.join(map(_readable, value))}]"
    if isinstance(value, dict):
        return "".join(f"{name}={_readable(value[name])}" for name in sorted(value))
    return orjson.dumps(value).decode()


def quoted(text: str) -> str:
    """Quote a string. For printable strings, the result equals Go's %q."""
    return orjson.dumps(text).decode()


def _sorted_elements(tree: Tree) -> list[str]:
    elements = [element for element in tree if element != HERE]
    # Most levels have only field names, which sort as plain strings.
    if all(element[0] == "f" for element in elements):
        return sorted(elements)
    return sorted(elements, key=_rank)


@lru_cache(maxsize=8192)
def _rank(element: str) -> tuple[Any, ...]:
    """Return the sort key of an element: fields first, then keys, values and indexes."""
    kind, text = element[0], element[2:]
    if kind == "f":
        return (0, text)
    if kind == "i":
        return (3, int(text))
    if kind == "v":
        return (2, _value_sort_key(orjson.loads(text)))
    return (1, tuple((name, _value_sort_key(value)) for name, value in orjson.loads(text).items()))


def _value_sort_key(value: Any) -> tuple[Any, ...]:
    """Return a sort key for a value of any type: numbers first, then strings, booleans, lists, maps and null."""
    if isinstance(value, bool):
        return (2, value)
    if isinstance(value, int | float):
        return (0, value)
    if isinstance(value, str):
        return (1, value)
    if isinstance(value, list):
        return (3, tuple(map(_value_sort_key, value)))
    if isinstance(value, dict):
        return (4, tuple((name, _value_sort_key(value[name])) for name in sorted(value)))
    return (5,)


# Text


def _encode(tree: Tree) -> dict[str, Any]:
    out: dict[str, Any] = {HERE: {}} if HERE in tree and len(tree) > 1 else {}
    for element in _sorted_elements(tree):
        out[element] = _encode(tree[element])
    return out


@lru_cache(maxsize=4096)
def _parse(text: bytes) -> FieldSet:
    # Thousands of objects have the same few sets, such as all copies of one ConfigMap.
    return FieldSet(_decode(orjson.loads(text)))


def _decode(fields: Any) -> Tree:
    if not isinstance(fields, dict):
        raise BadFieldSet(f"an object was expected, not {fields!r}")
    out: Tree = {}
    for key, below in fields.items():
        if key == HERE:
            continue
        element = _canonical(key)
        if element is None:
            continue
        node = _decode(below)
        # An element without children is itself a member.
        if HERE in below or not node:
            node = {HERE: {}, **node}
        out[element] = union(out.get(element, {}), node)
    return out


@lru_cache(maxsize=8192)
def _canonical(key: str) -> str | None:
    """Return the canonical form of an element, or None for an unknown kind of element."""
    if key[1:2] != ":":
        raise BadFieldSet(f"missing colon: {key}")
    kind, text = key[0], key[2:]
    if kind not in _ORDER:
        return None
    try:
        if kind == "k":
            return key_element(sorted(orjson.loads(text).items()))
        if kind == "v":
            return value_element(orjson.loads(text))
        return key if kind == "f" else f"i:{int(text)}"
    except (ValueError, AttributeError) as error:
        raise BadFieldSet(f"{key}: {error}") from error
