"""An implementation of the Common Expression Language (CEL): compile an expression once, then evaluate it on plain JSON.

    program = cel.compile("object.spec.replicas > 3", {"object": "dyn"})
    program.evaluate({"object": {"spec": {"replicas": 5}}})

Text -> `parse` -> tree -> `check` -> types and meanings -> `compiler` -> closures. The function libraries are in `ext`.
`cel.@block` is not implemented, because only optimisers generate it.
"""

from policy.cel.budget import LIMIT, Budget
from policy.cel.environment import Environment, default
from policy.cel.error import CelError, Exhausted
from policy.cel.parse import Limits
from policy.cel.program import CACHED, Program, compile
from policy.cel.program import program as prepare

__all__ = [
    "CACHED",
    "LIMIT",
    "Budget",
    "CelError",
    "Environment",
    "Exhausted",
    "Limits",
    "Program",
    "compile",
    "default",
    "prepare",
]
