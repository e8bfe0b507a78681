"""Surveys all units before a parent with `spec.rollout` writes anything, and pins the inputs of its plans.

The survey finds out which units a change concerns, so that they can be divided into waves. It *pins* the parent and the shared
sources by their digests: a later plan from other inputs would apply a change that no wave has tested.
It also tells which failures may halt the rollout. The *ignore list* has the items, targets and groups that may not: they failed
before the rollout began, or a team has edited the item since.
"""

from collections import defaultdict
from collections.abc import Collection, Container, Iterable
from typing import Final

from copyhold.apis.intent import Intent, Rollout
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, Key
from copyhold.apis.parts import is_part, is_several, is_shared_with_spec, is_single
from copyhold.apis.problems import Problem
from copyhold.apis.record import Record
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.sources import Reads, Source, SourceReader
from copyhold.manager.render.documents import visible
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.for_each.part_index import PartIndex
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.groups import content_digest
from copyhold.policy.render.item_digests import ItemDigest, selection_digests
from copyhold.policy.rollout.findings import Findings, SurveyedBatch
from copyhold.policy.rollout.item_sources import ItemSources
from copyhold.policy.rollout.items import (
    ignorable,
    ignore_list,
    ignore_list_name,
    is_on_ignore_list,
    parts_that_count,
    with_edited,
    with_outdated,
)
from copyhold.policy.rollout.readiness import is_broken, is_refused, lacks_manifest
from copyhold.policy.rollout.sections import Items
from copyhold.policy.rollout.targets import is_withdrawn_by_item
from copyhold.policy.rotation.requests import running
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.tenancy import served_labels

_PARENT: Final = None
"""The key of the parent's own digest among the digests of its sources."""

_ITEM_SOURCES = ""
"""In a group's digest, the name that stands for all sources that its items read. No source has this name."""


