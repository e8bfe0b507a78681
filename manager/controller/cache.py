"""The cache of parents, Tenants, templates and namespaces. Watch events update it, and reconciles read it."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from apis.copyhold.tenant import namespaces as selector_of
from apis.intent import Intent
from apis.kind import Parent
from apis.meta import Key, Manifest, Ref
from apis.problems import Invalid
from apis.selector import Selector
from policy.tenancy import Tenancy, tenancy


@dataclass(slots=True)
class Cache:
    """The watched objects. Namespaces are cached as metadata only."""

    parents: dict[str, Parent] = field(default_factory=dict)  # by UID
    tenants: dict[str, Manifest] = field(default_factory=dict)  # by name
    templates: dict[str, Manifest] = field(default_factory=dict)  # permit templates, by UID
    library: dict[Key, Manifest] = field(default_factory=dict)  # Template Operator's Templates
    strangers: set[str] = field(default_factory=set)  # the UIDs of parents of disabled API groups
    namespaces: dict[str, Manifest] = field(default_factory=dict)  # by name
    _intents: dict[str, tuple[int | str, Intent | None]] = field(default_factory=dict)
    _selectors: dict[str, tuple[int, Selector]] = field(default_factory=dict)
    _tenancy: Tenancy | None = None

    def changed(self) -> None:
        """Invalidate the tenancy, after a change of Tenants or namespaces."""
        self._tenancy = None

    @property
    def tenancy(self) -> Tenancy:
        """Which Tenant owns which namespace. It is computed once after each change."""
        if self._tenancy is None:
            judged = [(tenant, self._selector(tenant)) for tenant in self.tenants.values()]
            clear = [(tenant, selector) for tenant, selector in judged if selector is not None]
            unclear = [tenant["metadata"]["name"] for tenant, selector in judged if selector is None]
            self._tenancy = tenancy(clear, self.namespaces.values(), unclear)
        return self._tenancy

    def _selector(self, tenant: Manifest) -> Selector | None:
        metadata = tenant["metadata"]
        uid, generation = metadata["uid"], metadata.get("generation", 0)
        known = self._selectors.get(uid)
        if known is None or known[0] != generation:
            try:
                known = (generation, selector_of(tenant))
            except Invalid:
                return None  # the Tenant's status reports the error; nothing is pruned until it is fixed
            self._selectors[uid] = known
        return known[1]

    def intent(self, parent: Parent) -> Intent | None:
        """The intent of a parent, or None if its spec is invalid. It is cached by generation; for a permit, by version."""
        version = parent.resource_version if parent.kind.gated else parent.generation
        known = self._intents.get(parent.uid)
        if known is None or known[0] != version:
            try:
                intent: Intent | None = parent.intent()
            except Invalid:
                intent = None
            known = self._intents[parent.uid] = (version, intent)
        return known[1]

    def template(self, ref: Ref) -> Manifest | None:
        """The cached Template, or None."""
        return self.library.get(ref.key)

    def users(self, key: Key) -> Iterator[Parent]:
        """The instances that refer to a Template, including terminating ones."""
        for parent in self.parents.values():
            if key in self.named(parent):
                yield parent

    def named(self, parent: Parent) -> frozenset[Key]:
        """The Templates that a parent refers to, even if the rest of its spec is invalid."""
        return frozenset() if parent.template is None else frozenset((parent.template.key,))

    def exists(self, uid: str) -> bool:
        """Whether a parent with this UID exists, in any API group."""
        return uid in self.parents or uid in self.strangers

    @property
    def living(self) -> frozenset[str]:
        """The UIDs of all existing parents, in any API group."""
        return frozenset(self.parents) | self.strangers

    def forget(self, uid: str) -> None:
        """Remove a deleted parent."""
        self.parents.pop(uid, None)
        self._intents.pop(uid, None)

    def siblings(self, parent: Parent) -> Iterator[Parent]:
        """The parents of the same kind and namespace, including this one."""
        for other in self.parents.values():
            if other.kind == parent.kind and other.namespace == parent.namespace:
                yield other

    def dependencies(self, parent: Parent) -> tuple[Mapping[str, tuple[str, ...]], Mapping[str, bool]]:
        """What the siblings depend on, and which of them are Ready."""
        graph: dict[str, tuple[str, ...]] = {}
        ready: dict[str, bool] = {}
        for other in self.siblings(parent):
            intent = self.intent(other)
            graph[other.name] = intent.depends_on if intent else ()
            ready[other.name] = is_ready(other)
        return graph, ready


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
    if after.kind.gated and any(before.status.get(field) != after.status.get(field) for field in _SIGNED):
        return True
    return (
        before.generation != after.generation
        or before.deleting != after.deleting
        or before.annotations != after.annotations
        or before.labels != after.labels
    )
