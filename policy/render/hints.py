"""Explains why a parent without errors has fewer targets or checks than its author may expect, and says what to do."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import chain
from typing import NamedTuple

from copyhold.apis.advice import with_remedy
from copyhold.apis.intent import Family, Group, Intent, Query, ScopeKind
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, TENANT_LABEL, Manifest, Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.kube.conditions import cut
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.ssa.ownership import DATA_FIELDS
from copyhold.policy.tenancy import (
    CAPSULE_MEMBER,
    SYSTEM_PREFIX,
    UNCLEAR,
    USE_CAPSULE,
    WITH_TENANTS,
    Selection,
    Tenancy,
    TenantSource,
    Unit,
    exact_names,
    in_scope,
    ineffective_label,
    matches,
    select,
    serves,
    terminating,
)

MAX_NAMES = 5
"""How many names a hint lists."""

MAX_QUOTE = 120
"""How many characters of a selector or a source name a hint quotes."""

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

    tenancy_hints = (UNCLEAR,) if tenancy.unclear and kind in WITH_TENANTS else ()
    tenancy_hints = (tenancy.unknown,) if tenancy.unknown else tenancy_hints
    if kind in WITH_TENANTS and not selection.tenants:
        return ScopeHints((*tenancy_hints, _no_tenant(intent, tenancy) + _capsule_remedy(tenancy)))
    if kind == ScopeKind.TENANT:
        return ScopeHints(tenancy_hints)

    scope = _Scope(intent, tenancy, selection, reserved)
    if not selection.units and not scope.reserved_in_scope and not intent.scope.home:
        empty = f"the selected Tenants have no namespaces ({_format_names(selection.tenants)}): {_tenant_remedy(intent, tenancy)}"
        return ScopeHints((*tenancy_hints, empty if selection.tenants else "no namespace exists: create one"))

    groups = intent.groups
    return ScopeHints(
        (*tenancy_hints, *_merge_hints(scope.unmatched(group, likely) for group in groups)),
        _merge_hints(scope.left_out(group) for group in groups),
        _merge_hints(scope.left_out(group, expected=scope.expected(group)) for group in groups),
    )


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
    if labelled := next(filter(None, (ineffective_label(name, tenancy) for name in names)), ""):
        return labelled
    capsule = tenancy.source is TenantSource.CAPSULE
    how = f"they need {CAPSULE_MEMBER}" if capsule else f"by default with the label {TENANT_LABEL}=<tenant>"
    return f"add namespaces to a Tenant ({how}), or {_scope_remedy(intent, 'AllNamespaces')}{_capsule_remedy(tenancy)}"


def _no_tenant(intent: Intent, tenancy: Tenancy) -> str:
    noun = "Capsule Tenant" if tenancy.source is TenantSource.CAPSULE else "Tenant"
    if any(not terminating(tenant) for tenant in tenancy.tenants.values()):
        return f"spec.tenantSelector {_quote(intent.scope.tenants)} matches no {noun}: correct it, or label a Tenant"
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
        filters = _filters(group)
        if not filters:
            return

        units = self._selection.units
        first = (name for name in chain(exact_names(group), likely) if name in units)
        if not any(self._matching(group, names) for names in (self.reserved_in_scope, first, units)):
            yield f"{filters} {self._matches_nothing(group)}"
        elif absent := sorted(name for name in exact_names(group) if not in_scope(self._intent, self._tenancy, name)):
            yield f"the named namespaces {_format_names(absent)} {self._are_absent(absent)}"

    def _matching(self, group: Group, names: Iterable[str]) -> bool:
        return any(matches(group, self._tenancy.namespaces[name]) for name in names)

    def _matches_nothing(self, group: Group) -> str:
        if self._intent.scope.home:
            return f"matches no namespace of Tenant {self._selection.tenants[0]}: correct it"

        namespaces = self._tenancy.namespaces.items()
        found = sorted(name for name, namespace in namespaces if not terminating(namespace) and matches(group, namespace))
        if without_tenant := [name for name in found if name not in self._tenancy.owner]:
            remedy = _tenant_remedy(self._intent, self._tenancy, without_tenant)
            return f"matches namespaces without a Tenant ({_format_names(without_tenant)}), which are not served: {remedy}"
        if found:
            return f"matches only namespaces of Tenants that are not selected ({_format_names(found)}): check spec.tenantSelector"
        return "matches no namespace: correct it, or create a namespace that matches"

    def _are_absent(self, names: Sequence[str]) -> str:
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
            yield f"left out {_format_names(left)}: a TenantResource never serves reserved namespaces; {remedy}"
            return

        if system := [name for name in left if name not in self._copyhold_namespaces]:
            listing = group.namespace_names is not None and group.namespace_names.include
            others = "" if listing else ', beside "*" for the other namespaces'  # or their targets would be pruned
            which = "is reserved" if any(map(tenancy.preset_reserves, system)) else f"starts with {SYSTEM_PREFIX}"
            yield (
                f"left out {_format_names(system)}: to serve a namespace that {which}, "
                f"list its exact name in namespaceNames.include{others}"
            )
        if ACCOUNTS_NAMESPACE in self._copyhold_namespaces.intersection(left):
            yield f"left out {ACCOUNTS_NAMESPACE}: it is reserved for the platform's ServiceAccounts"
        if own := [name for name in left if name in self._copyhold_namespaces - {ACCOUNTS_NAMESPACE}]:
            how = (
                "list it in namespaceNames.exclude, and to write there, use another parent with scope None and metadata.namespace"
            )
            yield f"left out {_format_names(own)}, the controller's namespace: {how}"


def _filters(group: Group) -> str:
    found = []
    if group.namespace_selector is not None and group.namespace_selector.requirements:
        found.append(f"namespaceSelector {_quote(group.namespace_selector)}")
    if (names := group.namespace_names) is not None:
        patterns = [*names.include, *(f"not {pattern}" for pattern in names.exclude)]
        found.append(f"namespaceNames {_quote(', '.join(patterns))}")
    return " with ".join(found)


def _merge_hints(by_group: Iterable[Iterable[str]]) -> tuple[str, ...]:
    """Each hint once, prefixed with the groups that it concerns."""
    places: dict[str, list[str]] = {}
    for index, texts in enumerate(by_group):
        for text in texts:
            places.setdefault(text, []).append(f"spec.resources[{index}]")
    return tuple(f"{_format_names(groups)}: {text}" for text, groups in places.items())


class Finding(NamedTuple):
    """The result of one source or template for one unit. `place` is its field path in the spec."""

    place: str
    hint: str = ""  # explains an empty result; "" if there is a result
    always: bool = False  # report the hint even if the same source has a result for another unit
    missing: bool = False  # the source names one object, and that does not exist
    item: str = ""  # the item of `forEach` whose next plan replaces the finding


def query_finding(place: str, query: Query, namespace: str, *, found: bool, copied: bool) -> Finding:
    """The finding of a query that was read in this namespace.

    A source that is `copied` gets a hint if any unit lacks it. It is normal that only some units have an optional context.
    """
    if found:
        return Finding(place)
    if query.name:
        name = cut(f"{namespace}/{query.name}" if namespace else query.name, MAX_QUOTE)
        hint = f"the optional source {query.kind} {name} does not exist: create it, or correct the name"
    else:
        where = f" in namespace {cut(namespace, MAX_QUOTE)}" if namespace else ""
        hint = f"no {query.kind} exists{where}"  # a list may rightly be empty, so there is no remedy
        if query.selector and query.selector.requirements:
            hint = f"no {query.kind}{where} matches the selector {_quote(query.selector)}"
    return Finding(place, hint, always=copied, missing=bool(query.name))


def where_finding(place: str, query: Query, *, found: bool) -> Finding:
    """The finding of a query's `where`, for a unit in which the query has objects."""
    return Finding(place, "" if found else f"where selects no {query.kind}")


