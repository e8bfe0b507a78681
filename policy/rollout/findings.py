"""Collects which groups and which units a change concerns, from the plans of all units. A group is named by its path."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import asdict, fields, replace
from functools import cache, lru_cache
from itertools import chain
from typing import NamedTuple

from copyhold.apis.intent import Engine, Group, Intent, Pace, Policy, Rollout
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.health.rules import needs_check
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.groups import CurrentGroups, digest_input, group_refs
from copyhold.policy.rollout.baseline import ABSENT, all_revert, has_changed, is_revert, newcomers
from copyhold.policy.rollout.halt import SAMPLE, WITHDRAWN, Failure, Halt, HaltingTargets, Rendered, Target, halt_of
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.revision import Revision
from copyhold.policy.rollout.targets import affects_wave, is_change, is_pruned, is_withdrawn_in_waves, marked_for_wave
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
        groups = zip(group_refs(intent), intent.groups, strict=True)
        self._specs = {ref.path: group for ref, group in groups if group.policy.rollout is Pace.WAVES}
        self._changes: dict[str, set[str]] = defaultdict(set)  # by group: the units that need its change
        self._retries: dict[str, set[str]] = defaultdict(set)  # by group: `Revision.retried`
        self._payloads: dict[str, list[tuple[str, Key, str]]] = defaultdict(list)  # by group: unit, key and digest of each change
        self._records = RecordIndex()
        self._replaced: set[str] = set()  # the units in which the change replaces an unhealthy target
        self._unready: set[str] = set()  # the units with a failed target or a render error
        self._recovering: set[str] = set()  # the units with an unhealthy target that has its manifest already
        self._maybe_withdrawn: list[Record] = []  # the targets that this revision may have withdrawn
        self._withdrawn_earlier: list[Record] = []  # the targets that an earlier revision has withdrawn
        self._shared: set[Key] = set()  # the targets that several units render
        self._targets: dict[str, list[Target]] = {SHARED: []}  # by unit; empty when the rollout is complete
        self._units_with_errors: set[str] = set()  # a group or an item could not be rendered
        self._groups: dict[str, str] = {}  # the digest of each group that follows the waves
        self._digest = ""  # of the parent, its ServiceAccount and its shared sources
        self._declared = ""  # of the scope, the ServiceAccount and the groups as they are written
        self.problems: list[tuple[str, str]] = []  # `SurveyedBatch.problems` of all batches
        self.fleet = Fleet.empty(spec)
        self.current_groups = CurrentGroups(intent)

    def note(self, planned: SurveyedBatch) -> None:
        """Record the changes of a plan."""
        self.update(planned, ())
        self.problems += planned.problems
        for unit, group in planned.problems:
            for units in (self._changes[group], self._retries[group], self._unready):
                units.add(unit)
        for decision in planned.plan.decisions:
            self._note(decision, planned.plan.number)

    def _note(self, decision: Decision, number: int) -> None:
        desired = decision.item.desired
        record = decision.item.record
        unit = decision.source.unit
        if failing := record is not None and not record.ok and affects_wave(record):
            self._unready.add(unit)
        if failing and _replaces_unhealthy(decision):
            self._replaced.add(unit)
        if desired is None:
            if record is not None and not is_pruned(decision):
                self._note_removal(record, number)
            return
        if unit == SHARED:
            self._shared.add(decision.key)
        if is_change(decision):
            checked = record is not None and needs_check(desired, replace(record, reason=Reason.SUCCEEDED))
            may_revert = self.fleet.spec.revert is Pace.IMMEDIATE and decision.reason != Reason.CONDITION_NOT_MET
            for group in desired.groups:
                self._changes[group.path].add(unit)
                if may_revert:
                    self._payloads[group.path].append((unit, decision.key, desired.digest))
                if failing or checked:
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
        for key in set(records.of((SHARED,))) - self._shared:
            self._maybe_withdrawn += marked_for_wave(records[key], records.latest + 1)
        self._records = records
        common = [asdict(self._intent.scope), account]
        specs = {
            path: digest_of(digest_input(group) | {"name": "", "policy": _stated_fields(group.policy)})
            for path, group in self._specs.items()
        }
        self._digest = digest_of([parent, account, sorted(set().union(*sources.values()))])
        self._declared = digest_of([common, sorted(specs.values())])
        for path, group in self._specs.items():
            inputs = [parent if _may_read_parent(group) else "", sorted(sources.get(path, ()))]
            self._groups[path] = digest_of([common, specs[path], inputs])

    def update(self, planned: SurveyedBatch, units: Collection[str] | None) -> None:
        """Update the findings with a plan of these units, or of all. Units can join, leave and change without a new revision."""
        units = self.fleet.units if units is None else units
        self.fleet = self.fleet.updated(units, planned.served)
        is_finished = not self._targets
        if is_finished:
            return
        self._units_with_errors = self._units_with_errors.difference(units).union(unit for unit, _ in planned.problems)
        found: dict[str, list[Target]] = {unit: [] for unit in planned.served}
        for decision in planned.plan.decisions:
            unit = decision.source.unit
            is_served = unit in found or unit == SHARED
            is_now_immediate = isinstance(decision.source, Record) and self.current_groups.is_immediate(decision.source)
            if is_served and not is_now_immediate and decision.source.policy.rollout is Pace.WAVES:
                found.setdefault(unit, []).append(_target(decision))

        for unit in set(units) - {SHARED}:
            self._targets.pop(unit, None)
        self._targets |= found

    def finish(self) -> None:
        """Free the memory when the rollout is complete. The next one has findings of its own."""
        self._targets = {}
        self._changes = {}
        self._retries = {}
        self._payloads = {}
        self._maybe_withdrawn = []
        self._withdrawn_earlier = []

    def revision(self, before: Progress, previous: Findings | None = None) -> Revision:
        """The revision that was planned. A unit that has joined the same scope since the `previous` findings does not wait."""
        changing = {path for path in self._groups if self._is_changing(path, before)}
        removals = self.withdrawn(before) + [record for record in self._withdrawn_earlier if record.unit in before.pending]
        removing = {record.unit for record in removals}
        outdated = self.fleet.units & removing.union(*(self._changes.get(path, ()) for path in changing))
        if previous is not None and not _selects_more(self._intent, previous._intent):
            outdated &= previous.fleet.units

        return Revision(
            self._digest,
            self._declared,
            frozenset(self._groups.values()),
            frozenset(self._groups[path] for path in changing),
            outdated,
            self._rendered,
            unready=self.fleet.units if SHARED in self._unready else frozenset(self._unready),
            retried=frozenset().union(*(self._retries.get(path, ()) for path in changing)),
            recovering=frozenset(self._recovering),
            same_output=self._has_same_output(before, previous, outdated),
            returning=self._returning(before, changing, removals, outdated),
            replaced=frozenset(self._replaced),
        )

    def _returning(self, before: Progress, groups: set[str], removals: list[Record], outdated: frozenset[str]) -> frozenset[str]:
        """The units in which nothing waits but a revert. A shared target counts in every unit."""
        if self.fleet.spec.revert is Pace.WAVES or before.phase is Phase.COMPLETE:
            return frozenset()
        wanted: dict[str, dict[Key, str]] = defaultdict(dict)
        for record in removals:
            wanted[record.unit][record.key] = ABSENT
        for unit, key, payload in chain.from_iterable(self._payloads.get(path, ()) for path in groups):
            wanted[unit][key] = payload

        reverted = {
            unit for unit, payloads in wanted.items() if is_revert(unit, payloads, self._records, before.digests.unit_baselines)
        }
        if SHARED in wanted and SHARED not in reverted:
            return frozenset()
        unknown = {unit for unit, group in self.problems if group in groups}
        if not unknown:
            reverted |= self._reverting_newcomers(before, wanted)
        return self.fleet.units - (outdated - reverted) - unknown

    def _reverting_newcomers(self, before: Progress, wanted: Mapping[str, Mapping[Key, str]]) -> set[str]:
        """The units that got their first targets during the rollout, and that revert together with the others.

        They have no baselines. They revert if all other units return to their baselines, and render each of their groups too.
        """
        unit_baselines = before.digests.unit_baselines
        new = newcomers(self.fleet.units, self._records, unit_baselines)
        others = self.fleet.units - new - before.backlog.joined
        if not (new and others and all_revert(others, wanted, self._records, unit_baselines)):
            return set()
        reverted_groups = {WITHDRAWN, *(target.group for target in self._targets_of(others))}
        return {unit for unit in new if all(target.group in reverted_groups for target in self._targets_of([unit]))}

    def _is_changing(self, path: str, before: Progress) -> bool:
        """Whether some unit may not have received this version of a group."""
        digest = self._groups[path]
        if digest in before.digests.unchanged:
            return False
        if digest in before.digests.changing:
            return True
        return bool(self._changes.get(path) or self._specs[path].policy.condition)

    def _has_same_output(self, before: Progress, previous: Findings | None, outdated: frozenset[str]) -> bool:
        if previous is None or previous._digest != before.digests.revision:
            return False
        same_units = outdated == before.pending & self.fleet.units
        return same_units and previous._wanted_digests(outdated) == self._wanted_digests(outdated)

    def withdrawn(self, before: Progress) -> list[Record]:
        """The records of the targets that this revision withdraws.

        If no group has changed, there are none: a target that is no longer rendered has then left because its unit has changed.
        """
        digests = before.digests
        changed = self._digest != digests.revision and not digests.groups <= set(self._groups.values())
        return self._maybe_withdrawn if changed or not digests.declared else []

    def changing(self, progress: Progress) -> frozenset[str]:
        """The groups that the rollout changes."""
        return frozenset(path for path, digest in self._groups.items() if digest not in progress.digests.unchanged)

    def is_immediate(self, group: str) -> bool:
        """Whether this group has `policy.rollout: Immediate`."""
        return bool(group) and group not in self._specs

    def is_rendered(self, record: Record) -> bool:
        """Whether the last plan of a running rollout had a manifest for this target."""
        return any(target.group and target.name == _name(record.key) for target in self._targets.get(record.unit, ()))

    def with_halt(self, progress: Progress, records: RecordIndex, problems: Iterable[tuple[str, str]]) -> Progress:
        """Record the failures when the rollout halts. `problems` has the units and groups that cannot be rendered."""
        if progress.halt is not None:
            return replace(progress, halt=progress.halt.within(self._rendered))
        if progress.phase is not Phase.HALTED:
            return progress

        units = progress.health.unaccepted | {SHARED}
        failures = [Failure(None, group) for unit, group in problems if unit in units]
        for key in records.of(sorted(units)):
            failures += self._failures_of(records[key])

        waiting = self._waiting_targets(progress, self._sample_units(progress))
        halt = halt_of(failures, waiting, self._groups, progress.digests.changing)
        halt = replace(halt, lasting=bool(progress.pending))
        return self.with_blocked_changes(replace(progress, halt=halt))

    def halted(self, progress: Progress, records: RecordIndex) -> Callable[[Decision], bool]:
        """A test of whether a decision concerns a target that has halted the rollout."""
        halt = progress.halt
        if halt is None:
            return lambda _decision: False
        halting = cache(lambda: self._halting_targets(halt, progress, records))  # only a new unit needs them
        return lambda decision: _target(decision) in halting()

    def _halting_targets(self, halt: Halt, progress: Progress, records: RecordIndex) -> HaltingTargets:
        """The targets that have halted the rollout.

        A halt in the last wave names no target, and a large one only a sample. The others are then found in the failed units.
        """
        failed = progress.health.unaccepted & (progress.position.current | progress.position.earlier)
        names = halt.targets
        if not names or len(names) == SAMPLE:
            units = failed - self._units_with_errors
            changed = [records[key] for key in records.of(units) if has_changed(records[key])]
            failing = [record for record in changed if not record.ok and affects_wave(record)]
            names |= {_name(record.key) for record in failing or changed}
        return HaltingTargets.among(list(self._targets_of(halt.units or failed)), names)

    def _failures_of(self, record: Record) -> list[Failure]:
        if record.ok or not affects_wave(record):
            return []
        name = _name(record.key)
        refused = record.reason not in (Reason.PROGRESSING, Reason.UNHEALTHY)
        return [Failure(target, refused=refused) for target in self._targets.get(record.unit, ()) if target.name == name]

    def _sample_units(self, progress: Progress) -> list[str]:
        """The last and the first waiting unit of each stage, and one unit for each waiting change."""
        stages = [sorted((members & progress.pending) - self._units_with_errors) for members in self.fleet.members.values()]
        samples: list[str] = []
        for units in reversed(stages):
            samples += units[-1:] + units[:1]

        # After an interrupted rollout, some changes wait only in other units.
        by_place: dict[str, str] = {}
        for unit in chain.from_iterable(stages):
            by_place |= {target.place: unit for target in self._waiting_targets(progress, [unit])}
        return list(dict.fromkeys((*samples, *by_place.values())))

    def with_blocked_changes(self, progress: Progress) -> Progress:
        """Add the names of the other changes that a halt blocks.

        Names may differ between units, so spec paths are compared too.
        """
        if progress.halt is None:
            return progress
        pending = progress.pending - progress.backlog.joined
        waiting = self._waiting_targets(progress, pending)
        newer = {target.place for target in self._waiting_targets(progress, pending & progress.changed)}
        failed = {target.place for target in waiting if target.name in progress.halt.targets} - newer
        return replace(
            progress, halt=progress.halt.with_other_changes(target.name for target in waiting if target.place not in failed)
        )

    def _waiting_targets(self, progress: Progress, units: Iterable[str]) -> list[Target]:
        groups = {WITHDRAWN, *self.changing(progress)}
        return [target for target in self._targets_of(units) if target.is_new and target.group in groups]

    def _wanted_digests(self, units: Iterable[str]) -> set[str]:
        return {target.whole for target in self._targets_of((*units, SHARED))}

    def _targets_of(self, units: Iterable[str]) -> Iterable[Target]:
        return chain.from_iterable(self._targets.get(unit, ()) for unit in units)

    @property
    def _rendered(self) -> Rendered:
        return Rendered(set(self._groups.values()), self._targets, self._units_with_errors)


def _selects_more(intent: Intent, earlier: Intent) -> bool:
    """Whether an edit of the scope or of a namespace filter may have added units."""
    known = [(group.namespace_selector, group.namespace_names) for group in earlier.groups]
    return intent.scope != earlier.scope or any(
        (group.namespace_selector, group.namespace_names) not in known for group in intent.groups
    )


def _replaces_unhealthy(decision: Decision) -> bool:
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


def _name(key: Key) -> str:
    return f"{key.kind} {key.name}"


def _target(decision: Decision) -> Target:
    desired = decision.item.desired
    key = decision.key
    unit = decision.source.unit
    if desired is None:
        digest = f"{unit}/{digest_of(list(key))}"
        return Target(_name(key), key.kind, WITHDRAWN, digest, digest, decision.writes)
    content = digest_of([list(key), desired.manifest | {"metadata": None}])
    whole = digest_of([desired.digest, _policy_digest(desired.policy)])
    source = desired.sources[0]
    return Target(
        _name(key), f"{key.kind} {source}", desired.groups[0].path, f"{unit}/{content}", f"{unit}/{whole}", is_change(decision)
    )


@lru_cache(maxsize=256)
def _policy_digest(policy: Policy) -> str:
    return digest_of(list(_stated_fields(policy).values()))


def _stated_fields(policy: Policy) -> dict[str, object]:
    """The fields that a rollout distributes. The status stores digests of them, so a further field would restart it."""
    not_in_waves = ("until", "confirm_deletion", "disposable", "restart")
    return {field.name: getattr(policy, field.name) for field in fields(policy) if field.name not in not_in_waves}
