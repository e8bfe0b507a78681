"""The syntax tree of an expression, before names and types are resolved.

A chain (`a && b && c`, `a + b - c`, `p ? x : q ? y : z`) is a single node, so its length does not add depth.
"""

from typing import Any, Literal

from copyhold.apis.values import value_class
from copyhold.policy.cel.types import Type

LoopKind = Literal["all", "exists", "exists_one", "map", "filter", "transformMap", "transformMapEntry"]


class ParseError(Exception):
    """An error at an offset of the expression. The parser and the checker convert it to a CelError."""

    def __init__(self, message: str, at: int) -> None:
        super().__init__(message)
        self.message = message
        self.at = at


@value_class
class Node:
    """A syntax node. `id` is unique in its tree, and `at` is the offset that errors point to."""

    id: int
    at: int


@value_class
class Constant(Node):
    """A literal."""

    value: Any
    type: Type


@value_class
class Name(Node):
    """A name; `.x` with a leading dot is looked up outside of comprehensions and containers."""

    name: str


@value_class
class Select(Node):
    """`operand.field`, or `operand.?field` when optional."""

    operand: Node
    field: str
    optional: bool = False


@value_class
class Has(Node):
    """`has(operand.field)`."""

    operand: Node
    field: str


@value_class
class Index(Node):
    """`operand[index]`, or `operand[?index]` when optional."""

    operand: Node
    index: Node
    optional: bool = False


@value_class
class Call(Node):
    """`name(arguments)`, or `target.name(arguments)`."""

    name: str
    target: Node | None
    arguments: tuple[Node, ...]


@value_class
class Step:
    """An operand after the first in a chain, with its operator and the operator's offset."""

    id: int
    at: int
    operator: str
    operand: Node


@value_class
class Chain(Node):
    """Two or more operands, joined by left-associative operators of the same precedence."""

    first: Node
    rest: tuple[Step, ...]


@value_class
class Logic(Node):
    """`a && b && ...` or `a || b || ...`."""

    operator: str
    operands: tuple[Node, ...]


@value_class
class Unary(Node):
    """`!operand` or `-operand`."""

    operator: str
    operand: Node


@value_class
class Branch:
    """`test ? value`, with the offset of the `?`."""

    at: int
    test: Node
    value: Node


@value_class
class Choice(Node):
    """`test ? value : test ? value : otherwise`."""

    branches: tuple[Branch, ...]
    otherwise: Node


@value_class
class ListItem:
    """An element of a list literal. An optional element is omitted if it is absent."""

    value: Node
    optional: bool = False


@value_class
class ListOf(Node):
    """`[a, ?b]`."""

    items: tuple[ListItem, ...]


@value_class
class Entry:
    """An entry of a map literal. An optional entry is omitted if its value is absent."""

    key: Node
    value: Node
    optional: bool = False


@value_class
class MapOf(Node):
    """`{a: b, ?c: d}`."""

    entries: tuple[Entry, ...]


@value_class
class Loop(Node):
    """A comprehension: `over.kind(variables..., test, body)`; `test` is None where the macro has none."""

    kind: LoopKind
    over: Node
    variables: tuple[str, ...]
    test: Node | None
    body: Node


@value_class
class Bind(Node):
    """`cel.bind(variable, value, body)`."""

    variable: str
    value: Node
    body: Node


@value_class
class OptionalMap(Node):
    """`target.optMap(variable, body)`; `flat` for `optFlatMap`, whose body is an optional itself."""

    target: Node
    variable: str
    body: Node
    flat: bool


def place(text: str, at: int) -> tuple[int, int]:
    """Return the line and column of an offset. Both start at 1."""
    return text.count("\n", 0, at) + 1, at - text.rfind("\n", 0, at)


def children(node: Node) -> tuple[Node, ...]:
    """Return the direct children of a node."""
    match node:
        case Select(operand=operand) | Has(operand=operand) | Unary(operand=operand):
            return (operand,)
        case Index(operand=operand, index=index):
            return operand, index
        case Call(target=target, arguments=arguments):
            return arguments if target is None else (target, *arguments)
        case Chain(first=first, rest=rest):
            return first, *(step.operand for step in rest)
        case Logic(operands=operands):
            return operands
        case Choice(branches=branches, otherwise=otherwise):
            return *(part for branch in branches for part in (branch.test, branch.value)), otherwise
        case ListOf(items=items):
            return tuple(item.value for item in items)
        case MapOf(entries=entries):
            return tuple(part for entry in entries for part in (entry.key, entry.value))
        case Loop(over=over, test=test, body=body):
            return (over, body) if test is None else (over, test, body)
        case Bind(value=value, body=body):
            return value, body
        case OptionalMap(target=target, body=body):
            return target, body
    return ()
