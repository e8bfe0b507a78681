"""The types that declare a CEL library: its functions, constants, types and macros.

A function has overloads. The checker selects one by the argument types; for `dyn` arguments, the values decide at run time.
An implementation takes its arguments as plain Python values (see `policy.cel.values`), with the receiver first, and returns one.
On failure it raises `CelError(message)`, and the message must not contain a value. With `budget=True`, the `Budget` comes before
all other arguments, and the implementation must charge for work that grows with its input: `read` for characters read, `grow`
for characters produced and `charge` for items.

    SHOUT = Function("shout", member((STRING,), STRING, lambda text: text.upper() + "!"))
    LIBRARY = Library("example", functions=(SHOUT,))
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from types import MappingProxyType
from typing import Any

from copyhold.apis.values import value_class
from copyhold.policy.cel.syntax import Call, Node
from copyhold.policy.cel.types import Type

Fresh = Callable[[], int]
Expander = Callable[[Call, Fresh], Node | None]  # None means that the macro does not apply to the call


@value_class
class Signature:
    """The parameter types and the result type of a call, for the type checker."""

    parameters: tuple[Type, ...]
    result: Type

    def taking(self, count: int) -> tuple[Type, ...] | None:
        """Return the parameter types for `count` arguments, or None if that number is not accepted."""
        return self.parameters if len(self.parameters) == count else None


@value_class
class Overload(Signature):
    """One way to call a function.

    If `member` is set, the first parameter is the receiver. If `variadic` is set, the last parameter may be repeated.
    """

    call: Callable[..., Any]
    member: bool = False
    budget: bool = False
    variadic: bool = False

    def taking(self, count: int) -> tuple[Type, ...] | None:
        """Return the parameter types for `count` arguments, or None if that number is not accepted."""
        more = count - len(self.parameters)
        if more == 0:
            return self.parameters
        return self.parameters + self.parameters[-1:] * more if self.variadic and more > 0 else None


@dataclass(frozen=True, slots=True, init=False)
class Function:
    """A name, which may be qualified (`math.abs`), and its overloads. Several libraries may add overloads to one name."""

    name: str
    overloads: tuple[Overload, ...]

    def __init__(self, name: str, *overloads: Overload) -> None:
        object.__setattr__(self, "name", name)
        object.__setattr__(self, "overloads", overloads)


@value_class
class NamedConstant:
    """A named constant, such as the type name `int`."""

    type: Type
    value: Any


@value_class
class Macro:
    """A call that is rewritten before type checking. `arguments` are the allowed argument counts, without the receiver."""

    name: str
    arguments: frozenset[int]
    expand: Expander
    member: bool = True


@value_class
class Library:
    """The declarations of one library. The name of each opaque type in `types` is also declared as a constant."""

    name: str
    functions: tuple[Function, ...] = ()
    constants: Mapping[str, NamedConstant] = field(default_factory=lambda: MappingProxyType({}))
    macros: tuple[Macro, ...] = ()
    types: tuple[Type, ...] = ()


def member(parameters: tuple[Type, ...], result: Type, call: Callable[..., Any], *, budget: bool = False) -> Overload:
    """An overload that is called on its first parameter: `receiver.name(arguments)`."""
    return Overload(parameters, result, call, member=True, budget=budget)


def globally(
    parameters: tuple[Type, ...], result: Type, call: Callable[..., Any], *, budget: bool = False, variadic: bool = False
) -> Overload:
    """An overload that is called by name: `name(arguments)`."""
    return Overload(parameters, result, call, budget=budget, variadic=variadic)
