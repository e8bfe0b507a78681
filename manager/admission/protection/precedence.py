"""The rule `precedence`. The plan of a local parent refuses the same writes, but it may be older than the protection."""

from copyhold.apis.meta import PARENT_PREFIX
from copyhold.manager.admission.policies import IS_RESTRICTED
from copyhold.manager.admission.protection.rule import Check, cel
from copyhold.manager.admission.protection.shared import PROTECTS_ONLY_FIELDS

PRECEDENCE = Check(
    allows=cel(f"""
        variables.ending || !{IS_RESTRICTED} || !variables.wasHeld || variables.guards.size() == 0
        || (
            // The request keeps the platform's fields. A deletion never does.
            variables.guards.all(uid, !(uid in variables.changed))
            && (
                variables.guards.all(uid, {PROTECTS_ONLY_FIELDS})
                // The platform protects the whole object, so the local parent must not add its own label.
                || ('{PARENT_PREFIX}' + variables.parent) in oldObject.metadata.labels
                || !(('{PARENT_PREFIX}' + variables.parent) in object.metadata.labels)
            )
        )
    """),
    message="the platform protects the object, so a tenant's parent cannot change it",
    explain=cel("""
        variables.what + ' is protected by ' + variables.holder
        + ', and a parent of a tenant cannot change what the platform protects: remove these fields from the target'
    """),
)
