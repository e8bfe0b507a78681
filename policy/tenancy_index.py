"""Keeps the result of `policy.tenancy.tenancy` up to date while Tenants and namespaces change one at a time."""

from bisect import bisect_left, insort
from collections.abc import Iterable

from copyhold.apis import capsule
from copyhold.apis.copyhold.tenant import namespaces as selector_of
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.selector import Selector
from copyhold.policy.accounts_namespace import is_accounts_namespace
from copyhold.policy.indexes import Index, Label, label_terms, selector_terms
from copyhold.policy.platforms import matches_any
from copyhold.policy.tenancy import SYSTEM_PREFIX, Tenancy, TenantSource, age, is_owned_by, labels_of, selects_tenant, terminating


def tenant_selector(tenant: Manifest | None, source: TenantSource) -> Selector | None:
    """The selector for the namespaces of a Tenant. None if it is deleted or invalid."""
    if tenant and source is TenantSource.CAPSULE:
        return Selector.of({capsule.TENANT_LABEL: tenant["metadata"]["name"]})
    try:
        return selector_of(tenant) if tenant else None
    except Invalid:
        return None  # the Tenant's status reports the error; nothing is pruned until it is fixed


class TenancyIndex:
    """A change compares only the namespaces and Tenants that have a label in common with the changed object."""

    def __init__(self, source: TenantSource = TenantSource.COPYHOLD, reserved_patterns: tuple[str, ...] = ()) -> None:
        self._reserved_patterns = reserved_patterns
        self._source = source
        self._tenants: dict[str, Manifest] = {}
        self._selectors: dict[str, Selector] = {}
        self._unclear: set[str] = set()
        self._namespaces: dict[str, Manifest] = {}
        self._system: set[str] = set()
        self._of_capsule: set[str] = set()
        self._tenants_by_selector: Index[Label] = Index()
        self._namespaces_by_label: Index[Label] = Index()
        self._owner: dict[str, str] = {}
        self._losers: dict[str, list[str]] = {}  # by namespace: the younger Tenants that select it too
        self._members, self._claimed = _SortedNames(), _SortedNames()
        self._selected: dict[Selector | None, tuple[str, ...]] = {}
        self._snapshot: Tenancy | None = None

    def put_namespace(self, name: str, manifest: Manifest | None) -> None:
        """Add or replace a namespace. None removes it."""
        self._snapshot = None
        if manifest is None:
            self._namespaces.pop(name, None)
            self._system.discard(name)
        else:
            self._namespaces[name] = manifest
            if name.startswith(SYSTEM_PREFIX) or matches_any(name, self._reserved_patterns):
                self._system.add(name)
        self._of_capsule.discard(name)
        if manifest and capsule.TENANT_LABEL in labels_of(manifest):
            self._of_capsule.add(name)
        self._namespaces_by_label.put(name, label_terms(labels_of(manifest)) if manifest else ())
        self._assign(name)

    def put_tenant(self, name: str, manifest: Manifest | None, selector: Selector | None) -> None:
        """Add or replace a Tenant. If `manifest` is None, it is removed. If `selector` is None, its spec is invalid."""
        self._snapshot = None
        before, former = self._tenants.pop(name, None), self._selectors.pop(name, None)
        self._unclear.discard(name)
        if manifest is not None and selector is not None:
            self._tenants[name], self._selectors[name] = manifest, selector
        elif manifest is not None:
            self._unclear.add(name)
        after = self._tenants.get(name)
        if not before or not after or (labels_of(before), terminating(before)) != (labels_of(after), terminating(after)):
            self._selected = {one: _update_selection(names, name, after, one) for one, names in self._selected.items()}
        if before and after and (former, _identity(before)) == (selector, _identity(after)):
            return
        self._tenants_by_selector.put(name, selector_terms(selector, self._tenants_by_selector) if after else ())
        candidates = self._namespaces_by_label.find(selector_terms(selector, self._namespaces_by_label) if after else ())
        for namespace in candidates.union(self._members.of(name), self._claimed.of(name)):
            self._assign(namespace)

    def _assign(self, namespace: str) -> None:
        if former := self._owner.pop(namespace, ""):
            self._members.remove(former, namespace)
        for loser in self._losers.pop(namespace, ()):
            self._claimed.remove(loser, namespace)
        if namespace in self._namespaces and is_accounts_namespace(self._namespaces[namespace]):
            return
        candidates = self._tenants_by_selector.find(self._namespaces_by_label.terms(namespace))
        matching = (name for name in candidates if self._selectors[name].matches(labels_of(self._namespaces[namespace])))
        if self._source is TenantSource.CAPSULE:
            matching = (name for name in matching if is_owned_by(self._namespaces[namespace], self._tenants[name]))
        for position, name in enumerate(sorted(matching, key=lambda name: age(self._tenants[name]))):
            if position:
                self._losers.setdefault(namespace, []).append(name)
                self._claimed.add(name, namespace)
            else:
                self._owner[namespace] = name
                self._members.add(name, namespace)

    def snapshot(self, unknown: str = "") -> Tenancy:
        """The current tenancy. It has copies of the tables, because a reconcile keeps using it while events arrive."""
        if self._snapshot is None or self._snapshot.unknown != unknown:
            self._snapshot = Tenancy(
                self._tenants.copy(),
                self._namespaces.copy(),
                self._owner.copy(),
                self._claimed.snapshot(),
                frozenset(self._unclear),
                self._members.snapshot(),
                frozenset(self._system),
                self._selected,
                source=self._source,
                has_capsule=bool(self._of_capsule),
                unknown=unknown,
                reserved_patterns=self._reserved_patterns,
            )
        return self._snapshot


def _identity(tenant: Manifest) -> tuple[object, ...]:
    return age(tenant), tenant["metadata"].get("uid")


def _update_selection(names: tuple[str, ...], name: str, tenant: Manifest | None, selector: Selector | None) -> tuple[str, ...]:
    """The sorted names of the Tenants that a selector matches, after a change of one Tenant."""
    at = bisect_left(names, name)
    rest = names[at + 1 :] if names[at : at + 1] == (name,) else names[at:]
    return names[:at] + ((name,) if tenant and selects_tenant(selector, tenant) else ()) + rest


class _SortedNames:
    """A sorted list of namespaces for each Tenant. Only the changed lists are copied for a snapshot."""

    def __init__(self) -> None:
        self._unchanged: dict[str, tuple[str, ...]] = {}
        self._changed: dict[str, list[str]] = {}

    def of(self, tenant: str) -> Iterable[str]:
        return self._changed.get(tenant) or self._unchanged.get(tenant, ())

    def add(self, tenant: str, namespace: str) -> None:
        insort(self._editable(tenant), namespace)

    def remove(self, tenant: str, namespace: str) -> None:
        names = self._editable(tenant)
        del names[bisect_left(names, namespace)]

    def _editable(self, tenant: str) -> list[str]:
        return self._changed.setdefault(tenant, list(self._unchanged.pop(tenant, ())))

    def snapshot(self) -> dict[str, tuple[str, ...]]:
        self._unchanged |= {tenant: tuple(names) for tenant, names in self._changed.items() if names}
        self._changed = {}
        return self._unchanged.copy()
