"""The status fields and the warnings of an instance that concern its stored renderings."""

from collections.abc import Callable, Collection

from apis.kind import Parent
from apis.meta import KEEP_GENERATED, ROTATE_GENERATED, Manifest, Ref
from apis.reasons import Reason
from policy.ssa.masking import is_secret
from policy.ssa.paths import FieldPath
from policy.stakater.generated.changes import KeptFields
from policy.stakater.generated.fields import GeneratedField, Objects
from policy.upgrade.renderings import STORED

MAX_NAMED = 5
"""The number of fields that a warning names."""

MAX_NAME_LENGTH = 200

_MAX_LENGTHS = {Reason.REPOSITORY_UNREACHABLE: 600}
"""The warnings that name a cause instead of a field."""

_MESSAGES = {
    Reason.REGENERATED_ON_EDIT: (
        "a change of the template, the chart or a parameter generates {} again, because no `lookup` keeps the value:"
        f' to keep it, set the annotation {KEEP_GENERATED}: "true" on this instance'
    ),
    Reason.GENERATED_VALUES_UNVERIFIED: (
        "Copyhold has kept earlier generated values, so {} may not match them or the current template: check the value."
        f" If it is wrong, give the annotation {ROTATE_GENERATED} on this instance a new value, which replaces all passwords"
    ),
    Reason.REPOSITORY_UNREACHABLE: (
        "{}: the instance uses the chart that was pulled last, and Copyhold retries every minute."
        " If this condition stays, check the repository and its credentials"
    ),
}


def stored_field(parent: Parent, stored: list[bool]) -> Manifest:
    """The field `STORED`. `stored` has an entry for each namespace that was rendered."""
    before = parent.status.get(STORED)
    return {STORED: bool(before) or any(stored)} if stored or before is not None else {}


def regenerated_fields(objects: Objects, kept: KeptFields) -> list[str]:
    """The keys of Secrets that the next edit would generate again."""
    secrets = tuple(item for item in objects if is_secret(item.manifest))
    return _content_fields(secrets, lambda field: field.volatile and not kept.contains(field))


def field_warnings(objects: Objects, kept: KeptFields) -> list[tuple[Reason, str]]:
    """Each warning condition that applies, once for each field that it names."""
    regenerated = [(Reason.REGENERATED_ON_EDIT, name) for name in regenerated_fields(objects, kept)]
    doubtful = _content_fields(objects, lambda field: field.doubtful)
    return regenerated + [(Reason.GENERATED_VALUES_UNVERIFIED, name) for name in doubtful]


def _content_fields(objects: Objects, chosen: Callable[[GeneratedField], bool]) -> list[str]:
    """The names of the chosen fields. Annotations are left out, because their checksums only have to be stable."""
    names = []
    for item in objects:
        ref = Ref.of(item.manifest)
        paths = (field.path for field in item.fields if chosen(field) and "annotations" not in field.path[:-1])
        names += [f"{FieldPath(path)} of {ref.kind} {ref.name}" for path in paths]
    return names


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
