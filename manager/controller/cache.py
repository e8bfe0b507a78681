"""The cache of parents, Tenants, templates and namespaces. Watch events update it, and reconciles read it."""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from copyhold.apis.copyhold.tenantresource import KIND as TENANT_RESOURCE
from copyhold.apis.intent import Group, Intent, Scope, ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.policy.indexes import Index, Label, label_terms, selector_terms, tracked
from copyhold.policy.plan.dependencies import is_applied, satisfies_applied_dependents, satisfies_dependents
from copyhold.policy.rbac.prune_roles import is_prune_role
from copyhold.policy.state.layout import is_of_predecessor
from copyhold.policy.tenancy import WITH_TENANTS, Tenancy, TenantSource, labels_of
from copyhold.policy.tenancy_index import TenancyIndex, tenant_selector


@dataclass(slots=True)
class Cache:
    """The watched objects. Namespaces are cached as metadata only. The indexes are updated when they are read."""

    parents: dict[str, Parent] = field(default_factory=dict)  # by UID
    tenants: dict[str, Manifest] = field(default_factory=dict)  # by name
    permit_templates: dict[str, Manifest] = field(default_factory=dict)  # by UID
    permit_template_keys: set[Key] = field(default_factory=set, kw_only=True)  # those of `permit_templates`
    operator_templates: dict[Key, Manifest] = field(default_factory=dict)  # the Templates of Template Operator
    disabled_parents: set[str] = field(default_factory=set)  # the UIDs of parents of disabled API groups
    namespaces: dict[str, Manifest] = field(default_factory=dict)  # by name
    roles: dict[Key, Manifest] = field(default_factory=dict, kw_only=True)  # the output of `copyhold rbac`, as metadata
    roles_by_parent: dict[Key, set[Key]] = field(default_factory=dict, kw_only=True)  # by parent or permit template
    needed_roles: set[Key] = field(default_factory=set, kw_only=True)  # deleted or replaced, but needed to prune
    tenant_source: TenantSource = field(default=TenantSource.COPYHOLD, kw_only=True)
    reserved_patterns: tuple[str, ...] = field(default=(), kw_only=True)  # `Preset.reserved_namespaces`
    tenants_unknown: str = field(default="", kw_only=True)  # see `Tenancy.unknown`
    _intents: dict[str, tuple[int | str, Intent | None]] = field(default_factory=dict)
    _outlines: dict[str, tuple[int | str, Intent | None]] = field(default_factory=dict)
    _tenancy: TenancyIndex = field(default_factory=TenancyIndex)
    _by_reference: Index[Hashable] = field(default_factory=Index)  # parents by their name and by their references
    _sizes: dict[str, int] = field(default_factory=dict)  # `status.size` of each TenantResource
    _by_own_namespace: Index[str] = field(default_factory=Index)  # parents by `Scope.home`
    _by_tenant_selector: Index[Label] = field(default_factory=Index)
    _by_namespace_selector: Index[Label] = field(default_factory=Index)

    def __post_init__(self) -> None:
        self._tenancy = TenancyIndex(self.tenant_source, self.reserved_patterns)

    def reset_tenancy_index(self) -> None:
        """Recompute the tenancy. This is needed only after `tenants` or `namespaces` was replaced as a whole."""
        self.tenants = dict(self.tenants)
        self.namespaces = dict(self.namespaces)
        self._tenancy = TenancyIndex(self.tenant_source, self.reserved_patterns)

    @property
    def tenancy(self) -> Tenancy:
        """The current assignment of namespaces to Tenants."""
        self.tenants = tenants = tracked(self.tenants)
        self.namespaces = namespaces = tracked(self.namespaces)
        for name in tenants.drain():
            self._tenancy.put_tenant(name, tenants.get(name), tenant_selector(tenants.get(name), self.tenant_source))
        for name in namespaces.drain():
            self._tenancy.put_namespace(name, namespaces.get(name))
        return self._tenancy.snapshot(self.tenants_unknown)

    def _update_indexes(self) -> None:
        self.parents = parents = tracked(self.parents)
        while parents.changed:
            uid = parents.changed.pop()
            self._index_parent(uid, parents.get(uid))

    def _index_parent(self, uid: str, parent: Parent | None) -> None:
        intent = self.outline(parent) if parent else None
        scope = intent.scope if intent else Scope(ScopeKind.NONE)
        self._by_reference.put(uid, _references(parent, intent) if parent else ())
        self._by_own_namespace.put(uid, [scope.home] if scope.home else ())
        self._sizes.pop(uid, None)
        if parent is not None and parent.kind is TENANT_RESOURCE:
            self._sizes[uid] = parent.status.get("size", 0)

        for index, selector, selects in (
            (self._by_tenant_selector, scope.tenants, scope.kind in WITH_TENANTS),
            (self._by_namespace_selector, scope.namespaces, scope.kind == ScopeKind.ALL_NAMESPACES),
        ):
            index.put(uid, selector_terms(selector, index) if selects and not scope.home else ())

    def _parents_referring_to(self, reference: Hashable) -> Iterator[Parent]:
        self._update_indexes()
        return (self.parents[uid] for uid in sorted(self._by_reference.get(reference)))

    def selecting(self, namespaces: Iterable[str], tenants: Iterable[str], tenancy: Tenancy) -> set[str]:
        """The UIDs of the parents whose scope may select one of these namespaces or Tenants."""
        self._update_indexes()
        found = set[str]()
        owners = set(tenants)
        for name in namespaces:
            found |= self._by_own_namespace.get(name)
            if name in tenancy.namespaces:
                found |= self._by_namespace_selector.find(label_terms(labels_of(tenancy.namespaces[name])))
                owners.add(tenancy.owner.get(name, ""))

        for name in tenancy.tenants.keys() & owners:
            found |= self._by_tenant_selector.find(label_terms(labels_of(tenancy.tenants[name])))
            found |= self._by_own_namespace.find(tenancy.members(name))
        return found

    def reaching(self, namespaces: set[str], tenancy: Tenancy | None = None) -> list[Parent]:
        """The parents that may have targets in these namespaces. "" stands for cluster-scoped targets."""
        selecting = (self.parents[uid] for uid in self.selecting(namespaces, (), tenancy or self.tenancy))
        return [*selecting, *self._parents_referring_to("cluster-scoped" if "" in namespaces else "any namespace")]

    def sizes_in(self, tenant: str) -> dict[str, int]:
        """The stored number of targets of each TenantResource of a Tenant, by UID."""
        self._update_indexes()
        return {uid: self._sizes[uid] for uid in self._by_own_namespace.find(self.tenancy.members(tenant)) if uid in self._sizes}

    def awaiting(self, next_owner: Parent) -> Iterator[Parent]:
        """The parents that wait to transfer targets to `next_owner`."""
        return self._parents_referring_to(("next_owner", next_owner.uid))

    def intent(self, parent: Parent) -> Intent | None:
        """The intent of a parent, or None if its spec is invalid. It is cached by generation; for a permit, by version."""
        return _cached_intent(self._intents, parent, lambda intent: intent)

    def outline(self, parent: Parent) -> Intent | None:
        """Like `intent`, but the groups have only their namespace filters and `forEach`. That takes far less memory."""
        return _cached_intent(self._outlines, parent, _outline)

    def template(self, ref: Ref) -> Manifest | None:
        """The cached Template of Template Operator, or None."""
        return self.operator_templates.get(ref.key)

    def find(self, key: Key) -> Parent | None:
        """The parent with this name."""
        return next(self._parents_referring_to(key), None)

    def has_prune_binding(self, parent: Parent) -> bool:
        """Whether a generated binding lets this parent prune its targets."""
        return any(key.kind.endswith("Binding") and is_prune_role(key) for key in self.roles_by_parent.get(parent.ref.key, ()))

    def deleted_roles(self, parent: Parent) -> list[Key]:
        """The old prune roles and bindings that stay for this parent. Others can forge those outside its scope."""
        keys = self.roles_by_parent.get(parent.ref.key, ())
        return sorted(key for key in keys if key.namespace == parent.namespace and key in self.needed_roles)

    def instances_of(self, key: Key) -> Iterator[Parent]:
        """The instances that refer to a Template, including terminating ones."""
        return self._parents_referring_to(key)

    def permits(self, kind: str, name: str) -> Iterator[Parent]:
        """The permits that name a permit template."""
        return self._parents_referring_to(("template", kind, name))

    def permits_in(self, namespace: str) -> Iterator[Parent]:
        """The permits of a namespace."""
        return self._parents_referring_to(("permits", namespace))

    def follow_ups(self, permit: Parent) -> Iterator[Parent]:
        """The permits that name this one in `spec.extends`."""
        return self._parents_referring_to(("extends", permit.ref.key))

    def dependants(self, parent: Parent) -> Iterator[Parent]:
        """The parents that name this one in `dependsOn`."""
        return self._parents_referring_to(("dependsOn", parent.ref.key))

    def templates_of(self, parent: Parent) -> frozenset[Key]:
        """The Templates that a parent refers to, even if the rest of its spec is invalid."""
        return frozenset() if parent.template is None else frozenset((parent.template.key,))

    def exists(self, uid: str) -> bool:
        """Whether a parent with this UID exists, in any API group."""
        return uid in self.parents or uid in self.disabled_parents

    @property
    def living(self) -> frozenset[str]:
        """The UIDs of all existing parents, in any API group."""
        return frozenset(self.parents) | self.disabled_parents

    def forget(self, uid: str) -> None:
        """Remove a deleted parent."""
        self.parents.pop(uid, None)
        self._intents.pop(uid, None)
        self._outlines.pop(uid, None)

    def siblings(self, parent: Parent) -> Iterator[Parent]:
        """The parents of the same kind and namespace, including this one."""
        for other in self.parents.values():
            if other.kind == parent.kind and other.namespace == parent.namespace:
                yield other

    def dependencies(self, parent: Parent) -> tuple[Mapping[str, tuple[str, ...]], Mapping[str, bool]]:
        """The graph of a parent's direct and indirect dependencies, and whether each parent in it lets this one continue.

        That does not always require Ready: a dependency may fail in some units or items (`policy/plan/dependencies.py`).
        """
        graph: dict[str, tuple[str, ...]] = {}
        satisfied: dict[str, bool] = {}
        own = self.outline(parent)
        waiting = [parent.name, *(own.depends_on if own else ())]
        key = parent.ref.key
        satisfies = satisfies_applied_dependents if is_applied(parent) else satisfies_dependents
        if keeps(parent.object, OldBehaviour.STRICT_WAITS):
            satisfies = is_ready

        while waiting:
            name = waiting.pop()
            if name in graph:
                continue
            for other in self._parents_referring_to(key._replace(name=name)):
                intent = self.outline(other)
                graph[name] = intent.depends_on if intent else ()
                satisfied[name] = satisfies(other)
                waiting += graph[name]
        return graph, satisfied


