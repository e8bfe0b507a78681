"""Postpones the writes to namespaces that Capsule has cordoned, because its webhook would refuse them."""

from copyhold.apis import capsule
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.tenancy import Tenancy, TenantSource, labels_of, terminating


def cordon(parent: Parent, namespace: str, world: Tenancy) -> Blocked | None:
    """The problem if a tenant resource must not write in this namespace, or None. A cordon never stops a permit's revocation."""
    if world.source is not TenantSource.CAPSULE or not parent.traits.has_groups:
        return None
    found = world.namespaces.get(namespace)
    labels = labels_of(found) if found and not terminating(found) else {}
    if labels.get(capsule.CORDONED_LABEL) != "true" or capsule.TENANT_LABEL not in labels:
        return None
    message = f"namespace {namespace} is cordoned by Capsule ({capsule.CORDONED_LABEL}=true): uncordon its Tenant to continue"
    return Blocked(Reason.NAMESPACE_CORDONED, message)


def unless_cordoned(decision: Decision, parent: Parent, world: Tenancy) -> Decision:
    """Turn a write in a cordoned namespace into Skip NamespaceCordoned."""
    problem = cordon(parent, decision.key.namespace, world) if decision.writes else None
    if problem is None:
        return decision
    return Decision(decision.item, Verb.SKIP, problem.reason, problem.message, decision.created)
