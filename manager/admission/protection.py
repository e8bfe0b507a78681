"""The admission policy that allows only Copyhold and the listed ServiceAccounts to change a protected object.

An object is protected if it has the label `copyhold.dev/protected` and an annotation `target.copyhold.dev/<uid>` with its own
kind and name. Metadata that another controller copies (from a Service to its EndpointSlices) names a different object.

| Request | Allowed |
| --- | --- |
| any, in a terminating namespace or for a ResourcePermit | yes |
| any for a local parent that deletes or joins what the platform has locked, or changes the platform's fields | no |
| update for a local parent that adds an owner reference to what the platform protects | no |
| update that adds an owner reference, by a bound user | only with the verb delete on the kind, cluster-wide |
| update that sets `immutable`, by a bound user or for a local parent of the platform's object | no |
| update by the same that grows the data beyond 512 KiB, or the annotations beyond 128 KiB | no, except a restore |
| any other by a system component or with the controller's extra | yes, unless it protects an object that has forged metadata |
| a restore of a target, or of its managedFields, by a user who may update `records.copyhold.dev` | yes |
| a restore by that user over an existing target, with a new `velero.io/restore-name` | yes; for a permit, only that label |
| deletion of a restored target of permits, by a user who may delete `records.copyhold.dev` | yes |
| any other that makes an unprotected object protected | no |
| any by a user whom no parent binds | yes, unless the object stays protected with other metadata of Copyhold |
| update of only finalizers, owner references or status | yes, unless that would delay the `failSafe` of a permit |
| deletion of a terminating object (the kubelet's final deletion of a Pod) | yes |
| update of a subresource that keeps Copyhold's labels and annotations | yes |
| update that keeps the applied fields, if each binding parent has `protection: Fields` or has adopted this Namespace | yes |
| update of a Namespace or ServiceAccount that keeps the applied fields, by a controller that the preset names | yes |
| update of only a placeholder that no parent has applied, such as `caBundle` | yes |
| `copyhold release` of what one TenantResource protects, by a user who may impersonate its ServiceAccount | yes |
| deletion of a Namespace that every parent has adopted | yes |
| any other request for a protected object | no |

A parent *binds* everyone but its own ServiceAccount. A local parent does not bind a user who may delete `records.copyhold.dev`.

The API server updates managedFields before admission, and removes each changed field from the entries of the other field
managers. An update therefore keeps a parent's fields exactly if it keeps that parent's entry.

The API server can preselect objects only by label, so Copyhold's metadata can be forged on an object without the label. It has no
effect there, and a parent cannot adopt the object while it has the label of that parent too.
One gap remains: a Pod eviction is not a DELETE. The controller recreates the Pod.
"""

from collections.abc import Callable, Mapping, Sequence

from apis.copyhold.policy import LIST_DEPTH
from apis.intent import Protection
from apis.meta import (
    ACCOUNT_PREFIX,
    ACTIVE_UNTIL_PREFIX,
    FAIL_SAFE_PREFIX,
    GROUP,
    LISTS_PREFIX,
    LOCAL_PREFIX,
    MANAGED,
    ORIGIN_PREFIX,
    PARENT_EXTRA,
    PARENT_PREFIX,
    PROTECTED,
    TARGET_PREFIX,
)
from manager.admission.placeholders import BLANK_KEYS, only_placeholders
from manager.admission.policies import (
    IS_MANAGER,
    IS_RESTRICTED,
    MAY_DELETE_RECORDS,
    MAY_WRITE_RECORDS,
    NOT_A_PERMIT,
    NOT_SYSTEM,
    AdmissionPolicy,
    ResourceRule,
    Validation,
)
from manager.admission.restores import BODY_KEPT, CONTENT_KEPT, NAMES_NEW_RESTORE, SENT_BY_VELERO, restore_name, same
from policy.kube.contents import STORAGE_KINDS
from policy.ssa.entries import PATCHER
from policy.ssa.origin import LOCAL_TITLE, PERMIT_TITLE

