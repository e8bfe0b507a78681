"""Evaluates `policy.condition` and `policy.readyExpr`: CEL expressions over the live `object` (null if absent) and `now`."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import datetime
from functools import lru_cache
from typing import TYPE_CHECKING

from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy import cel
from copyhold.policy.cel.operators import ABSENT_KEY, OUTSIDE
from copyhold.policy.kube.nulls import without_nulls

if TYPE_CHECKING:  # importing the models would cost each render worker 12 MB
    from copyhold.apis.meta import Manifest

LONGEST = 4096  # characters, after trimming
VARIABLES = {"object": "dyn", "now": "timestamp"}
FAILED = "the expression could not be evaluated"
TOO_MUCH = f"{FAILED}: it takes too much time or memory"

# Matches comments and string literals, including raw and triple-quoted ones. Their content is not an identifier.
_LITERAL = re.compile(
    r"""//[^\n]*|[bB]?[rR]["']{3}.*?["']{3}|[bB]?\"\"\"(?:\\.|.)*?\"\"\"|[bB]?'''(?:\\.|.)*?'''"""
    r"""|[rR]"[^"\n]*"|[rR]'[^'\n]*'|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""",
    re.DOTALL,
)
_NAME = re.compile(r"(?<![\w.])\w+")


def check(text: str, variables: Mapping[str, str] = VARIABLES) -> None:
    """Raise Invalid unless the text is a boolean CEL expression over the variables, of at most 4096 characters."""
    trimmed = text.strip()
    if not trimmed:
        raise Invalid(Reason.INVALID, "the CEL expression is blank: omit the field for an unconditional apply")
    if len(trimmed) > LONGEST:
        raise Invalid(Reason.INVALID, f"the CEL expression has more than {LONGEST} characters: shorten it")
    try:
        boolean = cel.compile(trimmed, variables).boolean
    except cel.CelError as error:
        raise Invalid(Reason.INVALID, f"the CEL expression does not compile: {error}") from error
    if not boolean:
        raise Invalid(Reason.INVALID, "the CEL expression does not compile to a boolean: compare its result with something")


def holds(text: str, object: Manifest | None, now: datetime) -> bool:
    """Evaluate the condition for a live object (None if absent) at `now` (UTC).

    Raises Blocked(ConditionEvaluationFailed) unless the result is a boolean; a retry helps only after the object changes. The
    message has the position and the kind of error, and nothing of the object.
    Raises Invalid if `check` fails or the cost limit is exceeded.
    """
    try:
        return _evaluate(text, object, now)
    except cel.CelError as error:
        raise Blocked(Reason.CONDITION_FAILED, _explain(error, absent=object is None)) from None


def is_ready(text: str, object: Manifest | None, now: datetime) -> bool:
    """Evaluate a `readyExpr`. Raises like `holds`, but Blocked(Progressing) for a missing field or list entry.

    A null field counts as absent, because some kinds start with `conditions: null`.
    """
    try:
        return _evaluate(text, without_nulls(object), now)
    except cel.CelError as error:
        early = error.message.startswith((ABSENT_KEY, OUTSIDE))
        raise Blocked(Reason.PROGRESSING if early else Reason.CONDITION_FAILED, str(error)) from None


def _evaluate(text: str, object: Manifest | None, now: datetime) -> bool:
    check(text)
    try:
        result = cel.compile(text.strip(), VARIABLES).evaluate({"object": object, "now": now})
    except cel.Exhausted:
        raise Invalid(Reason.CONDITION_FAILED, TOO_MUCH) from None
    if not isinstance(result, bool):
        raise Blocked(Reason.CONDITION_FAILED, "the result is not a boolean: compare it with something")
    return result


def _explain(error: cel.CelError, *, absent: bool) -> str:
    if absent and error.message.startswith("no such overload"):
        remedy = "start with `object == null ||` or `object != null &&`"
        return str(cel.CelError(f"`object` is null until the target exists: {remedy}", error.line, error.column))
    return f"{error}: test for the key with has() or `in`" if error.message.startswith(ABSENT_KEY) else str(error)


def uses_now(text: str) -> bool:
    """Whether the result can change with time alone."""
    return "now" in identifiers(text)


@lru_cache(maxsize=256)
def identifiers(text: str) -> frozenset[str]:
    """The variables of an expression, and some other words. This scans the text, to avoid loading the CEL library."""
    return frozenset(_NAME.findall(re.sub(r"\s*\.\s*", ".", _LITERAL.sub("''", text))))
