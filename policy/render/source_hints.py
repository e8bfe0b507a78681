"""Explains why a source, a template or a health check gives less than its author may expect, and says what to do.

Each source and template gives one `Finding` for each unit. `source_hints` merges them into the hints of the status. For
example, a selector that matches no Secret in any unit gets a hint. If a context is empty in only some units, it gets none.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.advice import with_remedy
from copyhold.apis.intent import Query
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.conditions import cut
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.ssa.ownership import DATA_FIELDS
from copyhold.policy.tenancy import Unit
from copyhold.policy.wording.hints import MAX_QUOTE, format_names, quote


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
            hint = f"no {query.kind}{where} matches the selector {quote(query.selector)}"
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
            hint = f"{Ref.of(source).key} has no key {format_names(missing)}: {remedy}"
            if not query.optional:
                raise Blocked(Reason.SOURCE_MISSING, with_remedy(f"{place}: {hint}", remedy))
            return Finding(place, hint, always=True)
    return Finding(place)


def renames_finding(place: str, query: Query, sources: Iterable[Manifest]) -> Finding:
    """The finding of the `renameKeys` of these sources. Raises like `keys_finding`."""
    names = dict(query.rename_keys)
    sources = list(sources)
    lacking = keys_finding(place, replace(query, keys=tuple(names)), sources)
    if query.keys:
        return lacking

    # All keys are copied, so a new name may replace a key of the source.
    for source in sources:
        if lost := [new for new in names.values() if new not in names and _has_key(source, new)]:
            hint = f"left out the key {format_names(lost)} of {Ref.of(source).key}, whose name another key gets: rename it too"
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
        is_empty_everywhere = all(finding.hint for finding in found)
        if texts := sorted({finding.hint for finding in found if finding.always or is_empty_everywhere}):
            more = f" (and {len(texts) - 1} more like it)" if len(texts) > 1 else ""
            hints.append(f"{place}: {texts[0]}{more}")
    return tuple(hints)


def missing_source_hints(findings: Iterable[Finding]) -> tuple[str, ...]:
    """The hints of `source_hints` about the sources that are named and do not exist."""
    return source_hints(finding for finding in findings if finding.missing or not finding.hint)


def health_hints(records: RecordIndex) -> tuple[str, ...]:
    """The hint about the kinds whose targets count as healthy only because their status shows nothing."""
    kinds = sorted(records.unjudged)
    return (f"policy.wait cannot judge the health of {format_names(kinds)}: set policy.readyExpr",) if kinds else ()