NAME = "copyhold-protection"
MANAGERS = f"{GROUP}/"
"""The prefix of the field managers of parents."""

RESTORE_REMEDY = f"; restoring a backup needs the verb update on records.{GROUP}, cluster-wide"


def protection(controller_namespaces: Sequence[str] = ()) -> AdmissionPolicy:
    """The policy for all kinds. Every process writes it, so all need the same `Preset.controller_namespaces`."""
    adopts = f"(request.operation == 'UPDATE' && !{labelled('oldObject')})"
    return AdmissionPolicy(
        name=NAME,
        label=PROTECTED,
        rules=(
            ResourceRule(("*",), ("*",), ("CREATE", "UPDATE", "DELETE")),
            # Many kinds accept metadata changes through `status`, which could remove Copyhold's labels and annotations.
            ResourceRule(("*",), ("*/*",), ("UPDATE",)),
        ),
        conditions={
            # This exempts the controller's applies before any variable is computed. Adoptions and shared objects are rare.
            "not-the-manager": f"!{IS_MANAGER} || {adopts} || {_MEETS_ANOTHER}",
            "not-a-system-component": NOT_SYSTEM,
            "not-a-permit": NOT_A_PERMIT,
        },
        variables=_variables(controller_namespaces),
        eager=("self", "marks", "oldMarks", "held", "wasHeld", "parents", "binding", "platform", "sameMarks", "changed"),
        validations=(_BECOMING, _ADOPTING, _WRITING, _MARKING, _YIELDING, _OWNING, _FREEZING),
    )


def _variables(controller_namespaces: Sequence[str]) -> Mapping[str, str]:
    """For the controllers in these namespaces, a Namespace or a ServiceAccount has only `protection: Fields`."""
    if not controller_namespaces:
        return _VARIABLES
    prefixes = [f"system:serviceaccount:{namespace}:" for namespace in controller_namespaces]
    completes = (
        "request.kind.group == '' && request.kind.kind in ['Namespace', 'ServiceAccount']"
        f" && {prefixes}.exists(p, request.userInfo.username.startsWith(p))"
    )
    return _VARIABLES | {"fieldsOnly": f"({completes}) || {_VARIABLES['fieldsOnly']}"}


def labelled(thing: str, label: str = PROTECTED) -> str:
    """CEL: `thing` has this label. `thing` is `object` or `oldObject`."""
    return f"('{label}' in {thing}.metadata.?labels.orValue({{}}))"


def _names_itself(marks: str) -> str:
    return f"k.startsWith('{TARGET_PREFIX}') && {marks}[k] == variables.self"


def _is_protected(thing: str, marks: str) -> str:
    return f"{thing} != null && {labelled(thing)} && {marks}.exists(k, {_names_itself(marks)})"


_ANY_KEY = f"k.contains('{GROUP}/')"
_MARK_KEY = f"(k in ['{MANAGED}', '{PROTECTED}'] || k.contains('.{GROUP}/'))"


def _same_marks(field: str, chosen: str) -> str:
    new, old = f"object.metadata.?{field}.orValue({{}})", f"oldObject.metadata.?{field}.orValue({{}})"
    return f"{new}.all(k, !{chosen} || (k in {old} && {new}[k] == {old}[k])) && {old}.all(k, !{chosen} || k in {new})"


def _parent_entries(thing: str) -> str:
    return f"{thing}.metadata.?managedFields.orValue([]).filter(e, e.?manager.orValue('').startsWith('{MANAGERS}'))"


