"""Generates random text/template templates. Most are valid, and some fail when they are executed."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any, Final

from hypothesis import strategies as st

Draw = Callable[[st.SearchStrategy[Any]], Any]

DATA: Final[dict[str, Any]] = {
    "text": "a <b> & 'c'",
    "word": "é→x",
    "empty": "",
    "whole": 5,
    "zero": 0,
    "less": -17,
    "real": 2.5,
    "huge": 1.5e21,
    "yes": True,
    "no": False,
    "nothing": None,
    "list": [1, "b", None, 2.5],
    "words": ["x", "y"],
    "none": [],
    "lists": [[1, 2], ["z"], []],
    "map": {"x": 1, "y": None, "z": {"q": "deep"}, "list": [1, 2]},
    "maps": [{"name": "one", "n": 1}, {"name": "two"}],
    "void": {},
}
_FIELDS: Final = [
    *(f".{name}" for name in DATA),
    ".map.x",
    ".map.y",
    ".map.z.q",
    ".map.list",
    ".map.none",
    ".absent",
    ".absent.more",
]
_WRONG: Final = [".text.more", ".nothing.more", ".map.y.more", ".list.x", ".x", ".name", "$.text.more", "$nowhere", ". 1"]
_WHOLES: Final = [
    "0",
    "1",
    "2",
    "-1",
    "5",
    "0x1F",
    "0b101",
    "0o17",
    "017",
    "1_000",
    "'a'",
    "'\\n'",
    "9223372036854775807",
    "(len $)",
]
_REALS: Final = ["3.5", "1e3", "1.0", ".5", "0x1p4", "1e100", "-2.5e-7", "1_0.5"]
_STRINGS: Final = ['""', '"x"', '"a b"', '"é"', "`raw\\n`", '"\\u00e9\\n\\x41"', '"q"', '"z"', '"name"', '(printf "%v" 1)']
_OTHERS: Final = ["true", "false", "nil", "9223372036854775808", "(not true)", "(print nil)"]
_INDEXES: Final = [
    "list 0",
    "list 4",
    "list -1",
    'map "x"',
    'map "z" "q"',
    'map "no"',
    "lists 1 0",
    "word 1",
    'words "x"',
    "maps 0",
    "map nil",
]
_PAIRS: Final = {
    "$.whole": _WHOLES,
    "$.less": _WHOLES,
    "$.real": _REALS,
    "$.text": _STRINGS,
    "$.word": _STRINGS,
    "1": ["2", "2.0", '"1"', "$.list"],
}
_TEXTS: Final = ["a", "b ", " c", "\n", "  \n ", "- x: ", "é", "}", "{ ", "\t", "{ { "]
_ARITY: Final = {
    "not": 1,
    "len": 1,
    "print": 2,
    "println": 2,
    "html": 1,
    "js": 1,
    "urlquery": 1,
    "and": 2,
    "or": 2,
    "eq": 2,
    "ne": 2,
    "lt": 2,
}
# Deterministic Sprig functions, by their number of arguments.
_SPRIG_ONE: Final = """
    upper lower title trim quote squote toString int int64 float64 toJson first last initial rest empty kindOf typeOf b64enc
    b64dec sha256sum sortAlpha uniq reverse floor ceil compact
"""
_SPRIG_TWO: Final = """
    default list dict add sub mul div mod max join splitList has indent nindent trunc contains get hasPrefix trimSuffix coalesce
    concat append prepend without hasKey pick omit cat repeat kindIs round
