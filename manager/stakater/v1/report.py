"""Builds the status of v1 and legacy instances.

A namespace that was not rendered, because it is frozen or was not part of a partial reconcile, keeps its entry. `observedAt` is
the time of the last apply, and Ready contains no duration, so that a reconcile without changes writes nothing.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field, replace
from typing import Any

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.read.rendered_instance import MappedObject, RenderedInstance
from copyhold.manager.reconcile.report.causes import failed_to
from copyhold.manager.reconcile.report.conditions import condition, conditions
from copyhold.manager.reconcile.report.status import next_parents
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.manager.stakater.generated.report import rendering_fields, warnings
from copyhold.policy.stakater.frozen import frozen_namespaces
from copyhold.policy.stakater.hashes import manifests_hash, mapping_hash
from copyhold.policy.stakater.kept import REFERENCES_CHECKED, needs_reference_check
from copyhold.policy.stakater.v1status import (
    Entries,
    UnitStatus,
    V1State,
    as_told,
    bounded_mappings,
    cut,
    format_manifests,
    mapped_status,
    outcome,
    truncate_entries,
)
from copyhold.policy.wording.causes import line


def report(standing: StatusInput) -> Manifest:
    """Build the status, without the inventory fields."""
    rendered = standing.instances.values()
    frozen = not (standing.parent.object.get("spec") or {}).get("sync")
    generated = warnings(standing.parent, rendered, frozen=frozen)
    standing = replace(standing, warnings=(*standing.warnings, *generated.items()))
    seen = _group_by_namespace(standing)
    status = _namespaced_status(seen) if standing.parent.kind.namespaced else _cluster_scoped_status(seen)
    status |= rendering_fields(standing.parent, rendered)
    if not needs_reference_check(standing.parent):
        status[REFERENCES_CHECKED] = True
    if awaited := next_parents(standing.records):
        status["heirs"] = awaited
    return status


@value_class
class _Findings:
    """The results of a reconcile by namespace. `fast` has the frozen namespaces, which stay Deployed if the parent is blocked."""

    standing: StatusInput
    before: Manifest
    fast: frozenset[str]
    failed: dict[str, list[Record]] = field(default_factory=dict)
    problems: dict[str, list[Problem]] = field(default_factory=dict)

    def as_before(self, space: str) -> bool:
        """Whether the namespace keeps its previous status, because there is no new result to report."""
        standing = self.standing
        unselected = standing.units is not None and space not in standing.units
        return standing.working or unselected or space in self.fast

    def is_made(self, space: str) -> bool:
        """Whether the instance was rendered for the current namespace, and not for an earlier one with the same name."""
        made, live = self.standing.instances.get(space), self.standing.namespaces.get(space)
        return made is not None and (live is None or made.space in ("", live["metadata"].get("uid")))


def _group_by_namespace(standing: StatusInput) -> _Findings:
    seen = _Findings(standing, standing.parent.status, _frozen_namespaces(standing))
    for record in standing.records.values():
        if not record.ok:
            seen.failed.setdefault(record.unit, []).append(record)
    for unit_problem in standing.problems:
        seen.problems.setdefault(unit_problem.unit, []).append(unit_problem.problem)
    return seen


def _frozen_namespaces(standing: StatusInput) -> frozenset[str]:
    """The namespaces whose status must not change, because their status Deployed is what keeps them frozen."""
    parent = standing.parent
    try:
        return frozen_namespaces(parent, parent.intent(), None, standing.namespaces)
    except Invalid:  # the spec cannot be rendered, so the previous status still applies
        entries = parent.status.get("deployedNamespaces") or {parent.namespace: parent.status}
        return frozenset(space for space, one in entries.items() if one.get("status") == V1State.DEPLOYED)


# A namespaced instance.


def _namespaced_status(seen: _Findings) -> Manifest:
    standing, space = seen.standing, seen.standing.parent.namespace
    made = standing.instances.get(space)
    verdict = _namespace_status(seen, space, seen.before)
    status: Manifest = {
        "observedGeneration": standing.parent.generation,
        "conditions": _conditions(standing),
        **_previous_fields(seen.before, "templateHash", "templateManifests", "mappedSecrets", "mappedConfigmaps", "observedAt"),
        "status": str(verdict.status),
        **_without_empty(reason=verdict.reason, message=cut(verdict.message)),
    }
    if made is not None:
        manifests = _manifests(made)
        status |= {"templateHash": manifests_hash(manifests), "templateManifests": format_manifests(manifests)}
        status |= _mapping_entries(seen, space, made)
    applied = max((record.last_apply for record in standing.records.values()), default="")
    return status | _without_empty(observedAt=applied)


# A cluster-scoped instance.


def _cluster_scoped_status(seen: _Findings) -> Manifest:
    standing = seen.standing
    known: Mapping[str, Manifest] = seen.before.get("deployedNamespaces") or {}
    spaces = standing.units if standing.units is not None else frozenset(known)
    verdicts = {space: _namespace_status(seen, space, known.get(space) or {}) for space in spaces}
    deployed = truncate_entries(
        verdicts | _deselected_statuses(seen, spaces), lambda space: _manifests_text(standing, space, known)
    )
    for space, entry in deployed.items():
        entry |= _without_empty(uid=_uid(seen, space, known))
    status: Manifest = {
        "observedGeneration": standing.parent.generation,
        "conditions": _conditions(standing, outcome(deployed)),
        **_previous_fields(seen.before, "templateManifestsHash", "templateResourceMappingHash"),
        "deployedNamespaces": deployed,
        "namespaceCount": len(spaces),
        **_all_mapped(seen, spaces),
    }
    template = next((made.template for made in standing.instances.values()), None)
    if template is not None:
        resources = template.get("resources") or {}
        sources = {name: value for name, value in resources.items() if name != "resourceMappings"}
        status["templateManifestsHash"] = manifests_hash([sources] if sources else [])
        mappings = resources.get("resourceMappings")
        status["templateResourceMappingHash"] = mapping_hash([mappings] if mappings else [])
    return status


def _uid(seen: _Findings, space: str, known: Mapping[str, Manifest]) -> str:
    """The namespace UID for an entry: the current one, or the previous one if this reconcile has no new result."""
    made = seen.standing.instances.get(space)
    if made is None or seen.as_before(space):
        return (known.get(space) or {}).get("uid") or ""
    return made.space


def _manifests_text(standing: StatusInput, space: str, known: Mapping[str, Manifest]) -> str:
    """The manifests of a namespace: newly rendered, or else from the previous status."""
    made = standing.instances.get(space)
    if made is not None:
        return format_manifests(_manifests(made))
    return (known.get(space) or {}).get("templateManifests") or ""


def _deselected_statuses(seen: _Findings, spaces: frozenset[str]) -> dict[str, UnitStatus]:
    """The status of each namespace that is no longer selected, but still has targets."""
    units = {record.unit for record in seen.standing.records.values()} if seen.standing.units is not None else set()
    found: dict[str, UnitStatus] = {}
    for space in units - spaces - {SHARED}:
        failed = seen.failed.get(space)
        waits = UnitStatus(V1State.PENDING, str(Reason.NOT_WANTED))
        found[space] = _failure_status(failed, frozenset(one.key for one in failed)) if failed else waits
    return found


def _all_mapped(seen: _Findings, spaces: Iterable[str]) -> Manifest:
    found: dict[str, dict[str, Entries]] = {name: {} for name in _FIELDS.values()}
    for space in spaces:
        made = seen.standing.instances.get(space)
        told = _mapping_entries(seen, space, made) if made is not None else {}
        for name, namespaces in found.items():
            entries = told.get(name) if made is not None else _mapped_before(seen, space, name)
            if entries:
                namespaces[space] = entries
    return {name: bounded_mappings(namespaces) for name, namespaces in found.items() if namespaces}


# Shared by both kinds of instances.


def _namespace_status(seen: _Findings, space: str, before: Manifest) -> UnitStatus:
    """A namespace that this reconcile did not handle keeps its previous status."""
    standing = seen.standing
    if seen.as_before(space):
        return as_told(before)
    if standing.parent_problem is not None:
        return UnitStatus(V1State.FAILED, str(standing.parent_problem.reason), str(standing.parent_problem))
    problems = seen.problems.get(space)
    if problems:
        return UnitStatus(V1State.FAILED, str(problems[0].reason), "; ".join(dict.fromkeys(map(str, problems))))
    failed = [*seen.failed.get(space, ()), *seen.failed.get(SHARED, ())]
    if failed:
        return _failure_status(failed, standing.leaving, _copy_keys(space, standing.instances.get(space)))
    return UnitStatus(V1State.DEPLOYED) if seen.is_made(space) else as_told(before)


def _failure_status(records: Sequence[Record], leaving: frozenset[Key], copies: frozenset[Key] = frozenset()) -> UnitStatus:
    staying = {record.key: record for record in records if record.key not in leaving}
    if staying:
        reason = Reason.MAPPING_FAILED if copies >= staying.keys() else Reason.APPLY_FAILED
        return UnitStatus(V1State.FAILED, str(reason), failed_to("apply", list(staying.values())))
    return UnitStatus(V1State.FAILED, str(Reason.DISPOSAL_FAILED), failed_to("prune", records))


def _manifests(made: RenderedInstance) -> list[Manifest]:
    return [document.manifest for document in made.documents]


def _copy_keys(space: str, made: RenderedInstance | None) -> frozenset[Key]:
    return frozenset(_copy_key(space, one) for one in made.mapped) if made is not None else frozenset()


def _copy_key(space: str, one: MappedObject) -> Key:
    return Key("", one.kind, space, one.name)


_FIELDS = {"Secret": "mappedSecrets", "ConfigMap": "mappedConfigmaps"}


def _mapping_entries(seen: _Findings, space: str, made: RenderedInstance) -> dict[str, Entries]:
    """The status of each Secret and ConfigMap that is copied into a namespace. A pending one keeps its previous status."""
    found: dict[str, Entries] = {}
    for kind, name in _FIELDS.items():
        before = _mapped_before(seen, space, name) if seen.standing.working else {}
        entries = {one.name: mapped_status(_mapped_one(seen.standing, space, one)) for one in made.mapped if one.kind == kind}
        waiting = {one: before[one] for one, entry in entries.items() if entry["status"] == V1State.PENDING and one in before}
        found[name] = entries | waiting
    return found


def _mapped_one(standing: StatusInput, space: str, one: MappedObject) -> UnitStatus:
    record = standing.records.get(_copy_key(space, one))
    if one.problem is not None:
        return UnitStatus(V1State.FAILED, message=str(one.problem))
    if record is None or (standing.working and not record.ok):
        return UnitStatus(V1State.PENDING)
    return UnitStatus(V1State.DEPLOYED) if record.ok else UnitStatus(V1State.FAILED, message=line(record))


def _mapped_before(seen: _Findings, space: str, name: str) -> Entries:
    """The previous entries for a namespace in the status field `name`."""
    said: Entries = seen.before.get(name) or {}
    return said if seen.standing.parent.kind.namespaced else said.get(space) or {}


_INSTALLED = {
    V1State.DEPLOYED: ("True", Reason.SUCCEEDED),
    V1State.FAILED: ("False", Reason.FAILED),
    V1State.PENDING: ("Unknown", Reason.PROGRESSING),
}


def _conditions(standing: StatusInput, install: UnitStatus | None = None) -> list[Manifest]:
    """Ready, Reconciling and Stalled. A cluster-scoped instance also has InstallSucceeded and Running."""
    before = {one["type"]: one for one in standing.parent.status.get("conditions") or ()}
    told = [one for one in conditions(standing, before.values()) if one["type"] != "Cordoned"]
    if install is None:
        return told
    running = next(one for one in told if one["type"] == "Reconciling")
    state, known = (running["status"], Reason(running["reason"]), running["message"]), before.get("Running")
    runs = condition(standing, known, "Running", *state)
    word, reason = _INSTALLED[install.status]
    installed = condition(standing, before.get("InstallSucceeded"), "InstallSucceeded", word, reason, install.message)
    return [told[0], installed, runs, *told[1:]]


def _previous_fields(before: Mapping[str, Any], *fields: str) -> Manifest:
    return {name: before[name] for name in fields if name in before}


def _without_empty(**texts: str) -> Manifest:
    return {name: text for name, text in texts.items() if text}
