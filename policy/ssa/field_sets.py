"""Converts the `fieldsV1` of a managedFields entry to a set of paths, and back."""

from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.deep_json import decode_json
from copyhold.policy.ssa.fields import step

Field = tuple[str, ...]
"""A member of a field set, such as `("f:spec", "f:strategy")`. A map or a list entry can be a member beside its own fields."""

Fields = frozenset[Field]

LABELS = ("f:metadata", "f:labels")
ANNOTATIONS = ("f:metadata", "f:annotations")
OWNERS = ("f:metadata", "f:ownerReferences")


def fields_of(*entries: Manifest) -> Fields:
    """The fields of these entries. An apply of `stringData` is recorded under that name, but writes `data`."""
    found = (field for entry in entries for field in _members(entry.get("fieldsV1") or {}, ()))
    return frozenset(("f:data", *field[1:]) if field[0] == "f:stringData" else field for field in found)


def _members(tree: Manifest, path: Field) -> Iterator[Field]:
    if path and (not tree or "." in tree):
        yield path
    for key, inner in tree.items():
        if key != ".":
            yield from _members(inner, (*path, key))


def as_tree(fields: Fields) -> Manifest:
    """The `fieldsV1` with exactly these members."""
    tree: Manifest = {}
    for field in sorted(fields, reverse=True):  # a map follows its own fields
        node = tree
        for key in field:
            node = node.setdefault(key, {})
        if node:
            node["."] = {}
    return tree


def with_ancestors(fields: Iterable[Field]) -> Fields:
    """The fields, and the maps and lists that contain them."""
    return frozenset(field[:length] for field in fields for length in range(1, len(field) + 1))


def containers_of(fields: Iterable[Field]) -> Fields:
    """The maps, lists and list entries that contain these fields."""
    return with_ancestors(field[:-1] for field in fields)


def within(fields: Iterable[Field], roots: Iterable[Field]) -> Fields:
    """The fields that are one of the roots, or are below one."""
    known = set(roots)
    return frozenset(field for field in fields if not known.isdisjoint(with_ancestors([field])))


def named(*paths: str) -> Fields:
    """The fields for paths such as `.spec.replicas`."""
    return frozenset(tuple(f"f:{name}" for name in path.split(".")[1:]) for path in paths)


def is_content(field: Field) -> bool:
    """Whether a field is outside the metadata and the status."""
    return field[0] not in ("f:metadata", "f:status")


def is_entry(field: Field) -> bool:
    """Whether a field is an entry of a list with keys."""
    return field[-1].startswith("k:")


def key_of(field: Field) -> str:
    """The key of a label or an annotation, or "" for any other field."""
    return field[2][2:] if len(field) == 3 and field[:2] in (LABELS, ANNOTATIONS) else ""


def has_key(field: Field, patterns: Iterable[str]) -> bool:
    """Whether a field is a label or an annotation whose key matches one of these patterns."""
    key = key_of(field)
    return bool(key) and any(fnmatchcase(key, pattern) for pattern in patterns)


def readable(field: Field) -> str:
    """The path for a message: `.spec.containers[name=web].image`. The value of a set is content, and is left out."""
    return "".join(map(_readable_key, field))


def _readable_key(key: str) -> str:
    if key.startswith("f:"):
        return step(key[2:])
    names = decode_json(key[2:]) if key.startswith("k:") else {}
    return "[" + ",".join(f"{name}={value}" for name, value in names.items()) + "]"
