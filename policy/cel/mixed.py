"""Finds literals with mixed element types, which Kubernetes rejects. `dyn` counts as a separate type here."""

from collections.abc import Iterable, Iterator

from copyhold.policy.cel.meaning import Checked
from copyhold.policy.cel.syntax import Call, Entry, ListItem, ListOf, MapOf, Node, ParseError, children
from copyhold.policy.cel.types import Type

MIXED = frozenset({"format"})  # functions whose arguments may be lists with mixed types


def mixed(tree: Node, checked: Checked) -> Iterator[ParseError]:
    """Yield an error for the first item, key and value in each literal whose type differs from the earlier ones."""
    nodes = [tree]
    while nodes:
        node = nodes.pop()
        if isinstance(node, Call) and node.name in MIXED:
            continue
        nodes += children(node)
        match node:
            case ListOf(items=items):
                yield from _first_mismatch((item.value, _element_type(item, checked)) for item in items)
            case MapOf(entries=entries):
                yield from _first_mismatch((entry.key, checked.types[entry.key.id]) for entry in entries)
                yield from _first_mismatch((entry.value, _element_type(entry, checked)) for entry in entries)


def _first_mismatch(column: Iterable[tuple[Node, Type]]) -> Iterator[ParseError]:
    before: Type | None = None
    for node, kind in column:
        before = before or kind
        if kind != before:
            message = f"this is of type {kind}, but an earlier element is of type {before}: make all of them dyn()"
            yield ParseError(message, node.at)
            return


def _element_type(held: ListItem | Entry, checked: Checked) -> Type:
    """Return the type of an element's value. For a `?` element, return the type inside the optional."""
    kind = checked.types[held.value.id]
    return kind.parameters[0] if held.optional and kind.parameters else kind