class Survey(Findings):
    """What the plans of all units show about a rollout.

    Call `add` for each batch, and then `conclude`. During the rollout, three methods tell which failures count:

    - `can_halt` judges a problem of rendering.
    - `is_ignored` judges a target that has failed or is leaving, and whose item may be the cause.
    - `failed_before` tells whether a target or a whole group was already failing when the rollout began.
    """

    def __init__(self, intent: Intent, spec: Rollout, items: Items, previous: Survey | None = None) -> None:
        super().__init__(intent, spec)
        self._is_complete = True  # no plan has had a problem
        self._account = ""
        self._ignored = items.ignore_list

        # The items of `forEach`.
        self._item_groups = {path: content_digest(group) for path, group in self._specs.items() if group.for_each}
        self._selections = selection_digests(intent)  # of the fields that select the items
        self._item_digests: dict[tuple[str, str], str] = {}  # by part and group path
        self._earlier_items = previous._item_digests if previous else None  # from a survey of the same rollout and spec
        self._counting_parts: set[str] = set()  # the parts whose failure can be blamed on the rollout
        self._counting_index = PartIndex(())  # finds those parts for a record
        self._item_sources = ItemSources(items)  # the sources that are read only for items

        # The inputs.
        self._pinned: dict[Source | None, str] = {}  # the digest of each source, and of the parent
        self._readers: dict[Source, set[SourceReader]] = defaultdict(set)
        self.shared_sources: set[Source] = set()  # the sources that several units read
        # The content of the shared sources. `Waves` keeps it while a newer version must wait for the end of this rollout.
        self.kept_reads: Reads = {}

    @property
    def items(self) -> Items:
        """What the status stores about the items: the ignore list, and the digests of their sources."""
        return self._item_sources.stored(self._ignored)

    async def pin_inputs(self, parent: Parent, proposal: Proposal, reads: Reads) -> bool:
        """Record the digests of the inputs that are new in this plan, and return whether all others are unchanged.

        The inputs are the parent and its sources. A plan from changed inputs would bypass the waves.
        """
        annotations = {key: value for key, value in parent.annotations.items() if not key.startswith(f"{GROUP}/")}
        rotations = [request.number for request in running(parent) if request.follows_waves]
        own = digest_of([parent.uid, parent.generation, parent.labels, annotations, *rotations])
        found: dict[Source | None, str] = {_PARENT: own}
        for source in proposal.readers:
            try:
                found[source] = digest_of([visible(item, status=not source.ignores_status) for item in await reads[source]])
            except Problem as problem:
                found[source] = problem.reason

        for name, digest in found.items():
            pinned = self._pinned.setdefault(name, digest)
            if pinned != digest:
                return False

        if self._item_groups:
            for source, readers in proposal.readers.items():
                self._note_item_readers(source, (reader for reader in readers if reader.for_item))
        return not self._item_sources.have_changed

    def _note_item_readers(self, source: Source, readers: Iterable[SourceReader]) -> None:
        """Record that items read this source, and count it as shared if those of several units do."""
        name = f"{source.resource.api_version} {source} {source.ignores_status}"
        for reader in readers:
            if self._item_sources.note(name, self._pinned[source], reader.unit, self._item_groups[reader.group.path]):
                self.shared_sources.add(source)

    async def add(self, parent: Parent, proposal: Proposal, reads: Reads) -> None:
        """Pin the inputs of a plan, and record its changes."""
        await self.pin_inputs(parent, proposal, reads)
        self._item_digests |= proposal.item_digests

        # Ignore the items that were edited: since the earlier survey, or else since their targets were applied.
        if self._earlier_items is not None:
            self._ignored = with_edited(self._ignored, self._earlier_items, proposal.item_digests)
        elif self._item_groups:
            records = (decision.item.record for decision in proposal.plan.decisions if decision.item.record)
            self._ignored = with_outdated(self._ignored, records, proposal.item_digests)

        self.note(self.batch_of(proposal))
        self._account = proposal.plan.owner.account
        self._is_complete &= not proposal.problems
        for source, readers in proposal.readers.items():
            self._readers[source].update(reader for reader in readers if not reader.for_item)

    def conclude(self, records: RecordIndex, *, is_running: bool) -> None:
        """Compute the results, after all units are planned.

        `is_running` means that the rollout has begun, so that each record has its *baseline*: its payload from before that.
        """
        if self._item_digests:
            self._counting_parts = parts_that_count(records.values(), self._item_digests, is_running=is_running)
            self._counting_index = PartIndex(self._counting_parts)

        # For each group, collect the names and digests of its shared sources. They are part of what identifies the change.
        sources: dict[str, set[tuple[str, str]]] = defaultdict(set)
        for source, readers in self._readers.items():
            if _has_several_units(readers):
                self.shared_sources.add(source)
                for group in {reader.group for reader in readers}:
                    sources[group.path].add((str(source), self._pinned[source]))

        self._item_sources.conclude(self._item_groups.values(), complete=self._is_complete)
        for path, digest in self._item_groups.items():
            if revision := self._item_sources.revision(digest):
                sources[path].add((_ITEM_SOURCES, revision))
        self.identify(records, self._pinned[_PARENT], self._account, sources)
        self._readers.clear()
        self._earlier_items = None

    def is_of(self, intent: Intent) -> bool:
        """Whether the survey is of the groups that this intent has."""
        return intent.groups == self._intent.groups

    def ignore_edited(self, proposal: Proposal) -> None:
        """Ignore the items that are new or edited since the survey. Their failure says nothing about the rollout."""
        self._ignored = with_edited(self._ignored, self._item_digests, proposal.item_digests)

    def ignore_list_for(self, problems: Collection[UnitProblem], records: RecordIndex) -> frozenset[str]:
        """The ignore list to store between two rollouts, so that the next one does not halt for what fails now."""
        in_waves = [problem for problem in problems if not self.is_immediate(problem.group.path)]
        broken = target_and_group_failures(in_waves, filter(is_broken, records.failed.values()))
        return ignore_list([*item_and_copy_failures(problems, records), *ignorable(broken, self.fleet.members.values())])

    def ignore(self, ignored: frozenset[str]) -> None:
        """Add entries to the ignore list."""
        self._ignored |= ignored

    def failed_before(self, failure: Record | UnitProblem) -> bool:
        """Whether a target or a group was failing in its unit when the rollout began."""
        return self._ignores(failure.key if isinstance(failure, Record) else _group_in_unit(failure))

    def finish(self) -> None:
        """Free the memory when the rollout is complete."""
        super().finish()
        self._item_digests = {}

    @property
    def sources(self) -> dict[str, str]:
        """The digests of the shared sources, by name."""
        return dict(sorted((str(source), self._pinned[source]) for source in self.shared_sources))

    def batch_of(self, proposal: Proposal) -> SurveyedBatch:
        """Extract what a rollout needs from a proposal: its plan, and the problems that can halt the rollout.

        It leaves out the targets that an ignored failure has kept from being rendered.
        """
        served = served_labels(self._intent, proposal.rendered, proposal.tenancy) if proposal.tenancy else {}
        plan = proposal.plan
        if self._ignored:
            plan = plan.having(decision for decision in plan.decisions if not self._has_ignored_failure(decision))
        if not proposal.problems:
            return SurveyedBatch(plan, served, [])
        recorded = {record.part for decision in plan.decisions if (record := decision.item.record)}
        problems = (problem for problem in proposal.problems if self.can_halt(problem, recorded))
        return SurveyedBatch(plan, served, [(problem.unit, problem.group.path) for problem in problems])

    def _has_ignored_failure(self, decision: Decision) -> bool:
        return not decision.item.known and self._ignores(decision.source.part, decision.key)

    def can_halt(self, problem: UnitProblem, recorded_parts: Container[str]) -> bool:
        """Whether a render problem can halt the rollout. An item that failed before, or never had a target, cannot."""
        if self._ignores(_name_of_problem(problem)):
            return False
        return not problem.item or problem.part in recorded_parts

    def is_ignored(self, record: Record, leaving: Container[Key]) -> bool:
        """Whether the rollout ignores a failed or `leaving` target, because its item is the cause, and not the change."""
        is_leaving = record.key in leaving
        if is_leaving and is_withdrawn_by_item(record):
            return True
        is_working_and_shared = is_leaving and record.ok and is_several(record.item)
        if is_working_and_shared:
            return True  # several items had it, and it only waits for its removal
        is_refused_for_item = is_single(record.item) and is_refused(record)
        if is_refused_for_item and not self._has_target(record.part):
            return True  # its item has never worked
        if not is_leaving and not lacks_manifest(record):
            return False  # it has received the change, so its health always counts
        if self._ignores(ignore_list_name(record)):
            return True  # it failed before the rollout, or its item was edited since
        # If the fields that select the items have changed, the rollout itself may have withdrawn the target.
        may_be_deselected = is_leaving and ItemDigest.parse(record.item_digest).selection not in self._selections
        return not may_be_deselected and not self._counts_for_rollout(record)

    def _counts_for_rollout(self, record: Record) -> bool:
        """Whether a target's failure can be blamed on the rollout.

        It can if the spec renders the target without an item, or if the team has left one of the target's items unchanged.
        """
        if not record.item_digest or is_shared_with_spec(record.item):
            return True
        return any(part in self._counting_parts and not self._ignores(part) for part in self._counting_index.possible(record))

    def _has_target(self, part: str) -> bool:
        """Whether any target of an item has been created."""
        return any(self._records[key].uid for key in self._records.of((part,)))

    def _ignores(self, *names: str | Key) -> bool:
        return bool(self._ignored) and any(is_on_ignore_list(self._ignored, name) for name in names)


