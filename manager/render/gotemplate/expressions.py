"""Compiles pipelines into closures: fields, variables, function calls and their arguments.

Compiling never fails. As in Go, a wrong argument is an error only when it is evaluated, so its closure raises the error.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from operator import itemgetter
from typing import Any, Final, Literal, NamedTuple

from copyhold.manager.render.gotemplate.calls import FITTING, Argument, call
from copyhold.manager.render.gotemplate.errors import CallError, Exceeded, TemplateError
from copyhold.manager.render.gotemplate.frame import LAST_NODE, MISSING_KEY, UNSET, Code, Frame, Scope, unsetting
from copyhold.manager.render.gotemplate.function import VALUE, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.functions import AND, CALL, OR
from copyhold.manager.render.gotemplate.nodes import (
    Bool,
    ChainNode,
    Command,
    Dot,
    FieldNode,
    Identifier,
    Nil,
    Node,
    Nodes,
    Number,
    Operand,
    Pipe,
    String,
    VariableNode,
)
from copyhold.manager.render.gotemplate.quote import quote
from copyhold.manager.render.gotemplate.source import TemplateText, shown
from copyhold.manager.render.gotemplate.value import (
    ANY,
    MISSING,
    Int64,
    Named,
    Object,
    assignable,
    element,
    gotype,
    nillable,
    truth,
    zero,
)

type MissingKey = Literal["default", "invalid", "zero", "error"]
type Located = Node | Nodes | Operand | Command


class Slot(NamedTuple):
    """A value, and whether Go keeps it in an interface: its type in messages is then `interface {}`."""

    value: Any
    boxed: bool = False

    @property
    def type(self) -> str:
        """The static type."""
        return ANY if self.boxed else gotype(self.value)


class Compiled(NamedTuple):
    """A closure, and the node that it evaluates last. Go reports an error about the resulting value at that node.

    `last` is None if it depends on the data, as after `and`. The closure then stores the node in the frame.
    """

    code: Code
    last: Located | None

    def at(self, frame: Frame) -> Located:
        """The node that was evaluated last."""
        return self.last or frame[LAST_NODE]


class _Arguments(NamedTuple):
    """The arguments of a command, and the frame index of the previous command's value if there is one."""

    args: tuple[Operand, ...] = ()
    piped: int | None = None

    @property
    def total(self) -> int:
        return len(self.args) + (self.piped is not None)


_NO_ARGUMENTS: Final = _Arguments()


