"""Explains why the scope or the namespace filters of a parent select less than its author may expect, and says what to do.

For example, a `namespaceSelector` with a typing error matches no namespace. The parent is then Ready and has no targets, so
only a hint in its status shows the cause. A *reserved* namespace, such as `kube-system` or one of Copyhold, is left out by
default.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import chain

from copyhold.apis.intent import Family, Group, Intent, ScopeKind
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, TENANT_LABEL
from copyhold.apis.values import value_class
from copyhold.policy.tenancy import (
    CAPSULE_MEMBER,
    SYSTEM_PREFIX,
    UNCLEAR,
    USE_CAPSULE,
    WITH_TENANTS,
    Selection,
    Tenancy,
    TenantSource,
    exact_names,
    in_scope,
    ineffective_label,
    matches,
    select,
    serves,
    terminating,
)
from copyhold.policy.wording.hints import format_names, quote

BUILT_IN = frozenset({"kube-system", "kube-public", "kube-node-lease"})
"""The reserved namespaces that every cluster has."""


@value_class
class ScopeHints:
    """Hints about the namespaces that the scope and the namespace filters of a parent do not select."""

    unmatched: tuple[str, ...] = ()  # why the scope or a filter selects nothing; each namespace and Tenant can change that
    left_out: tuple[str, ...] = ()  # the reserved namespaces that a group selects and does not serve
    unexpected: tuple[str, ...] = ()  # the same, without those that every parent for all namespaces leaves out


def scope_hints(
    intent: Intent, tenancy: Tenancy, selection: Selection, reserved: frozenset[str], likely: Collection[str] = ()
) -> ScopeHints:
    """The hints about a selection. Those of a TenantResource reveal nothing about namespaces outside its tenant.

    The search for a namespace that a group matches starts with the `likely` ones. They do not affect the result.
    """
    kind = intent.scope.kind
    if intent.family is not Family.NATIVE or kind == ScopeKind.NONE:
        return ScopeHints()

    # The scope selects no Tenant, or has no namespaces as its units.
    tenancy_hints = _tenancy_hints(tenancy, kind)
    if kind in WITH_TENANTS and not selection.tenants:
        return ScopeHints((*tenancy_hints, _no_tenant_hint(intent, tenancy) + _capsule_remedy(tenancy)))
    if kind == ScopeKind.TENANT:
        return ScopeHints(tenancy_hints)

    # The scope selects no namespace.
    scope = _Scope(intent, tenancy, selection, reserved)
    if not selection.units and not scope.reserved_in_scope and not intent.scope.home:
        empty = f"the selected Tenants have no namespaces ({format_names(selection.tenants)}): {_tenant_remedy(intent, tenancy)}"
        return ScopeHints((*tenancy_hints, empty if selection.tenants else "no namespace exists: create one"))

    # The filters of single groups leave namespaces out.
    groups = intent.groups
    return ScopeHints(
        unmatched=(*tenancy_hints, *_merge_hints(scope.unmatched(group, likely) for group in groups)),
        left_out=_merge_hints(scope.left_out(group) for group in groups),
        unexpected=_merge_hints(scope.left_out(group, expected=scope.expected(group)) for group in groups),
    )


def _tenancy_hints(tenancy: Tenancy, kind: ScopeKind) -> tuple[str, ...]:
    """The hint if the Tenants are not known for certain."""
    if tenancy.unknown:
        return (tenancy.unknown,)
    return (UNCLEAR,) if tenancy.unclear and kind in WITH_TENANTS else ()


def default_scope_hints(intent: Intent, tenancy: Tenancy) -> tuple[str, ...]:
    """The hints for a GlobalTenantResource whose author may have forgotten `scope`. Admission sees only its default."""
    scope = intent.scope
    is_default = scope.kind == ScopeKind.NAMESPACE and scope.tenants is None and not scope.home
    if not is_default or tenancy.unknown or not tenancy.namespaces:
        return ()
    return scope_hints(intent, tenancy, select(intent, tenancy), frozenset()).unmatched


def _capsule_remedy(tenancy: Tenancy) -> str:
    return f"; {USE_CAPSULE}" if tenancy.has_capsule and tenancy.source is TenantSource.COPYHOLD else ""


def _scope_remedy(intent: Intent, scope: str) -> str:
    """The remedy to change the scope. The CRD refuses a tenantSelector in a scope without Tenants."""
    return f"{'' if intent.scope.tenants is None else 'remove spec.tenantSelector and '}set spec.scope: {scope}"


def _tenant_remedy(intent: Intent, tenancy: Tenancy, names: Iterable[str] = ()) -> str:
    """The remedy for these namespaces without a Tenant."""
    for name in names:
        if label_remedy := ineffective_label(name, tenancy):
            return label_remedy
    capsule = tenancy.source is TenantSource.CAPSULE
    how = f"they need {CAPSULE_MEMBER}" if capsule else f"by default with the label {TENANT_LABEL}=<tenant>"
    return f"add namespaces to a Tenant ({how}), or {_scope_remedy(intent, 'AllNamespaces')}{_capsule_remedy(tenancy)}"


def _no_tenant_hint(intent: Intent, tenancy: Tenancy) -> str:
    noun = "Capsule Tenant" if tenancy.source is TenantSource.CAPSULE else "Tenant"
    if any(not terminating(tenant) for tenant in tenancy.tenants.values()):
        return f"spec.tenantSelector {quote(intent.scope.tenants)} matches no {noun}: correct it, or label a Tenant"
    other = "AllNamespaces" if intent.scope.kind == ScopeKind.NAMESPACE else "None"
    return (
        f"no {noun} exists, and scope {intent.scope.kind} serves only Tenants: create a Tenant, or {_scope_remedy(intent, other)}"
    )


class _Scope:
    """The hints about each group of a parent whose units are namespaces."""

    def __init__(self, intent: Intent, tenancy: Tenancy, selection: Selection, reserved: frozenset[str]) -> None:
        self._intent = intent
        self._tenancy = tenancy
        self._selection = selection
        self._copyhold_namespaces = reserved
        self.reserved_in_scope = [name for name in tenancy.reserved(reserved) if in_scope(intent, tenancy, name)]

    def unmatched(self, group: Group, likely: Iterable[str]) -> Iterator[str]:
        """Hints about filters that match nothing, or else about exact names that are not in the scope."""
        filters = _describe_filters(group)
        if not filters:
            return

        units = self._selection.units
        likely_units = (name for name in chain(exact_names(group), likely) if name in units)  # these shorten the search
        if not any(self._matches_any(group, names) for names in (self.reserved_in_scope, likely_units, units)):
            yield f"{filters} {self._why_nothing_matches(group)}"
        elif absent := sorted(name for name in exact_names(group) if not in_scope(self._intent, self._tenancy, name)):
            yield f"the named namespaces {format_names(absent)} {self._why_absent(absent)}"

    def _matches_any(self, group: Group, names: Iterable[str]) -> bool:
        return any(matches(group, self._tenancy.namespaces[name]) for name in names)

    def _why_nothing_matches(self, group: Group) -> str:
        if self._intent.scope.home:
            return f"matches no namespace of Tenant {self._selection.tenants[0]}: correct it"

        namespaces = self._tenancy.namespaces.items()
        found = sorted(name for name, namespace in namespaces if not terminating(namespace) and matches(group, namespace))
        if without_tenant := [name for name in found if name not in self._tenancy.owner]:
            remedy = _tenant_remedy(self._intent, self._tenancy, without_tenant)
            return f"matches namespaces without a Tenant ({format_names(without_tenant)}), which are not served: {remedy}"
        if found:
            return f"matches only namespaces of Tenants that are not selected ({format_names(found)}): check spec.tenantSelector"
        return "matches no namespace: correct it, or create a namespace that matches"

    def _why_absent(self, names: Sequence[str]) -> str:
        if self._intent.scope.home:
            return f"are not in Tenant {self._selection.tenants[0]}: correct the names"
        if self._intent.scope.kind == ScopeKind.NAMESPACE and any(name in self._tenancy.namespaces for name in names):
            return f"are not in a selected Tenant: {_tenant_remedy(self._intent, self._tenancy, names)}"
        return "do not exist: correct the names, or create the namespaces"

    def expected(self, group: Group) -> frozenset[str]:
        """The reserved namespaces that need no hint. A group for all namespaces is not meant to include them."""
        names = group.namespace_names
        selector = group.namespace_selector
        selects_by_name = names is not None and names.include
        selects_explicitly = selects_by_name or (selector is not None and not selector.matches({}))
        if selects_explicitly or self._intent.scope.kind == ScopeKind.NAMESPACE:
            return frozenset()
        return BUILT_IN.union(self._copyhold_namespaces, filter(self._tenancy.preset_reserves, self.reserved_in_scope))

    def left_out(self, group: Group, expected: frozenset[str] = frozenset()) -> Iterator[str]:
        """The reserved namespaces that the group matches and does not serve, except for the expected ones."""
        units = self._selection.units
        tenancy = self._tenancy
        wanted = (name for name in self.reserved_in_scope if name not in expected and matches(group, tenancy.namespaces[name]))
        left = [name for name in wanted if name not in units or not serves(group, units[name], tenancy)]
        if left and self._intent.scope.home:
            remedy = "ask an administrator to use a GlobalTenantResource"
            yield f"left out {format_names(left)}: a TenantResource never serves reserved namespaces; {remedy}"
            return

        if system := [name for name in left if name not in self._copyhold_namespaces]:
            listing = group.namespace_names is not None and group.namespace_names.include
            others = "" if listing else ', beside "*" for the other namespaces'  # or their targets would be pruned
            which = "is reserved" if any(map(tenancy.preset_reserves, system)) else f"starts with {SYSTEM_PREFIX}"
            yield (
                f"left out {format_names(system)}: to serve a namespace that {which}, "
                f"list its exact name in namespaceNames.include{others}"
            )
        if ACCOUNTS_NAMESPACE in self._copyhold_namespaces.intersection(left):
            yield f"left out {ACCOUNTS_NAMESPACE}: it is reserved for the platform's ServiceAccounts"
        if own := [name for name in left if name in self._copyhold_namespaces - {ACCOUNTS_NAMESPACE}]:
            how = (
                "list it in namespaceNames.exclude, and to write there, use another parent with scope None and metadata.namespace"
            )
            yield f"left out {format_names(own)}, the controller's namespace: {how}"


def _describe_filters(group: Group) -> str:
    found = []
    if group.namespace_selector is not None and group.namespace_selector.requirements:
        found.append(f"namespaceSelector {quote(group.namespace_selector)}")
    if (names := group.namespace_names) is not None:
        patterns = [*names.include, *(f"not {pattern}" for pattern in names.exclude)]
        found.append(f"namespaceNames {quote(', '.join(patterns))}")
    return " with ".join(found)


def _merge_hints(by_group: Iterable[Iterable[str]]) -> tuple[str, ...]:
    """Each hint once, prefixed with the groups that it concerns."""
    places: dict[str, list[str]] = {}
    for index, texts in enumerate(by_group):
        for text in texts:
            places.setdefault(text, []).append(f"spec.resources[{index}]")
    return tuple(f"{format_names(groups)}: {text}" for text, groups in places.items())