def _keeps(old: str, new: str, path: str, depth: int = 0) -> str:
    """CEL: the field set `new` contains `old`, except for the merged lists in the annotation of the entry `e`."""
    key = f"k{depth}"
    inner, below, absent = f"{path} + '.' + {key}.substring(2)", f"{old}[{key}]", "{}"
    deeper = _keeps(below, f"{new}[?{key}].orValue({absent})", inner, depth + 1) if depth + 1 < LIST_DEPTH else "false"
    return (
        f"{old}.all({key}, {new}[?{key}] == optional.of({below}) || ({key}.startsWith('f:') && "
        f"(lists.contains('\"' + {inner} + '\"') || ({below}.size() > 0 && lists.contains('\"' + {inner} + '.') && {deeper}))))"
    )


_UID = "e.manager.substring(e.manager.lastIndexOf('/') + 1)"
_ENTRY_KEPT = (
    f"[variables.oldMarks[?('{LISTS_PREFIX}' + {_UID})].orValue('') + variables.blankKeys]"
    f".all(lists, {_parent_entries('object')}.exists(n, n == e || "
    "(lists != '' && n.manager == e.manager && n.operation == e.operation && n.apiVersion == e.apiVersion"
    f" && {_keeps('e.fieldsV1', 'n.fieldsV1', repr(''))})))"
)
_ADOPTED_NAMESPACE = (
    "(request.kind.group == '' && request.kind.kind == 'Namespace'"
    f" && oldObject.metadata.labels[?('{PARENT_PREFIX}' + uid)] == optional.of('adopted'))"
)
_MEETS_ANOTHER = (
    f"({IS_RESTRICTED} && oldObject != null && oldObject.metadata.?annotations.orValue({{}}).exists(k, "
    f"k.startsWith('{TARGET_PREFIX}') && k != '{TARGET_PREFIX}' + request.userInfo.extra['{PARENT_EXTRA}'][0]))"
)
"""CEL: the controller writes for a local parent, and another parent protects the object."""

_OLD_ORIGIN = f"variables.oldMarks[?('{ORIGIN_PREFIX}' + uid)].orValue('')"
_IS_LOCAL = (
    f"({_OLD_ORIGIN}.contains(' {LOCAL_TITLE}')"
    f" || (('{LOCAL_PREFIX}' + uid) in variables.oldMarks && {_OLD_ORIGIN}.contains(' {PERMIT_TITLE}')))"
)
_OWN_ACCOUNT = (
    "(request.userInfo.username.startsWith('system:serviceaccount:')"
    f" && variables.oldMarks[?('{ACCOUNT_PREFIX}' + uid)] == optional.of(request.userInfo.username))"
)


def _fields_only(parents: str) -> str:
    """CEL: these parents protect only their own fields."""
    return f"{parents}.all(uid, {_ADOPTED_NAMESPACE} || {_OLD_ORIGIN}.matches(' {Protection.FIELDS} [^ ]+$'))"


def _unchanged(parents: str) -> str:
    """CEL: the request keeps the fields of these parents."""
    return f"{parents}.all(uid, !(uid in variables.changed))"


_CREATED = f"variables.parents.all(uid, oldObject.metadata.labels[?('{PARENT_PREFIX}' + uid)] == optional.of('created'))"
_NOT_VELERO_KEY = "(!k.startsWith('velero.io/'))"

_WATCHED_KINDS = [
    "ClusterRole",
    "ClusterRoleBinding",
    "ConfigMap",
    "NetworkPolicy",
    "Role",
    "RoleBinding",
    "Secret",
    "ServiceAccount",
]
_ORIGIN = f"variables.marks[?('{ORIGIN_PREFIX}' + uid)]"
_ITSELF = (
    "request.kind.kind + '.' + request.kind.group + '/' + object.metadata.?namespace.orValue('') + '/' + object.metadata.name"
)
_REVOCABLE = (
    f"oldObject == null && {SENT_BY_VELERO} && (!{_ORIGIN}.hasValue() || {_ORIGIN}.value().startsWith({_ITSELF} + ' '))"
    f" && (request.kind.kind in {_WATCHED_KINDS + sorted(STORAGE_KINDS)}"
    f" || {_ORIGIN}.orValue('').matches(' (adopted|amended|orphan) '))"
)
"""CEL: the target of the permit `uid` may be restored, because the controller will find it, or because it has data.

The controller does not find a target in another namespace, and may be unable to list other kinds.
"""


