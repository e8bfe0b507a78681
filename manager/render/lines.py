"""Finds the line of a field in the text of a rendered document."""

from collections.abc import Sequence
from itertools import islice

from yaml.nodes import MappingNode, Node, ScalarNode, SequenceNode

from copyhold.manager.common import yaml_reader
from copyhold.policy.ssa.fields import index_of


def line_of(source: str, position: int, path: Sequence[str]) -> int | None:
    """Return the line (from 1) of a field in the document at `position`, or None if the text lacks the field.

    Raises Unreadable.
    """
    node = next(islice(yaml_reader.nodes(source), position, None), None)
    place = node
    for part in path:
        place, node = _inner(node, part)
    return None if place is None else yaml_reader.line(place)


def _inner(node: Node | None, part: str) -> tuple[Node | None, Node | None]:
    """Follow one path step. Return the node at which the entry starts and its value node, or (None, None)."""
    if isinstance(node, MappingNode):
        keys = ((key, item) for key, item in node.value if isinstance(key, ScalarNode) and key.value == part)
        return next(keys, (None, None))
    index = index_of([_scalars(item) for item in node.value], part) if isinstance(node, SequenceNode) else None
    item = None if node is None or index is None else node.value[index]
    return item, item


def _scalars(item: Node) -> dict[str, str]:
    """The scalars of a map, as they are written."""
    pairs = item.value if isinstance(item, MappingNode) else ()
    return {key.value: value.value for key, value in pairs if isinstance(key, ScalarNode) and isinstance(value, ScalarNode)}
