"""The admission policy that keeps users from forging the origin annotation, by which a parent takes over a restored target.

It sees the objects with the label `copyhold.dev/managed`. On any other object the annotation proves nothing, and the controller
removes it before it adds that label. An annotation that names another object, as a copied one does, is not guarded either.

The policy also guards the metadata by which the controller revokes the target of a deleted permit (`policy/ssa/permit_marks.py`).
A user may remove that metadata, but neither add nor change it. The same applies to a system component, which copies the metadata
of a user's pod template or volume claim template. If the permit has recorded earlier values, a user may not remove it either.
Without the permit's label, its annotations mean nothing, and are not guarded.
"""

from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    ACTIVE_UNTIL_PREFIX,
    ADDED_PREFIX,
    GROUP,
    MANAGED,
    ORIGIN_PREFIX,
    OVERRIDDEN_PREFIX,
    PARENT_EXTRA,
    PARENT_PREFIX,
    SHARED_PREFIX,
)
from copyhold.manager.admission.policies import (
    IS_MANAGER,
    MAY_WRITE_RECORDS,
    NOT_SYSTEM,
    AdmissionPolicy,
    ResourceRule,
    Validation,
    labelled,
)
from copyhold.manager.admission.restores import RESTORE_REMEDY
from copyhold.policy.ssa.origin import PERMIT_MANAGER, PERMIT_TITLE

NAME = "copyhold-origin"

_CHANGES_ANNOTATIONS = (
    f"object.metadata.?annotations.orValue({{}}).exists(k, k.contains('.{GROUP}/') && (oldObject == null"
    " || oldObject.metadata.?annotations.orValue({})[?k] != optional.of(object.metadata.annotations[k])))"
)


def _is_permit(thing: str, annotations: str) -> str:
    """CEL: `thing`, whose guarded annotations are given, names the permit `uid`."""
    origin = f"{annotations}['{ORIGIN_PREFIX}' + uid]"
    return (
        f"('{ACCOUNT_PREFIX}' + uid) in {annotations} && (('{ORIGIN_PREFIX}' + uid) in {annotations}"
        f" ? {origin}.startsWith(variables.self) && {origin}.contains(' {PERMIT_TITLE}')"
        f" : ('{ACTIVE_UNTIL_PREFIX}' + uid) in {annotations}"
        f" || {thing}.metadata.?managedFields.orValue([]).exists(e, e.?manager.orValue('') == '{PERMIT_MANAGER}' + uid))"
    )


def _counts(thing: str, annotations: str) -> str:
    """CEL: the origin `k` is not that of a permit, or `thing` has the label of that permit."""
    label = f"('{PARENT_PREFIX}' + k.substring({len(ORIGIN_PREFIX)}))"
    return f"(!{annotations}[k].matches(' {PERMIT_TITLE}[^ ]*$') || {label} in {thing}.metadata.labels)"


_PERMIT_PREFIXES = [ACCOUNT_PREFIX, ACTIVE_UNTIL_PREFIX, ADDED_PREFIX, ORIGIN_PREFIX, OVERRIDDEN_PREFIX, SHARED_PREFIX]
_PERMIT_KEPT = (
    f"{_is_permit('oldObject', 'variables.old')}"
    f" && oldObject.metadata.labels[?('{PARENT_PREFIX}' + uid)] == object.metadata.labels[?('{PARENT_PREFIX}' + uid)]"
    f" && {_PERMIT_PREFIXES}.all(p, variables.old[?(p + uid)] == variables.new[?(p + uid)])"
)


def origin() -> AdmissionPolicy:
    """Only the controller, for its own parent, and an administrator may add or change an origin, or the metadata of a permit."""
    guarded = f"(oldObject != null && {labelled('oldObject', MANAGED)})"
    return AdmissionPolicy(
        name=NAME,
        label=MANAGED,
        rules=(ResourceRule(("*",), ("*",), ("CREATE", "UPDATE")), ResourceRule(("*",), ("*/*",), ("UPDATE",))),
        conditions={
            "not-the-manager": f"!{IS_MANAGER} || (request.operation == 'UPDATE' && !{guarded})",
            "not-a-system-component": f"{NOT_SYSTEM} || {_CHANGES_ANNOTATIONS}",
        },
        variables={
            "self": (
                "request.kind.kind + '.' + request.kind.group + '/' + object.metadata.?namespace.orValue('')"
                " + '/' + object.metadata.?name.orValue('') + ' '"
            ),
            "own": f"{IS_MANAGER} ? '{ORIGIN_PREFIX}' + request.userInfo.extra['{PARENT_EXTRA}'][0] : ''",
            "new": f"{labelled('object', MANAGED)} ? object.metadata.?annotations.orValue({{}}) : {{}}",
            "old": f"{guarded} ? oldObject.metadata.?annotations.orValue({{}}) : {{}}",
            "added": (
                f"variables.new.filter(k, k.startsWith('{ORIGIN_PREFIX}') && k != variables.own"
                " && variables.new[k].startsWith(variables.self)"
                f" && {_counts('object', 'variables.new')}"
                f" && !(variables.old[?k] == optional.of(variables.new[k]) && {_counts('oldObject', 'variables.old')}))"
            ),
            "permits": (
                f"object.metadata.?labels.orValue({{}}).filter(k, k.startsWith('{PARENT_PREFIX}'))"
                f".map(k, k.substring({len(PARENT_PREFIX)})).filter(uid, '{ORIGIN_PREFIX}' + uid != variables.own"
                f" && {_is_permit('object', 'variables.new')} && !({_PERMIT_KEPT}))"
            ),
            "records": (
                f"variables.old.filter(k, k.startsWith('{OVERRIDDEN_PREFIX}')).map(k, k.substring({len(OVERRIDDEN_PREFIX)}))"
                f".filter(uid, ('{PARENT_PREFIX}' + uid) in oldObject.metadata.labels"
                f" && {_is_permit('oldObject', 'variables.old')}"
                f" && !({labelled('object', MANAGED)} && {_PERMIT_KEPT}))"
            ),
        },
        validations=(
            Validation(
                expression=f"variables.added.size() == 0 || (!{IS_MANAGER} && {MAY_WRITE_RECORDS})",
                message=f"only Copyhold sets the annotations {ORIGIN_PREFIX}*",
                explain=(
                    "request.kind.kind + ' ' + object.metadata.?name.orValue('') + ': only Copyhold sets the annotation '"
                    f" + variables.added[0] + ': remove it{RESTORE_REMEDY}'"
                ),
            ),
            Validation(
                expression=f"variables.records.size() == 0 || {MAY_WRITE_RECORDS}",
                message="the labels and annotations of a permit stay until its end",
                explain=(
                    "request.kind.kind + ' ' + object.metadata.?name.orValue('') + ': a permit needs its metadata to put back'"
                    f" + ' the earlier values: keep the label {MANAGED}, and the labels and annotations that end in /'"
                    " + variables.records[0] + ', or end the permit first'"
                ),
            ),
            Validation(
                expression=f"variables.permits.size() == 0 || (!{IS_MANAGER} && {MAY_WRITE_RECORDS})",
                message="only Copyhold sets the labels and annotations of a permit",
                explain=(
                    "request.kind.kind + ' ' + object.metadata.?name.orValue('') + ': only Copyhold sets the metadata of'"
                    " + ' a permit: keep the labels and annotations that end in /' + variables.permits[0]"
                    f" + ' unchanged, or remove them all{RESTORE_REMEDY}'"
                ),
            ),
        ),
    )
