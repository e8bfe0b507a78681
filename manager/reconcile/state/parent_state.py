"""The in-memory state of one parent on a replica. Everything that must survive a restart is in the inventory."""

from collections.abc import Iterable, Mapping, Set
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.plan.survey import Survey
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.last_plan import AllExcept, LastPlan, read_by_every_unit
from copyhold.manager.reconcile.state.packed import packed
from copyhold.manager.reconcile.state.retries import Retries
from copyhold.policy.health.rules import Health
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.ownership.unchanged_orphans import MAX_ORPHANS
from copyhold.policy.plan.partial_failures import Tolerated, tolerated_failures
from copyhold.policy.prune.access import Revocation
from copyhold.policy.prune.budget import Pruned
from copyhold.policy.prune.evidence import InventoryView
from copyhold.policy.record_index import RecordIndex, indexed
from copyhold.policy.report.drift import Drift
from copyhold.policy.rollout.blocked import AccessWaves
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.rotation.requests import Received

WHOLE = "*"
"""The unit name that means all units of a parent."""


@value_class
class Checked:
    """The last health check of a target."""

    version: str  # the resourceVersion that was checked; "" if the target must be read again
    expression: str | None
    health: Health
    secret: bool = False  # the object's message could quote a Secret
    applied: str = ""  # the resourceVersion after this replica's last apply
    outdated: bool = False  # the status may be from before the last apply


@dataclass(slots=True)
class RolloutState:
    """The rollout of a parent with `spec.rollout`. Each reconcile reads `progress` from the stored status."""

    progress: Progress
    survey: Survey


@dataclass(slots=True)
class RequestState:
    """The state of the user's requests to reconcile, each of which is a token in an annotation."""

    completed: str = ""  # the token that the next final status repeats
    failures: int = 0  # consecutive failures to confirm that the cached tenancy is current


class InFlight(set[Key]):
    """The targets that are being written. Their watch events are ignored until the response arrives."""

    __slots__ = ("deleted",)

    def __init__(self) -> None:
        self.deleted: set[str] = set()  # UIDs

    def note_deleted(self, uid: str) -> None:
        """Record that a watch reported the deletion of an object during its write."""
        self.deleted.add(uid)

    def forget_deleted(self, uid: str) -> None:
        """Forget a deletion that has been handled."""
        self.deleted.discard(uid)


