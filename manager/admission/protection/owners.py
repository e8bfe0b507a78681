"""The rule `new-owner`. The garbage collector is exempt from protection, and deletes an object whose owners do not exist."""

from copyhold.manager.admission.policies import IS_MANAGER, IS_RESTRICTED
from copyhold.manager.admission.protection.rule import Check, cel

NEW_OWNER = Check(
    allows=cel(f"""
        variables.ending || !variables.wasHeld || object == null
        // The update adds no owner, and redirects none.
        || object.metadata.?ownerReferences.orValue([]).all(r,
            oldObject.metadata.?ownerReferences.orValue([]).exists(o,
                o.uid == r.uid && o.name == r.name && o.kind == r.kind && o.apiVersion == r.apiVersion
            )
        )
        || (
            {IS_MANAGER}
            // The controller may add an owner, except for a local parent on an object that the platform protects.
            ? !{IS_RESTRICTED} || variables.guards.size() == 0
            // A bound user needs the verb delete on the kind, cluster-wide.
            : variables.binding.size() == 0
                || authorizer.group(request.resource.group).resource(request.resource.resource).check('delete').allowed()
        )
    """),
    message="the object is protected, and the garbage collector could delete it with a new owner",
    explain=cel(f"""
        variables.what + ' is protected by ' + variables.holder
        + ', and the garbage collector could delete it with a new ' + 'owner: leave metadata.ownerReferences unchanged'
        + ({IS_MANAGER} ? '' : ', or ask for the verb delete on ' + request.resource.resource + ' in all namespaces')
    """),
)
