"""The spec fields that TenantResource and GlobalTenantResource share."""

from collections import Counter
from typing import Annotated, ClassVar

from pydantic import Field, Strict

from copyhold.apis.copyhold.duration import GoDuration, seconds
from copyhold.apis.copyhold.group import ResourceGroup
from copyhold.apis.copyhold.rollout import RolloutSpec
from copyhold.apis.intent import Identity, Intent, Scope
from copyhold.apis.kind_definition import AGE, MESSAGE, Column, condition_column
from copyhold.apis.patterns import DNS_LABEL, DNS_SUBDOMAIN
from copyhold.apis.rule import Rule, Ruled

SHARING_GROUP = "tenantresource"
"""A TenantResource or GlobalTenantResource may share a target that another of these two kinds created."""

COLUMNS = (
    Column("Items", ".status.size", "integer"),
    condition_column("Ready", "status"),
    Column("Status", ".status.summary"),
    AGE,
    Column("Rollout", ".status.rollout.summary"),
    MESSAGE,
)

ObjectName = Annotated[str, Field(max_length=253, pattern=DNS_SUBDOMAIN)]
NamespaceName = Annotated[str, Field(max_length=63, pattern=DNS_LABEL)]


class Dependency(Ruled):
    """A reference to another object of the same kind in the same namespace."""

    name: ObjectName
    """The name of the object that must be Ready first."""


def _group_names_differ(spec: CommonSpec) -> bool:
    names = Counter(group.name for group in spec.resources if group.name)
    return all(count == 1 for count in names.values())


def _dependencies_differ(spec: CommonSpec) -> bool:
    names = [dependency.name for dependency in spec.depends_on]
    return len(names) == len(set(names))


def _period_is_valid(spec: CommonSpec) -> bool:
    period = seconds(spec.resync_period)
    return period == 0 or period >= 1


class CommonSpec(Ruled):
    """The objects to apply, and when to apply them."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "self.resources.all(a, !has(a.name) || self.resources.exists_one(b, has(b.name) && b.name == a.name))",
            "two groups have the same name: rename one of them",
            _group_names_differ,
            ("resources",),
            "FieldValueDuplicate",
        ),
        # The API server enforces this with the list's map key.
        Rule("", "two entries have the same name: remove one", _dependencies_differ, ("dependsOn",), "FieldValueDuplicate"),
        Rule(
            "duration(self.resyncPeriod) == duration('0s') || duration(self.resyncPeriod) >= duration('1s')",
            "resyncPeriod must be 0s (never) or at least 1s, and less than 292 years",
            _period_is_valid,
            ("resyncPeriod",),
        ),
    )

    depends_on: Annotated[
        tuple[Dependency, ...],
        Field(max_length=64, json_schema_extra={"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}),
    ] = ()
    """Objects of the same kind (and namespace) that must be Ready before this one is applied. Once this spec is applied,
    it does not wait for a dependency that fails in only some namespaces, Tenants or items."""
    resync_period: GoDuration = "10m"
    """The interval between full reconciles, as a Go duration (`10m`, `1h30m`). `0s` disables them. You rarely need to
    change it, because changes to watched objects trigger a reconcile."""
    cordoned: Annotated[bool, Strict()] = False
    """Suspends reconciliation: no targets are applied or pruned. Deleting this object still cleans up its targets."""
    resources: Annotated[tuple[ResourceGroup, ...], Field(min_length=1, max_length=100)]
    """Groups of targets (the objects to manage). Each group is rendered once for every namespace or tenant in the scope."""
    rollout: RolloutSpec | None = None
    """Applies a change of the spec or of a shared source in waves, and halts if it fails. By default, a change reaches all
    namespaces at once."""

    def lowered(self, scope: Scope, identity: Identity | None) -> Intent:
        """Convert the spec to an Intent. If `identity` is None, the configured default ServiceAccount is used."""
        return Intent(
            groups=tuple(group.lower(position) for position, group in enumerate(self.resources)),
            scope=scope,
            identity=identity,
            depends_on=tuple(dependency.name for dependency in self.depends_on),
            resync=seconds(self.resync_period),
            cordoned=self.cordoned,
            rollout=None if self.rollout is None else self.rollout.lower(),
        )
