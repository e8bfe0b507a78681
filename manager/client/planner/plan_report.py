"""The plan of one parent: the action for each target, and whether it would succeed. All output formats use these exit codes:

1   the command failed, a parent is blocked (invalid, no ServiceAccount, no tenant), a source or document fails, or a
    target is in Conflict, is rejected by the server, or its removal needs a confirmation; the order of the files can delete data
2   otherwise, if at least one target would be written, now or after a wait other than a cordon or a condition
0   there is nothing to do
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from enum import Enum, StrEnum, auto
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import KEPT, Reason
from copyhold.apis.values import value_class
from copyhold.manager.dryrun.preview import Preview
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.policy.change_order import Order
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.plan.ownership.precedence import unforceable_conflicts
from copyhold.policy.plan.ownership.takeovers import takeover_note
from copyhold.policy.prune.budget import deletes_data
from copyhold.policy.write.recreation import replaces_data

QUIET = (
    KEPT
    | {Reason.ABSENT, Reason.CLEANED_UP, Reason.CONDITION_NOT_MET, Reason.DELETING, Reason.REPLACED}
    | {Reason.CORDONED, Reason.TERMINATING, Reason.UNCHANGED}
)
"""The reasons for skipping a target that do not count as a failure."""

SETTLED = frozenset({Reason.UNCHANGED, Reason.CONDITION_NOT_MET, Reason.CLEANED_UP, Reason.KEPT_SINCE_UPGRADE})
"""The reasons for a Skip that lasts until the next edit."""


class PlanState(StrEnum):
    """The state of a parent in a plan."""

    PLANNED = "Planned"
    DELETING = "Deleting"
    CORDONED = "Cordoned"
    HELD = "Held"


class Hidden(Enum):
    """The values of a target that may come from a Secret."""

    NOTHING = auto()
    OLD = auto()
    ALL = auto()


class Wait(NamedTuple):
    """The end of a wait, in words that can follow the name of an object."""

    end: str
    is_indefinite: bool = True  # time alone does not end it
    is_rollout: bool = False


CONFIRMATION = Wait("after a confirmation")


@value_class
class Claims:
    """The PersistentVolumeClaims in a namespace that is deleted."""

    namespace: str
    names: tuple[str, ...] = ()
    unknown: str = ""  # why they cannot be listed


@value_class
class PlannedTarget:
    """The decision for one target, and the changes that it would make."""

    decision: Decision
    preview: Preview
    waits: tuple[Wait, ...] = ()  # when it happens, such as "in wave 3" and "after a confirmation"
    later: PlannedTarget | None = None  # for a Skip with `waits`: what happens after them
    granted: tuple[str, ...] = ()  # the subjects that a binding gains, such as "User alice"
    revoked: tuple[str, ...] = ()  # the subjects that it loses, even if the write itself fails or waits
    old_role: str = ""  # the name of the role that the `revoked` subjects lose
    new_role: str = ""
    hidden: Hidden = Hidden.NOTHING  # print subjects and roles only through `cli.plan.output.subjects`
    claims: Claims | None = None  # only for the deletion of a Namespace

    @property
    def is_indefinite(self) -> bool:
        """Whether time alone does not end its waits."""
        return any(wait.is_indefinite for wait in self.waits)

    @property
    def rollout_waits(self) -> tuple[Wait, ...]:
        """The waits that also delay a revocation, or a move to another parent."""
        return tuple(wait for wait in self.waits if wait.is_rollout)

    @property
    def wait_ends(self) -> list[str]:
        """The waits in words."""
        return list(dict.fromkeys(wait.end for wait in self.waits))

    @property
    def outcome(self) -> PlannedTarget:
        """What happens after all waits."""
        return self.later or self

    @property
    def succeeds(self) -> bool:
        """Whether the object is written."""
        return self.count in _WRITES

    @property
    def force(self) -> bool:
        """Whether the apply would take over fields from other field managers."""
        return self.decision.forces and not unforceable_conflicts(self.decision, self.preview.taken)

    @property
    def verb(self) -> Verb:
        """The decision's verb, or Conflict if the server would report a conflict."""
        return Verb.CONFLICT if self.preview.taken and not self.force else self.decision.verb

    @property
    def reason(self) -> Reason:
        """The reason for the verb, or for the failure."""
        if self.preview.problem is not None:
            return self.preview.problem.reason
        return Reason.FIELD_TAKEN if self.verb != self.decision.verb else self.decision.reason

    @property
    def message(self) -> str:
        """The message of the failure, or else of the decision."""
        if self.preview.problem is not None:
            return str(self.preview.problem)
        return "" if self.preview.recreated else self.decision.message  # that of a takeover promises the same UID

    @property
    def note(self) -> str:
        """What a takeover leaves with other clients."""
        item = self.decision.item
        if self.preview.note is not None:
            return self.preview.note
        return takeover_note(item, item.live) if item.desired and self.decision.created else ""

    @property
    def recreates(self) -> bool:
        """Whether `policy.recreate` replaces the object, now or after a confirmation."""
        return self.preview.recreated or self.reason == Reason.RECREATE_BLOCKED

    @property
    def deletes_data(self) -> bool:
        """Whether the reconcile deletes an object that may contain data. A deletion that waits does not count."""
        return deletes_data(self.decision) or (self.preview.recreated and replaces_data(self.decision))

    @property
    def count(self) -> str:
        """The entry of `COUNTS` under which the target is counted."""
        if self.preview.problem is not None:
            return "failed"
        if self.verb != Verb.SKIP:
            return self.verb.lower()
        if self.decision.metadata_only:
            return "apply"
        if self.reason == Reason.UNCHANGED:
            return "unchanged"
        return "skipped" if self.reason in QUIET else "failed"


