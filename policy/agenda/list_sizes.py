"""Limits how many units read their lists of sources at a time, so that large lists do not fill the memory.

`render_in_steps` reads and renders a few units, drops their lists, and goes on with the next units. Each such round is a *step*.
"""

from copyhold.apis.intent import Intent

STEP_UNITS = 8
"""The most units whose lists are read at a time."""


STEP_BYTES = 4 << 20
"""The intended size of these lists together."""


def lists_own_namespace(intent: Intent) -> bool:
    """Whether a context or a `forEach` may list the namespace of each unit."""
    for group in intent.groups:
        for query in (*group.context, group.for_each):
            if not query or query.name:  # it is no list
                continue
            # A namespace with "{" is a template, and may render to the namespace of the unit.
            if not query.namespace or ("{" in query.namespace and intent.rollout is None):
                return True
    return False


def units_per_step(units: int, size: int) -> int:
    """How many units are read next, after the lists of `units` had `size` bytes. The number at most doubles."""
    fitting = units * STEP_BYTES // (size + 1)
    return max(min(fitting, 2 * units, STEP_UNITS), 1)
