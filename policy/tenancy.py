"""Assigns namespaces to tenants, and lists the units (namespaces or tenants) in a parent's scope."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import field
from enum import StrEnum
from fnmatch import fnmatchcase
from itertools import chain

from copyhold.apis import capsule
from copyhold.apis.advice import advised
from copyhold.apis.intent import Family, Group, Intent, ScopeKind
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, TENANT_LABEL, Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.apis.selector import Selector
from copyhold.apis.values import value_class
from copyhold.policy.accounts_namespace import is_accounts_namespace, is_taken
from copyhold.policy.platforms import matches_any

NAME_LABEL = "kubernetes.io/metadata.name"

SYSTEM_PREFIX = "kube-"
"""Kubernetes reserves the namespaces with this prefix."""

BY_NAMESPACE = (ScopeKind.NAMESPACE, ScopeKind.ALL_NAMESPACES)
WITH_TENANTS = (ScopeKind.NAMESPACE, ScopeKind.TENANT)
"""The scopes whose units depend on Tenants."""

KNOWN_SELECTORS = 256
"""The number of tenant selectors whose result is cached."""

UNCLEAR = "nothing is pruned while a Tenant has an invalid spec: an administrator must correct it (see kubectl get tenants)"

CAPSULE_CRD = f"tenants.{capsule.GROUP}"

CAPSULE_MEMBER = f"the label {capsule.TENANT_LABEL}=<tenant> and an owner reference to that Tenant"
"""The requirements for a namespace of a Capsule Tenant, for messages."""

USE_CAPSULE = "to use Capsule's Tenants, run Copyhold with --tenants capsule"


class TenantSource(StrEnum):
    """The project whose Tenant objects define the tenants."""

    COPYHOLD = "copyhold"
    CAPSULE = "capsule"


@value_class
class Unit:
    """The subject of one rendering of a parent's groups: a namespace, a tenant, or nothing for scope None."""

    key: str
    tenant: str = ""
    namespace: str = ""
    by_name: bool = False  # a reserved namespace: only the groups that name it exactly are rendered for it


@value_class
class Tenancy:
    """The tenants and namespaces of a cluster at one moment. `owner` maps a namespace to its tenant."""

    tenants: Mapping[str, Manifest]
    namespaces: Mapping[str, Manifest]
    owner: Mapping[str, str] = field(default_factory=dict)
    claimed: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # tenant -> namespaces that an older tenant has
    unclear: frozenset[str] = frozenset()  # tenants with an invalid spec, whose namespaces are unknown
    # `TenancyIndex` provides the following, which are otherwise computed from the fields above.
    by_tenant: Mapping[str, tuple[str, ...]] | None = field(default=None, compare=False)
    system: frozenset[str] | None = field(default=None, compare=False)
    selected: dict[Selector | None, tuple[str, ...]] | None = field(default=None, compare=False)
    source: TenantSource = field(default=TenantSource.COPYHOLD, kw_only=True)
    has_capsule: bool = field(default=False, kw_only=True, compare=False)  # some namespace has Capsule's tenant label
    unknown: str = field(default="", kw_only=True)  # why the Tenants cannot be listed, and the remedy
    reserved_patterns: tuple[str, ...] = field(default=(), kw_only=True)  # `Preset.reserved_namespaces`

    def members(self, tenant: str) -> tuple[str, ...]:
        """The namespaces of a tenant, sorted."""
        if self.by_tenant is not None:
            return self.by_tenant.get(tenant, ())
        return tuple(sorted(name for name, owner in self.owner.items() if owner == tenant))

    def reserved(self, reserved: frozenset[str]) -> list[str]:
        """The existing namespaces of Kubernetes, of the preset and of the controller, sorted."""
        names = self.namespaces if self.system is None else self.system | reserved
        return sorted(name for name in names if self.reserves(name, reserved) and name in self.namespaces)

    def reserves(self, name: str, reserved: frozenset[str]) -> bool:
        """Whether a namespace is reserved for any reason."""
        return is_reserved(name, reserved) or self.preset_reserves(name)

    def preset_reserves(self, name: str) -> bool:
        """Whether the preset reserves a namespace. It reserves none of a tenant, who could otherwise evade a parent by a name."""
        if not self.reserved_patterns or name in self.owner or not matches_any(name, self.reserved_patterns):
            return False
        # The label still counts while its Tenant is invalid or unknown.
        labels = labels_of(self.namespaces[name]) if name in self.namespaces else {}
        return TENANT_LABEL not in labels and capsule.TENANT_LABEL not in labels

    def matching(self, selector: Selector | None) -> tuple[str, ...]:
        """The tenants that a `tenantSelector` selects, sorted."""
        known = {} if self.selected is None else self.selected
        if selector not in known:
            if len(known) >= KNOWN_SELECTORS:
                del known[next(iter(known))]
            known[selector] = tuple(sorted(name for name, tenant in self.tenants.items() if selects_tenant(selector, tenant)))
        return known[selector]


