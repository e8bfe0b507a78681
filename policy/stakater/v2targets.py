"""Enforces `spec.targetNamespaces` of a v2 Template, and keeps its objects out of reserved namespaces and other Tenants."""

from collections.abc import Mapping

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import EVERYWHERE, NamespaceList, TargetNamespaces
from copyhold.policy.accounts_namespace import check_outside
from copyhold.policy.stakater.tenants import tenant_of
from copyhold.policy.tenancy import Tenancy


def check_target(targets: TargetNamespaces | None, template: Ref, namespace: str, labels: Mapping[str, str]) -> None:
    """Raise Blocked(NamespaceNotPermitted) when an instance in this namespace may not use the Template."""
    if not is_permitted(targets, template, namespace, labels):
        message = (
            f"Namespace {namespace} is not permitted to instantiate Template {template.namespace}/{template.name}. "
            "Check Template's targetNamespaces configuration"
        )
        raise Blocked(Reason.NAMESPACE_NOT_PERMITTED, message)


def is_permitted(targets: TargetNamespaces | None, template: Ref, namespace: str, labels: Mapping[str, str]) -> bool:
    """Whether a namespace may use the Template: `explicit` or the selector allows it, and `explicit.deny` does not list it.

    Without `targetNamespaces`, only the Template's own namespace may. An `explicit` without `allow` allows all namespaces.
    """
    if targets is None:
        return namespace == template.namespace
    if (explicit := targets.explicit) is not None:
        if explicit.deny is not None and _lists(explicit.deny, namespace):
            return False
        if explicit.allow is None or _lists(explicit.allow, namespace):
            return True
    return targets.selector is not None and targets.selector.lower().matches(labels)


def _lists(names: NamespaceList, namespace: str) -> bool:
    return EVERYWHERE in names.literal or namespace in names.literal


def check_output(ref: Ref, reserved: frozenset[str], source: str) -> None:
    """Raise Invalid for a `reserved` namespace or an object in it. Any Template author could replace Copyhold's keys there."""
    check_outside(ref, reserved, source)
    namespace = ref.name if (ref.group, ref.kind) == ("", "Namespace") else ref.namespace
    if namespace in reserved:
        what = f"{source}: {ref.api_version}/{ref.kind} {ref.name}"
        message = f"{what}: Templates cannot write to {namespace}, the controller's namespace: name another one"
        raise Invalid(Reason.TEMPLATE_EXECUTION_FAILED, message)


def owning_tenant(namespace: str, world: Tenancy) -> str:
    """The Tenant comes first, because admission does not guard the label of Multi Tenant Operator."""
    return world.owner.get(namespace) or tenant_of(namespace, world)


def may_be_confined(template: Ref, world: Tenancy) -> bool:
    """Whether a Template is in the namespace of a Tenant, or could be while the Tenants are not known."""
    return bool(owning_tenant(template.namespace, world) or world.unknown or world.unclear)


def check_confined(ref: Ref, template: Ref, home: str, world: Tenancy, source: str) -> None:
    """Raise Blocked if a tenant's Template renders an object outside its Tenant and outside `home`, the instance's namespace.

    `ref` has a namespace unless its kind is cluster-scoped. All Templates share one ServiceAccount, so RBAC cannot confine them.
    """
    if not may_be_confined(template, world) or ref.namespace in (home, template.namespace):
        return
    tenant = owning_tenant(template.namespace, world)
    if tenant and ref.namespace and owning_tenant(ref.namespace, world) == tenant:
        return

    what, owner = f"{source}: {ref.api_version}/{ref.kind} {ref.name}", f"Template {template.namespace}/{template.name}"
    if not tenant:
        remedy = world.unknown or f"correct Tenant {', '.join(sorted(world.unclear))}"
        raise Blocked(Reason.TEMPLATE_EXECUTION_FAILED, f"{what}: it is not known whether {owner} belongs to a Tenant: {remedy}")
    place = f"in namespace {ref.namespace}" if ref.namespace else "cluster-scoped"
    cause = f"{what} is {place}, but {owner} of Tenant {tenant} can write only in that Tenant and in the instance's namespace"
    remedy = (
        "remove the object from the Template, which deletes it if the instance has applied it,"
        " or ask an administrator to create the Template in a namespace without a Tenant, and set spec.templateRef"
    )
    raise Blocked(Reason.TEMPLATE_EXECUTION_FAILED, f"{cause}: {remedy}")
