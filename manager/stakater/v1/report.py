"""Builds the status of v1 and legacy instances.

A namespace that was not rendered, because it is frozen or was not part of a partial reconcile, keeps its entry. `observedAt` is
the time of the last apply, and Ready contains no duration, so that a reconcile without changes writes nothing.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from apis.meta import Key, Manifest
from apis.problems import Invalid, Problem
from apis.reasons import Reason
from apis.record import SHARED, Record
from manager.reconcile.rendered import MappedObject, RenderedInstance
from manager.reconcile.status import StatusInput, condition, conditions, failed_to, line
from policy.stakater.frozen import frozen_namespaces
from policy.stakater.hashes import manifests_hash, mapping_hash
from policy.stakater.upgrade import KEPT_FOR, v1_kept_for
from policy.stakater.v1status import (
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


def report(standing: StatusInput) -> Manifest:
    """The status, without the fields that memory writes."""
    seen = _sorted(standing)
    status = _single(seen) if standing.parent.kind.namespaced else _distributed(seen)
    kept = v1_kept_for(standing.parent, next((made.template for made in standing.instances.values()), None))
    return status if kept is None else status | {KEPT_FOR: kept}


@dataclass(frozen=True, slots=True)
class _Seen:
    """The standing of a parent, sorted by namespace. `fast` are the namespaces that stay Deployed whatever holds the parent."""

    standing: StatusInput
    before: Manifest
    fast: frozenset[str]
    failed: dict[str, list[Record]] = field(default_factory=dict)
    problems: dict[str, list[Problem]] = field(default_factory=dict)

    def as_before(self, space: str) -> bool:
        """Has nothing been found out about this namespace that could be told?"""
        standing = self.standing
        unselected = standing.units is not None and space not in standing.units
        return standing.working or unselected or space in self.fast

    def is_made(self, space: str) -> bool:
        """Was it rendered for the namespace that is there? One of the same name may have been before it."""
        made, live = self.standing.instances.get(space), self.standing.spaces.get(space)
        return made is not None and (live is None or made.space in ("", live["metadata"].get("uid")))


def _sorted(standing: StatusInput) -> _Seen:
    seen = _Seen(standing, standing.parent.status, _fast(standing))
    for record in standing.records.values():
        if not record.ok:
            seen.failed.setdefault(record.unit, []).append(record)
    for unit_problem in standing.problems:
        seen.problems.setdefault(unit_problem.unit, []).append(unit_problem.problem)
    return seen


def _fast(standing: StatusInput) -> frozenset[str]:
    """The namespaces of which this pass may not change what is said: that they are Deployed is what keeps them as they are."""
    parent = standing.parent
    try:
        return frozen_namespaces(parent, parent.intent(), None, standing.spaces)
    except Invalid:  # nothing can be rendered from this spec, so that nothing was: what stood before stands
        entries = parent.status.get("deployedNamespaces") or {parent.namespace: parent.status}
        return frozenset(space for space, one in entries.items() if one.get("status") == V1State.DEPLOYED)


# An instance in its own namespace.


def _single(seen: _Seen) -> Manifest:
    standing, space = seen.standing, seen.standing.parent.namespace
    made = standing.instances.get(space)
    verdict = _verdict(seen, space, seen.before)
    status: Manifest = {
        "observedGeneration": standing.parent.generation,
        "conditions": _conditions(standing),
        **_kept(seen.before, "templateHash", "templateManifests", "mappedSecrets", "mappedConfigmaps", "observedAt"),
        "status": str(verdict.status),
        **_filled(reason=verdict.reason, message=cut(verdict.message)),
    }
    if made is not None:
        manifests = _manifests(made)
        status |= {"templateHash": manifests_hash(manifests), "templateManifests": format_manifests(manifests)}
        status |= _mapped(seen, space, made)
    applied = max((record.last_apply for record in standing.records.values()), default="")
    return status | _filled(observedAt=applied)


# An instance in many namespaces.


def _distributed(seen: _Seen) -> Manifest:
    standing = seen.standing
    known: Mapping[str, Manifest] = seen.before.get("deployedNamespaces") or {}
    spaces = standing.units if standing.units is not None else frozenset(known)
    verdicts = {space: _verdict(seen, space, known.get(space) or {}) for space in spaces}
    deployed = truncate_entries(verdicts | _left(seen, spaces), lambda space: _text(standing, space, known))
    for space, entry in deployed.items():
        entry |= _filled(uid=_uid(seen, space, known))
    status: Manifest = {
        "observedGeneration": standing.parent.generation,
        "conditions": _conditions(standing, outcome(deployed)),
        **_kept(seen.before, "templateManifestsHash", "templateResourceMappingHash"),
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


def _uid(seen: _Seen, space: str, known: Mapping[str, Manifest]) -> str:
    """Which namespace an entry speaks of: the one that is there, unless this pass tells nothing new of it."""
    made = seen.standing.instances.get(space)
    if made is None or seen.as_before(space):
        return (known.get(space) or {}).get("uid") or ""
    return made.space


def _text(standing: StatusInput, space: str, known: Mapping[str, Manifest]) -> str:
    """The manifests of a namespace, as rendered now or as told before."""
    made = standing.instances.get(space)
    if made is not None:
        return format_manifests(_manifests(made))
    return (known.get(space) or {}).get("templateManifests") or ""


def _left(seen: _Seen, spaces: frozenset[str]) -> dict[str, UnitStatus]:
    """What is still there in namespaces that are not selected any more."""
    units = {record.unit for record in seen.standing.records.values()} if seen.standing.units is not None else set()
    found: dict[str, UnitStatus] = {}
    for space in units - spaces - {SHARED}:
        failed = seen.failed.get(space)
        waits = UnitStatus(V1State.PENDING, str(Reason.NOT_WANTED))
        found[space] = _failed(failed, frozenset(one.key for one in failed)) if failed else waits
    return found


def _all_mapped(seen: _Seen, spaces: Iterable[str]) -> Manifest:
    found: dict[str, dict[str, Entries]] = {name: {} for name in _FIELDS.values()}
    for space in spaces:
        made = seen.standing.instances.get(space)
        told = _mapped(seen, space, made) if made is not None else {}
        for name, namespaces in found.items():
            entries = told.get(name) if made is not None else _mapped_before(seen, space, name)
            if entries:
                namespaces[space] = entries
    return {name: bounded_mappings(namespaces) for name, namespaces in found.items() if namespaces}


# What both have in common.


def _verdict(seen: _Seen, space: str, before: Manifest) -> UnitStatus:
    """How a namespace stands; what this pass has not looked at stands as before."""
    standing = seen.standing
    if seen.as_before(space):
        return as_told(before)
    if standing.hold is not None:
        return UnitStatus(V1State.FAILED, str(standing.hold.reason), str(standing.hold))
    problems = seen.problems.get(space)
    if problems:
        return UnitStatus(V1State.FAILED, str(problems[0].reason), "; ".join(dict.fromkeys(map(str, problems))))
    failed = [*seen.failed.get(space, ()), *seen.failed.get(SHARED, ())]
    if failed:
        return _failed(failed, standing.leaving, _copies(space, standing.instances.get(space)))
    return UnitStatus(V1State.DEPLOYED) if seen.is_made(space) else as_told(before)


def _failed(records: Sequence[Record], leaving: frozenset[Key], copies: frozenset[Key] = frozenset()) -> UnitStatus:
    staying = {record.key: record for record in records if record.key not in leaving}
    if staying:
        reason = Reason.MAPPING_FAILED if copies >= staying.keys() else Reason.APPLY_FAILED
        return UnitStatus(V1State.FAILED, str(reason), failed_to("apply", list(staying.values())))
    return UnitStatus(V1State.FAILED, str(Reason.DISPOSAL_FAILED), failed_to("prune", records))


def _manifests(made: RenderedInstance) -> list[Manifest]:
    return [document.manifest for document in made.documents]


def _copies(space: str, made: RenderedInstance | None) -> frozenset[Key]:
    """What is copied into a namespace."""
    return frozenset(_copy(space, one) for one in made.mapped) if made is not None else frozenset()


def _copy(space: str, one: MappedObject) -> Key:
    return Key("", one.kind, space, one.name)


_FIELDS = {"Secret": "mappedSecrets", "ConfigMap": "mappedConfigmaps"}


def _mapped(seen: _Seen, space: str, made: RenderedInstance) -> dict[str, Entries]:
    """What became of each Secret and ConfigMap that is copied into this namespace; meanwhile what was told of it before."""
    found: dict[str, Entries] = {}
    for kind, name in _FIELDS.items():
        before = _mapped_before(seen, space, name) if seen.standing.working else {}
        entries = {one.name: mapped_status(_mapped_one(seen.standing, space, one)) for one in made.mapped if one.kind == kind}
        waiting = {one: before[one] for one, entry in entries.items() if entry["status"] == V1State.PENDING and one in before}
        found[name] = entries | waiting
    return found


def _mapped_one(standing: StatusInput, space: str, one: MappedObject) -> UnitStatus:
    record = standing.records.get(_copy(space, one))
    if one.problem is not None:
        return UnitStatus(V1State.FAILED, message=str(one.problem))
    if record is None or (standing.working and not record.ok):
        return UnitStatus(V1State.PENDING)
    return UnitStatus(V1State.DEPLOYED) if record.ok else UnitStatus(V1State.FAILED, message=line(record))


def _mapped_before(seen: _Seen, space: str, name: str) -> Entries:
    """What the status says of the copies in a namespace, in this field of it."""
    said: Entries = seen.before.get(name) or {}
    return said if seen.standing.parent.kind.namespaced else said.get(space) or {}


_INSTALLED = {
    V1State.DEPLOYED: ("True", Reason.SUCCEEDED),
    V1State.FAILED: ("False", Reason.FAILED),
    V1State.PENDING: ("Unknown", Reason.PROGRESSING),
}


def _conditions(standing: StatusInput, install: UnitStatus | None = None) -> list[Manifest]:
    """Ready, Reconciling and Stalled; of an instance in many namespaces also InstallSucceeded and Running."""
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


def _kept(before: Mapping[str, Any], *fields: str) -> Manifest:
    """What is not told anew."""
    return {name: before[name] for name in fields if name in before}


def _filled(**texts: str) -> Manifest:
    return {name: text for name, text in texts.items() if text}
