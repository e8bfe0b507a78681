"""Finds the tenant of a namespace for the Template Operator APIs, and checks which objects an instance may copy into it."""

from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.substitution import TENANT_LABEL
from copyhold.policy.tenancy import Tenancy, labels_of


def tenant_of(namespace: str, world: Tenancy) -> str:
    """The tenant in the namespace's label, or else the Tenant that owns the namespace. Returns "" if there is none."""
    found = world.namespaces.get(namespace)
    named = labels_of(found).get(TENANT_LABEL, "") if found is not None else ""
    return named or world.owner.get(namespace, "")


def check_mapping(source: str, target: str, world: Tenancy) -> None:
    """Raise Blocked(ErrorMappingResources) unless an instance in namespace `target` may copy objects from namespace `source`.

    Both namespaces must belong to the same tenant, or to none. All users share the Templates. Without this rule, any user who can
    create an instance could read another tenant's Secrets that a Template maps.
    """
    theirs, ours = tenant_of(source, world), tenant_of(target, world)
    if world.unknown and not (theirs and ours):
        raise Blocked(Reason.MAPPING_FAILED, world.unknown)
    if world.unclear and not (theirs and ours):
        listed = ", ".join(sorted(world.unclear))
        message = f"it is not known whether namespaces {source} and {target} belong to the same tenant: correct Tenant {listed}"
        raise Blocked(Reason.MAPPING_FAILED, message)
    if theirs != ours:
        message = (
            f"namespace {source} ({_label(theirs)}) and namespace {target} ({_label(ours)}) belong to different tenants: "
            "map it from a namespace of the same tenant, or use a cluster-scoped instance"
        )
        raise Blocked(Reason.MAPPING_FAILED, message)


def _label(tenant: str) -> str:
    return f"tenant {tenant}" if tenant else "no tenant"
