"""The status fields and the warnings of an instance that concern its stored renderings."""

from collections.abc import Collection

from copyhold.apis.kind import Parent
from copyhold.apis.meta import ROTATE_GENERATED, Manifest, Ref
from copyhold.apis.reasons import Reason
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.paths import FieldPath
from copyhold.policy.stakater.generated.fields import Objects, RenderedObject
from copyhold.policy.stakater.generated.values import Path

STORED = "renderingStored"
"""The status field that tells whether a rendering was ever stored. Without it, that is unknown."""

MAX_NAMED = 5
"""The number of fields that a warning names."""

MAX_NAME_LENGTH = 200

_MAX_LENGTHS = {Reason.REPOSITORY_UNREACHABLE: 600}
"""The warnings that name a cause instead of a field."""

_MESSAGES = {
    Reason.GENERATED_VALUES_UNVERIFIED: (
        "Copyhold has kept earlier generated values, so {} may not match them or the current template: check the value."
        f" If it is wrong, give the annotation {ROTATE_GENERATED} on this instance a new value, which replaces all passwords"
    ),
    Reason.REPOSITORY_UNREACHABLE: (
        "{}: the instance uses the chart that was pulled last, and Copyhold retries every minute."
        " If this condition stays, check the repository and its credentials"
    ),
}


def may_have_generated(parent: Parent) -> bool:
    """Whether the applied objects may have generated values, although no rendering is stored for them.

    If not, the template had fixed values until now, and a placeholder such as `changeme` must not become the password.
    """
    return parent.status.get(STORED) is not False


def stored_field(parent: Parent, stored: list[bool]) -> Manifest:
    """The field `STORED`. `stored` has an entry for each namespace that was rendered."""
    before = parent.status.get(STORED)
    return {STORED: bool(before) or any(stored)} if stored or before is not None else {}


def has_volatile_secret(objects: Objects) -> bool:
    """Whether `lookup` does not keep a generated value in the content of a Secret."""
    secrets = (item for item in objects if is_secret(item.manifest))
    return any(field_names(item, [field.path for field in item.fields if field.volatile]) for item in secrets)


def field_warnings(objects: Objects) -> list[tuple[Reason, str]]:
    """The warning for each field that may not match the template."""
    names = (name for item in objects for name in field_names(item, [field.path for field in item.fields if field.doubtful]))
    return [(Reason.GENERATED_VALUES_UNVERIFIED, name) for name in names]


def field_names(item: RenderedObject, paths: Collection[Path]) -> list[str]:
    """The names of these fields for a message. Annotations are left out, because their checksums only have to be stable."""
    ref = Ref.of(item.manifest)
    return [f"{FieldPath(path)} of {ref.kind} {ref.name}" for path in paths if "annotations" not in path[:-1]]


def warning_messages(warnings: Collection[tuple[Reason, str]]) -> dict[Reason, str]:
    """The message of each warning condition."""
    messages = {}
    for reason, text in _MESSAGES.items():
        names = sorted({name[: _MAX_LENGTHS.get(reason, MAX_NAME_LENGTH)] for found, name in warnings if found is reason})
        more = f" and {len(names) - MAX_NAMED} more" if len(names) > MAX_NAMED else ""
        if names:
            messages[reason] = text.format(", ".join(names[:MAX_NAMED]) + more)
    return messages


def reported_warnings(parent: Parent) -> dict[Reason, str]:
    """The current warnings about generated values. They stay while the Template cannot be rendered."""
    conditions = parent.status.get("conditions") or ()
    lasting = _MESSAGES.keys() - {Reason.REPOSITORY_UNREACHABLE}
    return {Reason(condition["type"]): condition["message"] for condition in conditions if condition["type"] in lasting}