def selects_tenant(selector: Selector | None, tenant: Manifest) -> bool:
    """Whether a `tenantSelector` selects a Tenant."""
    return not terminating(tenant) and (selector is None or selector.matches(labels_of(tenant)))


def age(tenant: Manifest) -> tuple[str, str]:
    """The key that sorts older Tenants first."""
    return tenant["metadata"].get("creationTimestamp") or "", tenant["metadata"]["name"]


def tenancy(tenants: Iterable[tuple[Manifest, Selector]], namespaces: Iterable[Manifest], unclear: Iterable[str] = ()) -> Tenancy:
    """Assign namespaces to Tenants. If two Tenants match a namespace, the older one gets it (by creation time, then name)."""
    by_age = sorted(tenants, key=lambda pair: age(pair[0]))
    spaces = {manifest["metadata"]["name"]: manifest for manifest in namespaces}
    owner: dict[str, str] = {}
    claimed: dict[str, list[str]] = {}
    for tenant, selector in by_age:
        name = tenant["metadata"]["name"]
        for space, manifest in spaces.items():
            if is_accounts_namespace(manifest) or not selector.matches(labels_of(manifest)):
                continue
            if space in owner:
                claimed.setdefault(name, []).append(space)
            else:
                owner[space] = name
    return Tenancy(
        tenants={tenant["metadata"]["name"]: tenant for tenant, _ in by_age},
        namespaces=spaces,
        owner=owner,
        claimed={name: tuple(sorted(lost)) for name, lost in claimed.items()},
        unclear=frozenset(unclear),
    )


def is_capsule_tenant(manifest: Manifest) -> bool:
    """Whether an object is a Capsule Tenant, or an owner reference names one."""
    return manifest.get("kind") == "Tenant" and str(manifest.get("apiVersion")).startswith(f"{capsule.GROUP}/")


def is_owned_by(namespace: Manifest, tenant: Manifest) -> bool:
    """Whether a namespace has an owner reference with the name and the UID of this Tenant."""
    wanted = tenant["metadata"]["name"], tenant["metadata"]["uid"]
    return any((one.get("name"), one.get("uid")) == wanted for one in namespace["metadata"].get("ownerReferences") or ())


def as_member(namespace: Manifest, tenant: Manifest) -> Manifest:
    """The namespace with the owner reference that Capsule's admission would add."""
    owner = {"apiVersion": capsule.API_VERSION, "kind": "Tenant", **{key: tenant["metadata"][key] for key in ("name", "uid")}}
    references = [*(one for one in namespace["metadata"].get("ownerReferences") or () if not is_capsule_tenant(one)), owner]
    return namespace | {"metadata": namespace["metadata"] | {"ownerReferences": references}}


def why_unknown(problem: Problem | None) -> str:
    """The message for Capsule's Tenants that cannot be listed. Without a problem, the first list has not arrived yet."""
    match problem:
        case Gone():
            cause = f"{CAPSULE_CRD}/{capsule.VERSION} is not served, or its CRD is being deleted: install Capsule"
        case Forbidden():
            cause = f"Copyhold may not read {CAPSULE_CRD}: grant it get, list and watch"
        case _:
            cause = f"{CAPSULE_CRD} cannot be listed ({problem or 'no response yet'}): check the API server and Capsule"
    return f"the tenants are unknown, so their targets are not pruned: {cause}"


