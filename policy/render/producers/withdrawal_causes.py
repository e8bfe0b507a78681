"""Lists the changes after which a parent no longer renders one of its targets. The gates decide what happens then.

`copyhold explain` shows them to a user who asks what would remove a target, such as "the parent is deleted".
"""

from collections.abc import Callable, Container, Iterator, Sequence
from enum import StrEnum
from typing import NamedTuple

from copyhold.apis import capsule
from copyhold.apis.copyhold.tenant import namespaces as selector_of
from copyhold.apis.intent import Group, Intent, Query, ScopeKind
from copyhold.apis.meta import Key
from copyhold.apis.parts import is_shared_with_spec, is_single
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.render.groups import group_refs
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import BY_NAMESPACE, WITH_TENANTS, Tenancy, TenantSource


class Trigger(StrEnum):
    """The type of a change."""

    EDIT = "Edit"  # an edit of the spec or the template
    SOURCE = "Source"  # a source is deleted, changes, or no longer matches its query
    ITEM = "Item"  # the item of `forEach` is deleted, or no longer matches
    SELECTION = "Selection"  # the namespace or the Tenant leaves the scope
    TENANT_DELETION = "TenantDeletion"
    PARENT_DELETION = "ParentDeletion"
    WITHDRAWN = "Withdrawn"  # the change has happened already


class Cause(NamedTuple):
    """One change. Its text continues a sentence that starts with "if"."""

    trigger: Trigger
    text: str
    also_withdraws: Callable[[Record], bool] = lambda _record: False  # the other targets that it is known to withdraw


PARENT_DELETION = Cause(Trigger.PARENT_DELETION, "the parent is deleted", lambda _record: True)


def withdrawn(record: Record, rendered: Container[Key]) -> Cause:
    """The cause for a target that is missing in the rendering of its unit."""

    def is_withdrawn(other: Record) -> bool:
        return other.key not in rendered and (other.part == record.part or other.reason == Reason.PRUNE_BLOCKED)

    return Cause(Trigger.WITHDRAWN, "it is not rendered again", is_withdrawn)


def causes(intent: Intent, desired: Desired, tenancy: Tenancy, *, frozen: bool) -> list[Cause]:
    """The changes that withdraw a rendered target, apart from the deletion of its parent. No edit reaches a `frozen` one."""
    paths = {ref.path for ref in desired.groups}
    groups = {ref.path: group for group, ref in zip(intent.groups, group_refs(intent), strict=True) if ref.path in paths}
    found = [] if frozen else [Cause(Trigger.EDIT, f"an edit removes or renames {' and '.join(desired.sources)}")]
    if len(desired.sources) == 1:  # otherwise, another source still renders it
        for path, group in groups.items():
            found += [Cause(Trigger.SOURCE, text) for text in _sources(path, group, desired)]
    found += _items(list(groups.values()), desired.item)
    found += _namespaces(intent, list(groups.values()), desired, tenancy)
    found += _tenants(intent, desired, tenancy)
    return found


def deleting_tenant(key: Key, tenancy: Tenancy) -> str:
    """The Capsule Tenant with which Kubernetes deletes an object, because it owns the namespace."""
    namespace = key.name if key[:2] == ("", "Namespace") else key.namespace
    return tenancy.owner.get(namespace, "") if tenancy.source is TenantSource.CAPSULE else ""


def _sources(path: str, group: Group, desired: Desired) -> Iterator[str]:
    """The texts for the changes of a group's sources that withdraw a target."""
    copied = group.queries.get(desired.sources[0].removeprefix(f"{path}."))
    if copied is not None:
        name = "/".join(filter(None, (copied.namespace, copied.name or desired.key.name)))
        if how := _how_it_leaves(copied):
            yield f"the source {copied.kind} {name} {how}"
    elif group.context and desired.lineage.direct:
        lists = ", ".join(f"{query.index} ({query.kind})" for query in group.context)
        yield f"it is no longer rendered after a change in {path}.context: {lists}"


def _items(groups: Sequence[Group], item: str) -> Iterator[Cause]:
    """The change of its item that withdraws a target, if any."""
    if not item or is_shared_with_spec(item):
        return
    subject = f"the item {item}" if is_single(item) else "the last of its items"
    ways = dict.fromkeys(_how_it_leaves(group.for_each) for group in groups if group.for_each)
    if all(ways):
        yield Cause(Trigger.ITEM, f"{subject} {', and '.join(ways)}", lambda other: other.item == item)


def _how_it_leaves(query: Query) -> str:
    """How an object leaves the result of a query. A required object that is missing is a failure, which removes nothing."""
    ways = ["is deleted"] if query.optional or not query.name else []
    ways += [f"no longer matches `{rule}`" for rule in (str(query.selector or ""), query.where) if rule]
    return " or ".join(ways)


def _namespaces(intent: Intent, groups: Sequence[Group], desired: Desired, tenancy: Tenancy) -> Iterator[Cause]:
    """The changes of namespaces that withdraw a target."""
    scope = intent.scope
    unit = desired.unit
    tenant = desired.tenant
    if unit == SHARED:
        noun = "namespace" if scope.kind in BY_NAMESPACE else "Tenant"
        yield Cause(Trigger.SELECTION, f"the last {noun} that it is rendered for is no longer selected")
        return
    selectors = _selectors(intent, groups)
    if scope.kind in BY_NAMESPACE and all(selectors):
        is_whole = selectors == _selectors(intent, intent.groups)  # no other group keeps targets in the namespace
        text = f"the labels of namespace {unit} no longer match {' or '.join(f'`{selector}`' for selector in selectors)}"
        yield Cause(Trigger.SELECTION, text, lambda other: is_whole and other.unit == unit)
    if scope.kind is ScopeKind.NAMESPACE:
        leaves = f"leaves Tenant {tenant}, which selects `{_membership(tenant, tenancy)}`"
        if unit != scope.home:
            yield Cause(Trigger.SELECTION, f"namespace {unit} {leaves}", lambda other: other.unit == unit)
        if scope.home:
            yield Cause(Trigger.SELECTION, f"the parent's namespace {scope.home} {leaves}", lambda _other: True)


def _selectors(intent: Intent, groups: Sequence[Group]) -> list[str]:
    return sorted({str(intent.scope.namespaces or group.namespace_selector or "") for group in groups})


def _tenants(intent: Intent, desired: Desired, tenancy: Tenancy) -> Iterator[Cause]:
    """The changes of its Tenant that withdraw a target."""
    scope = intent.scope
    tenant = desired.tenant
    if not tenant or scope.kind not in WITH_TENANTS:
        return
    if scope.tenants and scope.tenants.requirements:
        text = f"the labels of Tenant {tenant} no longer match `{scope.tenants}`"
        yield Cause(Trigger.SELECTION, text, lambda other: other.tenant == tenant)
    if deleting_tenant(desired.key, tenancy) != tenant:
        yield Cause(Trigger.TENANT_DELETION, f"Tenant {tenant} is deleted", lambda other: other.tenant == tenant)


def _membership(tenant: str, tenancy: Tenancy) -> str:
    """The selector by which a Tenant gets its namespaces."""
    if tenancy.source is TenantSource.CAPSULE:
        return f"{capsule.TENANT_LABEL}={tenant}"
    return str(selector_of(tenancy.tenants[tenant]))
