"""The result of the stage "render": the desired targets, and the failures that leave others unknown.

An item of `forEach` gets all of its targets or none. If one of them fails, the others are *withheld*.
"""

from dataclasses import dataclass, field

from copyhold.apis.intent import NO_GROUP, GroupRef, Intent
from copyhold.apis.meta import Key, Ref
from copyhold.apis.parts import part
from copyhold.apis.problems import Problem
from copyhold.apis.record import Record
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.producers.kept_by_failures import Failures
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import Tenancy


@dataclass(slots=True)
class Rendering:
    """The rendered targets. `unknown` contains the units that had a problem."""

    desired: dict[Key, Desired] = field(default_factory=dict)
    problems: list[UnitProblem] = field(default_factory=list)
    unknown: set[str] = field(default_factory=set)
    kept_records: dict[Key, Record] = field(default_factory=dict)  # of the targets with a faulty manifest
    instances: dict[str, RenderedInstance] = field(default_factory=dict)  # by unit
    failed: dict[str, Problem] = field(default_factory=dict)  # the units that could not be rendered at all
    observed: dict[Key, Live | None] = field(default_factory=dict)  # the live state on which a manifest depends
    failed_items: FailedItems = field(default_factory=FailedItems)
    unmerged: list[Desired] = field(default_factory=list)  # each accepted rendering, with its own unit and item
    # The part of each failed item. The `Ref` names the document if its only fault is an unknown kind, and is otherwise None.
    faults: list[tuple[str, Ref | None]] = field(default_factory=list)
    withheld: list[Desired] = field(default_factory=list)  # the renderings of the failed items
    # `failed_items` without those whose only fault is that another item has one of their targets.
    incomplete_items: FailedItems = field(default_factory=FailedItems)

    def fail(self, unit: str, problem: Problem, source: str = "", ref: Ref | None = None, group: GroupRef = NO_GROUP) -> None:
        """Record a problem. The desired targets of this unit are then not fully known."""
        self.problems.append(UnitProblem(unit, problem, source, ref, group))
        self.unknown.add(unit)

    def fail_item(self, unit: str, item: str, ref: GroupRef, problem: Problem, unserved: Ref | None = None) -> None:
        """Record the problem of one item. The other targets of its unit are still known.

        `unserved` is the item's document, if its only fault is that the cluster does not serve its kind.
        """
        self.problems.append(UnitProblem(unit, problem, ref.path, group=ref, item=item))
        self.faults.append((part(unit, item), unserved))
        self.failed_items.add(unit, item)

    def next_plan(self, wait: float | None) -> float | None:
        """The seconds until the next plan: `wait`, unless a chart must be pulled again before that."""
        retries = (instance.generated.retry_after for instance in self.instances.values() if instance.generated)
        return min((seconds for seconds in (wait, *retries) if seconds is not None), default=None)

    def failures(self, intent: Intent, tenancy: Tenancy) -> Failures:
        """The failed units and items."""
        return Failures(intent, tenancy, self.unknown, self.failed_items)
