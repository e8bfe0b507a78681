"""Compiles the blocks of a parsed template into closures, and executes them with data."""

from collections.abc import Callable, Iterable, Mapping
from enum import Enum, auto
from itertools import repeat
from typing import Any

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import Exceeded
from copyhold.manager.render.gotemplate.expressions import TOO_DEEP, Compiled, Expressions, Located, MissingKey
from copyhold.manager.render.gotemplate.frame import BUDGET, DOT, EXECUTION, Code, Frame
from copyhold.manager.render.gotemplate.function import CallContext, Functions
from copyhold.manager.render.gotemplate.nodes import (
    ActionNode,
    Break,
    Continue,
    If,
    Node,
    Nodes,
    Range,
    TemplateNode,
    TextNode,
    With,
)
from copyhold.manager.render.gotemplate.quote import quote
from copyhold.manager.render.gotemplate.source import TemplateText
from copyhold.manager.render.gotemplate.value import ANY, MISSING, Sized, element, text
from copyhold.manager.render.gotemplate.writer import Writer
from copyhold.manager.render.output import RenderedText


class _Leave(Enum):
    """How a block was left before its end. The closure of a node returns this, or None."""

    BREAK = auto()
    CONTINUE = auto()


class Program:
    """The templates of one text. Each is compiled when it is first executed."""

    def __init__(self, source: TemplateText, functions: Functions, trees: Mapping[str, Nodes]) -> None:
        self.source = source
        self.trees = trees
        self._functions = functions
        self._compiled: dict[str, tuple[Code, int]] = {}

    def compiled(self, name: str) -> tuple[Code, int]:
        """The closure of a template, and the size of its frame."""
        if name not in self._compiled:
            blocks = _Blocks(name, source=self.source, functions=self._functions)
            tree = self.trees[name]
            self._compiled[name] = blocks.block(DOT, tree, _start(tree)), blocks.scope.size
        return self._compiled[name]


class Execution:
    """One execution of a program."""

    def __init__(self, program: Program, context: CallContext, missingkey: MissingKey) -> None:
        self.program = program
        self.writer = Writer(program.source.text, context.budget)
        self.write = self.writer.pieces.append
        self._context = context
        self._missingkey = missingkey

    def run(self, name: str, data: Any) -> RenderedText:
        """The output of a template. Raises TemplateError."""
        budget = self._context.budget
        outer = budget.checkpoint

        def checkpoint() -> None:
            self.writer.flush()
            outer()

        budget.checkpoint = checkpoint
        try:
            self.call(name, data)
            budget.checkpoint = outer
            return self.writer.text()
        except (Exceeded, RecursionError) as error:
            errors = Expressions(name, source=self.program.source, functions={})
            raise errors.error(_start(self.program.trees[name]), _message(error)) from error
        finally:
            budget.checkpoint = outer

    def call(self, name: str, dot: Any) -> None:
        """Execute a template in a frame of its own."""
        code, size = self.program.compiled(name)
        context = self._context
        context.budget.step(2 + (size >> 6))
        frame = [self, context, context.budget, self._missingkey, None, dot, False, dot, False]
        code(frame + [False] * (size - len(frame)))


