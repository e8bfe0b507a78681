"""Compiles and renders Jinja templates in a sandbox. Every failure is raised as `Failed`.

The environment `VALUES` renders the strings of structured targets, where a string that is one expression keeps the type of its
result. `TEXTS` renders text templates, where untrusted input is tainted (`taint`). The sandbox limits the result size of one
operation. The worker process (`worker`) limits loops, memory and output.
"""

import functools
import operator
import re
from collections.abc import Callable, Iterator, Mapping, MutableMapping
from types import TracebackType
from typing import Any

from jinja2 import Template, TemplateRuntimeError, TemplateSyntaxError, UndefinedError, meta, nodes, pass_context
from jinja2.exceptions import SecurityError
from jinja2.runtime import Context, LoopContext, Macro, StrictUndefined, Undefined
from jinja2.sandbox import ImmutableSandboxedEnvironment
from jinja2.utils import missing
from jinja2.visitor import NodeTransformer

from copyhold.apis.values import value_class
from copyhold.manager.common.lru import LruCache
from copyhold.manager.render import gosyntax, layout, template_warnings, unknown_names
from copyhold.manager.render.functions import CLOCKED, DECODERS, FILTERS, GLOBALS, LONGEST, BadArguments, tojson
from copyhold.manager.render.lexer import COMMENT, ScriptLexer
from copyhold.manager.render.names import NO_NAMES, Names
from copyhold.manager.render.taint import CheckedText, Slot, composed, concat, is_tainted, taint
from copyhold.manager.render.unknown_names import LITERAL

CACHED = 2048
SOURCE = 1 << 20  # the maximum length of a template
POWER = 4096  # the maximum size of a number, in bits

Variables = Mapping[str, Any]

_METHODS = frozenset(dir(dict))
_NO_FUNCTION = re.compile(r"No (filter|test) named '([\w.]+)'")
_DELIMITER = re.compile(r"\{[{%]|" + COMMENT)
_SURROGATE = re.compile(r"[\ud800-\udfff]")


class Failed(Exception):
    """A template that does not compile or render. `line` counts from 1 in its text, 0 is unknown; no value is quoted."""

    def __init__(self, message: str, line: int = 0) -> None:
        super().__init__(message)
        self.message = message
        self.line = line


class _MissingName(str):
    """The message of an UndefinedError: the bare name, so that `_reason` can leave out one that was computed."""

    name: Any
    owner: Any  # the object that lacks it; `missing` for a variable


class MissingValue(StrictUndefined):
    """A variable, field or index that does not exist."""

    @property
    def _undefined_message(self) -> str:
        message = _MissingName(self._undefined_name)
        message.name, message.owner = self._undefined_name, self._undefined_obj
        return self._undefined_hint or message


class ValueEnvironment(ImmutableSandboxedEnvironment):
    """The sandbox, with limits on single operations and a fast path for the fields of maps."""

    intercepted_binops = frozenset({"+", "*", "**", "%"})

    def __init__(self) -> None:
        super().__init__(undefined=MissingValue, finalize=to_text, keep_trailing_newline=True, cache_size=0, auto_reload=False)
        self.filters = {**FILTERS, **template_warnings.FILTERS, _JOINED: _join}
        self.globals = dict(GLOBALS)
        self.binop_table.update({"*": _times, "**": _power, "+": _plus})

    @functools.cached_property
    def lexer(self) -> ScriptLexer:
        """The lexer that keeps shell syntax and carriage returns."""
        return ScriptLexer(self)

    def make_globals(self, d: MutableMapping[str, Any] | None) -> MutableMapping[str, Any]:
        """A plain dict. Each evaluation copies the keys, which is slow for the usual ChainMap."""
        return {**self.globals, **(d or {})}

    def getattr(self, obj: Any, attribute: str) -> Any:
        """Evaluate `a.b`. A key of a map is read directly, unless it has the name of a dict method."""
        if isinstance(obj, dict) and attribute not in _METHODS and attribute in obj:
            return obj[attribute]
        return super().getattr(obj, attribute)

    def call(self, context: Context, function: Any, /, *args: Any, **kwargs: Any) -> Any:
        """Call a function. `{% call %}` is allowed only with a macro, because its output is not checked again."""
        if "caller" in kwargs and not isinstance(function, Macro):
            raise BadArguments("`call` needs a macro")
        return super().call(context, function, *args, **kwargs)

    def _parse(self, source: str, name: str | None, filename: str | None) -> nodes.Template:
        tree: nodes.Template = _Rewrite().visit(_reject_unsupported(super()._parse(source, name, filename)))
        return tree