def helm_finding(place: str, *, copied: bool) -> Finding:
    """The finding of a query for all objects that finds Helm's release records. Those with an earlier copy are still `copied`."""
    if copied:
        remedy = """to prune these copies, set where: "!item.metadata.name.startsWith('sh.helm.release.')\""""
        return Finding(f"{place}.where", f"Helm's release records are copied too: {remedy}", always=True)
    return Finding(f"{place}.selector", "left out Helm's release records, which only a name or a selector copies", always=True)


def copy_finding(place: str, namespace: str, *, copies: bool) -> Finding:
    """The finding of existing sources that are to be copied into this namespace."""
    hint = f"the source is in namespace {namespace} and is never copied onto itself: select other namespaces too"
    return Finding(place, "" if copies else hint)


def keys_finding(place: str, query: Query, sources: Iterable[Manifest]) -> Finding:
    """The finding of the `keys` of these sources. Raises Blocked if a key of a required source is missing."""
    for source in sources:
        if missing := [key for key in query.keys if not _has_key(source, key)]:
            remedy = f"add it to the source, or remove it from {'renameKeys' if place.endswith('.renameKeys') else 'keys'}"
            hint = f"{Ref.of(source).key} has no key {_format_names(missing)}: {remedy}"
            if not query.optional:
                raise Blocked(Reason.SOURCE_MISSING, with_remedy(f"{place}: {hint}", remedy))
            return Finding(place, hint, always=True)
    return Finding(place)


