"""GlobalTenantResource: resources for many tenants, for all namespaces, or for the cluster."""

from typing import ClassVar

from copyhold.apis.copyhold import VERSION
from copyhold.apis.copyhold.common import COLUMNS, SHARING_GROUP, CommonSpec, NamespaceName, ObjectName
from copyhold.apis.copyhold.labels import LabelSelector, to_selector
from copyhold.apis.copyhold.status import GlobalResourceStatus
from copyhold.apis.intent import Identity, Intent, Scope, ScopeKind
from copyhold.apis.kind_definition import Kind
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, GROUP, Manifest
from copyhold.apis.rule import Rule, Ruled

_WITH_TENANTS = (ScopeKind.NAMESPACE, ScopeKind.TENANT)
_WITH_NAMESPACES = (ScopeKind.NAMESPACE, ScopeKind.ALL_NAMESPACES)


class Account(Ruled):
    """A ServiceAccount."""

    name: ObjectName
    """The name of the ServiceAccount."""
    namespace: NamespaceName = ACCOUNTS_NAMESPACE
    """The namespace of the ServiceAccount. Every user who can run Pods there can use its permissions. No Pod runs in the
    default namespace of this field."""


def _no_group(spec: GlobalTenantResourceSpec, field: str) -> bool:
    return all(getattr(group, field) is None for group in spec.resources)


class GlobalTenantResourceSpec(CommonSpec):
    """The objects to apply, the scope to apply them in, and the ServiceAccount to use."""

    rules: ClassVar[tuple[Rule, ...]] = (
        *CommonSpec.rules,
        Rule(
            "!has(self.tenantSelector) || self.scope in ['Namespace', 'Tenant']",
            "tenantSelector needs scope Namespace or Tenant: remove it, or change the scope",
            lambda self: self.tenant_selector is None or self.scope in _WITH_TENANTS,
            ("tenantSelector",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.scope in ['Namespace', 'AllNamespaces'] || self.resources.all(one, !has(one.namespacedItems))",
            "namespacedItems needs scope Namespace or AllNamespaces: remove it, or change the scope",
            lambda self: self.scope in _WITH_NAMESPACES or _no_group(self, "namespaced_items"),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.scope in ['Namespace', 'AllNamespaces'] || self.resources.all(one, !has(one.namespaceSelector))",
            "namespaceSelector needs scope Namespace or AllNamespaces: remove it, or change the scope",
            lambda self: self.scope in _WITH_NAMESPACES or _no_group(self, "namespace_selector"),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.scope in ['Namespace', 'AllNamespaces'] || self.resources.all(one, !has(one.namespaceNames))",
            "namespaceNames needs scope Namespace or AllNamespaces: remove it, or change the scope",
            lambda self: self.scope in _WITH_NAMESPACES or _no_group(self, "namespace_names"),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "!has(self.rollout) || self.scope != 'None'",
            "scope None renders once, so it has no waves: remove rollout, or change the scope",
            lambda self: self.rollout is None or self.scope != ScopeKind.NONE,
            ("rollout",),
            "FieldValueForbidden",
        ),
    )

    scope: ScopeKind = ScopeKind.NAMESPACE
    """What each group is rendered for. `Namespace`: each namespace of each selected tenant. `Tenant`: each selected tenant.
    `AllNamespaces`: each namespace, whether or not it belongs to a tenant. `None`: the group is rendered once."""
    tenant_selector: LabelSelector | None = None
    """Selects tenants by label. Defaults to all tenants. Allowed only with scope `Namespace` or `Tenant`."""
    service_account: Account | None = None
    """The ServiceAccount that Copyhold impersonates for all reads and writes. You need the permission to impersonate it.
    Defaults to the controller's `--default-service-account`. The Helm chart sets that to `distributor`, which can manage only
    ResourceQuotas, LimitRanges and NetworkPolicies."""


class GlobalTenantResource(Ruled):
    """Applies resources to the namespaces of many tenants, to all namespaces, or to the cluster."""

    spec: GlobalTenantResourceSpec
    """The objects to apply, the scope to apply them in, and the ServiceAccount to use."""
    status: GlobalResourceStatus | None = None
    """The observed state of this object and its targets."""


def lower(resource: GlobalTenantResource, _: Manifest) -> Intent:
    """Convert a GlobalTenantResource to an Intent. A missing tenant selector (None) selects every tenant."""
    spec = resource.spec
    account = spec.service_account
    identity = None if account is None else Identity(account.namespace, account.name)
    return spec.lowered(Scope(spec.scope, to_selector(spec.tenant_selector)), identity)


KIND = Kind(
    group=GROUP,
    version=VERSION,
    kind="GlobalTenantResource",
    plural="globaltenantresources",
    singular="globaltenantresource",
    short_names=("gtr",),
    namespaced=False,
    sharing_group=SHARING_GROUP,
    model=GlobalTenantResource,
    lower=lower,
    columns=COLUMNS,
)
