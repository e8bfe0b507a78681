"""The results of the type checker by node id: what each name and call refers to, and the type of each node."""

from dataclasses import dataclass, field

from copyhold.apis.values import value_class
from copyhold.policy.cel.library import NamedConstant as Named
from copyhold.policy.cel.library import Overload
from copyhold.policy.cel.types import DYN, Type

FIRST_SLOT = 2  # the index of the first variable in a frame; see `policy.cel.frame`


@value_class
class Variable:
    """A reference to a variable of the environment."""

    name: str
    type: Type


@value_class
class Local:
    """A reference to a variable of a comprehension or binding, which is stored in a slot of the frame."""

    slot: int


@value_class
class Candidates:
    """The overloads that a call can refer to. If `qualified` is set, the target is part of the name, not an argument."""

    overloads: tuple[Overload, ...]
    qualified: bool


@value_class
class Unknown:
    """An unknown name, which fails at evaluation. It occurs only in expressions without type checking."""

    message: str


Meaning = Variable | Local | Named | Candidates | Unknown


@dataclass(slots=True)
class Checked:
    """The result of a type check. `slots` belong to comprehensions and bindings, and `size` is the required frame size."""

    result: Type = DYN
    types: dict[int, Type] = field(default_factory=dict)
    meanings: dict[int, Meaning] = field(default_factory=dict)
    slots: dict[int, tuple[int, ...]] = field(default_factory=dict)
    names: set[str] = field(default_factory=set)
    size: int = FIRST_SLOT
