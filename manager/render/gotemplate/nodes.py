"""The syntax tree of a template. Each node prints as in Go's error messages; `at` is its character offset in the template."""

from dataclasses import field
from typing import Final

from copyhold.apis.values import value_class
from copyhold.manager.render.gotemplate.quote import quote


@value_class
class Identifier:
    """A function's name."""

    at: int
    name: str

    def __str__(self) -> str:
        return self.name


@value_class
class VariableNode:
    """`$x` or `$x.a.b`. The first name includes the dollar sign."""

    at: int
    names: tuple[str, ...]

    def __str__(self) -> str:
        return ".".join(self.names)


@value_class
class Dot:
    """`.`"""

    at: int

    def __str__(self) -> str:
        return "."


@value_class
class Nil:
    """`nil`"""

    at: int

    def __str__(self) -> str:
        return "nil"


@value_class
class FieldNode:
    """`.a.b`"""

    at: int
    names: tuple[str, ...]

    def __str__(self) -> str:
        return "".join(f".{name}" for name in self.names)


@value_class
class ChainNode:
    """Fields of a term, as `(f .x).a.b`."""

    at: int
    term: Operand
    names: tuple[str, ...]

    def __str__(self) -> str:
        return _inner(self.term) + "".join(f".{name}" for name in self.names)


@value_class
class Bool:
    """`true` or `false`."""

    at: int
    value: bool

    def __str__(self) -> str:
        return "true" if self.value else "false"


@value_class
class Number:
    """A number: as int64, None where it does not fit, and as float64."""

    at: int
    text: str
    whole: int | None
    real: float

    def __str__(self) -> str:
        return self.text


@value_class
class String:
    """A string; `quoted` is its literal."""

    at: int
    quoted: str
    value: str

    def __str__(self) -> str:
        return self.quoted


@value_class
class Command:
    """A function or a value, and arguments."""

    at: int
    args: tuple[Operand, ...]

    def __str__(self) -> str:
        return " ".join(map(_inner, self.args))


@value_class
class Pipe:
    """A pipeline: commands that each receive the value of the previous one, and the variables that receive the result."""

    at: int
    variables: tuple[VariableNode, ...]
    assigns: bool
    commands: tuple[Command, ...]

    def __str__(self) -> str:
        declared = ", ".join(map(str, self.variables))
        mark = "" if not self.variables else " = " if self.assigns else " := "
        return declared + mark + " | ".join(map(str, self.commands))


type Operand = Identifier | VariableNode | Dot | Nil | FieldNode | ChainNode | Bool | Number | String | Pipe


@value_class
class TextNode:
    """Text that is written as it is."""

    at: int
    text: str

    def __str__(self) -> str:
        return self.text


@value_class
class ActionNode:
    """A pipeline whose value is written, unless it sets variables."""

    at: int
    pipe: Pipe

    def __str__(self) -> str:
        return f"{{{{{self.pipe}}}}}"


@value_class
class Nodes:
    """A sequence of nodes."""

    at: int
    nodes: tuple[Node, ...] = field(repr=False)

    def __str__(self) -> str:
        return "".join(map(str, self.nodes))


@value_class
class If:
    """`if`, and its `else`."""

    at: int
    pipe: Pipe
    body: Nodes
    otherwise: Nodes | None

    def __str__(self) -> str:
        return _branch("if", self.pipe, self.body, self.otherwise)


@value_class
class With:
    """`with`, and its `else`."""

    at: int
    pipe: Pipe
    body: Nodes
    otherwise: Nodes | None

    def __str__(self) -> str:
        return _branch("with", self.pipe, self.body, self.otherwise)


@value_class
class Range:
    """`range`, and its `else`."""

    at: int
    pipe: Pipe
    body: Nodes
    otherwise: Nodes | None

    def __str__(self) -> str:
        return _branch("range", self.pipe, self.body, self.otherwise)


@value_class
class TemplateNode:
    """`template`: another template is executed here."""

    at: int
    name: str
    pipe: Pipe | None

    def __str__(self) -> str:
        return f"{{{{template {quote(self.name)}{'' if self.pipe is None else f' {self.pipe}'}}}}}"


@value_class
class Break:
    """`break`"""

    at: int

    def __str__(self) -> str:
        return "{{break}}"


@value_class
class Continue:
    """`continue`"""

    at: int

    def __str__(self) -> str:
        return "{{continue}}"


type Node = TextNode | ActionNode | If | With | Range | TemplateNode | Break | Continue


def empty(nodes: Nodes) -> bool:
    """Return True if the nodes are only white space. An action such as `if` is never empty, whatever it contains."""
    return all(isinstance(node, TextNode) and not node.text.strip(_SPACE) for node in nodes.nodes)


# Go's white space. Python's strip() removes more characters.
_SPACE: Final = "\t\n\v\f\r \x85\xa0\u1680\u2028\u2029\u202f\u205f\u3000" + "".join(map(chr, range(0x2000, 0x200B)))


def _inner(term: Operand) -> str:
    return f"({term})" if isinstance(term, Pipe) else str(term)


def _branch(word: str, pipe: Pipe, body: Nodes, otherwise: Nodes | None) -> str:
    return f"{{{{{word} {pipe}}}}}{body}{'' if otherwise is None else f'{{{{else}}}}{otherwise}'}{{{{end}}}}"