def renames_finding(place: str, query: Query, sources: Iterable[Manifest]) -> Finding:
    """The finding of the `renameKeys` of these sources. Raises like `keys_finding`."""
    names = dict(query.rename_keys)
    sources = list(sources)
    lacking = keys_finding(place, replace(query, keys=tuple(names)), sources)
    for source in () if query.keys else sources:
        if lost := [new for new in names.values() if new not in names and _has_key(source, new)]:
            hint = f"left out the key {_format_names(lost)} of {Ref.of(source).key}, whose name another key gets: rename it too"
            return Finding(place, hint, always=True)
    return lacking


def _has_key(source: Manifest, key: str) -> bool:
    return any(key in (source.get(name) or ()) for name in DATA_FIELDS)


def template_finding(place: str, *, rendered: bool) -> Finding:
    """The finding of a group's `template`."""
    return Finding(place, "" if rendered else "renders no object: check its conditions and loops")


def warning_finding(place: str, warning: str, unit: Unit, item: str = "") -> Finding:
    """The finding of a template that renders, but probably not as its author intended."""
    where = ""
    if item:
        where = f"for {item}, "
    elif unit.namespace:
        where = f"in namespace {unit.namespace}, "
    elif unit.tenant:
        where = f"for Tenant {unit.tenant}, "
    return Finding(place, where + warning, always=True)


def source_hints(findings: Iterable[Finding]) -> tuple[str, ...]:
    """One hint for each source that has no result or has a warning. It does not depend on the order of the findings."""
    by_place: dict[str, set[Finding]] = {}
    for finding in set(findings):
        by_place.setdefault(finding.place, set()).add(finding)

    hints = []
    for place, found in sorted(by_place.items()):
        everywhere = all(finding.hint for finding in found)
        if texts := sorted({finding.hint for finding in found if finding.always or everywhere}):
            more = f" (and {len(texts) - 1} more like it)" if len(texts) > 1 else ""
            hints.append(f"{place}: {texts[0]}{more}")
    return tuple(hints)


def missing_source_hints(findings: Iterable[Finding]) -> tuple[str, ...]:
    """The hints of `source_hints` about the sources that are named and do not exist."""
    return source_hints(finding for finding in findings if finding.missing or not finding.hint)


def health_hints(records: RecordIndex) -> tuple[str, ...]:
    """The hint about the kinds whose targets count as healthy only because their status shows nothing."""
    kinds = sorted(records.unjudged)
    return (f"policy.wait cannot judge the health of {_format_names(kinds)}: set policy.readyExpr",) if kinds else ()


def _format_names(names: Sequence[str]) -> str:
    return ", ".join(names[:MAX_NAMES]) + (f" and {len(names) - MAX_NAMES} more" if len(names) > MAX_NAMES else "")


def _quote(value: object) -> str:
    return f"'{cut(str(value), MAX_QUOTE)}'"