def _names_permit(marks: str) -> str:
    return (
        f"{marks}.exists(k, k.startsWith('{ACTIVE_UNTIL_PREFIX}')"
        f" || (k.startsWith('{ORIGIN_PREFIX}') && {marks}[k].contains(' {PERMIT_TITLE}')))"
    )


_IS_TIMER = f"(request.kind.kind == 'Job' && oldObject.metadata.name.startsWith('{FAIL_SAFE_PREFIX}'))"
_HAS_TIMER = f"oldObject.metadata.?ownerReferences.orValue([]).exists(r, r.name.startsWith('{FAIL_SAFE_PREFIX}'))"
_OWNERS_KEPT = "object.metadata.?ownerReferences.orValue([]) == oldObject.metadata.?ownerReferences.orValue([])"
_NO_NEW_FINALIZER = "object.metadata.?finalizers.orValue([]).all(f, f in oldObject.metadata.?finalizers.orValue([]))"
_KEEPS_FAIL_SAFE = (
    f"object == null || !({_IS_TIMER} || {_HAS_TIMER})"
    f" || ({_OWNERS_KEPT} && ({_NO_NEW_FINALIZER} || !(request.kind.kind in {[*_WATCHED_KINDS, 'Job']}))"
    " && (request.kind.kind != 'Job' || variables.subresource == ''))"
)
"""CEL: the request does not delay the `failSafe` of a permit. The operators of other kinds need their finalizers."""

