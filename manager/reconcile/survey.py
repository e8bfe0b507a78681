"""Finds the units that a change concerns, before a parent with `spec.rollout` writes anything."""

from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import asdict

from apis.intent import Intent, Rollout
from apis.kind import Parent
from apis.meta import GROUP
from apis.problems import Problem
from apis.record import SHARED
from manager.reconcile.planner import Proposal
from manager.reconcile.sources import Reads, Source
from manager.render.documents import visible
from policy.plan.rollout import Fleet, Progress, begin
from policy.plan.rollout_targets import is_change, stays_unhealthy
from policy.ssa.payload import digest_of
from policy.tenancy import served_labels


class Survey:
    """Collects the plans of all units, which may come in batches."""

    def __init__(self, intent: Intent, spec: Rollout) -> None:
        self._intent = intent
        self._pinned: dict[Source | None, str] = {}  # the digests of the inputs; None stands for the parent
        self.fleet = Fleet(spec, frozenset())
        self.declared = digest_of([asdict(intent.scope), *map(asdict, intent.groups)])
        self._account = ""
        self._outdated: set[str] = set()
        self._unhealthy: set[str] = set()
        self._rendered: dict[str, str] = {}  # a digest for each unit
        self._readers: Counter[Source] = Counter()

    async def admits(self, parent: Parent, proposal: Proposal, reads: Reads) -> bool:
        """Whether a plan has the inputs that the survey first saw. A plan from other inputs would bypass the waves."""
        annotations = {key: value for key, value in parent.annotations.items() if not key.startswith(f"{GROUP}/")}
        found: dict[Source | None, str] = {None: digest_of([parent.uid, parent.generation, parent.labels, annotations])}
        for source in proposal.readers:
            try:
                found[source] = digest_of(list(map(visible, await reads[source])))
            except Problem as problem:
                found[source] = problem.reason
        return all(self._pinned.setdefault(source, digest) == digest for source, digest in found.items())

    async def add(self, parent: Parent, proposal: Proposal, reads: Reads) -> None:
        """Pin the inputs of a plan, and note what it would change."""
        await self.admits(parent, proposal, reads)
        self.update(proposal, ())
        self._account = proposal.plan.owner.account
        self._readers.update({source: len(units) for source, units in proposal.readers.items()})
        self._outdated.update(each.unit for each in proposal.problems)
        self._outdated.update(each.source.unit for each in proposal.plan.decisions if is_change(each))
        self._unhealthy.update(each.source.unit for each in proposal.plan.decisions if stays_unhealthy(each))

    def update(self, proposal: Proposal, planned: Collection[str] | None) -> None:
        """Follow a plan of these units, or of all. Units join, leave and change without a new revision."""
        served = served_labels(self._intent, proposal.rendered, proposal.tenancy) if proposal.tenancy else {}
        self.fleet = self.fleet.updated(self.fleet.units if planned is None else planned, served)
        for unit in list(self._rendered) if planned is None else planned:
            self._rendered.pop(unit, None)
        digests: dict[str, list[str]] = {}
        for desired in (each.item.desired for each in proposal.plan.decisions):
            if desired is not None and not desired.policy.condition:  # with a condition, each rendering may differ
                digests.setdefault(desired.unit, []).append(desired.digest)
        self._rendered |= {unit: digest_of(sorted(found)) for unit, found in digests.items()}

    def begin(self, before: Progress, previous: "Survey | None" = None) -> Progress:
        """The rollout of what was planned. A unit that has joined the same scope since the `previous` survey does not wait."""
        shared = sorted((str(source), self._pinned[source]) for source, count in self._readers.items() if count > 1)
        revision = digest_of([self._pinned.get(None), self._account, shared])
        outdated = frozenset(self._outdated & self.fleet.units)
        if previous is not None and previous.declared == self.declared:
            outdated &= previous.fleet.units
        return begin(before, self.fleet, revision, outdated, self.digest, frozenset(self._unhealthy))

    def digest(self, units: Iterable[str]) -> str:
        """A digest of the groups, and of the targets of these units."""
        return digest_of([self.declared, [self._rendered.get(unit) for unit in (SHARED, *sorted(units))]])
