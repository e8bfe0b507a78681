"""Finds the API groups that the templates of a chart can see in `.Capabilities`. In doubt, they can see all.

A template reaches `.Capabilities` only through the root context. This module follows the context through `.`, `$`, variables,
`with`, `include` and `template`, and gives up at any other use, such as `tpl`, `toYaml`, `index` or `dict`.
"""

import re
from collections.abc import Container, Sequence
from typing import Final

from copyhold.manager.render.gotemplate import nodes as go
from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.parser import trees

MAX_FILE: Final = 128 << 10
MAX_TOTAL: Final = 256 << 10
"""The bytes of one template and of all that are parsed. More could exceed the limits of the pull process."""

MAX_GROUPS: Final = 100

_GROUP: Final = re.compile(r"[\w.-]{0,253}", re.ASCII)
_HAS: Final = ("Capabilities", "APIVersions", "Has")
_WITHOUT_APIS: Final = (
    *((name,) for name in ("Values", "Release", "Chart", "Files", "Template")),
    *(("Capabilities", name) for name in ("KubeVersion", "HelmVersion")),
)
"""The fields of the root context that do not lead to the APIs. `Subcharts` does, and so do methods such as `AsMap`."""


class _Doubt(Exception):
    """The template may see any API."""


class _AnyFunction(Container[str]):
    def __contains__(self, _name: object) -> bool:
        return True


class ApiUse:
    """Collects the API groups of all templates of a chart."""

    def __init__(self) -> None:
        self._groups: set[str] | None = set()
        self._size = 0

    @property
    def groups(self) -> list[str] | None:
        """The groups that the chart names in `APIVersions.Has`, with "" for the core group. None if it may see others."""
        return None if self._groups is None or len(self._groups) > MAX_GROUPS else sorted(self._groups)

    def give_up(self) -> None:
        """Assume that the chart sees all APIs."""
        self._groups = None

    def add(self, template: bytes) -> None:
        """Read one file of a folder `templates`."""
        self._size += len(template)
        if self._groups is None or len(template) > MAX_FILE or self._size > MAX_TOTAL:
            self.give_up()
            return
        try:
            for tree in trees("", template.decode(), _AnyFunction()).values():
                _Tree(self._groups).visit(tree, is_root=True)  # any caller may pass the root context to a `define`
        except _Doubt, TemplateError, UnicodeDecodeError, RecursionError:
            self.give_up()


class _Tree:
    """Visits one file or `define`. `is_root` says that `.` may be the root context. The methods raise _Doubt."""

    def __init__(self, groups: set[str]) -> None:
        self._groups = groups
        self._roots = {"$"}  # the variables that may be the root context

    def visit(self, nodes: go.Nodes | None, *, is_root: bool) -> None:
        for node in nodes.nodes if nodes else ():
            match node:
                case go.ActionNode() if node.pipe.variables:
                    self._pipe(node.pipe, is_root=is_root)
                case go.ActionNode():
                    self._refuse_root([node.pipe], is_root=is_root)
                case go.TemplateNode() if node.pipe:
                    self._pipe(node.pipe, is_root=is_root)
                case go.If() | go.With() | go.Range():
                    gives_root = self._pipe(node.pipe, is_root=is_root)
                    if gives_root and isinstance(node, go.Range):
                        raise _Doubt
                    self.visit(node.body, is_root=is_root if isinstance(node, go.If) else gives_root)
                    self.visit(node.otherwise, is_root=is_root)

    def _pipe(self, pipe: go.Pipe, *, is_root: bool) -> bool:
        """Whether the value may be the root context."""
        gives_root = False
        for command in pipe.commands:
            if gives_root:
                raise _Doubt
            gives_root = self._command(command.args, is_root=is_root)
        if gives_root and pipe.assigns:
            raise _Doubt  # in a loop, an earlier line can read the variable
        if gives_root:
            self._roots.update(variable.names[0] for variable in pipe.variables)
        return gives_root

    def _command(self, words: Sequence[go.Operand], *, is_root: bool) -> bool:
        match words:
            case [go.Identifier(name="include"), name, context]:
                self._refuse_root([name], is_root=is_root)
                self._operand(context, is_root=is_root)
            case [method, go.String(value=api)] if self._root_fields(method, is_root=is_root) == _HAS:
                self._add_api(api)
            case [value]:
                return self._operand(value, is_root=is_root)
            case _:
                self._refuse_root(words, is_root=is_root)
        return False

    def _refuse_root(self, operands: Sequence[go.Operand], *, is_root: bool) -> None:
        if any(self._operand(operand, is_root=is_root) for operand in operands):
            raise _Doubt

    def _operand(self, operand: go.Operand, *, is_root: bool) -> bool:
        if isinstance(operand, go.Pipe):
            return self._pipe(operand, is_root=is_root)
        if isinstance(operand, go.ChainNode):
            self._refuse_root([operand.term], is_root=is_root)
        fields = self._root_fields(operand, is_root=is_root)
        if not fields:
            return fields is not None
        is_own_key = fields[0][0].islower()  # of a `dict` that was passed to a `define`; the root context has none
        if not is_own_key and not any(fields[: len(start)] == start for start in _WITHOUT_APIS):
            raise _Doubt
        return False

    def _root_fields(self, operand: go.Operand, *, is_root: bool) -> tuple[str, ...] | None:
        """The fields that an operand selects from the root context. None if it does not start there."""
        match operand:
            case go.Dot() if is_root:
                return ()
            case go.FieldNode() if is_root:
                return operand.names
            case go.VariableNode() if operand.names[0] in self._roots:
                return operand.names[1:]
        return None

    def _add_api(self, api: str) -> None:
        group = api.partition("/")[0]
        if not _GROUP.fullmatch(group):
            raise _Doubt
        self._groups.add("" if group == "v1" else group)
