"""Evaluates the field `where` of a query: a CEL expression over one of its objects."""

from collections.abc import Iterable, Mapping
from typing import Any

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy import cel
from copyhold.policy.cel import conditions as apply_condition
from copyhold.policy.cel.operators import ABSENT_KEY

COMMON = ("item", "namespace", "tenant")
"""The variables of every `where`. `item` is the object that is tested."""

_ALL = dict.fromkeys((*COMMON, "context", "each"), "dyn")


def check(text: str, extra: Iterable[str]) -> None:
    """Raise Invalid unless the text is a boolean expression over the common and the `extra` variables."""
    if not text.strip():
        raise Invalid(Reason.INVALID, "the CEL expression is blank: omit the field to select all objects")
    names = (*COMMON, *extra)
    try:
        apply_condition.check(text, dict.fromkeys(names, "dyn"))
    except Invalid as problem:
        raise problem.reworded(f"{problem}; its variables are {', '.join(names)}") from None


def selects(text: str, variables: Mapping[str, Any]) -> bool:
    """Whether the expression is true. Raises Invalid, with a message that has nothing of the objects."""
    values = {name: _with_maps(variables.get(name)) for name in (*COMMON, "each")} | {"context": variables.get("context")}
    try:
        result = cel.compile(text.strip(), _ALL).evaluate(values)
    except cel.Exhausted:
        raise Invalid(Reason.RENDER_FAILED, f"{apply_condition.TOO_MUCH}: simplify it") from None
    except cel.CelError as error:
        raise Invalid(Reason.RENDER_FAILED, f"{error}: {_remedy(text, error, variables)}") from None
    if not isinstance(result, bool):
        raise Invalid(Reason.RENDER_FAILED, "the result is not a boolean: compare it with something")
    return result


def _with_maps(manifest: Mapping[str, Any] | None) -> Mapping[str, Any] | None:
    """The object with empty `labels` and `annotations` if it has none.

    Removing the last annotation must opt out, and not cause a failure that keeps the targets.
    """
    return manifest and {**manifest, "metadata": {"labels": {}, "annotations": {}} | manifest["metadata"]}


def _remedy(text: str, error: cel.CelError, variables: Mapping[str, Any]) -> str:
    if error.message.startswith(ABSENT_KEY):
        return "add the field to the object, or test for it with has() or `in`"
    for name in ("namespace", "tenant"):
        if name in apply_condition.identifiers(text) and name not in variables:
            return f"`{name}` is null here: change spec.scope, or start with `{name} != null &&`"
    return "correct the object or the expression"
