"""Describes a parent's spec in a few words: what it distributes, from where, and to which namespaces. It quotes no value."""

from collections.abc import Iterator
from typing import NamedTuple

from copyhold.apis.intent import Engine, Group, Instance, Intent, KeyRef, ObjectRef, Query, Scope, ScopeKind
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.selector import Requirement, Selector

_SIGNS = {"In": "=", "NotIn": "!="}


class Source(NamedTuple):
    """One source of a group, such as ("Copies", "Secret registry", "from namespace platform")."""

    verb: str
    what: str
    detail: str = ""


class Flow(NamedTuple):
    """One group. `filters` narrow its `destination`. `name` is empty if it is the only group."""

    name: str
    sources: tuple[Source, ...]
    destination: str
    filters: tuple[str, ...]


def flows_of(intent: Intent) -> list[Flow]:
    """One flow for each group."""
    scope = intent.scope
    return [
        Flow(group.name if intent.groups[1:] else "", tuple(_sources(group, scope)), _destination(scope), _filters(group, scope))
        for group in intent.groups
    ]


def _sources(group: Group, scope: Scope) -> Iterator[Source]:
    if group.for_each is not None:
        yield _query("For each", group.for_each)
    yield from (_query("Copies", query, scope.home) for query in group.copies)
    yield from map(_target, group.targets)
    if group.template:
        language = "a Go template" if group.engine is Engine.GOTEMPLATE else "a template"
        yield Source("Renders", language, "from its manifest")
    if group.instance is not None:
        yield from _instance(group.instance)
    yield from (_query("Reads", query) for query in group.context)


def _query(verb: str, query: Query, home: str = "") -> Source:
    labels = _labels(query.selector)
    namespace = query.namespace or home
    details = (
        labels and f"with {labels}",
        f"from namespace {namespace}" if namespace else "",
        query.where and f"where {query.where}",
        query.copy_name and f"as {query.copy_name}",
        f"only the keys {', '.join(query.keys)}" if query.keys else "",
    )
    every = query.kind if verb == "For each" else f"each {query.kind}"
    return Source(verb, f"{query.kind} {query.name}" if query.name else every, ", ".join(filter(None, details)))


def _target(target: Manifest) -> Source:
    namespace = text_at(target, "metadata", "namespace")
    what = f"{target['kind']} {text_at(target, 'metadata', 'name')}".strip()
    return Source("Applies", what, f"from its manifest, in namespace {namespace}" if namespace else "from its manifest")


def _instance(instance: Instance) -> Iterator[Source]:
    template = instance.template
    yield Source("Renders", f"Template {template.name}", template.namespace and f"from namespace {template.namespace}")
    for parameter in instance.parameters:
        if parameter.source is not None:
            yield _parameter(parameter.name, parameter.source)


def _parameter(name: str, source: KeyRef | ObjectRef) -> Source:
    details = source.namespace and f"from namespace {source.namespace}", f"for the parameter {name}"
    what = f"{source.kind} {source.name}" if source.name else f"each {source.kind}"
    return Source("Reads", what, ", ".join(filter(None, details)))


def _destination(scope: Scope) -> str:
    labels = _labels(scope.tenants)
    tenants = f"each Tenant with {labels}" if labels else "each Tenant"
    return {
        ScopeKind.NAMESPACE: f"the namespaces of {f'the Tenant of {scope.home}' if scope.home else tenants}",
        ScopeKind.TENANT: f"the places that the targets name, once for {tenants}",
        ScopeKind.ALL_NAMESPACES: f"namespace {scope.home}" if scope.home else "the namespaces of the cluster",
        ScopeKind.NONE: "the places that the targets name, once",
    }[scope.kind]


def _filters(group: Group, scope: Scope) -> tuple[str, ...]:
    found = [f"with {labels}" for labels in map(_labels, (scope.namespaces, group.namespace_selector)) if labels]
    if names := group.namespace_names:
        lists = ("named", names.include), ("except", names.exclude)
        found += [f"{word} {', '.join(patterns)}" for word, patterns in lists if patterns]
    return tuple(found)


def _labels(selector: Selector | None) -> str:
    return " and ".join(map(_requirement, selector.requirements)) if selector else ""


def _requirement(requirement: Requirement) -> str:
    key, operator, values = requirement.key, requirement.operator, requirement.values
    if operator not in _SIGNS:
        return f"{'the' if operator == 'Exists' else 'no'} label {key}"
    return f"{key}{_SIGNS[operator]}{values[0]}" if len(values) == 1 else str(requirement)