class Expressions:
    """Compiles the pipelines of one template. `dot` is always the frame index of the dot.

    `cost` is the total cost of the compiled nodes, in quarters of a step.
    """

    def __init__(self, name: str, *, source: TemplateText, functions: Functions) -> None:
        self.name = name
        self.source = source
        self.functions = functions
        self.scope = Scope()
        self.cost = 0

    # Errors

    def error(self, node: Located, message: str, safe: str = "") -> TemplateError:
        """The error at a node. `safe` replaces a message that quotes a value."""
        line, column = self.source.position(node.at)
        where = f"template: {self.source.name}:{line}:{column}: executing {quote(self.name)} at <{shown(node)}>: "
        return TemplateError(where + message, line, column, self.source.name, safe=where + (safe or message))

    def _error_closure(self, node: Located | None, message: str) -> Compiled:
        def run(frame: Frame) -> Any:
            raise self.error(node or frame[LAST_NODE], message)

        return Compiled(run, node)

    # Variables

    def locate(self, name: str, at: Callable[[Frame], Located]) -> int | Callable[[Frame], int]:
        """The frame index of a variable. If its declaration can be skipped, a function that finds the index or raises."""
        indexes, certain = self.scope.find(name)
        if certain and len(indexes) == 1:
            return indexes[0]
        self.cost += len(indexes)

        def search(frame: Frame) -> int:
            for index in indexes:
                if frame[index] is not UNSET:
                    return index
            raise self.error(at(frame), f"undefined variable: {name}")

        return search

    def _variable(self, node: VariableNode) -> Compiled:
        index = self.locate(node.names[0], lambda _: node)
        return Compiled(itemgetter(index) if isinstance(index, int) else lambda frame: frame[index(frame)], node)

    # Pipelines

    def pipeline(self, dot: int, pipe: Pipe) -> Compiled:
        """The value of the last command, which is also assigned to the pipeline's variables. Nil becomes MISSING."""
        commands = self.commands(dot, pipe)
        code = commands.code
        targets = self.targets(pipe, commands)

        def run(frame: Frame) -> Any:
            return MISSING if (value := code(frame)) is None else value

        def assigning(frame: Frame) -> Any:
            value = run(frame)
            for target in targets:
                index = target if isinstance(target, int) else target(frame)
                frame[index], frame[index + 1] = value, False
            return value

        return Compiled(assigning if targets else run, commands.last)

    def targets(self, pipe: Pipe, commands: Compiled) -> list[int | Callable[[Frame], int]]:
        """Declare or locate the variables that a pipeline sets."""
        names = [variable.names[0] for variable in pipe.variables]
        return [self.locate(name, commands.at) if pipe.assigns else self.scope.declare(name) for name in names]

    def commands(self, dot: int, pipe: Pipe) -> Compiled:
        """The value of the last command, which can be None. The pipeline's variables are not set."""
        if len(pipe.commands) == 1:
            return self._command(dot, pipe.commands[0], None, pipe)
        piped = self.scope.allocate()
        compiled = [self._command(dot, pipe.commands[0], None, pipe)]
        for command in pipe.commands[1:]:
            compiled.append(self._command(dot, command, piped, compiled[-1].last))
        *earlier, final = (each.code for each in compiled)

        def run(frame: Frame) -> Any:
            for code in earlier:
                frame[piped] = MISSING if (value := code(frame)) is None else value
            return final(frame)

        return Compiled(run, compiled[-1].last)

    def _command(self, dot: int, command: Command, piped: int | None, before: Located | None) -> Compiled:
        """`before` is the node that was evaluated before the command."""
        first, given = command.args[0], _Arguments(command.args[1:], piped)
        self.cost += 1
        if isinstance(first, Identifier):
            return self._invoke(dot, self.functions[first.name], first, command, given)
        if isinstance(first, FieldNode | ChainNode) or (isinstance(first, VariableNode) and len(first.names) > 1):
            return self._fields(dot, first, given)
        if given.total:
            return self._error_closure(
                before if isinstance(first, Pipe) else first, f"can't give argument to non-function {first}"
            )
        if isinstance(first, Nil):
            return self._error_closure(first, "nil is not a command")
        return self._constant(first) if isinstance(first, Bool | String | Number) else self._operand(dot, first)

    def _constant(self, node: Bool | String | Number) -> Compiled:
        """A literal where any type is allowed: its syntax decides the type."""
        if not isinstance(node, Number):
            return _constant_closure(node.value, node)
        if not _is_integer(node.text) and set(node.text) & set(".eEpP"):
            return _constant_closure(node.real, node)
        return self._error_closure(node, f"{node} overflows int") if node.whole is None else _constant_closure(node.whole, node)

    def _operand(self, dot: int, node: Operand) -> Compiled:
        """An operand that is not a literal."""
        match node:
            case Dot():
                return Compiled(itemgetter(dot), node)
            case VariableNode() if len(node.names) == 1:
                return self._variable(node)
            case FieldNode() | VariableNode() | ChainNode():
                return self._fields(dot, node, _NO_ARGUMENTS)
            case Pipe():
                return self.pipeline(dot, node)
            case Identifier():
                return self._invoke(dot, self.functions[node.name], node, node, _NO_ARGUMENTS)
        return self._error_closure(node, f"indirection through explicit nil in {node}")

    # Fields

    def _fields(self, dot: int, node: FieldNode | ChainNode | VariableNode, given: _Arguments) -> Compiled:
        """Compile a chain of fields. If the last one is a method, it receives the arguments."""
        self.cost += len(node.names)
        names = node.names[1:] if isinstance(node, VariableNode) else node.names
        index: int | Callable[[Frame], int] = dot
        last: Located | None = node
        if isinstance(node, VariableNode):
            index = self.locate(node.names[0], lambda _: node)
        elif isinstance(node, ChainNode):
            term, last = self._operand(dot, node.term)
            index = partial(_store_term, term, self.scope.allocate())
        with self.scope.optional() as declared:
            method = self._method(dot, node, given)

        def checked(frame: Frame) -> Any:
            place = index if isinstance(index, int) else index(frame)
            slot, at = Slot(frame[place], frame[place + 1]), last or frame[LAST_NODE]
            for name in names[:-1]:
                slot = self._field(frame, slot, name, at, plain, arguments=False)
            frame[LAST_NODE] = at
            return self._field(frame, slot, names[-1], at, method, arguments=bool(given.total)).value

        plain = self._method(dot, node, _NO_ARGUMENTS) if given.total else method
        if given.total:
            return Compiled(unsetting(declared, checked), None)
        return Compiled(_entries(index, names, checked) if isinstance(index, int) else checked, last)

    def _field(self, frame: Frame, slot: Slot, name: str, at: Located, method: Callable[..., Any], *, arguments: bool) -> Slot:
        value = slot.value
        if isinstance(value, dict):
            if arguments:
                raise self.error(at, f"{name} is not a method but has arguments")
            return self._entry(frame, value, name, at)
        if value is MISSING:
            if frame[MISSING_KEY] == "error":
                raise self.error(at, f"nil data; no entry for key {quote(name)}")
            return Slot(MISSING)
        if value is None:
            raise self.error(at, f"nil pointer evaluating {ANY}.{name}")
        if isinstance(value, Named) and name in value.methods:
            return Slot(method(frame, value, value.methods[name], at))
        if isinstance(value, Object) and name in (fields := value.fields()):
            if arguments:
                raise self.error(at, f"{name} has arguments but cannot be invoked as function")
            return Slot(fields[name])
        raise self.error(at, f"can't evaluate field {name} in type {slot.type}")

    def _entry(self, frame: Frame, entries: dict[str, Any], name: str, at: Located) -> Slot:
        held = element(entries)
        if name in entries:
            return Slot(entries[name], held == ANY)
        if frame[MISSING_KEY] == "error":
            raise self.error(at, f"map has no entry for key {quote(name)}")
        return Slot(zero(held), held == ANY) if frame[MISSING_KEY] == "zero" else Slot(MISSING)

    def _method(self, dot: int, node: Operand, given: _Arguments) -> Callable[[Frame, Named, TemplateFunction, Located], Any]:
        """Calls a method. Its parameters are known only when the receiver is, so each call binds the arguments."""
        operands = self._operands(dot, given)

        def run(frame: Frame, receiver: Named, method: TemplateFunction, at: Located) -> Any:
            bound = replace(method, call=lambda context, *values: method.call(context, receiver, *values))
            compiled = self._argument_count_error(bound, at, given) or self._call(bound, at, node, given, operands)
            value = compiled.code(frame)
            frame[LAST_NODE] = compiled.at(frame)
            return value

        return run

    # Functions

    def _invoke(
        self, dot: int, function: TemplateFunction, name: Identifier, at: Operand | Command, given: _Arguments
    ) -> Compiled:
        self.cost += 2
        if function is AND or function is OR:
            return self._argument_count_error(function, name, given) or self._short_circuit(
                dot, name, given, until=function is OR
            )
        if function is CALL:
            function = replace(CALL, call=partial(_not_callable, given.args))
        return self._argument_count_error(function, name, given) or self._call(
            function, name, at, given, self._operands(dot, given)
        )

    def _argument_count_error(self, function: TemplateFunction, at: Located, given: _Arguments) -> Compiled | None:
        wrong = f"wrong number of args for {function.name}: want"
        if function.most is None and given.total < function.least:
            return self._error_closure(at, f"{wrong} at least {function.least} got {len(given.args)}")
        if function.most is not None and given.total != function.most:
            return self._error_closure(at, f"{wrong} {function.most} got {given.total}")
        return None

    def _call(
        self, function: TemplateFunction, name: Located, at: Operand | Command, given: _Arguments, operands: list[Compiled | None]
    ) -> Compiled:
        types = [*function.takes, *[function.rest] * (given.total - function.least)]
        arguments: list[Argument] = []
        last: Located | None = name
        for node, operand, expected in zip(given.args, operands, types, strict=False):
            compiled = operand or self._literal(node, expected)
            last = compiled.last
            # A literal already has the expected type.
            arguments.append(self._argument(compiled, expected if operand else VALUE))
        if given.piped is not None:
            arguments.append(self._argument(Compiled(itemgetter(given.piped), last), types[-1]))
        return Compiled(call(function, arguments, partial(self._failure, function.name, at)), last)

    def _failure(self, name: str, at: Located, error: Exception) -> Exception:
        if isinstance(error, Exceeded):
            return self.error(at, error.message)
        if isinstance(error, RecursionError):
            return self.error(at, TOO_DEEP)
        if isinstance(error, MemoryError):
            return MemoryError()
        # A Python function raises where the Go function panics. The text of such an exception can quote a value.
        message = error.message if isinstance(error, CallError) else f"invalid arguments ({type(error).__name__})"
        return self.error(at, f"error calling {name}: {message}", f"error calling {name}")

    def _short_circuit(self, dot: int, name: Identifier, given: _Arguments, *, until: bool) -> Compiled:
        with self.scope.optional() as declared:
            operands = self._operands(dot, given)
        parts = [tuple(operand or self._literal(node, VALUE)) for node, operand in zip(given.args, operands, strict=True)]
        piped = given.piped

        def run(frame: Frame) -> Any:
            value, last = MISSING, name
            part: Any
            for part in parts:
                code, last = part
                value = code(frame)
                if (value if type(value) is bool else truth(value)) is until:
                    break
            else:
                if piped is not None:
                    value = frame[piped]
            if last is not None:
                frame[LAST_NODE] = last
            return value

        return Compiled(unsetting(declared, run), None)

    # Arguments

    def _operands(self, dot: int, given: _Arguments) -> list[Compiled | None]:
        """The compiled arguments. A literal is None, because its value depends on the type of the parameter."""
        self.cost += len(given.args)
        return [None if isinstance(node, Nil | Bool | Number | String) else self._operand(dot, node) for node in given.args]

    def _literal(self, node: Operand, expected: str) -> Compiled:
        match expected, node:
            case "reflect.Value", Nil():
                return _constant_closure(MISSING, node)
            case _, Nil() if nillable(expected):
                return Compiled(lambda _: zero(expected), node)
            case _, Nil():
                return self._error_closure(node, f"cannot assign nil to {expected}")
            case (("interface {}" | "reflect.Value"), Bool() | Number() | String()):
                return self._constant(node)
        value = _typed_literal(node, expected)
        if value is not None:
            return _constant_closure(value, node)
        if expected not in _LITERALS:
            return self._error_closure(node, f"can't handle {node} for arg of type {expected}")
        return self._error_closure(node, f"expected {_LITERALS[expected]}; found {node}")

    def _argument(self, compiled: Compiled, expected: str) -> Argument:
        def convert(frame: Frame, value: Any) -> Any:
            if expected == VALUE:
                return value
            if value is MISSING:
                if nillable(expected):
                    return zero(expected)
                raise self.error(compiled.at(frame), f"invalid value; expected {expected}")
            if expected == ANY or (value is not None and assignable(value, expected)):
                return value
            got = ANY if value is None else gotype(value)
            raise self.error(compiled.at(frame), f"wrong type for value; expected {expected}; got {got}")

        return Argument(compiled.code, FITTING.get(expected, _NO_TYPES), convert)