def lacks_tenant(world: Tenancy, unit: str) -> bool:
    """Whether the templates of a unit may have been rendered without their Tenant, because the tenants are unknown."""
    if not world.unknown:
        return False
    return unit == SHARED or (unit in world.namespaces and capsule.TENANT_LABEL in labels_of(world.namespaces[unit]))


def labels_of(manifest: Manifest) -> Mapping[str, str]:
    """The labels of an object, never None."""
    return manifest["metadata"].get("labels") or {}


def terminating(manifest: Manifest | None) -> bool:
    """True for an object that is being deleted."""
    return manifest is not None and "deletionTimestamp" in manifest["metadata"]


@value_class
class Selection:
    """The units of a parent, and the tenants that it selects."""

    units: Mapping[str, Unit]
    tenants: tuple[str, ...] = ()


def select(intent: Intent, world: Tenancy, *, reserved: frozenset[str] = frozenset()) -> Selection:
    """The units of a scope.

    No scope includes a `reserved` namespace: the controller's, and that of the platform's ServiceAccounts. A `kube-*` namespace
    is a unit only if a group of a GlobalTenantResource names it exactly, or if a cluster-scoped instance keeps or adds it.
    Raises Blocked(NoTenant) for a TenantResource in a namespace without a tenant, Unavailable if the parent's namespace is not
    cached yet, and Blocked(TenantsUnknown) if the scope needs Tenants that cannot be listed.
    """
    scope = intent.scope
    if scope.kind == ScopeKind.NONE:
        return Selection({"": Unit("")})
    if scope.kind == ScopeKind.ALL_NAMESPACES and scope.home:
        if scope.home not in world.namespaces:
            raise Unavailable(f"namespace {scope.home} is not in the controller's cache yet")
        return Selection({scope.home: Unit(scope.home, world.owner.get(scope.home, ""), scope.home)})
    tenants = _tenants(intent, world) if scope.kind in WITH_TENANTS else ()
    return Selection(_Units(intent, world, tenants, reserved), tenants)


class _Units(Mapping[str, Unit]):
    """The units of a scope, sorted. Looking up one unit does not compute the others."""

    def __init__(self, intent: Intent, world: Tenancy, tenants: tuple[str, ...], reserved: frozenset[str]) -> None:
        self._intent, self._world, self._tenants, self._reserved = intent, world, tenants, reserved
        self._by_tenant = intent.scope.kind == ScopeKind.TENANT

    def __contains__(self, name: object) -> bool:
        if self._by_tenant:
            at = bisect_left(self._tenants, str(name))
            return self._tenants[at : at + 1] == (name,)
        return covers(self._intent, self._world, str(name), reserved=self._reserved)

    def __getitem__(self, name: str) -> Unit:
        if name not in self:
            raise KeyError(name)
        if self._by_tenant:
            return Unit(name, name)
        return Unit(name, self._world.owner.get(name, ""), name, needs_exact_name(self._intent, self._world, name))

    def _candidates(self) -> Iterable[str]:
        if self._by_tenant:
            return self._tenants
        if self._intent.scope.kind == ScopeKind.ALL_NAMESPACES or self._world.by_tenant is None:
            return self._world.namespaces
        return chain.from_iterable(map(self._world.members, self._tenants))

    def __iter__(self) -> Iterator[str]:
        return filter(self.__contains__, sorted(self._candidates()))

    def __len__(self) -> int:
        return sum(map(self.__contains__, self._candidates()))

    def __bool__(self) -> bool:
        return any(map(self.__contains__, self._candidates()))


def _matches(intent: Intent, world: Tenancy, name: str) -> bool:
    selector = intent.scope.namespaces
    return selector is None or selector.matches(labels_of(world.namespaces[name]))


