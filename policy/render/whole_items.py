"""Applies an item of `forEach` as a whole: if it fails or loses a target to a rival, all its renderings are withheld.

For example, an item renders a Secret and a Deployment, and another item already has a Secret of that name (`rivals.py`). The
first item then fails, so its Deployment is not applied either. A failed item keeps the targets that it has.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence, Set
from typing import NamedTuple

from copyhold.apis.intent import Intent
from copyhold.apis.meta import Key, Ref, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.record import Record
from copyhold.policy.kube.contents import CRD, has_data
from copyhold.policy.render.duplicates import distinct
from copyhold.policy.render.items import has_failed_item, has_rendered, may_belong_to
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.rivals import without_rivals
from copyhold.policy.ssa.payload import Desired

Refusal = tuple[Desired, Invalid]


class Settlement(NamedTuple):
    """The result of `whole_items`: the renderings that are applied, and those that are not."""

    accepted: list[Desired]  # a shared target names all its items
    working: list[Desired]  # the same renderings, each with its own item
    withheld: list[Desired]  # all renderings of the failed items
    refused: list[Refusal]  # those of the withheld renderings that have made their item fail
    failed: FailedItems


def whole_items(
    targets: Sequence[Desired],
    records: Mapping[Key, Record],
    failed: FailedItems,
    intent: Intent,
    faults: Iterable[tuple[str, Ref | None]] = (),
) -> Settlement:
    """Split the renderings into those that are applied, and those of the items that fail.

    `faults` has the part of each earlier failure, with the document if only its kind is unknown.
    A failed item keeps its targets and competes for no others, so each failure can change the result for further items.
    """
    contest = _Contest(targets, records, failed.copy(), intent)

    # 1. Withhold the items that have already failed, unless they only wait for a CRD that they render themselves.
    contest.withhold(part for part, ref in faults if ref is None or not _renders_crd_of(contest.by_part.get(part, ()), ref))

    # 2. Refuse the items that render one target in two different ways.
    contradictions: list[Refusal] = []
    for key in contest.by_key:
        contradictions += _contradictions(contest.working((key,)), records.get(key))
    contest.refuse(contradictions)

    # 3. Refuse the items that lose a target to a rival, until none does.
    while True:
        working = contest.working(contest.by_key)
        accepted, refused = without_rivals(working, records, intent, contest.failed)
        if not refused:
            return contest.finish(accepted, working)

        losers = contest.certain_refusals(refused) or refused
        while losers:  # a chain of failures must not take a round over all targets for each item
            concerned = contest.refuse(losers)
            _, refused = without_rivals(contest.working(concerned), records, intent, contest.failed)
            losers = contest.certain_refusals(refused)


class _Contest:
    """The renderings of all items, and the items that have failed so far."""

    def __init__(self, targets: Sequence[Desired], records: Mapping[Key, Record], failed: FailedItems, intent: Intent) -> None:
        self.failed = failed
        self.by_key: dict[Key, list[Desired]] = {}
        self.by_part: dict[str, list[Desired]] = {}
        for target in targets:
            self.by_key.setdefault(target.key, []).append(target)
            if target.item:
                self.by_part.setdefault(target.part, []).append(target)

        self._records = records
        self._intent = intent
        self._withheld: dict[str, Sequence[Desired]] = {}  # by part
        self._refused: list[Refusal] = []
        self._recorded: dict[str, list[Key]] = {}  # the rendered targets, by the item in their record
        for key in self.by_key:
            if key in records:
                self._recorded.setdefault(records[key].item, []).append(key)

    def working(self, keys: Iterable[Key]) -> list[Desired]:
        """The renderings of these targets, without those of failed items."""
        found = (target for key in keys for target in self.by_key[key])
        return [target for target in found if target.part not in self._withheld] if self._withheld else list(found)

    def withhold(self, parts: Iterable[str]) -> list[Key]:
        """Withhold the renderings of these parts. Returns the targets for which that can make a difference."""
        concerned: set[Key] = set()
        for part in sorted(set(parts) - self._withheld.keys()):
            self._withheld[part] = renderings = self.by_part.get(part, ())
            for target in renderings:
                self.failed.add(target.unit, target.item)
                if self._may_have_rendered(target):
                    self.failed.add_copy(target.unit, target.item, target.key)
            concerned.update(target.key for target in renderings)
            if renderings:
                concerned.update(self._recorded.get(renderings[0].item, ()))
        return sorted(concerned)

    def refuse(self, refusals: Sequence[Refusal]) -> list[Key]:
        """Like `withhold`, for the items of these renderings."""
        self._refused += refusals
        return self.withhold(target.part for target, _ in refusals)

    def certain_refusals(self, refusals: Sequence[Refusal]) -> list[Refusal]:
        """The refusals of targets that belong to another item or to the spec. No failure of a further item can change them."""
        refused_keys = {target.key for target, _ in refusals}
        taken = set(filter(self._is_taken, refused_keys))
        return [(target, problem) for target, problem in refusals if target.key in taken and not self._has_rendered(target)]

    def finish(self, accepted: list[Desired], working: list[Desired]) -> Settlement:
        """The result. Refused configuration is not pruned, and neither is data that a failed item may inherit."""
        withheld = [target for renderings in self._withheld.values() for target in renderings]
        self.failed.targets.update(target.key for target, _ in self._refused)
        self.failed.targets.update(target.key for target in withheld if has_data(self._records.get(target.key)))
        return Settlement(accepted, working, withheld, self._refused, self.failed)

    def _is_taken(self, key: Key) -> bool:
        """Whether a target belongs to the spec, to an item that renders it again, or to a failed item."""
        if any(not target.item or self._has_rendered(target) for target in self.by_key[key]):
            return True
        return key in self._records and has_failed_item(self._records[key], self._intent, self.failed)

    def _has_rendered(self, target: Desired) -> bool:
        return has_rendered(target.item, self._records.get(target.key))

    def _may_have_rendered(self, target: Desired) -> bool:
        return target.key in self._records and may_belong_to(target.item, self._records[target.key], self._intent)


def _contradictions(renderings: Collection[Desired], record: Record | None) -> Iterator[Refusal]:
    """The renderings of one target in which an item contradicts itself, for example in two units.

    The renderings of the unit that has the target already are not refused, unless they contradict each other.
    """
    if len(renderings) < 2:
        return

    by_item: dict[str, list[Desired]] = {}
    for target in renderings:
        if target.item:
            by_item.setdefault(target.item, []).append(target)

    for own in by_item.values():
        _, clashes = distinct(own)
        for problem in clashes.values():
            recorded = [target for target in own if record is not None and target.part == record.part]
            _, recorded_clashes = distinct(recorded)
            unaffected: Set[str] = set() if recorded_clashes else {target.unit for target in recorded}
            yield from ((target, problem) for target in own if target.unit not in unaffected)


def _renders_crd_of(renderings: Iterable[Desired], ref: Ref) -> bool:
    """Whether an item renders the CRD of a document. The kind stays unknown until that CRD is applied."""
    for manifest in (target.manifest for target in renderings if target.key[:2] == CRD):
        if (text_at(manifest, "spec", "group"), text_at(manifest, "spec", "names", "kind")) == (ref.group, ref.kind):
            versions = manifest["spec"].get("versions")
            return isinstance(versions, list) and any(text_at(version, "name") == ref.version for version in versions)
    return False
