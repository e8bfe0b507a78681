"""Translates a Go template of a Capsule permit template to Jinja2, or names the edit that each action needs."""

import keyword
import re
from collections.abc import Mapping

from copyhold.manager.cli.import_capsule import go_functions, go_values
from copyhold.manager.cli.import_capsule.go_functions import SCALARS, YAML, literal
from copyhold.manager.cli.import_capsule.go_values import Binding, Unconvertible, Value
from copyhold.manager.render import gogroup
from copyhold.manager.render.functions import CLOCKED, GLOBALS
from copyhold.manager.render.gotemplate import nodes
from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.template import parse
from copyhold.manager.render.unknown_names import VARIABLES
from copyhold.policy.capsule.permit_template import Form, GoText

Scope = Mapping[str, Value]
"""Go's variables, with `.` and `$`."""

_NAME = "template"
_OPENING = re.compile(r"\{(?=[{%#]|\Z)")
_RESERVED = {*VARIABLES, *GLOBALS, *CLOCKED, *keyword.kwlist, "loop", "self", "true", "false", "none", "recursive"}
_RESERVED.remove("item")  # no converted group has forEach


def translate(source: GoText) -> tuple[str, list[str], list[str]]:
    """The template in Jinja2, the warnings and the errors."""
    try:
        template = parse(_NAME, source.text, gogroup.FUNCTIONS)
    except TemplateError as error:
        return source.text, [], [gogroup.located(error, source.place, secret=source.secret)]
    translator, root = _Translator(source), go_values.root(source.spec, source.form)
    text = translator.block(template.trees[_NAME], {".": root, "$": root})
    return text, translator.warnings(text), translator.errors