def _tenants(intent: Intent, world: Tenancy) -> tuple[str, ...]:
    if world.unknown:
        raise Blocked(Reason.TENANTS_UNKNOWN, world.unknown)
    if intent.scope.home:
        tenant = world.owner.get(intent.scope.home)
        if tenant is None:
            message = advised(f"namespace {intent.scope.home} belongs to no Tenant", how_to_join(intent.scope.home, world))
            raise Blocked(Reason.NO_TENANT, f"{message}; {UNCLEAR}" if world.unclear else message)
        return (tenant,)
    return world.matching(intent.scope.tenants)


def how_to_join(namespace: str, world: Tenancy) -> str:
    """The remedy for a tenant, who may neither create a Tenant nor assign a namespace."""
    if world.source is TenantSource.CAPSULE:
        return f"add it to a Capsule Tenant, so that it has {CAPSULE_MEMBER}"
    if namespace in world.namespaces and capsule.TENANT_LABEL in labels_of(world.namespaces[namespace]):
        return USE_CAPSULE
    unlabelled = f"ask an administrator to add the labels that a Tenant selects (by default {TENANT_LABEL}: <tenant>)"
    return ineffective_label(namespace, world) or unlabelled


def ineffective_label(namespace: str, world: Tenancy) -> str:
    """Why the tenant label has not assigned a namespace to a Tenant, and the remedy. Empty if it has, or if there is no label."""
    if world.source is TenantSource.CAPSULE or namespace in world.owner or namespace not in world.namespaces:
        return ""
    tenant = labels_of(world.namespaces[namespace]).get(TENANT_LABEL)
    if not tenant or is_accounts_namespace(world.namespaces[namespace]):
        return ""

    label = f"the label {TENANT_LABEL} of {namespace} names Tenant {tenant}"
    if tenant in world.unclear:
        return f"{label}, which has an invalid spec: ask an administrator to correct it"
    if tenant in world.tenants:
        return f"{label}, which selects other labels: ask an administrator to add the labels of its spec.namespaceSelector"
    return f"{label}, which does not exist: ask an administrator to create that Tenant, or to correct the label"


def _is_open(intent: Intent, world: Tenancy, name: str, reserved: frozenset[str]) -> bool:
    """Whether this parent may apply objects to a namespace of its scope."""
    namespace = world.namespaces[name]
    if name in reserved or terminating(namespace):
        return False
    if not needs_exact_name(intent, world, name):
        return True
    return not intent.scope.home and any(name in exact_names(group) and matches(group, namespace) for group in intent.groups)


def needs_exact_name(intent: Intent, world: Tenancy, name: str) -> bool:
    """Whether a group must name a namespace to serve it. Template instances cannot do that, so the preset spares them."""
    if intent.adds_system_namespaces or name in intent.listed_namespaces:
        return False
    return name.startswith(SYSTEM_PREFIX) or (intent.family is Family.NATIVE and world.preset_reserves(name))


def reserved_namespaces(controller_namespace: str, world: Tenancy) -> frozenset[str]:
    """The namespaces that no scope selects."""
    own = frozenset({controller_namespace})
    return own if is_taken(world.namespaces) else own | {ACCOUNTS_NAMESPACE}


def is_reserved(name: str, reserved: frozenset[str]) -> bool:
    """Whether a namespace belongs to Kubernetes or to the controller."""
    return name in reserved or name.startswith(SYSTEM_PREFIX)


def matches(group: Group, namespace: Manifest) -> bool:
    """Whether a namespace passes the `namespaceSelector` and the `namespaceNames` of a group."""
    selector = group.namespace_selector
    return _passes_name_filter(group, namespace["metadata"]["name"]) and (
        selector is None or selector.matches(labels_of(namespace))
    )


def _passes_name_filter(group: Group, name: str) -> bool:
    names = group.namespace_names
    if names is None:
        return True
    included = not names.include or any(fnmatchcase(name, pattern) for pattern in names.include)
    return included and not any(fnmatchcase(name, pattern) for pattern in names.exclude)