@dataclass(slots=True)
class ParentState:
    """A parent and its inventory. During a reconcile, `records` contains changes that are not saved yet."""

    parent: Parent
    inventory: Inventory
    records: RecordIndex
    pruned: tuple[Pruned, ...] = ()  # the recent removals, for the delete budget
    ready: tuple[str, str] = ("", "")  # status and message of the last Ready condition that caused an Event
    last_plan: LastPlan = field(default_factory=LastPlan)
    retries: Retries = field(default_factory=Retries)
    in_flight: InFlight = field(default_factory=InFlight)
    missing_accounts: dict[str, datetime] = field(default_factory=dict)  # when each was first missing during finalization
    deleted_without_finalizer: Parent | None = None  # the last version of such a parent
    # The last health check of each target with `policy.wait`. Every change of such a target triggers a reconcile.
    health: dict[Key, Checked] = field(default_factory=dict)
    rollout: RolloutState | None = None
    is_watched: bool = False  # the controller has waited for the watches on the recorded targets
    was_interrupted: bool = False  # the last reconcile has not reached its report
    validated_generation: int = 0  # the last generation whose templates and conditions were found valid
    status_lags: bool = False  # the TargetRecords have new targets that the status does not count yet
    revocations: Mapping[Key, Revocation] = field(default_factory=dict)  # the withdrawn access that remains
    access_waves: AccessWaves | None = None  # the waves in which a blocked parent ends its withdrawn access
    orphans: list[str] = field(default_factory=list)  # `status.orphans`: digests of the orphans that it may take back
    request: RequestState = field(default_factory=RequestState)
    rotated: dict[Key, Received] = field(default_factory=dict)  # the Secrets that a running request no longer waits for
    drift: Drift | None = None  # while the parent is cordoned
    tolerated: Tolerated = frozenset()  # the failures from before the last edit, which do not stop dependent parents

    def __post_init__(self) -> None:
        self.records = indexed(self.records)
        self.note_tolerated(self.parent.status)

    @property
    def leaving(self) -> frozenset[Key]:
        """The targets that are recorded, but no longer wanted."""
        wanted = self.last_plan.wanted
        if isinstance(wanted, AllExcept):  # it lists the few unwanted targets, which saves a pass over all records
            return frozenset(self.records.keys() & wanted.unwanted)
        return frozenset(self.records.keys() - wanted)

    def for_gates(self) -> InventoryView:
        """The inventory as evidence for removals."""
        return InventoryView(self.parent, self.records, self.leaving, self.last_plan.unmatched)

    def pack(self, cached: Parent | None) -> None:
        """Compress the parent until its next reconcile. If `cached` is equal, the two share their memory."""
        self.parent = packed(self.parent, cached)
        self.inventory.pack(self.parent)
        self.in_flight.clear()  # it is empty, but has kept its memory

    @property
    def shared(self) -> bool:
        """Whether any target is rendered by several units, or in two different ways."""
        return SHARED in self.records.units or self.has_duplicate

    @property
    def has_duplicate(self) -> bool:
        """Whether a target is rendered in two different ways. Only one plan of all units shows whether that is resolved."""
        item_reasons = (found.problem.reason for found in self.last_plan.all_problems() if found.item)
        return any(self.records.with_reason(Reason.DUPLICATE_TARGET)) or Reason.DUPLICATE_TARGET in item_reasons

    @property
    def is_fully_reconciled(self) -> bool:
        """Whether a full reconcile of this generation has completed, so that single units can be reconciled."""
        return self.last_plan.reconciled_generation == self.parent.generation

    def is_gone(self, key: Key) -> bool:
        """Whether a target is pruned."""
        record = self.records.get(key)
        return record is None or bool(record.gone)

    def note_fully_reconciled(self) -> None:
        """All units of this generation are reconciled."""
        self.last_plan = replace(self.last_plan, reconciled_generation=self.parent.generation)

    def require_full_reconcile(self) -> None:
        """Reconcile no single unit until `note_fully_reconciled`."""
        self.last_plan = replace(self.last_plan, reconciled_generation=0)

    def note_interrupted(self) -> None:
        """A change of the parent has interrupted the reconcile."""
        self.was_interrupted = True
        self.require_full_reconcile()

    def note_tolerated(self, status: Mapping[str, Any]) -> None:
        """Remember the failures that dependent parents tolerate, from a status that describes the present records."""
        if self.parent.traits.is_resource:
            self.tolerated = tolerated_failures(status, self.records, self.tolerated)

    def note_orphans(self, unmatched: Mapping[Key, str], groups: str) -> None:
        """Note the result of matching the records to the groups with `deletion: Orphan`, whose digest is `groups`."""
        self.last_plan = replace(self.last_plan, unmatched=unmatched, orphan_groups="" if unmatched else groups)

    def add_orphan(self, digest: str) -> None:
        """The parent has orphaned an object that it may take back."""
        self.orphans.append(digest)
        del self.orphans[:-MAX_ORPHANS]

    def note_missing_accounts(self, accounts: Iterable[str], now: datetime) -> None:
        """Exactly these ServiceAccounts are missing now."""
        self.missing_accounts = {name: self.missing_accounts.get(name, now) for name in accounts}

    def want(self, keys: Set[Key], identity: Identity | None = None) -> None:
        """Only these targets are wanted, and this ServiceAccount applies them."""
        self.last_plan = replace(self.last_plan, wanted=keys, identity=identity or self.last_plan.identity)

    def set_sources(self, sources: Iterable[Source]) -> None:
        """Only these sources trigger the parent."""
        self.last_plan = replace(self.last_plan, sources=read_by_every_unit(sources))

    def add_sources(self, sources: Iterable[Source]) -> None:
        """These sources trigger all units too."""
        self.last_plan = replace(self.last_plan, sources={**self.last_plan.sources, **read_by_every_unit(sources)})

    def begin_batches(self) -> None:
        """Forget the sources and the unwanted targets, which the batches of a full reconcile find again."""
        self.last_plan = replace(self.last_plan, sources={}, wanted=AllExcept(self.records, frozenset()))

    def accept(self, proposal: Proposal, units: frozenset[str] | None) -> None:
        """Merge the proposal for these units, or for all, into the last plan."""
        records = self.records
        # A frozen unit is not rendered now. Its targets stay, and so do the shared ones, which it may want too.
        frozen = records.of(proposal.frozen | {SHARED}) if proposal.frozen else ()
        candidates = frozenset(records) if units is None else self.leaving.union(records.of(units))
        unwanted = candidates.difference(proposal.wanted, proposal.kept_records, frozen)

        self.last_plan = self.last_plan.merged(proposal, units, AllExcept(records, unwanted))
        self.put_all(proposal.kept_records)
        self.put_removals(proposal.plan)

    def accept_whole(self, proposal: Proposal) -> None:
        """Like `accept`, for a parent that applies all targets or none.

        It replaces the last plan, and changes no record, because a failed rendering must leave the records as they are.
        """
        self.last_plan = replace(
            self.last_plan,
            problems={self.parent.namespace: proposal.problems} if proposal.problems else {},
            sources=proposal.sources,
            units=frozenset(proposal.selection.units),
            identity=proposal.identity,
            wanted=frozenset(self.records) if proposal.frozen else proposal.wanted,
            instances=proposal.instances,
        )

    def use_saved_parent(self) -> None:
        """Continue with the response to the last save, so that the next reconcile sees it even if the watch lags."""
        self.parent = self.inventory.after(self.parent)

    def use(self, parent: Parent) -> None:
        """Continue with this version of the parent."""
        self.parent = parent

    def put(self, key: Key, record: Record | None) -> None:
        """Set the record of a target. None removes it."""
        if record is None:
            self.records.pop(key, None)
        else:
            self.records[key] = record

    def put_all(self, records: Mapping[Key, Record]) -> None:
        """Set the records of several targets."""
        self.records.update(records)

    def put_removals(self, plan: Plan) -> None:
        """Keep the data that planning has added to the records of removals: their change, policy or confirmation."""
        self.put_all({removal.key: removal.item.record for removal in plan.removals if removal.item.record is not None})

    async def save(self, status: Manifest, *, keep_generation: bool = False) -> None:
        """Write the records and the status if they changed, and continue with the parent from the response.

        With `keep_generation`, a response with a newer spec is ignored, so that the status describes one generation.
        """
        self.inventory.catch_up_with(self.parent)
        await self.inventory.write(self.records, status)
        self.status_lags = False
        latest = self.inventory.after(self.parent)
        if not keep_generation or latest.generation == self.parent.generation:
            self.parent = latest

    async def save_shards(self) -> bool:
        """Write only the TargetRecords. Returns False if the records are not safe until `save`."""
        self.inventory.catch_up_with(self.parent)
        self.status_lags = await self.inventory.write_shards(self.records)
        return self.status_lags

    def note_ready(self, status: str, message: str) -> bool:
        """Record the Ready condition. Returns whether it changed."""
        before = self.ready
        self.ready = status, message
        return before != self.ready


def pruned_of(parent: Parent) -> tuple[Pruned, ...]:
    """The removals of the last hour, from the parent's status."""
    entries = parent.status.get("pruned") or ()
    return tuple(Pruned(float(entry["at"]), int(entry["count"]), int(entry.get("data", 0))) for entry in entries)


def reported_ready(parent: Parent) -> tuple[str, str]:
    """Status and message of the stored Ready condition, so that a restart does not repeat its Event."""
    ready = ready_of(parent.status)
    return ready.get("status", ""), ready.get("message", "")