_VARIABLES = {
    "self": "request.kind.kind + '.' + request.kind.group + '/' + (object != null ? object : oldObject).metadata.name",
    "marks": "object == null ? {} : object.metadata.?annotations.orValue({})",
    "oldMarks": "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})",
    "held": _is_protected("object", "variables.marks"),
    "wasHeld": _is_protected("oldObject", "variables.oldMarks"),
    "subresource": "request.?subResource.orValue('')",
    # Match conditions cannot read namespaceObject, so the validations must allow requests in a terminating namespace.
    "ending": "namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp)",
    "parent": f"{IS_MANAGER} ? request.userInfo.extra['{PARENT_EXTRA}'][0] : ''",
    "entriesKept": f"{_parent_entries('object')} == {_parent_entries('oldObject')}",
    "untouched": f"variables.entriesKept && {CONTENT_KEPT}",
    "marksKept": f"{_same_marks('labels', _ANY_KEY)} && {_same_marks('annotations', _ANY_KEY)} && variables.entriesKept",
    "parents": f"variables.oldMarks.filter(k, {_names_itself('variables.oldMarks')}).map(k, k.substring({len(TARGET_PREFIX)}))",
    # A ServiceAccount's annotation counts only with the target annotation of the same parent, which cannot be forged.
    "binding": f"variables.parents.filter(uid, !{_OWN_ACCOUNT})",
    "platform": f"variables.parents.filter(uid, !{_IS_LOCAL} && uid != variables.parent)",
    # A parent without an origin may be the local parent itself, before a restore from release 0.1.0.
    "guards": f"variables.platform.filter(uid, {_OLD_ORIGIN} != '')",
    "sameMarks": (
        f"variables.held && variables.wasHeld && {_same_marks('labels', _MARK_KEY)} && {_same_marks('annotations', _MARK_KEY)}"
    ),
    # An exempt user could otherwise invent a parent that binds everyone, or disguise a local one.
    "forgesNothing": "!variables.held || variables.sameMarks",
    "exempt": f"{IS_MANAGER} || (variables.binding.size() == 0 && variables.forgesNothing)",
    "deletable": f"has(oldObject.metadata.deletionTimestamp) || variables.parents.all(uid, {_ADOPTED_NAMESPACE})",
    "fieldsOnly": _fields_only("variables.binding"),
    "blankKeys": BLANK_KEYS,
    "fills": (f"({only_placeholders(_parent_entries('oldObject'), _CREATED)}) && {same('labels')} && {same('annotations')}"),
    # An apply under the name of a parent's field manager changes values, but not the entry.
    "plainEdit": f"variables.sameMarks && !request.?options.?fieldManager.orValue('').startsWith('{MANAGERS}')",
    "changed": (
        f"variables.parents.filter(uid, object == null || !{_parent_entries('oldObject')}.exists(e, {_UID} == uid)"
        f" || !{_parent_entries('oldObject')}.all(e, {_UID} != uid || {_ENTRY_KEPT}))"
    ),
    "fieldsKept": f"variables.plainEdit && {_unchanged('variables.binding')}",
    "overrules": (
        "(variables.platform.size() == 0 ? variables.forgesNothing"
        f" : {_unchanged('variables.platform')} && {_fields_only('variables.platform')} && variables.plainEdit)"
        f" && {MAY_DELETE_RECORDS}"
    ),
    # The ServiceAccount is exempt, but may have lost its permissions. The field manager excludes a careless `kubectl replace`.
    "unlocks": (
        f"object != null && !variables.held && request.?options.?fieldManager.orValue('') == '{PATCHER}'"
        f" && variables.parents.size() == 1 && variables.parents.all(uid, {_OLD_ORIGIN}.matches(' {LOCAL_TITLE}[^ ]+$')"
        f" && [variables.oldMarks[?('{ACCOUNT_PREFIX}' + uid)].orValue('').split(':')].all(user, user.size() == 4"
        " && authorizer.group('').resource('serviceaccounts').namespace(user[2]).name(user[3]).check('impersonate').allowed()))"
    ),
    "ends": f"variables.marks.filter(k, k.startsWith('{ACTIVE_UNTIL_PREFIX}')).map(k, k.substring({len(ACTIVE_UNTIL_PREFIX)}))",
    # Velero merges a ServiceAccount into the existing one.
    "restores": (
        f"{labelled('object', MANAGED)} && variables.ends.all(uid, {_REVOCABLE})"
        f" && (oldObject == null || variables.marks.exists(k, k.startsWith('{ORIGIN_PREFIX}'))) && {MAY_WRITE_RECORDS}"
    ),
    # Velero restores managedFields in a second request, which may arrive after a parent has taken the object over.
    "restoresEntries": (
        f"{CONTENT_KEPT} && {_parent_entries('object')}.size() > 0 && ({restore_name('object')} != ''"
        f" || !{_parent_entries('object')}.exists(n, {_parent_entries('oldObject')}.exists(o, o.manager == n.manager)))"
        f" && {MAY_WRITE_RECORDS}"
    ),
    # If the saved content is refused, Velero sets only its labels. A refusal of these would be an error of the restore.
    "overwrites": (
        f"{NAMES_NEW_RESTORE} && (!({_names_permit('variables.marks')} || {_names_permit('variables.oldMarks')})"
        f" || ({_same_marks('labels', _NOT_VELERO_KEY)} && {same('annotations')} && variables.entriesKept && {BODY_KEPT}))"
        f" && {MAY_WRITE_RECORDS}"
    ),
    "restoredAccess": (
        f"({restore_name('oldObject')} != '' || {_parent_entries('oldObject')}.size() == 0)"
        f" && variables.parents.all(uid, ('{ACTIVE_UNTIL_PREFIX}' + uid) in variables.oldMarks"
        f" || variables.oldMarks[?('{ORIGIN_PREFIX}' + uid)].orValue('').contains(' {PERMIT_TITLE}'))"
    ),
    # The controller removes the annotations of a parent without a label before its apply, which it cannot do before a dry run.
    "forged": (
        f"variables.marks.filter(k, {_names_itself('variables.marks')} && k != '{TARGET_PREFIX}' + variables.parent"
        f" && !(request.?dryRun.orValue(false) && !(k.replace('{TARGET_PREFIX}', '{PARENT_PREFIX}') in object.metadata.labels)))"
    ),
    "place": (
        "request.?namespace.orValue('') != '' && request.resource.resource != 'namespaces'"
        " ? ' in namespace ' + request.namespace : ''"
    ),
    "what": "request.kind.kind + ' ' + (object != null ? object : oldObject).metadata.name + variables.place",
    # Use the order of managedFields, because the order of a map differs between evaluations.
    "listed": f"{_parent_entries('oldObject')}.filter(e, {_UID} in variables.parents).map(e, {_UID})",
    "holders": "variables.listed.size() > 0 ? variables.listed : [variables.parents[0]]",
    # The last word of an origin is `<Kind>/<namespace>/<name>`. Release 0.1.0 wrote no origin.
    "titles": (
        f"variables.holders.map(uid, variables.oldMarks[?('{ORIGIN_PREFIX}' + uid)].orValue(''))"
        ".map(o, o.substring(o.lastIndexOf(' ') + 1))"
    ),
    "known": "variables.titles.filter(t, t.split('/').size() == 3).map(t, t.split('/'))",
    "holder": (
        "(variables.known.map(t, t[0] + ' ' + (t[1] == '' ? '' : t[1] + '/') + t[2])"
        f" + variables.holders.filter(uid, !(('{ORIGIN_PREFIX}' + uid) in variables.oldMarks)).map(uid, 'the '"
        f" + ({_parent_entries('oldObject')}.filter(e, {_UID} == uid).map(e, e.manager.split('/')[1]) + ['parent'])[0]"
        " + ' with UID ' + uid)).join(' and ')"
    ),
    # A name may contain characters that a shell interprets.
    "name": (
        "oldObject.metadata.name.matches('^[A-Za-z0-9._:-]+$') ? oldObject.metadata.name"
        r""" : "'" + oldObject.metadata.name.replace("'", "'\\''") + '\''"""
    ),
    "kind": "request.kind.kind + (request.kind.group == '' ? '' : '.' + request.kind.group)",
    "where": "variables.place == '' ? '' : ' -n ' + request.namespace",
    "explain": "'copyhold explain ' + variables.kind + '/' + variables.name + variables.where",
    "permits": "variables.known.filter(t, t[0] == 'ResourcePermit')",
    # The kind of a library's owner has its API group in the title. Such an owner has no policy in its spec.
    "there": (
        "(variables.known.exists(t, t[0].contains('.')) ? 'the groups that the operator passes for ' : 'the spec of ')"
        " + (variables.holders.size() > 1 ? 'each parent' : 'the parent')"
    ),
    "change": (
        "variables.subresource != '' ? 'leave the labels, annotations and managedFields entries of Copyhold unchanged'"
        " : object == null ? 'remove the object from ' + variables.there"
        f" : variables.fieldsKept ? 'to allow changes of other fields, set policy.protection: {Protection.FIELDS} in '"
        " + variables.there : 'make the change in ' + variables.there + ', or in the source of a copy'"
    ),
    "backup": f"object != null && {NAMES_NEW_RESTORE} ? '{RESTORE_REMEDY}' : ''",
    "release": (
        "'copyhold release ' + variables.kind + ' ' + variables.name"
        " + (variables.place == '' ? '' : ' --namespace ' + request.namespace)"
    ),
    "withoutPermit": (
        "variables.restoredAccess ? 'If a restore has created it, Copyhold revokes it, and an administrator can delete it. '"
        " : 'If the permit no longer exists, run `' + variables.release + '`. If the controller is down, '"
        " + 'an administrator can run `' + variables.release + ' --force`, which also puts back the earlier values. '"
    ),
    "expire": (
        "(variables.permits.map(t, 'To end the permit, run: copyhold permit expire ' + t[2] + ' --namespace ' + t[1])"
        " + ['To find the permit, run: ' + variables.explain])[0]"
    ),
    "locked": (
        "object == null ? 'the object cannot be deleted'"
        " : variables.fieldsOnly ? 'its protected fields cannot be changed' : 'the object cannot be changed'"
    ),
    "remedy": (
        "variables.permits.size() > 0 || variables.holder.contains('the resourcepermit ')"
        " ? variables.locked + ' while the permit is active. ' + variables.withoutPermit + variables.expire"
        " : variables.change + variables.backup + '. If the parent is deleted, or for other options, run: ' + variables.explain"
    ),
}

