"""Tenant: a set of namespaces and their owners."""

from typing import Annotated, ClassVar

from pydantic import Field

from copyhold.apis.copyhold import VERSION
from copyhold.apis.copyhold.labels import LabelSelector
from copyhold.apis.copyhold.status import Status
from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.kind_definition import AGE, Column, Kind, condition_column
from copyhold.apis.meta import GROUP, TENANT_LABEL, Manifest
from copyhold.apis.rule import Rule, Ruled
from copyhold.apis.selector import Selector

NAME_MAX = 63
"""The name is used as the value of the default label, which is limited to 63 characters."""


class TenantOwner(Ruled):
    """A subject that owns the tenant."""

    kind: SubjectKind
    """The kind of the owner."""
    name: Annotated[str, Field(min_length=1, max_length=512)]
    """The name as used in RBAC. For a ServiceAccount, use `system:serviceaccount:<namespace>:<name>`."""


def _owners_differ(spec: TenantSpec) -> bool:
    owners = [(owner.kind, owner.name) for owner in spec.owners]
    return len(owners) == len(set(owners))


class TenantSpec(Ruled):
    """The owners and the namespaces of the tenant."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "!has(self.namespaceSelector)"
            " || (has(self.namespaceSelector.matchLabels) && size(self.namespaceSelector.matchLabels) > 0)"
            " || (has(self.namespaceSelector.matchExpressions) && size(self.namespaceSelector.matchExpressions) > 0)",
            f"an empty selector would select every namespace: add a label, or omit the field to select by {TENANT_LABEL}",
            lambda self: self.namespace_selector is None or not self.namespace_selector.empty,
            ("namespaceSelector",),
        ),
        # The API server enforces this with the list's map keys.
        Rule("", "two entries name the same owner: remove one", _owners_differ, ("owners",), "FieldValueDuplicate"),
    )

    owners: Annotated[
        tuple[TenantOwner, ...],
        Field(
            max_length=256, json_schema_extra={"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["kind", "name"]}
        ),
    ] = ()
    """The users, groups and ServiceAccounts that own the tenant. Copyhold grants them no permissions. Templates can read the list
    as `tenant.spec.owners`, so a GlobalTenantResource can bind a role to them: see the example `tenant-owners`."""
    namespace_selector: LabelSelector | None = None
    """Selects the tenant's namespaces. Defaults to those with the label `copyhold.dev/tenant: <name of the tenant>`. A namespace
    that matches two tenants belongs to the older one. To add or remove a namespace by changing its labels, you need the verb
    `assign` on the Tenant."""


class TenantStatus(Status):
    """The namespaces that belong to the tenant."""

    namespaces: Annotated[tuple[str, ...], Field(json_schema_extra={"x-kubernetes-list-type": "set"})] = ()
    """The sorted names of the namespaces that belong to the tenant."""
    size: int | None = None
    """The number of namespaces that belong to the tenant."""


class Tenant(Ruled):
    """Groups the namespaces of one team or customer. GlobalTenantResources and TenantResources distribute objects to them."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            f"self.metadata.name.size() <= {NAME_MAX}",
            f"metadata.name: must have at most {NAME_MAX} characters, because it is used as a label value",
            # Not checked in Python, as the model has no name. A name that is too long for a label matches no namespace.
            lambda _: True,
        ),
    )

    spec: TenantSpec = TenantSpec()
    """The owners and the namespaces of the tenant."""
    status: TenantStatus | None = None
    """The namespaces that belong to the tenant."""


def namespaces(tenant: Manifest) -> Selector:
    """Return the selector for a Tenant's namespaces. Raises Invalid."""
    parsed: Tenant = KIND.parse(tenant)
    if parsed.spec.namespace_selector is not None:
        return parsed.spec.namespace_selector.lower()
    return Selector.of({TENANT_LABEL: tenant["metadata"]["name"]})


KIND = Kind(
    group=GROUP,
    version=VERSION,
    kind="Tenant",
    plural="tenants",
    singular="tenant",
    short_names=("ten",),
    namespaced=False,
    model=Tenant,
    columns=(Column("Namespaces", ".status.size", "integer"), condition_column("Ready", "status"), AGE),
)