TOO_DEEP: Final = "the template or its data is nested too deeply"

_NO_TYPES: Final[frozenset[type]] = frozenset()
_LITERALS: Final = {
    "bool": "bool",
    "string": "string",
    "float64": "float",
    "int": "integer",
    "int64": "integer",
    "time.Duration": "integer",
    "uint32": "unsigned integer",
}


def _constant_closure(value: Any, node: Located) -> Compiled:
    return Compiled(lambda _: value, node)


def _store_term(code: Code, index: int, frame: Frame) -> int:
    """Evaluate the term of a chain into the frame, where its fields are read like those of a variable."""
    frame[index] = code(frame)
    return index


def _entries(index: int, names: tuple[str, ...], checked: Code) -> Code:
    """Reads keys that exist in nested maps. Everything else, including every error, is left to `checked`."""

    def run(frame: Frame) -> Any:
        value = frame[index]
        try:
            for name in names:
                value = value[name]
        except KeyError, TypeError:
            pass  # `checked` runs outside of this handler, so that its errors have no context
        else:
            return value
        return checked(frame)

    return run


def _typed_literal(node: Operand, expected: str) -> Any:
    """The value of a literal for a parameter of a basic type, or None if it does not fit."""
    match expected, node:
        case ("bool", Bool(value=value)) | ("string", String(value=value)):
            return value
        case "float64", Number():
            return node.real
        case (("int" | "int64" | "time.Duration"), Number(whole=int(whole))):
            return whole if expected == "int" else Int64(whole)
        case "uint32", Number(whole=int(whole)) if whole >= 0:
            return whole & 0xFFFFFFFF
    return None


def _is_integer(literal: str) -> bool:
    """Return True for a character literal, or a hexadecimal literal without an exponent. An `e` in these is not an exponent."""
    return literal.startswith("'") or (literal[:2] in ("0x", "0X") and not set(literal) & set("pP"))


def _not_callable(args: tuple[Operand, ...], _context: object, function: Any, *_values: Any) -> Any:
    if function is None or function is MISSING:
        raise CallError("call of nil")
    name = str(args[0]) if args else function if isinstance(function, str) else f"<{gotype(function)} Value>"
    raise CallError(f"non-function {name} of type {gotype(function)}")


__all__ = ["Expressions", "MissingKey", "Slot"]
