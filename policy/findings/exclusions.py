"""Says why the scope or a group of a parent does not select a namespace or a source."""

from collections.abc import Collection, Iterator, Mapping
from fnmatch import fnmatchcase

from copyhold.apis.intent import Group, Intent, Query, ScopeKind
from copyhold.apis.meta import Key, Manifest, Ref, split_api_version
from copyhold.apis.selector import Requirement, Selector
from copyhold.policy.tenancy import WITH_TENANTS, Tenancy, exact_names, how_to_join, labels_of, needs_exact_name, terminating
from copyhold.policy.wording.lists import some

_NO_SELECTOR = Selector()


def scope_exclusion(intent: Intent, world: Tenancy, namespace: str, reserved: frozenset[str]) -> str:
    """Why the scope leaves out an existing namespace. Empty if it does not, or if that depends on unknown Tenants."""
    scope, manifest = intent.scope, world.namespaces[namespace]
    if scope.kind == ScopeKind.NONE:
        return ""
    if scope.kind == ScopeKind.ALL_NAMESPACES and scope.home:
        return "" if scope.home == namespace else f"it serves only its own namespace {scope.home}"
    if terminating(manifest):
        return "the namespace is being deleted"
    if namespace in reserved:
        return "the namespace is reserved for Copyhold"
    if scope.kind not in WITH_TENANTS:
        return _mismatch("spec.selector", scope.namespaces, "the namespace", labels_of(manifest))
    return "" if world.unknown else _tenant_exclusion(intent, world, namespace)


def _tenant_exclusion(intent: Intent, world: Tenancy, namespace: str) -> str:
    home, tenant = intent.scope.home, world.owner.get(namespace)
    if tenant is None:
        return f"it serves only Tenants, and the namespace belongs to none: {how_to_join(namespace, world)}"
    if home:
        is_outside = home in world.namespaces and world.owner.get(home) != tenant
        return f"it serves only the Tenant of namespace {home}, and this namespace belongs to {tenant}" if is_outside else ""
    if terminating(world.tenants[tenant]):
        return f"Tenant {tenant} is being deleted"
    return _mismatch("spec.tenantSelector", intent.scope.tenants, f"Tenant {tenant}", labels_of(world.tenants[tenant]))


def group_exclusions(intent: Intent, world: Tenancy, namespace: str) -> Iterator[tuple[Group, str]]:
    """The groups that leave out a namespace of the scope, each with the cause."""
    for index, group in enumerate(intent.groups):
        place = group.place or f"spec.resources[{index}]"
        labels = labels_of(world.namespaces[namespace])
        cause = (
            _name_mismatch(f"{place}.namespaceNames", group, namespace)
            or _mismatch(f"{place}.namespaceSelector", group.namespace_selector, "the namespace", labels)
            or _reservation(intent, world, place, group, namespace)
        )
        if cause:
            yield group, cause


def item_rules(intent: Intent, excluded: Collection[Group]) -> list[str]:
    """Why the other groups have no target in a namespace, if `forEach` or `where` decides that for all of them."""
    groups = ((group.place or f"spec.resources[{at}]", group) for at, group in enumerate(intent.groups) if group not in excluded)
    rules = [_item_rule(place, group) for place, group in groups]
    return rules if all(rules) else []


def _item_rule(place: str, group: Group) -> str:
    if (query := group.for_each) is not None:
        labels = f" with {query.selector}" if query.selector and query.selector.requirements else ""
        where = f" for which `{query.where}` is true" if query.where else ""
        return f"{place}.forEach needs a {query.kind}{labels}{where}, and no such item renders a target here"
    if group.copies and not (group.targets or group.template) and all(query.where for query in group.copies):
        return f"{place}.namespacedItems has no source for which `{group.copies[0].where}` is true here"
    return ""


def selected_sources(intent: Intent, key: Key) -> Iterator[tuple[str, Query]]:
    """The selectors that could copy an object with this kind and name, with their fields."""
    for index, group in enumerate(intent.groups):
        for at, query in enumerate(group.copies):
            is_of_kind = (split_api_version(query.api_version)[0], query.kind) == key[:2]
            if is_of_kind and query.selector is not None and not (query.name or query.copy_name):
                yield f"{group.place or f'spec.resources[{index}]'}.namespacedItems[{at}].selector", query


def source_exclusion(field: str, query: Query, source: Manifest) -> str:
    """Why a selector does not choose an existing object. Empty if it does."""
    return _mismatch(field, query.selector, str(Ref.of(source).key), labels_of(source))


def _name_mismatch(field: str, group: Group, namespace: str) -> str:
    names = group.namespace_names
    if names is None:
        return ""
    if excluding := [pattern for pattern in names.exclude if fnmatchcase(namespace, pattern)]:
        return f"{field}.exclude has {some(excluding)}"
    if names.include and not any(fnmatchcase(namespace, pattern) for pattern in names.include):
        return f"{field}.include has only {some(names.include)}"
    return ""


def _reservation(intent: Intent, world: Tenancy, place: str, group: Group, namespace: str) -> str:
    is_own_scope = intent.scope.kind == ScopeKind.ALL_NAMESPACES and intent.scope.home
    if is_own_scope or not needs_exact_name(intent, world, namespace):
        return ""
    if intent.scope.home:
        return "the namespace is reserved, so only a GlobalTenantResource can serve it"
    if intent.instance is not None:
        is_positive = (intent.scope.namespaces or _NO_SELECTOR).is_positive
        cause = "the next edit of spec adds it" if is_positive else "spec.selector has no matchLabels, In or Exists"
        return f"the namespace is reserved, and {cause}"
    is_named = namespace in exact_names(group)
    return "" if is_named else f"the namespace is reserved, and {place}.namespaceNames.include lacks its exact name"


def _mismatch(field: str, selector: Selector | None, subject: str, labels: Mapping[str, str]) -> str:
    unmet = [each for each in (selector or _NO_SELECTOR).requirements if not each.matches(labels)]
    if not unmet:
        return ""
    actual = dict.fromkeys(f"{each.key}={labels[each.key]}" if each.key in labels else f"no label {each.key}" for each in unmet)
    return f"{field} needs {' and '.join(map(_requirement, unmet))}, and {subject} has {' and '.join(actual)}"


def _requirement(requirement: Requirement) -> str:
    key, values = requirement.key, requirement.values
    match requirement.operator:
        case "In" | "NotIn" if len(values) == 1:
            return f"{key}{'=' if requirement.operator == 'In' else '!='}{values[0]}"
        case "Exists":
            return f"the label {key}"
        case "DoesNotExist":
            return f"no label {key}"
    return str(requirement)