def _cached_intent(
    known: dict[str, tuple[int | str, Intent | None]], parent: Parent, form: Callable[[Intent], Intent]
) -> Intent | None:
    version = parent.resource_version if parent.traits.signed_status else parent.generation
    if parent.uid not in known or known[parent.uid][0] != version:
        try:
            known[parent.uid] = version, form(parent.intent())
        except Invalid:
            known[parent.uid] = version, None
    return known[parent.uid][1]


def _outline(intent: Intent) -> Intent:
    filtered = (group for group in intent.groups if group.namespace_selector or group.namespace_names or group.for_each)
    groups = (
        Group("", namespace_selector=group.namespace_selector, namespace_names=group.namespace_names, for_each=group.for_each)
        for group in filtered
    )
    return replace(intent, groups=tuple(groups))


def _references(parent: Parent, intent: Intent | None) -> Iterator[Hashable]:
    """The terms under which `Cache._parents_referring_to` finds a parent."""
    yield (key := parent.ref.key)
    yield from (("dependsOn", key._replace(name=name)) for name in (intent.depends_on if intent else ()))
    yield from (("next_owner", uid) for uid in parent.status.get("heirs") or ())
    if intent is not None and not parent.kind.namespaced:
        yield "cluster-scoped"
        if intent.scope.kind in (ScopeKind.NONE, ScopeKind.TENANT) or any(group.for_each for group in intent.groups):
            yield "any namespace"
    if template := parent.template:
        yield template.key
    if parent.traits.temporary:
        yield "template", *(text_at(parent.object, "spec", "template", field) for field in ("kind", "name"))
        yield "permits", parent.namespace
        if extended := text_at(parent.object, "spec", "extends"):
            yield "extends", key._replace(name=extended)


def is_ready(parent: Parent) -> bool:
    """Whether the parent is Ready in its current generation."""
    if parent.deleting or parent.status.get("observedGeneration") != parent.generation:
        return False
    return any(
        condition["type"] == "Ready" and condition["status"] == "True" for condition in parent.status.get("conditions") or ()
    )


_SIGNED = ("transitions", "phase", "request", "active", "grants", "roles")
"""The status fields of a permit that its audit trail signs. Any change of them must be verified."""


def visible_change(before: Parent | None, after: Parent) -> bool:
    """Whether a change requires a reconcile. Changes of finalizers and of the status do not, except for a permit's transition."""
    if before is None:
        return True
    if after.traits.signed_status and any(before.status.get(field) != after.status.get(field) for field in _SIGNED):
        return True
    return (
        before.generation != after.generation
        or is_of_predecessor(after.uid, after.status)  # a restore has overwritten the status
        or before.deleting != after.deleting
        or before.annotations != after.annotations
        or before.labels != after.labels
    )
