"""Collects which groups and which units a change concerns, from the plans of all units (the survey of a rollout).

A user edits one of two groups. The findings show that only this group is *changing*, and in which units it is *outdated*.
`revision` sums that up for the state machine. A *revision* is one version of the spec and of the sources that the units share.
The findings also keep digests of all rendered targets, in which `halt_causes.py` looks up what has stopped a rollout.
A group is named by its path in the spec. `before` is the stored progress, and its `pending` units wait for a wave.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import asdict, replace
from itertools import chain
from typing import NamedTuple

from copyhold.apis.intent import Engine, Group, Intent, Pace, Rollout
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.health.rules import needs_check
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.groups import CurrentGroups, digest_input, group_refs
from copyhold.policy.rollout.baseline import ABSENT, all_revert, is_revert, newcomers
from copyhold.policy.rollout.halt import WITHDRAWN, Rendered, Target
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.readiness import affects_wave
from copyhold.policy.rollout.revision import Revision
from copyhold.policy.rollout.target_digests import stated_fields, target_name, target_of
from copyhold.policy.rollout.targets import is_change, is_pruned, is_withdrawn_in_waves, marked_for_wave
from copyhold.policy.rollout.waves import Fleet
from copyhold.policy.ssa.payload import digest_of


class SurveyedBatch(NamedTuple):
    """The plan of some units."""

    plan: Plan
    served: Mapping[str, Mapping[str, str]]  # the labels of the units that a group is rendered for
    problems: Collection[tuple[str, str]] = ()  # the units and the groups that could not be rendered


class Findings:
    """Call `note` for each batch, and then `identify`. Afterwards, `update` keeps the findings up to date."""

    def __init__(self, intent: Intent, spec: Rollout) -> None:
        self._intent = intent
        self.current_groups = CurrentGroups(intent)
        groups = zip(group_refs(intent), intent.groups, strict=True)
        self._specs = {ref.path: group for ref, group in groups if group.policy.rollout is Pace.WAVES}

        # What `note` collects.
        self._changes: dict[str, set[str]] = defaultdict(set)  # by group: the units that need its change
        self._retries: dict[str, set[str]] = defaultdict(set)  # by group: where it may fix or cause a failure
        self._payloads: dict[str, list[tuple[str, Key, str]]] = defaultdict(list)  # by group: unit, key and digest of each change
        self._replaced: set[str] = set()  # the units in which the change replaces an unhealthy target
        self._unready: set[str] = set()  # the units with a failed target or a render error
        self._recovering: set[str] = set()  # the units with an unhealthy target that has its manifest already
        self._maybe_withdrawn: list[Record] = []  # the targets that this revision may have withdrawn
        self._withdrawn_earlier: list[Record] = []  # the targets that an earlier revision has withdrawn
        self._shared: set[Key] = set()  # the targets that several units render
        self._rotations: dict[str, set[int]] = defaultdict(set)  # by group: the requests of `copyhold rotate` in waves
        self._delayed_rotations: set[str] = set()  # the groups in which a false condition delays such a request
        self.problems: list[tuple[str, str]] = []  # `SurveyedBatch.problems` of all batches

        # What `update` keeps up to date.
        self.fleet = Fleet.empty(spec)  # the units, by stage
        self.targets_by_unit: dict[str, list[Target]] = {SHARED: []}  # by unit; empty when the rollout is complete
        self.units_with_errors: set[str] = set()  # a group or an item could not be rendered

        # What `identify` sets.
        self._records = RecordIndex()
        self.group_digests: dict[str, str] = {}  # the digest of each group that follows the waves
        self._digest = ""  # of the parent, its ServiceAccount and its shared sources
        self._declared = ""  # of the scope, the ServiceAccount and the groups as they are written

    def note(self, planned: SurveyedBatch) -> None:
        """Record the changes of a plan."""
        self.update(planned, ())
        self.problems += planned.problems
        for unit, group in planned.problems:
            self._changes[group].add(unit)
            self._retries[group].add(unit)
            self._unready.add(unit)
        for decision in planned.plan.decisions:
            self._note(decision, planned.plan.number)

    def _note(self, decision: Decision, number: int) -> None:
        """Record the health and the change of one target. `number` is that of its plan."""
        desired = decision.item.desired
        record = decision.item.record
        unit = decision.source.unit
        failing = record is not None and not record.ok and affects_wave(record)
        if failing:
            self._unready.add(unit)
            if _replaces_unhealthy(decision):
                self._replaced.add(unit)

        if desired is None:
            if record is not None and not is_pruned(decision):
                self._note_removal(record, number)
            return

        if unit == SHARED:
            self._shared.add(decision.key)
        if (rotation := desired.rotation) and rotation.in_waves:
            for group in desired.groups:
                self._rotations[group.path].add(rotation.in_waves)
                if rotation.due and not rotation.skips_waves and decision.item.condition is False:
                    self._delayed_rotations.add(group.path)
        if is_change(decision):
            has_health_check = record is not None and needs_check(desired, replace(record, reason=Reason.SUCCEEDED))
            may_revert = self.fleet.spec.revert is Pace.IMMEDIATE and decision.reason != Reason.CONDITION_NOT_MET
            for group in desired.groups:
                self._changes[group.path].add(unit)
                if may_revert:
                    self._payloads[group.path].append((unit, decision.key, desired.digest))
                if failing or has_health_check:
                    self._retries[group.path].add(unit)
        elif record is not None and record.reason == Reason.UNHEALTHY:
            self._recovering.add(unit)

    def _note_removal(self, record: Record, number: int) -> None:
        if self.current_groups.is_immediate(record):
            return
        if is_withdrawn_in_waves(record):
            self._withdrawn_earlier.append(record)
        self._maybe_withdrawn += marked_for_wave(record, number)

    def identify(self, records: RecordIndex, parent: str, account: str, sources: Mapping[str, set[tuple[str, str]]]) -> None:
        """Compute the digests, after the last plan.

        `parent` is the digest of the parent. `sources` has the names and digests of each group's shared sources.
        """
        for key in set(records.of((SHARED,))) - self._shared:  # the shared targets that no batch has rendered
            self._maybe_withdrawn += marked_for_wave(records[key], records.latest + 1)
        self._records = records

        common = [asdict(self._intent.scope), account]
        specs = {
            path: digest_of(digest_input(group) | {"name": "", "policy": stated_fields(group.policy)})
            for path, group in self._specs.items()
        }
        # A request to rotate counts as an edit of its group. So does the opening of a time window that has delayed it, or all
        # remaining units would then get it at once. Without a request, the stored digests stay valid.
        for path in specs.keys() & self._rotations.keys():
            specs[path] = digest_of([specs[path], sorted(self._rotations[path]), path in self._delayed_rotations])
        rotating = sorted(specs[path] for path in specs.keys() & self._rotations.keys())
        self._digest = digest_of([parent, account, sorted(set().union(*sources.values())), *rotating])
        self._declared = digest_of([common, sorted(specs.values())])
        for path, group in self._specs.items():
            inputs = [parent if _may_read_parent(group) else "", sorted(sources.get(path, ()))]
            self.group_digests[path] = digest_of([common, specs[path], inputs])

    def update(self, planned: SurveyedBatch, units: Collection[str] | None) -> None:
        """Update the findings with a plan of these units, or of all. Units can join, leave and change without a new revision."""
        units = self.fleet.units if units is None else units
        self.fleet = self.fleet.updated(units, planned.served)
        is_finished = not self.targets_by_unit
        if is_finished:
            return

        self.units_with_errors = self.units_with_errors.difference(units).union(unit for unit, _ in planned.problems)
        found: dict[str, list[Target]] = {unit: [] for unit in planned.served}
        for decision in planned.plan.decisions:
            unit = decision.source.unit
            is_served = unit in found or unit == SHARED
            is_now_immediate = isinstance(decision.source, Record) and self.current_groups.is_immediate(decision.source)
            if is_served and not is_now_immediate and decision.source.policy.rollout is Pace.WAVES:
                found.setdefault(unit, []).append(target_of(decision))

        for unit in set(units) - {SHARED}:
            self.targets_by_unit.pop(unit, None)
        self.targets_by_unit |= found

    def finish(self) -> None:
        """Free the memory when the rollout is complete. The next one has findings of its own."""
        self.targets_by_unit = {}
        self._changes = {}
        self._retries = {}
        self._payloads = {}
        self._maybe_withdrawn = []
        self._withdrawn_earlier = []

    def revision(self, before: Progress, previous: Findings | None = None) -> Revision:
        """The revision that was planned. A unit that has joined the same scope since the `previous` findings does not wait."""
        changing = {path for path in self.group_digests if self._is_changing(path, before)}
        removals = self.withdrawn(before) + [record for record in self._withdrawn_earlier if record.unit in before.pending]
        units_with_removals = {record.unit for record in removals}
        outdated = self.fleet.units & units_with_removals.union(*(self._changes.get(path, ()) for path in changing))
        if previous is not None and not _selects_more(self._intent, previous._intent):
            outdated &= previous.fleet.units

        return Revision(
            digest=self._digest,
            declared=self._declared,
            groups=frozenset(self.group_digests.values()),
            changing=frozenset(self.group_digests[path] for path in changing),
            outdated=outdated,
            rendered=self.rendered,
            unready=self.fleet.units if SHARED in self._unready else frozenset(self._unready),
            retried=frozenset().union(*(self._retries.get(path, ()) for path in changing)),
            recovering=frozenset(self._recovering),
            same_output=self._has_same_output(before, previous, outdated),
            returning=self._reverting_units(before, changing, removals, outdated),
            replaced=frozenset(self._replaced),
        )

    def _reverting_units(
        self, before: Progress, groups: set[str], removals: list[Record], outdated: frozenset[str]
    ) -> frozenset[str]:
        """The units in which nothing waits but a revert. A shared target counts in every unit."""
        if self.fleet.spec.revert is Pace.WAVES or before.phase is Phase.COMPLETE:
            return frozenset()

        wanted: dict[str, dict[Key, str]] = defaultdict(dict)  # by unit and key: the digest of the payload that waits
        for record in removals:
            wanted[record.unit][record.key] = ABSENT
        for unit, key, payload in chain.from_iterable(self._payloads.get(path, ()) for path in groups):
            wanted[unit][key] = payload

        reverted = {
            unit for unit, payloads in wanted.items() if is_revert(unit, payloads, self._records, before.digests.unit_baselines)
        }
        if SHARED in wanted and SHARED not in reverted:
            return frozenset()
        unrendered = {unit for unit, group in self.problems if group in groups}
        if not unrendered:
            reverted |= self._reverting_newcomers(before, wanted)
        return self.fleet.units - (outdated - reverted) - unrendered

    def _reverting_newcomers(self, before: Progress, wanted: Mapping[str, Mapping[Key, str]]) -> set[str]:
        """The units that got their first targets during the rollout, and that revert together with the others.

        They have no baselines, which are the payloads from before the rollout. They revert if all other units return to their
        baselines, and render each of their groups too.
        """
        unit_baselines = before.digests.unit_baselines
        new = newcomers(self.fleet.units, self._records, unit_baselines)
        others = self.fleet.units - new - before.backlog.joined
        if not (new and others and all_revert(others, wanted, self._records, unit_baselines)):
            return set()
        reverted_groups = {WITHDRAWN, *(target.group for target in self.targets_of(others))}
        return {unit for unit in new if all(target.group in reverted_groups for target in self.targets_of([unit]))}

    def _is_changing(self, path: str, before: Progress) -> bool:
        """Whether some unit may not have received this version of a group."""
        digest = self.group_digests[path]
        if digest in before.digests.unchanged:
            return False
        if digest in before.digests.changing:
            return True
        return bool(self._changes.get(path) or self._specs[path].policy.condition)

    def _has_same_output(self, before: Progress, previous: Findings | None, outdated: frozenset[str]) -> bool:
        """Whether the same units wait for the same targets as in the previous revision."""
        if previous is None or previous._digest != before.digests.revision:
            return False
        same_units = outdated == before.pending & self.fleet.units
        return same_units and previous._wanted_digests(outdated) == self._wanted_digests(outdated)

    def withdrawn(self, before: Progress) -> list[Record]:
        """The records of the targets that this revision withdraws.

        If no group has changed, there are none: a target that is no longer rendered has then left because its unit has changed.
        """
        digests = before.digests
        group_has_changed = self._digest != digests.revision and not digests.groups <= set(self.group_digests.values())
        groups_are_unknown = not digests.declared
        return self._maybe_withdrawn if group_has_changed or groups_are_unknown else []

    def changing(self, progress: Progress) -> frozenset[str]:
        """The paths of the groups that the rollout changes."""
        return frozenset(path for path, digest in self.group_digests.items() if digest not in progress.digests.unchanged)

    def is_immediate(self, group: str) -> bool:
        """Whether this group has `policy.rollout: Immediate`."""
        return bool(group) and group not in self._specs

    def is_rendered(self, record: Record) -> bool:
        """Whether the last plan of a running rollout had a manifest for this target."""
        return any(
            target.group != WITHDRAWN and target.name == target_name(record.key)
            for target in self.targets_by_unit.get(record.unit, ())
        )

    def _wanted_digests(self, units: Iterable[str]) -> set[str]:
        return {target.whole for target in self.targets_of((*units, SHARED))}

    def targets_of(self, units: Iterable[str]) -> Iterable[Target]:
        """The targets of these units in the last plan, as far as they follow the waves."""
        return chain.from_iterable(self.targets_by_unit.get(unit, ()) for unit in units)

    @property
    def rendered(self) -> Rendered:
        """The digests of all groups and targets, which a halt is compared with."""
        return Rendered(set(self.group_digests.values()), self.targets_by_unit, self.units_with_errors)


def _selects_more(intent: Intent, earlier: Intent) -> bool:
    """Whether an edit of the scope or of a namespace filter may have added units."""
    known = [(group.namespace_selector, group.namespace_names) for group in earlier.groups]
    return intent.scope != earlier.scope or any(
        (group.namespace_selector, group.namespace_names) not in known for group in intent.groups
    )


def _replaces_unhealthy(decision: Decision) -> bool:
    """Whether a decision removes a target that is not healthy, or gives it another payload."""
    record = decision.item.record
    desired = decision.item.desired
    if record is None or record.reason not in (Reason.PROGRESSING, Reason.UNHEALTHY):
        return False
    if desired is None:
        return decision.writes
    return is_change(decision) and record.payload != desired.digest


def _may_read_parent(group: Group) -> bool:
    """Whether a group may read the parent, so that an edit of the parent's metadata must follow the waves.

    A Jinja2 or CEL expression needs the word `parent` for that. If all groups counted, each edit of one group would make the
    others wait too, even during a halt.
    """
    return group.engine is Engine.GOTEMPLATE or "parent" in repr(group)