class _Blocks(Expressions):
    """Compiles the nodes of one template."""

    def block(self, dot: int, nodes: Nodes, at: Located) -> Code:
        """Compile nodes that run in order, until one of them breaks or continues the enclosing range.

        Steps are charged in advance, for all nodes up to the next one that can do so. An exceeded limit is reported at `at`.
        """
        outer, self.cost = self.cost, 0
        sections: list[tuple[int, list[Code]]] = []
        codes: list[Code] = []
        with self.scope.block():
            for node in nodes.nodes:
                codes.append(self._node(dot, node))
                if _can_end_iteration(node):
                    sections.append((2 + self.cost // 4, codes))
                    codes, self.cost = [], 0
        if codes or not sections:  # an empty iteration is charged too
            sections.append((2 + self.cost // 4, codes))
        self.cost = outer

        def run(frame: Frame) -> Any:
            budget = frame[BUDGET]
            left = None
            for cost, section in sections:
                budget.stretch = budget.steps = steps = budget.steps - cost
                if steps < budget.due:
                    self._check(budget, at)
                for code in section:
                    left = code(frame)
                if left is not None:
                    break
            return left

        return run

    def _check(self, budget: ExecutionBudget, at: Located) -> None:
        try:
            budget.check()
        except Exceeded as error:
            raise self.error(at, error.message) from error

    def _node(self, dot: int, node: Node) -> Code:
        self.cost += 1
        match node:
            case TextNode():
                self.cost += len(node.text) >> 4
                piece = (node.at, node.text)
                return lambda frame: frame[EXECUTION].write(piece)
            case ActionNode():
                return self._assignment(dot, node) if node.pipe.variables else self._print(dot, node)
            case If() | With():
                return self._branch(dot, node)
            case Range():
                return self._range(dot, node)
            case TemplateNode():
                return self._template(dot, node)
        left = _Leave.BREAK if isinstance(node, Break) else _Leave.CONTINUE
        return lambda _: left

    def _assignment(self, dot: int, node: ActionNode) -> Code:
        commands = self.commands(dot, node.pipe)
        code, (target,) = commands.code, self.targets(node.pipe, commands)

        def run(frame: Frame) -> None:
            value = code(frame)
            index = target if isinstance(target, int) else target(frame)
            frame[index] = MISSING if value is None else value
            frame[index + 1] = False

        return run

    def _print(self, dot: int, node: ActionNode) -> Code:
        compiled = self.commands(dot, node.pipe)
        code, at = compiled.code, node.at

        def run(frame: Frame) -> None:
            value = code(frame)
            if type(value) is not str or len(value) >= 64:
                try:
                    value = text(MISSING if value is None else value, frame[BUDGET])
                    frame[BUDGET].step(len(value) >> 6)
                except (Exceeded, RecursionError) as error:
                    raise self.error(compiled.at(frame), _message(error)) from error
            frame[EXECUTION].write((at, value))

        return run

    def _branch(self, dot: int, node: If | With) -> Code:
        with self.scope.block():
            condition = (self.pipeline if node.pipe.variables else self.commands)(dot, node.pipe).code
            inner = self.scope.allocate() if isinstance(node, With) else dot
            body = self.block(inner, node.body, node.pipe)
            otherwise = None if node.otherwise is None else self.block(dot, node.otherwise, node.pipe)

        def run(frame: Frame) -> Any:
            value = condition(frame)
            if value and value is not MISSING:
                if inner != dot:
                    frame[inner] = value
                return body(frame)
            return None if otherwise is None else otherwise(frame)

        return run

    def _range(self, dot: int, node: Range) -> Code:
        with self.scope.block():
            over = self.pipeline(dot, node.pipe)
            bind = self._binding(node, over)
            inner = self.scope.allocate()
            body = self.block(inner, node.body, node.pipe)
            otherwise = None if node.otherwise is None else self.block(dot, node.otherwise, node.pipe)

        def run(frame: Frame) -> Any:
            value = over.code(frame)
            try:
                items, boxed = self._items(frame, value, node, over)
            except (Exceeded, RecursionError) as error:
                raise self.error(over.at(frame), _message(error)) from error
            frame[inner + 1] = boxed
            ran = False
            for key, frame[inner] in items:
                ran = True
                if bind is not None:
                    bind(frame, key, frame[inner], boxed)
                if (left := body(frame)) is not None and left is _Leave.BREAK:
                    break
            if ran or otherwise is None:
                return None
            # A `break` in the `else` ends this range. A `continue` there belongs to the range around it.
            return _Leave.CONTINUE if otherwise(frame) is _Leave.CONTINUE else None

        return run

    def _binding(self, node: Range, over: Compiled) -> Callable[[Frame, Any, Any, bool], None] | None:
        """Sets the variables of a range for one iteration. With two variables, the first gets the index or key."""
        names = [variable.names[0] for variable in node.pipe.variables]
        if not names:
            return None
        first, last = self.locate(names[0], over.at), self.locate(names[-1], over.at)
        keyed = len(names) > 1

        def bind(frame: Frame, key: Any, item: Any, boxed: bool) -> None:
            if keyed:
                index = first if isinstance(first, int) else first(frame)
                frame[index], frame[index + 1] = key, False
            index = last if isinstance(last, int) else last(frame)
            frame[index], frame[index + 1] = item, boxed

        return bind

    def _items(self, frame: Frame, value: Any, node: Range, over: Compiled) -> tuple[Iterable[tuple[Any, Any]], bool]:
        """The indexes or sorted keys with their elements, and whether Go keeps the elements in interfaces."""
        budget = frame[BUDGET]
        if isinstance(value, list):
            return enumerate(value), element(value) == ANY
        if isinstance(value, dict):
            budget.step(len(value))
            return [(key, value[key]) for key in sorted(value)], element(value) == ANY
        if isinstance(value, int) and not isinstance(value, bool):
            if len(node.pipe.variables) > 1:
                refusal = "can't use {} to iterate over more than one variable"
                raise self.error(over.at(frame), refusal.format(text(value, budget)), refusal.format("a number"))
            return zip(repeat(MISSING), map(type(value), range(value)) if isinstance(value, Sized) else range(value)), False
        if value is not MISSING:
            raise self.error(over.at(frame), f"range can't iterate over {text(value, budget)}", "range can't iterate over it")
        return (), False

    def _template(self, dot: int, node: TemplateNode) -> Code:
        argument = None if node.pipe is None else self.pipeline(dot, node.pipe).code

        def run(frame: Frame) -> None:
            execution, budget = frame[EXECUTION], frame[BUDGET]
            if node.name not in execution.program.trees:
                raise self.error(node, f"template {quote(node.name)} not defined")
            try:
                budget.enter()
                execution.call(node.name, MISSING if argument is None else argument(frame))
            except (Exceeded, RecursionError) as error:
                raise self.error(node, _message(error)) from error
            budget.leave()

        return run


def _start(tree: Nodes) -> Located:
    """The position for an error about a whole template: its first pipeline, if it has one."""
    return next((node.pipe for node in tree.nodes if isinstance(node, ActionNode | If | With | Range)), tree)


def _can_end_iteration(node: Node) -> bool:
    if isinstance(node, If | With | Range):
        blocks = (node.otherwise,) if isinstance(node, Range) else (node.body, node.otherwise)
        return any(_can_end_iteration(inner) for block in blocks if block is not None for inner in block.nodes)
    return isinstance(node, Break | Continue)


def _message(error: Exceeded | RecursionError) -> str:
    return error.message if isinstance(error, Exceeded) else TOO_DEEP


__all__ = ["Execution", "MissingKey", "Program"]
