"""The variables and the CEL fragments that several rules of the protection policy use.

A variable is evaluated at most once for a request. A fragment is copied into each expression that names it.
"""

from copyhold.apis.intent import Protection
from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    GROUP,
    LOCAL_PREFIX,
    MANAGED,
    ORIGIN_PREFIX,
    PARENT_EXTRA,
    PARENT_PREFIX,
    PROTECTED,
    TARGET_PREFIX,
)
from copyhold.manager.admission.policies import IS_MANAGER, labelled
from copyhold.manager.admission.protection.rule import cel
from copyhold.policy.ssa.origin import LOCAL_TITLE, PERMIT_TITLE

MANAGERS = f"{GROUP}/"
"""The prefix of the field managers of parents."""

WATCHED_KINDS = [
    "ClusterRole",
    "ClusterRoleBinding",
    "ConfigMap",
    "NetworkPolicy",
    "Role",
    "RoleBinding",
    "Secret",
    "ServiceAccount",
]

# Fragments about managedFields.

NEW_ENTRIES = f"object.metadata.?managedFields.orValue([]).filter(e, e.?manager.orValue('').startsWith('{MANAGERS}'))"
OLD_ENTRIES = f"oldObject.metadata.?managedFields.orValue([]).filter(e, e.?manager.orValue('').startsWith('{MANAGERS}'))"
"""The entries of all parents, after and before the request."""

ENTRY_UID = "e.manager.substring(e.manager.lastIndexOf('/') + 1)"
"""The UID of the parent that has the entry `e`."""

# Fragments about the parent `uid`, before the request.

OLD_ORIGIN = f"variables.oldMarks[?('{ORIGIN_PREFIX}' + uid)].orValue('')"
"""Its origin annotation, such as `Secret./solar-dev/db created Object TenantResource/solar-dev/database`, or an empty string."""

OLD_ACCOUNT = f"variables.oldMarks[?('{ACCOUNT_PREFIX}' + uid)]"
"""The user name of its ServiceAccount, as an optional value."""

ADOPTED_NAMESPACE = cel(f"""
    (
        request.kind.group == '' && request.kind.kind == 'Namespace'
        && oldObject.metadata.labels[?('{PARENT_PREFIX}' + uid)] == optional.of('adopted')
    )
""")
"""The object is a Namespace that the parent has adopted."""

PROTECTS_ONLY_FIELDS = f"{ADOPTED_NAMESPACE} || {OLD_ORIGIN}.matches(' {Protection.FIELDS} [^ ]+$')"
"""The parent protects only the fields that it has applied."""

# Fragments about the key `k` of a label or an annotation.

_IS_MARK = f"(k in ['{MANAGED}', '{PROTECTED}'] || k.contains('.{GROUP}/'))"


def counts(thing: str, marks: str) -> str:
    """CEL: the annotation `k` is not that of an ended permit, which has an origin in `marks`, but no label on `thing`."""
    uid = "k.substring(k.lastIndexOf('/') + 1)"
    return cel(f"""
        (
            {thing}.metadata.?labels[?('{PARENT_PREFIX}' + {uid})].hasValue()
            || !{marks}[?('{ORIGIN_PREFIX}' + {uid})].orValue('').contains(' {PERMIT_TITLE}')
        )
    """)


_COUNTS, _COUNTED = counts("object", "variables.marks"), counts("oldObject", "variables.oldMarks")


def keeps_keys(field: str, chosen: str) -> str:
    """CEL: the update adds, changes and removes none of the `labels` or `annotations` for whose key `k` the test is true."""
    new, old = f"object.metadata.?{field}.orValue({{}})", f"oldObject.metadata.?{field}.orValue({{}})"
    return cel(f"""
        {new}.all(k, !{chosen} || (k in {old} && {new}[k] == {old}[k]))
        && {old}.all(k, !{chosen} || k in {new})
    """)


_REQUEST = {
    # The value that a target annotation must have to protect this object.
    "self": "request.kind.kind + '.' + request.kind.group + '/' + (object != null ? object : oldObject).metadata.name",
    # The subresource, or an empty string.
    "subresource": "request.?subResource.orValue('')",
    # The namespace is terminating. Match conditions cannot read namespaceObject, so each rule must allow these requests.
    "ending": "namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp)",
    # The UID of the parent for which the controller sends the request. It is empty for any other user.
    "parent": f"{IS_MANAGER} ? request.userInfo.extra['{PARENT_EXTRA}'][0] : ''",
}

_OBJECT = {
    # All annotations, after and before the request.
    "marks": "object == null ? {} : object.metadata.?annotations.orValue({})",
    "oldMarks": "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})",
    # The object is protected, after and before the request.
    "held": cel(f"""
        object != null && {labelled("object")}
        && variables.marks.exists(k, k.startsWith('{TARGET_PREFIX}') && variables.marks[k] == variables.self && {_COUNTS})
    """),
    "wasHeld": cel(f"""
        oldObject != null && {labelled("oldObject")}
        && variables.oldMarks.exists(k, k.startsWith('{TARGET_PREFIX}') && variables.oldMarks[k] == variables.self && {_COUNTED})
    """),
}

_PARENTS = {
    # The UIDs of the parents that protect the object before the request.
    "parents": cel(f"""
        variables.oldMarks
            .filter(k, k.startsWith('{TARGET_PREFIX}') && variables.oldMarks[k] == variables.self && {_COUNTED})
            .map(k, k.substring({len(TARGET_PREFIX)}))
    """),
    # The parents that bind the user.
    # A ServiceAccount's annotation counts only with the target annotation of the same parent, which cannot be forged.
    "binding": cel(f"""
        variables.parents.filter(uid, !(
            request.userInfo.username.startsWith('system:serviceaccount:')
            && {OLD_ACCOUNT} == optional.of(request.userInfo.username)
        ))
    """),
    # The parents that are not local, except the parent for which the controller sends the request.
    "platform": cel(f"""
        variables.parents.filter(uid,
            !(
                {OLD_ORIGIN}.contains(' {LOCAL_TITLE}')
                || (('{LOCAL_PREFIX}' + uid) in variables.oldMarks && {OLD_ORIGIN}.contains(' {PERMIT_TITLE}'))
            )
            && uid != variables.parent
        )
    """),
    # The platform's parents to which a local parent must yield.
    # A parent without an origin may be the local parent itself, before a restore from release 0.1.0.
    "guards": f"variables.platform.filter(uid, {OLD_ORIGIN} != '')",
}

_EXEMPTION = {
    # The object stays protected, with the same labels and annotations of its parents.
    "sameMarks": cel(f"""
        variables.held && variables.wasHeld
        && {keeps_keys("labels", _IS_MARK)}
        && variables.marks.all(k,
            !{_IS_MARK} || !{_COUNTS} || (variables.oldMarks[?k] == optional.of(variables.marks[k]) && {_COUNTED})
        )
        && variables.oldMarks.all(k, !{_IS_MARK} || !{_COUNTED} || (k in variables.marks && {_COUNTS}))
    """),
    # The request ends the protection, or keeps its metadata.
    # An exempt user could otherwise invent a parent that binds everyone, or disguise a local one.
    "forgesNothing": "!variables.held || variables.sameMarks",
    # The request comes from the controller, or from a user whom no parent binds.
    "exempt": f"{IS_MANAGER} || (variables.binding.size() == 0 && variables.forgesNothing)",
}

VARIABLES = _REQUEST | _OBJECT | _PARENTS | _EXEMPTION
