"""The rule `edit`, with the changes and deletions that it allows although a parent binds the user."""

from collections.abc import Sequence

from copyhold.apis.meta import ACTIVE_UNTIL_PREFIX, FAIL_SAFE_PREFIX, ORIGIN_PREFIX, PARENT_PREFIX
from copyhold.manager.admission.placeholders import only_placeholders
from copyhold.manager.admission.policies import MAY_DELETE_RECORDS, MAY_WRITE_RECORDS
from copyhold.manager.admission.protection.rule import Check, cel
from copyhold.manager.admission.protection.shared import (
    ADOPTED_NAMESPACE,
    MANAGERS,
    NEW_ENTRIES,
    OLD_ACCOUNT,
    OLD_ENTRIES,
    OLD_ORIGIN,
    PROTECTS_ONLY_FIELDS,
    WATCHED_KINDS,
    counts,
    keeps_keys,
)
from copyhold.manager.admission.restores import BODY_KEPT, CONTENT_KEPT, NAMES_NEW_RESTORE, restore_name, same
from copyhold.policy.ssa.entries import PATCHER
from copyhold.policy.ssa.origin import LOCAL_TITLE, PERMIT_TITLE

_KEEPS_FAIL_SAFE = cel(f"""
    object == null
    // The object is neither the Job of a `failSafe` nor owned by one.
    || !(
        (request.kind.kind == 'Job' && oldObject.metadata.name.startsWith('{FAIL_SAFE_PREFIX}'))
        || oldObject.metadata.?ownerReferences.orValue([]).exists(r, r.name.startsWith('{FAIL_SAFE_PREFIX}'))
    )
    || (
        object.metadata.?ownerReferences.orValue([]) == oldObject.metadata.?ownerReferences.orValue([])
        && (
            object.metadata.?finalizers.orValue([]).all(f, f in oldObject.metadata.?finalizers.orValue([]))
            // The operators of other kinds need their finalizers.
            || !(request.kind.kind in {[*WATCHED_KINDS, "Job"]})
        )
        && (request.kind.kind != 'Job' || variables.subresource == '')
    )
""")
"""The request does not delay the `failSafe` of a permit."""

_ALLOWS = cel(f"""
    variables.ending || !variables.wasHeld || variables.exempt
    || ({_KEEPS_FAIL_SAFE}) && (
        // The rule `subresource` checks these requests.
        variables.subresource != ''
        || (
            object == null
            ? variables.deletable
                || (variables.restoredAccess && {MAY_DELETE_RECORDS})
            : variables.untouched
                || ((variables.fieldsOnly || variables.fills) && variables.fieldsKept)
                || variables.restoresEntries
                || variables.overwrites
        )
    )
    || variables.overrules
    || variables.unlocks
""")

_CREATED = f"variables.parents.all(uid, oldObject.metadata.labels[?('{PARENT_PREFIX}' + uid)] == optional.of('created'))"

_FOR_ANY_USER = {
    # The object is terminating, as in the kubelet's final deletion of a Pod, or is a Namespace that every parent has adopted.
    "deletable": f"has(oldObject.metadata.deletionTimestamp) || variables.parents.all(uid, {ADOPTED_NAMESPACE})",
    # The update changes only finalizers, owner references or the status.
    "untouched": f"variables.entriesKept && {CONTENT_KEPT}",
    # Each parent that binds the user protects only its own fields. `for_preset` extends this.
    "fieldsOnly": f"variables.binding.all(uid, {PROTECTS_ONLY_FIELDS})",
    # The update changes only a placeholder, such as `caBundle`.
    "fills": f"({only_placeholders(OLD_ENTRIES, _CREATED)}) && {same('labels')} && {same('annotations')}",
    # `variables.changed` can be trusted. An apply under the name of a parent's field manager changes values, but not the entry.
    "plainEdit": f"variables.sameMarks && !request.?options.?fieldManager.orValue('').startsWith('{MANAGERS}')",
    # The update keeps the fields of each parent that binds the user.
    "fieldsKept": "variables.plainEdit && variables.binding.all(uid, !(uid in variables.changed))",
}


