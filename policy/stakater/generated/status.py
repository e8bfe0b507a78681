"""The status fields and the warning of an instance that concern its stored renderings."""

from collections.abc import Iterable

from apis.kind import Parent
from apis.meta import KEEP_GENERATED, Manifest
from apis.reasons import Reason

STORED = "renderingStored"
"""The status field that tells whether a rendering was ever stored. Releases before 0.4.0 did not write it."""

MAX_NAMED = 5
"""The number of Secrets that the warning names."""


def may_have_generated(parent: Parent) -> bool:
    """Whether the applied objects may have generated values, although no rendering is stored for them.

    If not, the template had fixed values until now, and a placeholder such as `changeme` must not become the password.
    """
    return parent.status.get(STORED) is not False


def stored_field(parent: Parent, stored: list[bool]) -> Manifest:
    """The field `STORED`. `stored` has an entry for each namespace that was rendered."""
    before = parent.status.get(STORED)
    return {STORED: bool(before) or any(stored)} if stored or before is not None else {}


def regeneration_warning(secrets: Iterable[str]) -> str:
    """The message of the condition RegeneratedOnEdit, or "" if there are no such Secrets."""
    names = sorted(set(secrets))
    if not names:
        return ""
    more = f" and {len(names) - MAX_NAMED} more" if len(names) > MAX_NAMED else ""
    return (
        f"a change of the template, the chart or a parameter replaces generated values in Secret {', '.join(names[:MAX_NAMED])}"
        f'{more}, because no `lookup` keeps them: to keep them, set the annotation {KEEP_GENERATED}: "true" on this instance'
    )


def reported_warning(parent: Parent) -> str:
    """The current message of the condition RegeneratedOnEdit. It stays while the Template cannot be rendered."""
    conditions = parent.status.get("conditions") or ()
    return next((condition["message"] for condition in conditions if condition["type"] == Reason.REGENERATED_ON_EDIT), "")
