"""Replaces the code of an imported function in memory, so that every reference to it changes and no file does."""

import ast
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import cache, cached_property
from inspect import unwrap
from pkgutil import resolve_name
from types import FunctionType, MethodType

import pytest

from tests.mutants.scope import Function

REACHED: set[str] = set()
"""The statements that functions with probes have executed."""


@contextmanager
def patched(functions: Iterable[Function]) -> Iterator[None]:
    """Run these sources instead of the imported ones."""
    with pytest.MonkeyPatch.context() as patch:
        for function in functions:
            imported, compiled = _versions(function)
            imported.__globals__["_reach"] = REACHED.add  # it stays, because a running coroutine keeps its probes
            for attribute in ("__code__", "__defaults__", "__kwdefaults__"):
                patch.setattr(imported, attribute, getattr(compiled, attribute))
        yield


@cache
def _versions(function: Function) -> tuple[FunctionType, FunctionType]:
    member = resolve_name(f"copyhold.{function}")
    match member:
        case property(fget=inner) | cached_property(func=inner) | MethodType(__func__=inner):
            member = inner
    imported = unwrap(member)
    defined: dict[str, FunctionType] = {}
    exec(compile(function.source, f"<{function}>", "exec"), imported.__globals__, defined)
    return imported, defined[imported.__name__]


def with_probes(function: Function) -> Function:
    """The function, which adds each statement to `REACHED` before it executes the statement."""

    class Probes(ast.NodeTransformer):
        def visit(self, node: ast.AST) -> ast.AST | list[ast.stmt]:
            self.generic_visit(node)
            if not isinstance(node, ast.stmt):
                return node
            return [*ast.parse(f"_reach('{function}:{node.lineno}')").body, node]

    definition = ast.parse(function.source).body[0]
    return replace(function, source=ast.unparse(Probes().generic_visit(definition)))


def statement_at(function: Function, line: int) -> str:
    """The innermost statement with this line, as `REACHED` names it. The signature counts as the first statement."""
    statements = (node for node in ast.walk(ast.parse(function.source)) if isinstance(node, ast.stmt))
    start = max(node.lineno for node in statements if node.lineno <= line <= node.end_lineno)
    return f"{function}:{max(start, 2)}"
