"""The variables from which the rules build their messages. They never decide whether a request is allowed."""

from copyhold.apis.intent import Protection
from copyhold.apis.meta import ORIGIN_PREFIX
from copyhold.manager.admission.protection.rule import cel
from copyhold.manager.admission.protection.shared import ENTRY_UID, OLD_ENTRIES, OLD_ORIGIN
from copyhold.manager.admission.restores import NAMES_NEW_RESTORE, RESTORE_REMEDY

_OBJECT = {
    # ` in namespace solar-dev`, or an empty string.
    "place": cel("""
        request.?namespace.orValue('') != '' && request.resource.resource != 'namespaces'
        ? ' in namespace ' + request.namespace
        : ''
    """),
    # `Secret db in namespace solar-dev`
    "what": "request.kind.kind + ' ' + (object != null ? object : oldObject).metadata.name + variables.place",
}

_PARENTS = {
    # The UIDs of the parents to name. They have the order of managedFields, because that of a map differs between evaluations.
    "listed": f"{OLD_ENTRIES}.filter(e, {ENTRY_UID} in variables.parents).map(e, {ENTRY_UID})",
    "holders": "variables.listed.size() > 0 ? variables.listed : [variables.parents[0]]",
    # The last word of each origin, which is `<Kind>/<namespace>/<name>`. Release 0.1.0 wrote no origin.
    "titles": f"variables.holders.map(uid, {OLD_ORIGIN}).map(o, o.substring(o.lastIndexOf(' ') + 1))",
    # Each title as `[kind, namespace, name]`, and those of the permits.
    "known": "variables.titles.filter(t, t.split('/').size() == 3).map(t, t.split('/'))",
    "permits": "variables.known.filter(t, t[0] == 'ResourcePermit')",
    # `TenantResource solar-dev/database and the globaltenantresource with UID f00d`
    "holder": cel(f"""
        (
            variables.known.map(t, t[0] + ' ' + (t[1] == '' ? '' : t[1] + '/') + t[2])
            // The kind of a parent without an origin comes from its field manager.
            + variables.holders.filter(uid, !(('{ORIGIN_PREFIX}' + uid) in variables.oldMarks)).map(uid,
                'the '
                + ({OLD_ENTRIES}.filter(e, {ENTRY_UID} == uid).map(e, e.manager.split('/')[1]) + ['parent'])[0]
                + ' with UID ' + uid
            )
        ).join(' and ')
    """),
}

_COMMANDS = {
    # The object's name, in quotes if it contains characters that a shell interprets.
    "name": cel(r"""
        oldObject.metadata.name.matches('^[A-Za-z0-9._:-]+$')
        ? oldObject.metadata.name
        : "'" + oldObject.metadata.name.replace("'", "'\\''") + '\''
    """),
    "kind": "request.kind.kind + (request.kind.group == '' ? '' : '.' + request.kind.group)",
    "where": "variables.place == '' ? '' : ' -n ' + request.namespace",
    "explain": "'copyhold explain ' + variables.kind + '/' + variables.name + variables.where",
    "release": cel("""
        'copyhold release ' + variables.kind + ' ' + variables.name
        + (variables.place == '' ? '' : ' --namespace ' + request.namespace)
    """),
}

_REMEDY = {
    # For the target of a permit.
    "locked": cel("""
        object == null ? 'the object cannot be deleted'
        : variables.fieldsOnly ? 'its protected fields cannot be changed'
        : 'the object cannot be changed'
    """),
    "withoutPermit": cel("""
        variables.restoredAccess
        ? 'If a restore has created it, Copyhold revokes it, and an administrator can delete it. '
        : 'If the permit no longer exists, run `' + variables.release + '`. If the controller is down, '
            + 'an administrator can run `' + variables.release + ' --force`, which also puts back the earlier values. '
    """),
    "expire": cel("""
        (
            variables.permits.map(t, 'To end the permit, run: copyhold permit expire ' + t[2] + ' --namespace ' + t[1])
            + ['To find the permit, run: ' + variables.explain]
        )[0]
    """),
    # For any other target. The kind of a library's owner has its API group in the title. Such an owner has no policy in its spec.
    "there": cel("""
        (variables.known.exists(t, t[0].contains('.')) ? 'the groups that the operator passes for ' : 'the spec of ')
        + (variables.holders.size() > 1 ? 'each parent' : 'the parent')
    """),
    "change": cel(f"""
        variables.subresource != '' ? 'leave the labels, annotations and managedFields entries of Copyhold unchanged'
        : object == null ? 'remove the object from ' + variables.there
        : variables.fieldsKept
            ? 'to allow changes of other fields, set policy.protection: {Protection.FIELDS} in ' + variables.there
        : 'make the change in ' + variables.there + ', or in the source of a copy'
    """),
    "backup": f"object != null && {NAMES_NEW_RESTORE} ? '{RESTORE_REMEDY}' : ''",
    # The end of the messages of the rules `edit` and `subresource`.
    "remedy": cel("""
        variables.permits.size() > 0 || variables.holder.contains('the resourcepermit ')
        ? variables.locked + ' while the permit is active. ' + variables.withoutPermit + variables.expire
        : variables.change + variables.backup + '. If the parent is deleted, or for other options, run: ' + variables.explain
    """),
}

VARIABLES = _OBJECT | _PARENTS | _COMMANDS | _REMEDY
