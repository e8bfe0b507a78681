"""TenantResource: applies resources to the namespaces of the tenant that its own namespace belongs to."""

from copyhold.apis.copyhold import VERSION
from copyhold.apis.copyhold.common import COLUMNS, SHARING_GROUP, CommonSpec, ObjectName
from copyhold.apis.copyhold.status import ResourceStatus
from copyhold.apis.intent import Identity, Intent, Scope, ScopeKind
from copyhold.apis.kind_definition import Kind
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.rule import Ruled


class LocalAccount(Ruled):
    """A ServiceAccount in the namespace of the object."""

    name: ObjectName
    """The name of the ServiceAccount."""


class TenantResourceSpec(CommonSpec):
    """The objects to apply to the tenant's namespaces, and the ServiceAccount to use."""

    service_account: LocalAccount | None = None
    """The ServiceAccount in this namespace that Copyhold impersonates for reads and writes. You need the permission to
    impersonate it. Defaults to the ServiceAccount `default`, which normally has no permissions."""


class TenantResource(Ruled):
    """Applies resources to each namespace of the tenant that its own namespace belongs to."""

    spec: TenantResourceSpec
    """The objects to apply to the tenant's namespaces, and the ServiceAccount to use."""
    status: ResourceStatus | None = None
    """The observed state of this object and its targets."""


def lower(resource: TenantResource, manifest: Manifest) -> Intent:
    """Convert a TenantResource to an Intent. The scope is always Namespace, and the ServiceAccount is in its own namespace."""
    account, home = resource.spec.service_account, manifest["metadata"].get("namespace") or ""
    identity = None if account is None else Identity(home, account.name)
    return resource.spec.lowered(Scope(ScopeKind.NAMESPACE, home=home), identity)


KIND = Kind(
    group=GROUP,
    version=VERSION,
    kind="TenantResource",
    plural="tenantresources",
    singular="tenantresource",
    short_names=("tr",),
    namespaced=True,
    sharing_group=SHARING_GROUP,
    model=TenantResource,
    lower=lower,
    columns=COLUMNS,
)
