"""Collects the predicted writes of all parents, so that each parent is planned on the results of the others."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import takewhile
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.client.planner.plan_report import PlannedTarget, PlanReport, Wait
from copyhold.manager.reconcile.read.sources import Source
from copyhold.policy.plan.decision import PRUNES, Verb
from copyhold.policy.prune.containers import containers_of
from copyhold.policy.ssa.outcomes import after_orphan, after_release

TENANCY = frozenset({("", "Namespace"), ("copyhold.dev", "Tenant"), ("capsule.clastix.io", "Tenant")})
"""The kinds on which the scope of every parent may depend."""


class Write(NamedTuple):
    """A write that happens without a user's action."""

    parent: Parent
    target: PlannedTarget

    def result(self, found: Manifest | None) -> Manifest | None:
        """The object after the write."""
        decision = self.target.decision
        if decision.verb not in PRUNES:
            return self.target.preview.result or found
        if found is None or decision.verb == Verb.REMOVE:
            return None
        if decision.keeps_origin:
            return found
        if decision.verb == Verb.ORPHAN or self.target.preview.stays:
            return after_orphan(found, self.parent.manager, labelled=decision.labels_orphan)
        return after_release(found, self.parent.manager, decision.item.managed_by, labelled=decision.labels_orphan)

    @property
    def identity(self) -> tuple[str, ...]:
        """It is equal in two plans that predict the same. A target with a condition may have a random value."""
        decision = self.target.decision
        desired = decision.item.desired
        return decision.verb, decision.reason, desired.digest if desired and not desired.policy.condition else ""


class Aftermath:
    """The writes to each object in their order, and the objects that parents transfer to each other."""

    def __init__(self) -> None:
        self._writes: dict[tuple[str, str], dict[Key, dict[str, Write]]] = defaultdict(dict)  # by kind, object and parent
        self._planned: dict[str, set[Key]] = {}  # by parent
        self._planners: dict[Key, set[str]] = defaultdict(set)
        self._readers: dict[Key, set[str]] = defaultdict(set)  # an empty namespace or name stands for all
        self.transfers: dict[str, dict[Key, Record]] = defaultdict(dict)  # by parent
        self.transfer_waits: dict[Key, tuple[Wait, ...]] = {}

    def before(self, uid: str, key: Key) -> list[Write]:
        """The writes to an object that precede those of a parent."""
        return list(takewhile(lambda write: write.parent.uid != uid, self._writes[key[:2]].get(key, {}).values()))

    def written(self, uid: str, group: str, kind: str) -> list[Key]:
        """The objects of a kind that other parents write before this one."""
        return [key for key in self._writes[group, kind] if self.before(uid, key)]

    def data_deletions_in(self, uid: str, container: Key) -> list[Write]:
        """The deletions of data in a Namespace or of a CRD that precede the writes of a parent."""
        writes = (write for objects in self._writes.values() for key in objects for write in self.before(uid, key))
        deletions = ((write, write.target.decision.source) for write in writes if write.target.deletes_data)
        return [write for write, source in deletions if container in containers_of(source.key, source.resource)]

    def write_of(self, uid: str, key: Key) -> Write | None:
        """The write of one parent to an object."""
        return self._writes[key[:2]].get(key, {}).get(uid)

    def add(self, report: PlanReport, sources: Iterable[Source]) -> set[str]:
        """Replace the writes of a parent. Returns the UIDs of the planned parents whose plans may now be outdated."""
        uid = report.parent.uid
        for source in sources:
            self._readers[Key(source.resource.group, source.resource.kind, source.namespace, source.name)].add(uid)
        transfers = dict(self._new_transfers(report))
        self.transfers[uid] |= transfers
        self.transfer_waits |= {
            each.decision.key: each.rollout_waits for each in report.targets if each.decision.key in transfers
        }
        outdated = {other for record in transfers.values() if record.change for other in (uid, *record.change.next_parents)}

        # A transferred object waits until its next parents are planned.
        happening = (replace(target.outcome, waits=target.waits) for target in report.targets if not target.is_indefinite)
        writes = {each.decision.key: Write(report.parent, each) for each in happening if each.succeeds}
        keys = self._planned.setdefault(uid, set())
        keys.update(target.decision.key for target in report.targets)
        for key in keys:
            self._planners[key].add(uid)
            if self._put(uid, key, None if key in transfers else writes.get(key)):
                outdated |= self._affected(key) - {uid}
        return outdated & self._planned.keys()

    def _new_transfers(self, report: PlanReport) -> Iterator[tuple[Key, Record]]:
        for target in report.targets:
            record = target.decision.item.record
            if record and target.reason == Reason.HANDOVER_PENDING and record.key not in self.transfers[report.parent.uid]:
                yield record.key, replace(record, reason=target.reason)

    def _put(self, uid: str, key: Key, write: Write | None) -> bool:
        """Returns whether the prediction has changed. The writes that were based on the old one are dropped."""
        old = self.write_of(uid, key)
        if (old and old.identity) == (write and write.identity):
            return False
        writes = (*self.before(uid, key), *([write] if write else ()))
        self._writes[key[:2]][key] = {each.parent.uid: each for each in writes}
        return True

    def _affected(self, key: Key) -> set[str]:
        patterns = (key._replace(namespace=space, name=name) for space in ("", key.namespace) for name in ("", key.name))
        affected = self._planners[key].union(*(self._readers.get(pattern, ()) for pattern in patterns))
        affected.update(self._planners.get(Key("", "Namespace", "", key.namespace), ()))  # it may wait for its contents
        if key[:2] in TENANCY:
            affected.update(self._planned)
        return affected - self._writes[key[:2]][key].keys()

    def inventory(self, uid: str, stored: Mapping[Key, Record]) -> Mapping[Key, Record]:
        """A parent's records after its removals, and with its transfers."""
        writes = ((key, self.write_of(uid, key)) for key in stored)
        removed = {key for key, write in writes if write and write.target.verb in (Verb.REMOVE, Verb.RELEASE)}
        return {key: record for key, record in stored.items() if key not in removed} | self.transfers[uid]