def exact_names(group: Group) -> set[str]:
    """The namespaces that a group names without a wildcard, in `namespaceNames` or by their name label, and does not exclude."""
    include = group.namespace_names.include if group.namespace_names else ()
    requirements = group.namespace_selector.requirements if group.namespace_selector else ()
    names = {pattern for pattern in include if not any(wildcard in pattern for wildcard in "*?[")}
    names.update(*(each.values for each in requirements if (each.key, each.operator) == (NAME_LABEL, "In")))
    return {name for name in names if _passes_name_filter(group, name)}


def fixed_names(group: Group) -> set[str] | None:
    """The only namespaces that a group can select, or None if it can select others than those that it names."""
    include = group.namespace_names.include if group.namespace_names else ()
    requirements = group.namespace_selector.requirements if group.namespace_selector else ()
    by_label = any((each.key, each.operator) == (NAME_LABEL, "In") for each in requirements)
    return exact_names(group) if by_label or (include and not set("*?[").intersection("".join(include))) else None


def serves(group: Group, unit: Unit, world: Tenancy) -> bool:
    """Whether a group is rendered for a unit."""
    if not unit.namespace:
        return True
    return matches(group, world.namespaces[unit.namespace]) and (not unit.by_name or unit.namespace in exact_names(group))


def served_labels(intent: Intent, units: Iterable[Unit], world: Tenancy) -> dict[str, Mapping[str, str]]:
    """For each unit that a group is rendered for: the labels of its namespace, or else of its Tenant."""
    served = (unit for unit in units if any(serves(group, unit, world) for group in intent.groups))
    return {unit.key: labels_of((world.namespaces if unit.namespace else world.tenants)[unit.key]) for unit in served}


def is_outside(intent: Intent, world: Tenancy, namespace: str) -> bool:
    """Whether a namespace is certainly outside the tenant of a TenantResource. If it has no tenant, every namespace is."""
    home = intent.scope.home
    if intent.scope.kind != ScopeKind.NAMESPACE or home not in world.namespaces or world.unclear or world.unknown:
        return False
    return home not in world.owner or (namespace in world.namespaces and world.owner.get(namespace) != world.owner[home])


def check_reference(unit: Unit, namespace: str, world: Tenancy, place: str) -> None:
    """Raise Invalid, with the field path and the allowed namespaces, unless the namespace belongs to the unit's tenant."""
    if world.owner.get(namespace) != unit.tenant:
        allowed = world.members(unit.tenant)
        listed = ", ".join(allowed[:20]) + (" ..." if len(allowed) > 20 else "")
        message = advised(
            f"{place}: cross-namespace selection is not allowed: namespace {namespace} does not belong to tenant {unit.tenant} "
            f"(allowed: {listed})",
            "use one of these, or omit the namespace",
            "; ",
        )
        raise Invalid(Reason.FOREIGN_NAMESPACE, message)


def covers(intent: Intent, world: Tenancy, namespace: str, *, reserved: frozenset[str] = frozenset()) -> bool:
    """Whether a namespace is a unit of the scope. This gives the same result as `select`, for one namespace."""
    scope = intent.scope
    if scope.kind == ScopeKind.ALL_NAMESPACES and scope.home:
        return namespace == scope.home and namespace in world.namespaces
    return in_scope(intent, world, namespace) and _is_open(intent, world, namespace, reserved)


def in_scope(intent: Intent, world: Tenancy, namespace: str) -> bool:
    """Whether a namespace exists and the scope selects it, even if it is reserved."""
    scope, manifest = intent.scope, world.namespaces.get(namespace)
    if scope.kind not in BY_NAMESPACE or manifest is None or terminating(manifest):
        return False
    if scope.kind == ScopeKind.ALL_NAMESPACES:
        return _matches(intent, world, namespace)
    tenant = world.owner.get(namespace)
    if tenant is None:
        return False
    if scope.home:
        return world.owner.get(scope.home) == tenant
    return selects_tenant(scope.tenants, world.tenants[tenant])