_BECOMING = Validation(
    expression="variables.ending || !variables.held || variables.wasHeld || variables.parent != '' || variables.restores",
    message="only Copyhold can protect an object",
    explain=(
        "variables.what + ' has the metadata of a protected object, which only Copyhold may set: remove the '"
        f" + 'annotations {TARGET_PREFIX}* and the label {PROTECTED}'"
        " + (variables.ends.size() > 0 ? '. It is the target of a permit: request a new permit instead of restoring it'"
        f" : '{RESTORE_REMEDY}')"
    ),
)
_ADOPTING = Validation(
    expression=(
        "variables.ending || !variables.held || variables.wasHeld || variables.parent == '' || variables.forged.size() == 0"
    ),
    message="an unprotected object has the annotations of other parents",
    explain=(
        "variables.what + ' has the annotations of other parents, but Copyhold did not set them: '"
        " + 'remove the annotation ' + variables.forged[0] + ', then it can be adopted'"
    ),
)
_WRITING = Validation(
    expression=(
        f"variables.ending || !variables.wasHeld || variables.exempt || ({_KEEPS_FAIL_SAFE}) && (variables.subresource != ''"
        f" || (object == null ? variables.deletable || (variables.restoredAccess && {MAY_DELETE_RECORDS})"
        " : variables.untouched || ((variables.fieldsOnly || variables.fills) && variables.fieldsKept)"
        " || variables.restoresEntries || variables.overwrites)) || variables.overrules || variables.unlocks"
    ),
    message="the object is protected: make the change in its parent, which `copyhold explain` shows",
    explain="variables.what + ' is protected by ' + variables.holder + ': ' + variables.remedy",
)
_MARKING = Validation(
    expression="variables.ending || !variables.wasHeld || variables.exempt || variables.subresource == '' || variables.marksKept",
    message="Copyhold's labels, annotations and managedFields entries cannot be changed through a subresource",
    explain=(
        "variables.what + ' is protected by ' + variables.holder + ', whose metadata cannot be changed through the subresource '"
        " + variables.subresource + ': ' + variables.remedy"
    ),
)
_OWN_LABEL = f"('{PARENT_PREFIX}' + variables.parent)"
_YIELDING = Validation(
    expression=(
        f"variables.ending || !{IS_RESTRICTED} || !variables.wasHeld || variables.guards.size() == 0"
        f" || ({_unchanged('variables.guards')} && ({_fields_only('variables.guards')}"
        f" || {_OWN_LABEL} in oldObject.metadata.labels || !({_OWN_LABEL} in object.metadata.labels)))"
    ),
    message="the platform protects the object, so a tenant's parent cannot change it",
    explain=(
        "variables.what + ' is protected by ' + variables.holder"
        " + ', and a parent of a tenant cannot change what the platform protects: remove these fields from the target'"
    ),
)
_NO_NEW_OWNER = (
    "object.metadata.?ownerReferences.orValue([]).all(r, oldObject.metadata.?ownerReferences.orValue([]).exists(o,"
    " o.uid == r.uid && o.name == r.name && o.kind == r.kind && o.apiVersion == r.apiVersion))"
)
_MAY_DELETE_ANYWHERE = "authorizer.group(request.resource.group).resource(request.resource.resource).check('delete').allowed()"
_OWNING = Validation(
    expression=(
        f"variables.ending || !variables.wasHeld || object == null || {_NO_NEW_OWNER} || ({IS_MANAGER}"
        f" ? !{IS_RESTRICTED} || variables.guards.size() == 0 : variables.binding.size() == 0 || {_MAY_DELETE_ANYWHERE})"
    ),
    message="the object is protected, and the garbage collector could delete it with a new owner",
    explain=(
        "variables.what + ' is protected by ' + variables.holder + ', and the garbage collector could delete it with a new '"
        f" + 'owner: leave metadata.ownerReferences unchanged' + ({IS_MANAGER} ? ''"
        " : ', or ask for the verb delete on ' + request.resource.resource + ' in all namespaces')"
    ),
)
_HAS_DATA = "request.kind.group == '' && request.kind.kind in ['ConfigMap', 'Secret']"
_BECOMES_IMMUTABLE = f"({_HAS_DATA} && object.?immutable.orValue(false) && !oldObject.?immutable.orValue(false))"
_ADMINISTERS = f"(!{IS_MANAGER} && variables.platform.size() == 0 && {MAY_DELETE_RECORDS})"


