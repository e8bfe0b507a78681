"""The Kubernetes function `jsonpatch.escapeKey`, which escapes a key for use in a JSON pointer."""

from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.library import Function, Library, globally
from copyhold.policy.cel.types import STRING


def escape_key(budget: Budget, key: str) -> str:
    """Escape `~` and `/` as RFC 6901 requires."""
    budget.grow(2 * len(key))
    return key.replace("~", "~0").replace("/", "~1")


LIBRARY = Library("jsonpatch", functions=(Function("jsonpatch.escapeKey", globally((STRING,), STRING, escape_key, budget=True)),))
