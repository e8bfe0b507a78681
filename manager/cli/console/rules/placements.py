"""Reads from the metadata of a live object which parents manage it. A label without its entry in managedFields proves nothing."""

from collections.abc import Iterator
from typing import NamedTuple

from copyhold.apis.intent import ScopeKind
from copyhold.apis.kind import EVERY, parents
from copyhold.apis.meta import ACTIVE_UNTIL_PREFIX, Key, Manifest, Ref, text_at
from copyhold.policy.permits.exceptions.preview import replaced_values
from copyhold.policy.permits.exceptions.record import records_of
from copyhold.policy.ssa.field_sets import ANNOTATIONS, fields_of, readable
from copyhold.policy.ssa.origin import PERMIT_MANAGER, display_title, origins
from copyhold.policy.ssa.ownership import Holding, entry_of, summarize

_KINDS = {kind.manager_prefix: kind.kind for kind in parents(EVERY)}


class Placement(NamedTuple):
    """One parent's part in one object. It contains no value of that object."""

    title: str  # of the parent
    uid: str
    key: Key
    created: bool
    protected: bool
    until: str  # the end of a permit
    overrides: tuple[str, ...]  # the paths, if the parent is an exception


def placements_of(live: Manifest) -> Iterator[Placement]:
    """One placement for each proven parent."""
    key = Ref.of(live).key
    stated = {origin.parent: origin for origin in origins(live["metadata"])}
    for holding in summarize(live).holdings:
        origin = stated.get(holding.parent)
        if origin is not None and not origin.is_about(key):  # a copy of a target, with all its metadata
            continue
        title = display_title(origin.title) if origin else ""
        until, overrides = _permit_terms(live, holding) if holding.manager.startswith(PERMIT_MANAGER) else ("", ())
        unnamed = f"{_KINDS.get(holding.manager_prefix, 'Parent')} with the UID {holding.parent}"
        yield Placement(title or unnamed, holding.parent, key, holding.mark == "created", holding.protects, until, overrides)


def _permit_terms(live: Manifest, holding: Holding) -> tuple[str, tuple[str, ...]]:
    owned = fields_of({"fieldsV1": entry_of(live, holding.manager)})
    end = f"{ACTIVE_UNTIL_PREFIX}{holding.parent}"
    until = text_at(live, "metadata", "annotations", end) if (*ANNOTATIONS, f"f:{end}") in owned else ""
    record = records_of(live).get(holding.manager)
    return until, tuple(sorted(map(readable, owned.intersection(replaced_values(record, live))))) if record else ()


def selection_of(spec: Manifest) -> Manifest:
    """The part of a parent's spec that selects namespaces. A group without a selector is empty."""
    groups = [_only(group, "namespaceSelector", "namespaceNames") for group in spec.get("resources") or ()]
    selection = {"scope": str(ScopeKind.NAMESPACE)} | _only(spec, "scope", "tenantSelector")
    return selection | ({"resources": groups} if any(groups) else {})


def _only(values: Manifest, *names: str) -> Manifest:
    return {name: values[name] for name in names if values.get(name)}
