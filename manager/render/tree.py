"""Compiles a manifest whose strings are templates to a tree once, and renders it with the variables of each job."""

import math
import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from jinja2 import Undefined

from copyhold.apis.advice import prefixed
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.render import functions, jinja, template_warnings
from copyhold.manager.render.jinja import CompiledTemplate, Failed
from copyhold.manager.render.names import NO_NAMES, Names

Tree = dict[str, Any]
Path = tuple[str | int, ...]

NODES = 100_000  # values of one document
DEPTH = 64


@value_class
class Static:
    """A part without templates, which is passed on unchanged."""

    value: Any


@value_class
class Leaf:
    """A string that is a template."""

    template: CompiledTemplate
    place: str


@value_class
class Fields:
    """A map of which a key or a value is a template."""

    entries: tuple[tuple[str | Leaf, Node], ...]
    place: str


@value_class
class ListNode:
    """A list of which an item is a template."""

    items: tuple[Node, ...]


Node = Static | Leaf | Fields | ListNode


def compile_tree(value: Any, place: str, problems: list[Invalid] | None = None, names: Names = NO_NAMES) -> Node:
    """The tree with its strings compiled. Raises Invalid, or collects it in `problems`."""
    if isinstance(value, str):
        return leaf_of(value, place, problems, names) if jinja.is_template(value) else Static(value)
    if isinstance(value, dict):
        entries = tuple(
            (
                leaf_of(key, f"{place}{step(key)}", problems, names) if jinja.is_template(key) else key,
                compile_tree(item, f"{place}{step(key)}", problems, names),
            )
            for key, item in value.items()
        )
        static = all(isinstance(key, str) and isinstance(node, Static) for key, node in entries)
        return Static(value) if static else Fields(tuple((k, n) for k, n in entries if not isinstance(k, Static)), place)
    if isinstance(value, list):
        items = tuple(compile_tree(item, f"{place}[{index}]", problems, names) for index, item in enumerate(value))
        return Static(value) if all(isinstance(node, Static) for node in items) else ListNode(items)
    return Static(value)


def step(key: str) -> str:
    """One step of a field path, as the API server writes it."""
    return f".{key}" if re.fullmatch(r"[A-Za-z0-9_-]+", key) else f"[{key}]"


def leaf_of(source: str, place: str, problems: list[Invalid] | None, names: Names = NO_NAMES) -> Any:
    """Compile a string. If it is invalid, raise Invalid, or add the problem to `problems` and return the string as Static."""
    try:
        return Leaf(jinja.compile_template(source, known=names), place)
    except Failed as failure:
        problem = invalid(place, failure)
        if problems is None:
            raise problem from None
        problems.append(problem)
        return Static(source)


def invalid(place: str, failure: Failed) -> Invalid:
    """Convert the failure of a template to an Invalid problem with its field path and line."""
    line = f", line {failure.line}" if failure.line else ""
    return Invalid(Reason.RENDER_FAILED, prefixed(f"{place}{line}: ", failure.message))


class Run:
    """One render of a tree. It limits the size of the result, and records where an expression gave a number or a boolean."""

    def __init__(self, variables: jinja.Variables, characters: int) -> None:
        self.variables = variables
        self.scalars: list[Path] = []
        self._nodes = NODES
        self._characters = characters

    def render(self, node: Node, path: Path = ()) -> Any:
        """The value of a node. Raises Invalid."""
        if isinstance(node, Static):
            return node.value
        if isinstance(node, Leaf):
            return self._evaluate(node, partial(self._value, node, path))
        if isinstance(node, ListNode):
            return [self.render(item, (*path, index)) for index, item in enumerate(node.items)]
        made: Tree = {}
        for key, item in node.entries:
            name = key if isinstance(key, str) else self.string(key)
            if name in made:
                raise Invalid(Reason.RENDER_FAILED, f"{node.place}: two keys of this map render to the same text")
            made[name] = self.render(item, (*path, name))
        return made

    def string(self, leaf: Leaf) -> str:
        """Render a leaf as a string, with the JSON spelling for other scalars. Raises Invalid."""
        return str(self._evaluate(leaf, partial(_string, leaf)))

    def _evaluate(self, leaf: Leaf, convert: Callable[[Any], Any]) -> Any:
        if warnings := self.variables.get(template_warnings.VARIABLE):
            warnings.field = leaf.place
        try:
            return leaf.template.value(self.variables, convert=convert)
        except Failed as failure:
            raise invalid(leaf.place, failure) from None

    def _value(self, leaf: Leaf, path: Path, value: Any) -> Any:
        if type(value) is str:
            return value
        if isinstance(value, dict) and jinja.name_advice(leaf.template.source):
            if path[:1] == ("metadata",) and len(path) > 1:
                return _string(leaf, value)  # raises
            self.scalars.append(path)  # the schema decides whether an object is allowed there
        return self._plain(value, path)

    def _plain(self, value: Any, path: Path, depth: int = 0) -> Any:
        """Convert the result of an expression to JSON. Values are counted, because a list can contain another many times."""
        self._nodes -= 1
        if self._nodes < 0 or depth > DEPTH:
            raise Failed(f"the result has more than {NODES} values or {DEPTH} levels")
        if isinstance(value, str):
            self._characters -= len(value)
            if self._characters < 0:
                raise Failed("the value is too large for one document")
            return str.__str__(value)
        if isinstance(value, bool | int | float):
            if isinstance(value, float) and not math.isfinite(value):
                raise Failed("infinity and NaN are not allowed in a manifest")
            if isinstance(value, int) and not -(1 << 63) <= value < 1 << 64:
                raise Failed("a number has more than 64 bits")
            self.scalars.append(path)
            return value
        if value is None:
            return None
        if isinstance(value, dict):
            if not all(isinstance(key, str) for key in value):
                raise Failed("a key of a map must be a string")
            return {str.__str__(key): self._plain(item, (*path, str(key)), depth + 1) for key, item in value.items()}
        if isinstance(value, list | tuple | Iterator) or type(value).__name__ in ("dict_keys", "dict_values", "dict_items"):
            return [self._plain(item, (*path, index), depth + 1) for index, item in enumerate(value)]
        if isinstance(value, Undefined):
            return str(value)  # raises
        raise Failed("the expression returns a function or an object of the template engine, not data")


def _string(leaf: Leaf, value: Any) -> str:
    try:
        return str.__str__(jinja.to_text(value))
    except functions.BadArguments:
        raise Failed(jinja.name_advice(leaf.template.source) or "the value must be a string, not a map or a list") from None


def leaves(node: Node) -> Iterator[Leaf]:
    """All templates of a tree."""
    if isinstance(node, Leaf):
        yield node
    elif isinstance(node, ListNode):
        for item in node.items:
            yield from leaves(item)
    elif isinstance(node, Fields):
        for key, item in node.entries:
            if isinstance(key, Leaf):
                yield key
            yield from leaves(item)