class TextEnvironment(ValueEnvironment):
    """A ValueEnvironment that propagates taint through every operator, filter and call."""

    intercepted_binops = frozenset({"+", "-", "*", "/", "//", "**", "%"})

    def __init__(self) -> None:
        super().__init__()
        # With `pass_context`, Jinja2 does not merge the result of a constant expression into the author's text.
        self.finalize = pass_context(lambda _, value: to_text(value))
        self.concat = concat  # type: ignore[method-assign]  # Jinja2 joins the output of macros and blocks with it
        self.filters = {name: _propagate_taint(name, filter) for name, filter in self.filters.items()} | template_warnings.FILTERS

    def call_binop(self, context: Context, operator: str, left: Any, right: Any) -> Any:
        """`left operator right`."""
        result = super().call_binop(context, operator, left, right)
        return taint(result) if is_tainted(left) or is_tainted(right) else result

    def call(self, context: Context, function: Any, /, *args: Any, **kwargs: Any) -> Any:
        """Call a function.

        The output of a macro keeps its parts. Any other result is tainted if the receiver or an argument is.
        """
        result = super().call(context, function, *args, **kwargs)
        if isinstance(function, Macro | LoopContext):
            return result
        return taint(result) if is_tainted((getattr(function, "__self__", None), args, kwargs)) else result


_JOINED = "~joined"  # a template cannot contain this filter name
_BLOCK = "_block_"  # the text of a block, before its filters


class _Rewrite(NodeTransformer):
    """Rewrites the constructs that bypass filters and operators to use a filter, which applies limits and taint.

    `a ~ b` becomes a filter call. The blocks `{% set x %}` and `{% filter f %}` are split into their text and their filters. This
    also avoids a failure of Jinja2 on names in the filters of a `set` block.
    """

    def visit_Concat(self, node: nodes.Concat) -> nodes.Node:  # noqa: N802 - the visitor requires this name
        self.generic_visit(node)
        return _filter(nodes.List(node.nodes, lineno=node.lineno, environment=node.environment), _JOINED, node)

    def visit_AssignBlock(self, node: nodes.AssignBlock) -> nodes.Node | list[nodes.Node]:  # noqa: N802 - as above
        self.generic_visit(node)
        if node.filter is None:
            return node
        chain = _apply_to_block(node.filter)
        return [
            nodes.AssignBlock(_name("store", node), None, node.body, lineno=node.lineno, environment=node.environment),
            nodes.Assign(node.target, chain, lineno=node.lineno, environment=node.environment),
        ]

    def visit_FilterBlock(self, node: nodes.FilterBlock) -> nodes.Node:  # noqa: N802 - as above
        self.generic_visit(node)
        made = nodes.AssignBlock(_name("store", node), None, node.body, lineno=node.lineno, environment=node.environment)
        put = nodes.Output([_apply_to_block(node.filter)], lineno=node.lineno, environment=node.environment)
        return nodes.Scope([made, put], lineno=node.lineno, environment=node.environment)


def _name(use: str, at: nodes.Node) -> nodes.Name:
    return nodes.Name(_BLOCK, use, lineno=at.lineno, environment=at.environment)


def _filter(inner: nodes.Expr | None, name: str, at: nodes.Node) -> nodes.Filter:
    return nodes.Filter(inner, name, [], [], None, None, lineno=at.lineno, environment=at.environment)


def _apply_to_block(chain: nodes.Filter) -> nodes.Filter:
    """Make the block's text the input of its filter chain."""
    innermost = chain
    while isinstance(innermost.node, nodes.Filter):
        innermost = innermost.node
    innermost.node = _name("load", chain)
    return chain