"""
_SPRIG_THREE: Final = "ternary replace substr set dig"
_SPRIG: Final = {name: count for count, names in enumerate((_SPRIG_ONE, _SPRIG_TWO, _SPRIG_THREE), 1) for name in names.split()}
_VARIABLES: Final = ["$a", "$b", "$c"]
_TEMPLATES: Final = ["alpha", "beta", "gamma"]
_VERBS: Final = "vvvsdqtTxXbocUeEfFgGO"


@dataclass(frozen=True, slots=True)
class Scope:
    """The state at one position in a template: the visible variables, the value of dot, and the allowed actions."""

    variables: list[str] = field(default_factory=list)  # declarations are appended
    root: bool = True  # `.` is the data
    ranged: bool = False  # `break` is allowed
    callable: int = 0  # how many templates may be called
    sprig: bool = False  # Sprig functions are available

    def inner(self, *names: str, **changes: Any) -> Scope:
        """The scope of a block in this one."""
        return replace(self, variables=[*self.variables, *names], **changes)


# The rules are functions that draw, and not strategies. Creating a strategy for each use of a rule takes longer than executing
# the resulting template.


@cache
def _one(*choices: Any) -> st.SearchStrategy[Any]:
    return st.sampled_from(choices)


def _rarely(draw: Draw, one_of: int) -> bool:
    return bool(draw(st.integers(1, one_of)) == one_of)


def patterns(draw: Draw) -> str:
    """A printf format string, as a literal."""
    pieces = []
    for _ in range(draw(st.integers(1, 3))):
        flags = "".join(draw(st.lists(_one(*"+-# 0"), max_size=2)))
        width = draw(_one("", "", "", "1", "6", "12", "*", "[1]*", "[2]"))
        precision = draw(_one("", "", "", ".", ".0", ".2", ".5", ".*", ".[1]*"))
        number = draw(_one("", "", "", "", "[1]", "[2]", "[9]", "[x]"))
        pieces.append(f"{draw(_one('', 'a', ' '))}%{flags}{width}{precision}{number}{draw(_one(*_VERBS, '%', 'z', '!', ''))}")
    return f'"{"".join(pieces)}"'


def operands(draw: Draw, scope: Scope, depth: int) -> str:
    """A field, a literal, a variable, or a pipeline in parentheses."""
    if _rarely(draw, 25):
        return str(draw(_one(*_WRONG)))
    kind = draw(st.integers(0, 9))
    if kind < 4:
        return ("" if scope.root and draw(st.booleans()) else "$") + str(draw(_one(*_FIELDS)))
    if kind < 6:
        return str(draw(st.one_of(_one(*_WHOLES), _one(*_REALS), _one(*_STRINGS), _one(*_OTHERS))))
    if kind < 8 or depth <= 0:
        return str(draw(_one(".", "$", *scope.variables)))
    return f"({pipelines(draw, scope, depth - 1)}){'' if not _rarely(draw, 12) else draw(_one('.x', '.z.q'))}"


def calls(draw: Draw, scope: Scope, depth: int, *, piped: bool) -> str:
    """A function call, whose last argument may come from a pipeline."""
    kind = draw(st.integers(0, 7))
    if kind == 0:
        given = [operands(draw, scope, depth) for _ in range(draw(st.integers(0, 3)))]
        return " ".join(["printf", patterns(draw), *given])
    if kind == 1 and not piped:
        places = [draw(_one("0", "0", "1", "1", "2", "4", "-1", "nil", '"x"')) for _ in range(draw(st.integers(0, 3)))]
        return " ".join(["slice", f"$.{draw(_one('text', 'word', 'list', 'words', 'map', 'none', 'nothing'))}", *places])
    if kind == 2 and not piped:
        return f"index $.{draw(_one(*_INDEXES))}"
    if kind == 3 and not piped:
        left = draw(_one(*_PAIRS))
        return f"{draw(_one('eq', 'ne', 'lt', 'le', 'gt', 'ge'))} {left} {draw(_one(*_PAIRS[left]))}"
    arity = _SPRIG if scope.sprig and draw(st.booleans()) else _ARITY
    function = draw(_one(*arity))
    count = draw(st.integers(0, 3)) if _rarely(draw, 12) else arity[function] - piped
    return " ".join([function, *(operands(draw, scope, depth) for _ in range(count))])


def pipelines(draw: Draw, scope: Scope, depth: int) -> str:
    """One to three commands."""
    made = [operands(draw, scope, depth) if draw(st.booleans()) else calls(draw, scope, depth, piped=False)]
    made += [calls(draw, scope, depth, piped=True) for _ in range(draw(_one(0, 0, 0, 1, 2)))]
    return str(draw(_one(" | ", "|", " |\n "))).join(made)


def actions(draw: Draw, inside: str) -> str:
    """An action in its delimiters, sometimes with trim markers."""
    left = draw(_one("{{", "{{", "{{ ", "{{- ", "{{-\n"))
    return f"{left}{inside}{draw(_one('}}', '}}', ' }}', ' -}}', chr(10) + '-}}'))}"


def nodes(draw: Draw, scope: Scope, depth: int) -> str:
    """Text, actions and blocks."""
    return "".join(_node(draw, scope, depth) for _ in range(draw(st.integers(0, 4))))


def _node(draw: Draw, scope: Scope, depth: int) -> str:
    kind = draw(st.integers(0, 13))
    if kind < 3:
        return str(draw(_one(*_TEXTS)))
    if kind < 6 or depth <= 0:
        return actions(draw, pipelines(draw, scope, 2))
    if kind == 6:
        return _declaration(draw, scope)
    if kind < 9:
        return _branch(draw, draw(_one("if", "with")), scope, depth - 1)
    if kind < 11:
        return _range(draw, scope, depth - 1)
    if kind == 11 and scope.callable:
        name = "absent" if _rarely(draw, 15) else draw(_one(*_TEMPLATES[: scope.callable]))
        return actions(draw, f'template "{name}"{draw(_one("", " .", " $", " $.map", " 1"))}')
    if kind == 12 and scope.ranged:
        leave = actions(draw, draw(_one("break", "continue")))
        return f"{actions(draw, f'if {pipelines(draw, scope, 1)}')}{leave}{actions(draw, 'end')}"
    return str(draw(_one("{{/* c */}}", "{{- /* c */ -}}", "{{/* a\nb */ -}}", '{{""}}')))


def _declaration(draw: Draw, scope: Scope) -> str:
    value = pipelines(draw, scope, 1)
    if scope.variables and draw(st.booleans()):
        return actions(draw, f"{draw(_one(*scope.variables))} = {value}")
    scope.variables.append(draw(_one(*_VARIABLES)))
    return actions(draw, f"{scope.variables[-1]} := {value}")


def _branch(draw: Draw, word: str, scope: Scope, depth: int) -> str:
    head, visible = pipelines(draw, scope, 2), scope.inner()
    if _rarely(draw, 5):
        visible = scope.inner(draw(_one(*_VARIABLES)))
        head = f"{visible.variables[-1]} := {head}"
    inside = replace(visible, root=scope.root and word == "if")
    made = actions(draw, f"{word} {head}") + nodes(draw, inside.inner(), depth)
    if _rarely(draw, 4):
        made += actions(draw, f"else {word} {pipelines(draw, visible, 1)}") + nodes(draw, inside.inner(), depth)
    if draw(st.booleans()):
        made += actions(draw, "else") + nodes(draw, visible.inner(), depth)
    return made + actions(draw, "end")


def _range(draw: Draw, scope: Scope, depth: int) -> str:
    over = draw(_one("$.list", "$.words", "$.map", "$.maps", "$.none", "$.void", "3", "$.whole", "0", "$", "$.lists"))
    if _rarely(draw, 5):
        over = pipelines(draw, scope, 1)
    count = draw(_one(0, 0, 1, 2))
    names = list(draw(st.permutations(_VARIABLES)))[:count]
    inside = scope.inner(*names, root=False, ranged=True)
    if count and len(scope.variables) >= count and _rarely(draw, 4):
        over = f"{', '.join(draw(_one(*scope.variables)) for _ in range(count))} = {over}"
        inside = scope.inner(root=False, ranged=True)
    elif count:
        over = f"{', '.join(names)} := {over}"
    made = actions(draw, f"range {over}") + nodes(draw, inside, depth)
    if _rarely(draw, 4):
        made += actions(draw, "else") + nodes(draw, inside.inner(root=scope.root, ranged=scope.ranged), depth)
    return made + actions(draw, "end")


@st.composite
def templates(draw: Draw, *, sprig: bool = False) -> str:
    """A whole template, sometimes with definitions. A definition calls only earlier ones."""
    count = draw(_one(0, 0, 1, 3))
    made = ""
    for number, name in enumerate(_TEMPLATES[:count]):
        body = nodes(draw, Scope(root=False, callable=number, sprig=sprig), 1)
        made += actions(draw, f'define "{name}"') + body + actions(draw, "end")
    if _rarely(draw, 5):
        made += actions(draw, 'block "own" .map') + nodes(draw, Scope(root=False, sprig=sprig), 1) + actions(draw, "end")
    return made + nodes(draw, Scope(callable=count, sprig=sprig), 3)


_INSERTED: Final = [*"\"`'()|:=,.$- \n1é", "", "{{", "}}", "end", "$a", "nil", "{{else}}"]


@st.composite
def broken(draw: Draw) -> str:
    """A template with a few changed characters."""
    text: str = draw(templates().filter(bool))
    for _ in range(draw(st.integers(1, 2))):
        at = draw(st.integers(0, len(text)))
        text = text[:at] + draw(_one(*_INSERTED)) + text[at + draw(st.integers(0, 3)) :]
    return text
