"""The rules `forged-protection` and `forged-parent`, for a request that makes an unprotected object protected."""

from copyhold.apis.meta import ACTIVE_UNTIL_PREFIX, MANAGED, ORIGIN_PREFIX, PARENT_PREFIX, PROTECTED, TARGET_PREFIX
from copyhold.manager.admission.policies import MAY_WRITE_RECORDS, labelled
from copyhold.manager.admission.protection.rule import Check, cel
from copyhold.manager.admission.protection.shared import WATCHED_KINDS
from copyhold.manager.admission.restores import RESTORE_REMEDY, SENT_BY_VELERO
from copyhold.policy.kube.contents import STORAGE_KINDS

_ORIGIN = f"variables.marks[?('{ORIGIN_PREFIX}' + uid)]"

_REVOCABLE = cel(f"""
    oldObject == null && {SENT_BY_VELERO}
    // The controller does not find a target in another namespace.
    && (
        !{_ORIGIN}.hasValue()
        || {_ORIGIN}.value().startsWith(
            request.kind.kind + '.' + request.kind.group
            + '/' + object.metadata.?namespace.orValue('') + '/' + object.metadata.name + ' '
        )
    )
    // The controller may be unable to list other kinds.
    && (
        request.kind.kind in {WATCHED_KINDS + sorted(STORAGE_KINDS)}
        || {_ORIGIN}.orValue('').matches(' (adopted|amended|orphan) ')
    )
""")
"""The target of the permit `uid` may be restored, because the controller will find it, or because it has data."""

FORGED_PROTECTION = Check(
    allows=cel("""
        variables.ending || !variables.held || variables.wasHeld
        || variables.parent != ''
        || variables.restores
    """),
    variables={
        # The UIDs of the permits that have the object as a target.
        "ends": cel(f"""
            variables.marks
                .filter(k, k.startsWith('{ACTIVE_UNTIL_PREFIX}'))
                .map(k, k.substring({len(ACTIVE_UNTIL_PREFIX)}))
        """),
        # An administrator restores a target.
        "restores": cel(f"""
            {labelled("object", MANAGED)}
            && variables.ends.all(uid, {_REVOCABLE})
            // Velero merges a ServiceAccount into the existing one.
            && (oldObject == null || variables.marks.exists(k, k.startsWith('{ORIGIN_PREFIX}')))
            && {MAY_WRITE_RECORDS}
        """),
    },
    message="only Copyhold can protect an object",
    explain=cel(f"""
        variables.what + ' has the metadata of a protected object, which only Copyhold may set: remove the '
        + 'annotations {TARGET_PREFIX}* and the label {PROTECTED}'
        + (
            variables.ends.size() > 0
            ? '. It is the target of a permit: request a new permit instead of restoring it'
            : '{RESTORE_REMEDY}'
        )
    """),
)

FORGED_PARENT = Check(
    allows=cel("""
        variables.ending || !variables.held || variables.wasHeld
        || variables.parent == ''
        || variables.forged.size() == 0
    """),
    variables={
        # The target annotations of other parents.
        "forged": cel(f"""
            variables.marks.filter(k,
                k.startsWith('{TARGET_PREFIX}') && variables.marks[k] == variables.self
                && k != '{TARGET_PREFIX}' + variables.parent
                // Before its apply, the controller removes the annotations of a parent that has no label.
                // It cannot do that before a dry run.
                && !(
                    request.?dryRun.orValue(false)
                    && !(k.replace('{TARGET_PREFIX}', '{PARENT_PREFIX}') in object.metadata.labels)
                )
            )
        """),
    },
    message="an unprotected object has the annotations of other parents",
    explain=cel("""
        variables.what + ' has the annotations of other parents, but Copyhold did not set them: '
        + 'remove the annotation ' + variables.forged[0] + ', then it can be adopted'
    """),
)