def item_and_copy_failures(problems: Iterable[UnitProblem], records: RecordIndex) -> list[tuple[str, str | Key]]:
    """The unit and the name of each item or copy that fails by itself. These failures must not stop a rollout."""
    unapplied = ((record.unit, ignore_list_name(record)) for record in records.failed.values() if lacks_manifest(record))
    refused = [(unit, name) for unit, name in unapplied if is_part(name)]
    unrendered = (problem for problem in problems if problem.only or problem.item)
    return [*refused, *((problem.unit, _name_of_problem(problem)) for problem in unrendered)]


def target_and_group_failures(problems: Iterable[UnitProblem], failed: Iterable[Record]) -> list[tuple[str, str | Key]]:
    """The unit and the name of each `failed` target, and of each group that cannot be rendered at all."""
    groups = ((problem.unit, _group_in_unit(problem)) for problem in problems if not problem.only and not problem.item)
    return [*groups, *((record.unit, record.key) for record in failed)]


def _group_in_unit(problem: UnitProblem) -> str:
    return f"{problem.group.path} {problem.unit}"


def _name_of_problem(problem: UnitProblem) -> str | Key:
    """The name under which the ignore list has a problem: its only target, or else its item or unit."""
    return problem.only or problem.part


def _has_several_units(readers: set[SourceReader]) -> bool:
    return len({reader.unit for reader in readers}) > 1
