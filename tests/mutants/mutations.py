"""Applies all operators of mutmut to a function, except to its annotations, assertions, log calls and message texts."""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from difflib import ndiff
from hashlib import sha256

import libcst as cst
from libcst.metadata import MetadataWrapper, PositionProvider
from mutmut.mutation.mutators import mutation_operators

from tests.mutants.scope import Function

_code = cst.Module([]).code_for_node


@dataclass(frozen=True)
class Mutant:
    """One fault in a function. Its name changes only if the function is renamed or the mutated statement is edited."""

    name: str
    function: Function
    line: int
    tree: cst.Module
    node: cst.CSTNode
    replacement: cst.CSTNode

    def mutated(self) -> Function:
        """The function with the fault."""
        return replace(self.function, source=self.tree.deep_replace(self.node, self.replacement).code)

    def diff(self) -> str:
        """The changed lines."""
        lines = ndiff(self.function.source.splitlines(), self.mutated().source.splitlines())
        return "\n".join(f"  {line[0]} {line[1:].strip()}" for line in lines if line[0] in "+-")


def mutants_of(function: Function) -> Iterator[Mutant]:
    """All mutants of a function."""
    wrapper = MetadataWrapper(cst.parse_module(function.source))
    positions = wrapper.resolve(PositionProvider)
    lines = function.source.splitlines()
    occurrences = Counter[str]()

    for node in _nodes(wrapper.module):
        for replacement in _replacements(node):
            line = positions[node].start.line
            mutation = f"{lines[line - 1].strip()} {_code(node)} {_code(replacement)}"
            occurrences[mutation] += 1
            suffix = digest(f"{mutation} {occurrences[mutation]}")[:6]
            yield Mutant(f"{function}:{suffix}", function, line, wrapper.module, node, replacement)


def sample(mutants: Iterable[Mutant], seed: str, size: int) -> list[Mutant]:
    """A sample by hash, so that a new mutant displaces at most one other."""
    return sorted(mutants, key=lambda mutant: digest(f"{seed} {mutant.name}"))[:size]


def digest(text: str) -> str:
    """A hash that is the same in every process."""
    return sha256(text.encode()).hexdigest()


def _nodes(node: cst.CSTNode) -> Iterator[cst.CSTNode]:
    logs = isinstance(node, cst.Call) and _code(node.func).startswith(("log.", "logger()."))
    if logs or _is_message(node) or isinstance(node, cst.Annotation | cst.Assert):
        return
    yield node
    for child in node.children:
        yield from _nodes(child)


def _replacements(node: cst.CSTNode) -> Iterator[cst.CSTNode]:
    for node_type, _, operator in mutation_operators:
        if isinstance(node, node_type):
            yield from (replacement for replacement in operator(node) if not _drops_message(node, replacement))


def _drops_message(node: cst.CSTNode, replacement: cst.CSTNode) -> bool:
    if isinstance(node, cst.Call) and isinstance(replacement, cst.Call):
        return any(_is_message(argument.value) for argument in node.args if argument not in replacement.args)
    return isinstance(node, cst.Assign) and _is_message(node.value)


def _is_message(node: cst.CSTNode) -> bool:
    """A message has a space. A key, a name or a path has none."""
    if isinstance(node, cst.FormattedString):
        return any(_is_message(part) for part in node.parts)
    return isinstance(node, cst.SimpleString | cst.FormattedStringText) and " " in node.value
