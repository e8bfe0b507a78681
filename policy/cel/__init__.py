"""An implementation of the Common Expression Language (CEL): compile an expression once, then evaluate it on plain JSON.

    program = cel.compile("object.spec.replicas > 3", {"object": "dyn"})
    program.evaluate({"object": {"spec": {"replicas": 5}}})

Text -> `parse` -> tree -> `check` -> types and meanings -> `compiler` -> closures. The function libraries are in `ext`.
`cel.@block` is not implemented, because only optimisers generate it.
"""

from copyhold.policy.cel.budget import LIMIT, Budget
from copyhold.policy.cel.environment import Environment, default
from copyhold.policy.cel.error import CelError, Exhausted
from copyhold.policy.cel.parse import Limits
from copyhold.policy.cel.program import CACHED, Program, compile
from copyhold.policy.cel.program import program as prepare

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