def _bytes_in(entries: str) -> str:
    """CEL: the size of the keys and values of an optional map. `size()` of a string would count characters."""
    return f"{entries}.orValue({{}}).map(k, k.size() + bytes({entries}.value()[k]).size()).sum()"


def _data_size(thing: str) -> str:
    """The `data` of a Secret and the `binaryData` of a ConfigMap are in base64."""
    data = f"{_bytes_in(f'{thing}.?data')} * (request.kind.kind == 'Secret' ? 3 : 4)"
    return f"({data} + {_bytes_in(f'{thing}.?binaryData')} * 3) / 4"


def _annotations_size(thing: str) -> str:
    return _bytes_in(f"{thing}.metadata.?annotations")


def _grows(size: Callable[[str], str], kib: int) -> str:
    return f"[{size('object')}].exists(total, total > {kib * 1024} && total > {size('oldObject')})"


_DATA_KIB = 512
_ANNOTATIONS_KIB = 128
"""Half of each limit of the API server stays free for the parents."""

_CHANGES_DATA = "(object.?data != oldObject.?data || object.?binaryData != oldObject.?binaryData)"
_FILLS_DATA = f"({_HAS_DATA} && {_CHANGES_DATA} && {_grows(_data_size, _DATA_KIB)})"
_CHANGES_ANNOTATIONS = "object.metadata.?annotations != oldObject.metadata.?annotations"
_FILLS_ANNOTATIONS = f"({_CHANGES_ANNOTATIONS} && {_grows(_annotations_size, _ANNOTATIONS_KIB)})"
_RESTORES = f"(!{IS_MANAGER} && {NAMES_NEW_RESTORE} && {MAY_WRITE_RECORDS})"
_FREEZES = f"{_BECOMES_IMMUTABLE} || (({_FILLS_DATA} || {_FILLS_ANNOTATIONS}) && !{_RESTORES})"
_UNBOUND = f"({IS_MANAGER} ? !{IS_RESTRICTED} || variables.guards.size() == 0 : variables.binding.size() == 0)"
_FREEZING = Validation(
    expression=f"variables.ending || !variables.wasHeld || object == null || {_UNBOUND} || !({_FREEZES}) || {_ADMINISTERS}",
    message="the object is protected, and its parent could not update it if it were immutable or full",
    explain=(
        f"variables.what + ' is protected by ' + variables.holder + ({_BECOMES_IMMUTABLE}"
        " ? ', which could not update an immutable object: leave the field immutable unset'"
        f" : ', which needs space for its own changes: keep the ' + ({_FILLS_DATA} ? 'data within {_DATA_KIB}'"
        f" : 'annotations within {_ANNOTATIONS_KIB}') + ' KiB, or use another object')"
    ),
)