def _names_permit(thing: str, annotations: str) -> str:
    return cel(f"""
        {annotations}.exists(k,
            (
                k.startsWith('{ACTIVE_UNTIL_PREFIX}')
                || (k.startsWith('{ORIGIN_PREFIX}') && {annotations}[k].contains(' {PERMIT_TITLE}'))
            )
            && {counts(thing, annotations)}
        )
    """)


_NOT_VELERO_KEY = "(!k.startsWith('velero.io/'))"

_FOR_RESTORES = {
    # Velero restores managedFields in a second request, which may arrive after a parent has taken the object over.
    "restoresEntries": cel(f"""
        {CONTENT_KEPT} && {NEW_ENTRIES}.size() > 0
        && (
            {restore_name("object")} != ''
            || !{NEW_ENTRIES}.exists(n, {OLD_ENTRIES}.exists(o, o.manager == n.manager))
        )
        && {MAY_WRITE_RECORDS}
    """),
    # A restore writes the saved object over the existing one.
    "overwrites": cel(f"""
        {NAMES_NEW_RESTORE}
        && (
            !({_names_permit("object", "variables.marks")} || {_names_permit("oldObject", "variables.oldMarks")})
            // The saved content of a permit's target is refused, and Velero then sets only its labels.
            // A refusal of these would be an error of the restore.
            || ({keeps_keys("labels", _NOT_VELERO_KEY)} && {same("annotations")} && variables.entriesKept && {BODY_KEPT})
        )
        && {MAY_WRITE_RECORDS}
    """),
    # A restore has written the object, and all its parents are permits.
    "restoredAccess": cel(f"""
        ({restore_name("oldObject")} != '' || {OLD_ENTRIES}.size() == 0)
        && variables.parents.all(uid,
            ('{ACTIVE_UNTIL_PREFIX}' + uid) in variables.oldMarks || {OLD_ORIGIN}.contains(' {PERMIT_TITLE}')
        )
    """),
}

_FOR_LOCAL_PARENTS = {
    # A local parent does not bind an administrator. The platform's parents still do.
    "overrules": cel(f"""
        (
            variables.platform.size() == 0
            ? variables.forgesNothing
            : variables.platform.all(uid, !(uid in variables.changed))
                && variables.platform.all(uid, {PROTECTS_ONLY_FIELDS})
                && variables.plainEdit
        )
        && {MAY_DELETE_RECORDS}
    """),
    # `copyhold release` unlocks the target of one TenantResource, for a user who may impersonate its ServiceAccount.
    # The ServiceAccount is exempt, but may have lost its permissions. The field manager excludes a careless `kubectl replace`.
    "unlocks": cel(f"""
        object != null && !variables.held && request.?options.?fieldManager.orValue('') == '{PATCHER}'
        && variables.parents.size() == 1
        && variables.parents.all(uid,
            {OLD_ORIGIN}.matches(' {LOCAL_TITLE}[^ ]+$')
            && [{OLD_ACCOUNT}.orValue('').split(':')].all(user,
                user.size() == 4
                && authorizer.group('').resource('serviceaccounts').namespace(user[2]).name(user[3])
                    .check('impersonate').allowed()
            )
        )
    """),
}

EDIT = Check(
    allows=_ALLOWS,
    variables=_FOR_ANY_USER | _FOR_RESTORES | _FOR_LOCAL_PARENTS,
    message="the object is protected: make the change in its parent, which `copyhold explain` shows",
    explain="variables.what + ' is protected by ' + variables.holder + ': ' + variables.remedy",
)


def for_preset(controller_namespaces: Sequence[str]) -> dict[str, str]:
    """The variables that a preset replaces. For its controllers, a Namespace or ServiceAccount has only `protection: Fields`."""
    if not controller_namespaces:
        return {}
    prefixes = [f"system:serviceaccount:{namespace}:" for namespace in controller_namespaces]
    fields_only = cel(f"""
        (
            request.kind.group == '' && request.kind.kind in ['Namespace', 'ServiceAccount']
            && {prefixes}.exists(p, request.userInfo.username.startsWith(p))
        )
        || {EDIT.variables["fieldsOnly"]}
    """)
    return {"fieldsOnly": fields_only}