class _Translator:
    """Translates one template. It continues after an error, so that one run reports all errors."""

    def __init__(self, source: GoText) -> None:
        self._source = source
        self._taken = set(_RESERVED)
        self._doubts: list[str] = []
        self._line = ""  # the author's text in the current line of the output
        self._unquoted: set[int] = set()
        self._sole = False  # whether the current block has no text of the author
        self.errors: list[str] = []

    def warnings(self, text: str) -> list[str]:
        place, found = self._source.place, []
        if self._unquoted:
            lines = ", ".join(map(str, sorted(self._unquoted)))
            effect = "Capsule reads a value without quotes as YAML, but Copyhold keeps a string as one string"
            found.append(f"{place}, line {lines}: {effect}: for a number or a boolean, give the parameter that type")
        if f"{go_functions.UUID}(" in text:
            found.append(f"{place}: `{go_functions.UUID}` returns other UUIDs than `deterministicUUID`")
        return found

    def block(self, block: nodes.Nodes | None, outer: Scope) -> str:
        scope, texts, inner = dict(outer), [], block.nodes if block else ()
        for node in inner:
            self._sole = not any(isinstance(one, nodes.TextNode) and one.text for one in inner)
            try:
                texts.append(self._node(node, scope))
            except Unconvertible as problem:
                self._fail(node, str(problem))
        return "".join(texts)

    def _line_of(self, node: nodes.Node) -> int:
        return self._source.text.count("\n", 0, node.at) + 1

    def _fail(self, node: nodes.Node, message: str) -> None:
        self._doubts.clear()
        shown = re.sub(r'"(?:\\.|[^"\\])*"', '"..."', message) if self._source.secret else message
        self.errors.append(f"{self._source.place}, line {self._line_of(node)}: {shown}")

    def _tag(self, node: nodes.Node, tag: str) -> str:
        """Return the Jinja2 tag of an action. If its result may differ from Go's, report an error that suggests the tag."""
        if self._doubts:
            self._fail(node, f"{self._doubts[0]}: take the action out for the import, and write `{tag}` there in the output")
        return tag

    def _node(self, node: nodes.Node, scope: dict[str, Value]) -> str:
        match node:
            case nodes.TextNode(text=text):
                self._line = (self._line + text).rpartition("\n")[2]
                return _OPENING.sub('{{ "{" }}', text)
            case nodes.ActionNode(pipe=pipe):
                return self._assignment(node, scope) if pipe.variables else self._output(node, self._pipe(pipe, scope))
            case nodes.If() | nodes.With() | nodes.Range() if not node.pipe.assigns:
                head, inner = self._range(node, scope) if isinstance(node, nodes.Range) else self._test(node, scope)
                body = self._tag(node, head) + self.block(node.body, {**scope, **inner})
                # Go also sets the variables in the `else`, where Jinja2 has no loop variable.
                absent = {name: Value("", members={}) for name in inner if name != "."}
                otherwise = self.block(node.otherwise, scope | absent)
                end = "{% endif %}" if head.startswith("{% if") else "{% endfor %}"
                return body + (otherwise and f"{{% else %}}{otherwise}") + end
        raise Unconvertible("`template`, `break`, `continue` and `=` cannot be converted: write the text out, or use `if`")

    def _variable(self, name: str) -> str:
        """A name that no other variable has. Unlike Go, Jinja2 keeps a variable after the `if` that sets it."""
        base = name.removeprefix("$") if name[1:].isidentifier() else "item"
        free = next(one for one in (base, *(f"{base}{at}" for at in range(2, len(self._taken) + 3))) if one not in self._taken)
        self._taken.add(free)
        return free

    def _assignment(self, node: nodes.ActionNode, scope: dict[str, Value]) -> str:
        written = node.pipe.variables[0].names[0]
        if node.pipe.assigns:
            raise Unconvertible(
                f"`{written} =` cannot be converted: set the variable once with `:=`, or use `if` where it is read"
            )
        name, before = self._variable(written), dict(scope)
        scope[written] = Value(name)  # later actions are still checked if this one is refused
        value = self._pipe(node.pipe, before)
        if value.members is not None:
            scope[written] = value
            return ""
        if value.schema is YAML:
            self._doubts.append("a variable cannot keep the result of `quote`, `toJson` or `toYaml`")
        scope[written] = Value(name, value.schema, defined=not value.nil, nil=value.nil)
        check = "" if value.defined or value.nil else f"{{% if {name} %}}{{% endif %}}"  # Go fails here for a missing key
        return self._tag(node, f"{{% set {name} = {value.code} %}}") + check

    def _test(self, node: nodes.If | nodes.With, scope: Scope) -> tuple[str, Scope]:
        value, names = self._pipe(node.pipe, scope).tested(), [one.names[0] for one in node.pipe.variables]
        code = value.within(Binding.OPERATOR)
        if isinstance(node, nodes.With):
            names.append(".")
        if not names:
            return f"{{% if {code} %}}", {}
        name = self._variable(names[0])
        return f"{{% for {name} in [{code}] if {name} %}}", dict.fromkeys(names, Value(name, value.schema))

    def _range(self, node: nodes.Range, scope: Scope) -> tuple[str, Scope]:
        value, names = self._pipe(node.pipe, scope), [one.names[0] for one in node.pipe.variables]
        item = value.item(self._variable(names[-1] if names else "."))
        inner = dict.fromkeys((".", *names[-1:]), item)
        empty = "{}" if value.type == "object" else "[]"
        code = f"{value.within(Binding.FILTER)} | default({empty})" if value.nil else value.within(Binding.FILTER)
        if value.type == "object":
            key = self._variable(names[0] if len(names) > 1 else "$key")
            keys = dict.fromkeys(names[:-1], Value(key, go_values.STRING))
            return f"{{% for {key}, {item.code} in {code} | dictsort(true) %}}", keys | inner
        if value.type != "array":
            self._doubts.append("`range` is converted only if the schema shows a list or a map, and a map needs `| dictsort`")
        head = f"{{% for {item.code} in {code} %}}"
        if len(names) < 2:
            return head, inner
        key = self._variable(names[0])
        return f"{head}{{% set {key} = loop.index0 %}}", {names[0]: Value(key, {"type": "integer"})} | inner

    def _output(self, node: nodes.ActionNode, value: Value) -> str:
        code, in_text = value.within(Binding.OPERATOR), self._source.form is Form.TEMPLATE
        if value.schema is YAML and not in_text:
            raise Unconvertible("a string of a target needs no `quote`, `toJson` or `toYaml`: remove it, or use `template`")
        if value.schema is not YAML and value.type not in SCALARS:
            raise Unconvertible("Go writes this value in its own format: use `join`, `range`, or `toJson` in a `template`")
        if in_text and value.type in ("string", "") and value.literal is None:
            if "| join(" in code and re.search(r"""\[[^\]"']*$""", self._line):
                raise Unconvertible("Copyhold would insert one string: replace the brackets and `join` with `toJson`")
            if re.search(r"(^|[:,-]\s|\[)\s*$", self._line):
                self._unquoted.add(self._line_of(node))
        if self._sole and not in_text and value.type != "string":  # a target keeps the type of a whole expression
            code = f'{value.within(Binding.FILTER)} ~ ""'
        self._line += "x"
        return self._tag(node, f"{value.before}{{{{ {code} }}}}")

    def _pipe(self, pipe: nodes.Pipe, scope: Scope) -> Value:
        piped: list[Value] = []
        for command in pipe.commands:
            first, *rest = command.args
            if isinstance(first, nodes.Identifier):
                arguments = [*(self._operand(one, scope) for one in rest), *piped]
                piped = [go_functions.call(first.name, arguments, self._doubts.append)]
            elif rest or piped:
                raise Unconvertible("only a function can have arguments: check the spaces and the parentheses")
            else:
                piped = [self._operand(first, scope)]
        return piped[0]

    def _operand(self, operand: nodes.Operand, scope: Scope) -> Value:
        match operand:
            case nodes.Dot():
                return scope["."]
            case nodes.FieldNode(names=names):
                return _fields(scope["."], names)
            case nodes.VariableNode(names=names) if names[0] in scope:
                return _fields(scope[names[0]], names[1:])
            case nodes.ChainNode(term=term, names=names):
                return _fields(self._operand(term, scope), names)
            case nodes.Pipe(variables=()):
                return self._pipe(operand, scope)
            case nodes.Identifier(name=name):
                return go_functions.call(name, (), self._doubts.append)
            case nodes.String(value=value) | nodes.Bool(value=value) if not re.search("[\udc80-\udcff]", str(value)):
                return literal(value)
            case nodes.Number(text=text) if re.fullmatch(r"-?[1-9]\d*|0", text):
                return literal(int(text))
        raise Unconvertible("this constant or declaration cannot be converted: write a string in UTF-8 or an integer")


def _fields(value: Value, names: tuple[str, ...]) -> Value:
    for name in names:
        value = value.member(name)
    return value
