"""Finds the numbers and booleans that a text template has computed. `coercion` converts them where a string is required.

A value is left out if YAML has lost its spelling, as with `1.10` or `no`, because the string would differ from the author's text.
"""

from collections.abc import Iterator
from functools import cached_property
from typing import Any

from yaml.nodes import Node

from copyhold.manager.render.jinja import to_text
from copyhold.manager.render.tree import Path

_VALUES: dict[str, tuple[type, ...]] = {"mapping": (dict,), "sequence": (list,), "scalar": (int, float)}


class ComputedScalars:
    """Compares a template with its output. The lines that it wrote unchanged need no schema."""

    def __init__(self, source: str, rendered: str) -> None:
        self._source = source
        self._rendered = rendered

    def paths(self, node: Node, value: Any, path: Path = ()) -> Iterator[Path]:
        """The paths below a node of the output, which was read as `value`."""
        if isinstance(value, dict):
            for key, item in node.value:
                inner = value.get(key.value)
                if isinstance(inner, _VALUES[item.id]):
                    yield from self.paths(item, inner, (*path, key.value))
        elif isinstance(value, list):
            for index, (item, inner) in enumerate(zip(node.value, value, strict=False)):
                if isinstance(inner, _VALUES[item.id]):
                    yield from self.paths(item, inner, (*path, index))
        elif node.value == to_text(value) and node.start_mark.line in self._changed_lines:
            yield path

    @cached_property
    def _changed_lines(self) -> set[int]:
        literal = set(self._source.splitlines())
        return {index for index, line in enumerate(self._rendered.splitlines()) if line not in literal}
