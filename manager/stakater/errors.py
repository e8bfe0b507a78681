"""Changes the reason of a Problem to that of the stage in which it occurred, because the reason identifies the stage."""

from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason


def with_reason(problem: Problem, reason: Reason, message: str = "") -> Problem:
    """Return the problem with another reason, and with `message` if it is set. Its class, which decides on retries, is kept."""
    text = message or problem.message
    match problem:
        case Forbidden():
            return Forbidden(text, reason=reason, namespace_terminating=problem.namespace_terminating)
        case Blocked():
            return Blocked(reason, text)
        case Invalid():
            return Invalid(reason, text)
        case Unavailable():
            return Unavailable(text, reason=reason, retry_after=problem.retry_after)
    return Unavailable(text, reason=reason)