def _propagate_taint(name: str, filter: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a filter so that its result is tainted if any argument is."""

    @functools.wraps(filter)
    def marked(*args: Any, **kwargs: Any) -> Any:
        args = tuple(list(arg) if isinstance(arg, Iterator) else arg for arg in args)
        result = filter(*args, **kwargs)
        if isinstance(result, CheckedText):  # tojson
            return result
        if not any(map(is_tainted, (*args, *kwargs.values()))):
            return taint(result) if name in DECODERS else result
        if name == "toyaml":
            return CheckedText(result, (Slot(result, json=str.__str__(tojson(*args, **kwargs)), yaml=True),))
        parts = layout.keeping(name, args, kwargs)
        return composed(result, parts(*args, **kwargs)) if parts else taint(result)

    return marked


def _reject_unsupported(tree: nodes.Template) -> nodes.Template:
    for node in tree.find_all(_UNSUPPORTED):
        raise TemplateSyntaxError("include, import, extends, block and autoescape are not available", node.lineno)
    return tree


_UNSUPPORTED = (
    nodes.Include,
    nodes.Import,
    nodes.FromImport,
    nodes.Extends,
    nodes.Block,
    nodes.ScopedEvalContextModifier,
    nodes.EvalContextModifier,
)


def to_text(value: Any) -> Any:
    """Convert a scalar to text, with the JSON spelling for null, booleans and numbers. Maps and lists are rejected."""
    if isinstance(value, str):
        return value
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, Undefined):
        return str(value)  # raises
    if isinstance(value, int):
        return str(value)
    if isinstance(value, float):
        return repr(value)
    raise _NoText(_NO_TEXT)


class _NoText(BadArguments):
    """A value without a text form, such as a map, was written into a string."""


_NO_TEXT = f"a map, a list or a function cannot be written as text: use `tojson`; {LITERAL}"


def _join(values: list[Any]) -> str:
    """The operator `~`."""
    texts = [to_text(value) for value in values]
    if sum(map(len, texts)) > LONGEST:
        raise BadArguments(f"`~` would make more than {LONGEST} characters")
    return "".join(texts)


def _times(left: Any, right: Any) -> Any:
    for some, count in ((left, right), (right, left)):
        if isinstance(some, str | list | tuple) and isinstance(count, int) and len(some) * count > LONGEST:
            raise BadArguments(f"`*` would make more than {LONGEST} characters")
    if isinstance(left, int) and isinstance(right, int) and left.bit_length() + right.bit_length() > POWER:
        raise BadArguments(f"`*` would make a number of more than {POWER} bits")
    return left * right


def _power(left: Any, right: Any) -> Any:
    if isinstance(left, int) and isinstance(right, int) and left.bit_length() * abs(right) > POWER:
        raise BadArguments(f"`**` would make a number of more than {POWER} bits")
    return left**right


def _plus(left: Any, right: Any) -> Any:
    if isinstance(left, str | list | tuple) and isinstance(right, str | list | tuple) and len(left) + len(right) > LONGEST:
        raise BadArguments(f"`+` would make more than {LONGEST} characters")
    return operator.add(left, right)


@value_class
class CompiledTemplate:
    """One template string. `whole` is true when it is one expression with nothing around it; `names` are those it reads."""

    source: str
    whole: bool
    names: frozenset[str]
    _template: Template

    def value(self, variables: Variables, inputs: int = 0, convert: Callable[[Any], Any] = lambda result: result) -> Any:
        """Return the typed value of a single expression, or else the text. `variables` must include `GLOBALS`. Raises Failed.

        The text may exceed its limit by `inputs`, the size of the objects that the template reads.
        `convert` is applied to the result. Filters such as `map` run only when their result is read, so they can fail there.
        """
        try:
            context = self._template.new_context(variables, shared=True)  # type: ignore[arg-type]
            result = self._expression(context) if self.whole else self._text(context, inputs)
            if isinstance(result, str) and not result.isascii() and _SURROGATE.search(result):
                raise Failed("the text has half of a surrogate pair, which is not a character: write the character itself")
            return convert(result)
        except Failed as failure:
            raise Failed(failure.message, failure.line or self._line(failure.__traceback__)) from None
        except Exception as error:
            # A template can raise any Python exception, and its text may quote a value.
            line = self._line(error.__traceback__) or 1
            raise Failed(_reason(error, self.source, variables, line), line) from None

    def _expression(self, context: Context) -> Any:
        for _ in self._template.root_render_func(context):
            pass
        result = context.vars["result"]
        return str(result) if isinstance(result, Undefined) else result

    def _text(self, context: Context, inputs: int) -> str:
        pieces, size = [], 0
        for piece in self._template.root_render_func(context):
            size += len(piece)
            if size > LONGEST + inputs:
                raise Failed(f"the text has more than {LONGEST} characters beyond its inputs")
            pieces.append(piece)
        return self._template.environment.concat(pieces)

    def _line(self, trace: TracebackType | None) -> int:
        """Return the template line of the innermost traceback frame that belongs to this template."""
        line = 0
        while trace is not None:
            if trace.tb_frame.f_globals.get("__jinja_template__") is self._template:
                line = self._template.get_corresponding_lineno(trace.tb_lineno)
            trace = trace.tb_next
        return line


VALUES = ValueEnvironment()
TEXTS = TextEnvironment()

_compiled: LruCache[tuple[bool, str], CompiledTemplate] = LruCache(CACHED)


def compile_template(source: str, *, text: bool = False, known: Names = NO_NAMES) -> CompiledTemplate:
    """The template, from the cache or compiled now. Raises Failed, whose hint uses the `known` names."""
    key = (text, source)
    return _compiled.get(key) or _compiled.put(key, _compile(source, TEXTS if text else VALUES, known, typed=not text))


def is_template(text: str) -> bool:
    """Return True if the text contains a Jinja2 delimiter."""
    return "{" in text and _DELIMITER.search(text) is not None


def _compile(source: str, environment: ValueEnvironment, known: Names, *, typed: bool) -> CompiledTemplate:
    if len(source) > SOURCE:
        raise Failed(f"the template has more than {SOURCE} characters: split it, or set `engine: none` on the group")
    try:
        tree = environment.parse(source)
        names = (meta.find_undeclared_variables(tree) - set(environment.globals) | _go_range(tree)) - _assigned_names(tree)
        expression = _sole_expression(tree) if typed else None
        if expression is not None:
            tree = nodes.Template([nodes.Assign(nodes.Name("result", "store"), expression, lineno=1)], lineno=1)
            tree.set_environment(environment)
        template = environment.from_string(tree)
    except TemplateSyntaxError as error:
        message = error.message or "the syntax is wrong"
        if advice := _no_function(message, source):
            raise Failed(advice, error.lineno) from None
        for line in filter(None, (error.lineno, "end of template" in message and gosyntax.line_of_end(source))):
            if advice := gosyntax.advice(source, line, known, LITERAL):
                raise Failed(advice, line) from None
        raise _syntax_error(message, error.lineno) from None
    except BadArguments as error:
        raise _syntax_error(str(error)) from None
    except RecursionError, SyntaxError, MemoryError:
        raise _syntax_error("the template is nested too deeply") from None  # SyntaxError: Python's own limit of nested blocks
    except Exception:  # such as a number with more digits than Python converts
        raise _syntax_error("the template engine cannot compile this construct") from None
    return CompiledTemplate(source, expression is not None, frozenset(names), template)


def _syntax_error(message: str, line: int = 0) -> Failed:
    unclosed = message == "unexpected '}'" or re.match(r"unexpected (end of template|'end of template')(?!.*tags)", message)
    closing = "close each `{{` with `}}` and each `{%` with `%}`; " if unclosed else ""
    return Failed(f"Jinja2 syntax error: {message.rstrip('.')}: {closing}{LITERAL}", line)


def _go_range(tree: nodes.Template) -> set[str]:
    """Go's `{{ range .items }}` is valid Jinja2: a field of the function `range`. It then counts as an unknown variable."""
    read = [node.node for node in tree.find_all(nodes.Getattr)] + [
        part for node in tree.find_all(nodes.Output) for part in node.nodes
    ]
    return {node.name for node in read if isinstance(node, nodes.Name) and node.name == "range"}


def _assigned_names(tree: nodes.Template) -> set[str]:
    """Return the names that the template assigns anywhere, even on only one branch."""
    return {name.name for name in tree.find_all(nodes.Name) if name.ctx != "load"} | {m.name for m in tree.find_all(nodes.Macro)}


def _sole_expression(tree: nodes.Template) -> nodes.Expr | None:
    """Return the expression if the template consists of exactly one, and otherwise None."""
    if len(tree.body) != 1 or not isinstance(tree.body[0], nodes.Output):
        return None
    parts = tree.body[0].nodes
    return None if len(parts) != 1 or isinstance(parts[0], nodes.TemplateData) else parts[0]


def _reason(error: Exception, source: str, variables: Variables, line: int) -> str:
    """Describe the error without quoting a value."""
    if isinstance(error, BadArguments):
        return _whole_object(source, line) if isinstance(error, _NoText) else str(error)
    if isinstance(error, SecurityError):
        return "the sandbox does not allow this attribute or call"
    if isinstance(error, UndefinedError):
        return _describe_undefined(error.message, source, variables, line)
    if isinstance(error, TemplateRuntimeError) and (message := _no_function(str(error), source)):
        return message
    if isinstance(error, MemoryError):
        return "the template needs more memory than a render worker has"
    if isinstance(error, RecursionError):
        return "a macro or a loop calls itself too often"
    return f"an operator, filter or function cannot be used with these values ({type(error).__name__})"


def _describe_undefined(message: str | None, source: str, variables: Variables, line: int) -> str:
    if not isinstance(message, _MissingName) or not message or message not in source:  # a computed name may be secret
        return "a value is not defined: if it is optional, use `is defined` or `default`"
    if message.owner is missing:
        return unknown_names.unknown_variable(message, source, Names(variables.get("context", ()), variables.get("params")))
    return unknown_names.unknown_field(message.name, message.owner, _accesses(source), variables, line)


@functools.lru_cache(maxsize=16)  # one template fails for many namespaces
def _accesses(source: str) -> tuple[unknown_names.Access, ...]:
    return unknown_names.accesses(VALUES.parse(source))


def _no_function(message: str, source: str) -> str:
    """The remedy if Jinja2's message is about a filter or test that the template names, and otherwise ""."""
    found = _NO_FUNCTION.match(message)
    if found is None or found[2] not in source:
        return ""
    return unknown_names.unknown_function(found[1], found[2], FILTERS if found[1] == "filter" else VALUES.tests)


def _whole_object(source: str, line: int) -> str:
    advice = name_advice("".join(source.split("\n")[line - 1 : line]))
    return f"{advice} Or use `tojson`; {LITERAL}" if advice else _NO_TEXT


def name_advice(source: str) -> str:
    """The remedy if the text has `{{namespace}}` or the like, which is a name in Capsule, and otherwise ""."""
    found = re.search(r"\{\{-?\s*(namespace|tenant|parent)\s*-?\}\}", source)
    if found is None:
        return ""
    converter = f" {gosyntax.CONVERTER}." if found[1] == "namespace" else ""
    return f"`{found[1]}` is a whole object, not a string: did you mean `{found[1]}.metadata.name`?{converter}"


def unknown_variables(source: str, names: frozenset[str], known: Names) -> list[Failed]:
    """The failures of a template that reads these unknown names, in the order of its text."""
    lines: dict[str, int] = {}
    for node in VALUES.parse(source).find_all(nodes.Name) if names else ():
        if node.name in names:
            lines.setdefault(node.name, node.lineno)
    messages = {
        (gosyntax.advice(source, line, known, LITERAL) or unknown_names.unknown_variable(name, source, known), line): None
        for name, line in lines.items()
    }
    return [Failed(message, line) for message, line in messages]


def permit_failures(template: CompiledTemplate, known: Names) -> list[Failed]:
    """The failures that a template has for every permit, because it prints a value that no permit has."""
    read = template.names & {"request", "params", "tenant"}
    printed = unknown_names.always_printed(VALUES.parse(template.source)) if read else ()
    chains = (each for each in printed if each.steps[0] in read)
    messages = dict.fromkeys((unknown_names.absent_in_permits(each.steps, known), each.line) for each in chains)
    return [Failed(message, line) for message, line in messages if message]


def first_clock_name(names: frozenset[str]) -> str:
    """Return the first of the names that is available only in groups with a condition, or ""."""
    return min(names & CLOCKED, default="")


__all__ = ["GLOBALS", "LITERAL", "CompiledTemplate", "Failed", "Variables", "compile_template", "first_clock_name", "is_template"]
