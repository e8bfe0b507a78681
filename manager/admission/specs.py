"""Denies a new or changed spec whose templates or conditions do not compile.

The review fails open: the controller checks every spec again and reports the same errors in the status. A spec that was stored
with an error never blocks a change of metadata, such as the removal of a finalizer.
"""

from collections.abc import Awaitable, Callable, Sequence
from http import HTTPStatus

from copyhold.apis.intent import Group
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.admission.responses import ALLOWED, deny
from copyhold.manager.admission.webhooks import PARENT_KINDS
from copyhold.policy.render.scope_hints import default_scope_hints
from copyhold.policy.rollout.workloads import declared_interval_warnings
from copyhold.policy.tenancy import Tenancy

LISTED = 10
"""The number of errors that one message lists."""

_LONGEST = 4096  # characters of a message


def needs_check(request: Manifest) -> bool:
    """Whether the request creates an object, or changes the spec of one that is not being deleted."""
    old = request.get("oldObject")
    return not old or (request["object"].get("spec") != old.get("spec") and not old["metadata"].get("deletionTimestamp"))


def unchecked(problem: Unavailable) -> Manifest:
    """The response if the templates cannot be compiled now."""
    return ALLOWED | {"warnings": [f"Copyhold could not check the templates ({problem}): see the Ready condition for errors"]}


async def review_parent(
    check: Callable[[Sequence[Group]], Awaitable[list[Invalid]]], request: Manifest, tenancy: Callable[[], Tenancy] | None = None
) -> Manifest:
    """The response to a request about a TenantResource or a GlobalTenantResource. `check` is `Renderer.check`.

    With `tenancy`, it warns if the default scope leaves the parent without targets.
    """
    kind = PARENT_KINDS.get(request["resource"]["resource"])
    if kind is None or not needs_check(request):
        return ALLOWED
    try:
        intent = Parent(kind, request["object"]).intent()
        problems = await check(intent.groups)
    except Invalid as problem:
        return _invalid(str(problem))
    except Unavailable as problem:
        return unchecked(problem)
    if not problems:
        hints = default_scope_hints(intent, tenancy()) if tenancy else ()
        hints += declared_interval_warnings(intent)
        warnings = [f"{kind.title(request['object'])}: {hint}" for hint in hints[:LISTED]]
        return ALLOWED | {"warnings": warnings} if warnings else ALLOWED
    more = [f"and {len(problems) - LISTED} more"] if len(problems) > LISTED else []
    return _invalid(f"{kind.title(request['object'])}: " + "; ".join([*map(str, problems[:LISTED]), *more]))


def _invalid(message: str) -> Manifest:
    shown = message if len(message) <= _LONGEST else message[: _LONGEST - 4] + " ..."
    return deny(shown, HTTPStatus.UNPROCESSABLE_ENTITY)