@value_class
class PlannedWave:
    """A wave that has not ended."""

    number: int
    units: tuple[str, ...]
    stage: str = ""  # only for a parent with spec.rollout.stages
    promotion: bool = False  # it starts only after a promotion


@value_class
class OrderRisk:
    """Data that the whole change keeps, but that is deleted while only the `written` objects have changed."""

    key: Key
    written: frozenset[Key]
    order: Order | None  # None if no order is safe


@value_class
class PlanReport:
    """The plan of one parent."""

    parent: Parent
    standing: PlanState
    account: str = ""
    problem: Problem | None = None
    notes: tuple[str, ...] = ()
    problems: tuple[UnitProblem, ...] = ()
    targets: tuple[PlannedTarget, ...] = ()
    reads_secrets: bool = False
    waves: tuple[PlannedWave, ...] = ()
    warnings: tuple[str, ...] = ()  # they do not affect the exit code
    data: frozenset[Key] = frozenset()  # the recorded targets that may contain data
    risks: tuple[OrderRisk, ...] = ()
    owner: Owner | None = None  # set if it has targets
    canaries: frozenset[str] | None = None  # the units of the first stage, if spec.rollout has a canary or stages


@value_class
class Omission:
    """A kind that the user may not read."""

    kind: str
    message: str
    may_hide_changes: bool


COUNTS = ("create", "adopt", "apply", "remove", "release", "orphan", "conflict", "failed", "unchanged", "skipped")
_WRITES = frozenset(COUNTS[:6])
_ERRORS = frozenset({"conflict", "failed"})


def is_settled(target: PlannedTarget) -> bool:
    """Whether nothing happens to the target until the next edit."""
    is_quiet = target.count in ("unchanged", "skipped") and target.reason in SETTLED
    changes_access = any(each.granted or each.revoked for each in (target, target.outcome))
    return is_quiet and not target.waits and not changes_access


def is_unchanged(report: PlanReport) -> bool:
    """Whether the parent has no change, no wait and no error."""
    return not (report.problem or report.problems or report.waves or report.risks) and all(map(is_settled, report.targets))


def summary(reports: Iterable[PlanReport]) -> dict[str, int]:
    """The number of targets for each entry of `COUNTS`."""
    counted = Counter(target.count for report in reports for target in report.targets)
    return {word: counted[word] for word in COUNTS}


def exit_code(reports: Sequence[PlanReport], omissions: Sequence[Omission] = ()) -> int:
    """0 if there is nothing to do, 2 if there are changes, and 1 if anything would fail."""
    if any(omission.may_hide_changes for omission in omissions):
        return 1
    counts = summary(reports)
    if any(report.problem or report.problems or report.risks for report in reports) or any(counts[word] for word in _ERRORS):
        return 1
    intended = (Reason.CORDONED, Reason.CONDITION_NOT_MET)
    targets = [target for report in reports for target in report.targets]
    pending = [target for target in targets if target.later and target.reason not in intended]
    if any(CONFIRMATION in target.waits for target in pending):
        return 1
    return 2 if pending or any(target.succeeds or target.revoked for target in targets) else 0
