"""Declares what an expression can use: typed variables, functions, constants, macros and limits."""

from collections.abc import Iterable, Mapping
from functools import cache

from copyhold.apis.values import value_class
from copyhold.policy.cel import types
from copyhold.policy.cel.library import Library, Macro, NamedConstant, Overload
from copyhold.policy.cel.parse import Limits
from copyhold.policy.cel.types import Type
from copyhold.policy.cel.values import TypeValue

LIMITS = Limits()


@value_class
class Vocabulary:
    """The functions, methods (overloads that are called on a value), constants and macros of a set of libraries."""

    functions: Mapping[str, tuple[Overload, ...]]
    methods: Mapping[str, tuple[Overload, ...]]
    constants: Mapping[str, NamedConstant]
    macros: Mapping[tuple[str, bool], Macro]


@value_class
class Environment:
    """The declarations and options with which an expression is compiled.

    `container` is the namespace in which names are looked up first. If `checked` is False, types are checked only at evaluation.
    `strict` rejects the literals that Kubernetes rejects: lists and maps with mixed types, malformed regular expressions, and
    conversions that fail.
    """

    variables: Mapping[str, Type]
    vocabulary: Vocabulary
    container: str = ""
    checked: bool = True
    strict: bool = True
    limits: Limits = LIMITS

    def candidates(self, name: str) -> list[str]:
        """Return the qualified names that `name` can refer to, in lookup order."""
        if name.startswith("."):
            return [name[1:]]
        parts = self.container.split(".") if self.container else []
        return [".".join([*parts[:count], name]) for count in range(len(parts), -1, -1)]


def vocabulary(libraries: Iterable[Library]) -> Vocabulary:
    """Merge libraries. Overloads with the same name are combined; constants and macros must have distinct names."""
    functions: dict[str, tuple[Overload, ...]] = {}
    methods: dict[str, tuple[Overload, ...]] = {}
    constants: dict[str, NamedConstant] = {}
    macros: dict[tuple[str, bool], Macro] = {}
    for library in libraries:
        for function in library.functions:
            for overload in function.overloads:
                table = methods if overload.member else functions
                table[function.name] = (*table.get(function.name, ()), overload)
        constants |= {kind.name: NamedConstant(types.type_of(kind), TypeValue(kind.name)) for kind in library.types}
        constants |= library.constants
        macros |= {(macro.name, macro.member): macro for macro in library.macros}
    return Vocabulary(functions, methods, constants, macros)


@cache
def default() -> Vocabulary:
    """Return the vocabulary for all CEL in Copyhold: the standard library, optionals, and the libraries in `ext`."""
    from copyhold.policy.cel.ext import LIBRARIES  # imported late, so that a process without CEL does not load them
    from copyhold.policy.cel.optionals import OPTIONAL
    from copyhold.policy.cel.standard import STANDARD

    return vocabulary((STANDARD, OPTIONAL, *LIBRARIES))


def typed(variables: Mapping[str, Type | str]) -> dict[str, Type]:
    """Parse the variable types that are given as strings. Raises CelError for an invalid type."""
    return {name: types.parse(kind) if isinstance(kind, str) else kind for name, kind in variables.items()}


def known(variables: Mapping[str, Type]) -> str:
    """The names of the variables, for a message."""
    return ", ".join(sorted(variables)) or "none"
