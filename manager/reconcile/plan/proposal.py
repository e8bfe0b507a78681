"""The result of planning."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import field, replace

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.read.plan_context import PlanRequest, UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Source, SourceReader
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.budget import within_budget
from copyhold.policy.render.scope_hints import ScopeHints
from copyhold.policy.render.source_hints import Finding
from copyhold.policy.tenancy import Selection, Tenancy, Unit


@value_class
class Proposal:
    """A plan, and the other results of planning."""

    plan: Plan
    identity: Identity | None = None  # the ServiceAccount
    selection: Selection = field(default_factory=lambda: Selection({}))  # all units of the scope
    problems: tuple[UnitProblem, ...] = ()
    kept_records: Mapping[Key, Record] = field(default_factory=dict)  # of targets without a decision, as after a faulty manifest
    sources: Mapping[Source, frozenset[str]] = field(default_factory=dict)  # what was read, and for which units
    kinds: frozenset[Resource] = frozenset()  # the resources to watch
    requeue_after: float | None = None  # seconds
    prune_message: str = ""  # why the delete budget blocks removals
    needs_full_reconcile: bool = False  # the planned units affect others
    instances: Mapping[str, RenderedInstance] = field(default_factory=dict)  # by unit
    failed: Mapping[str, Problem] = field(default_factory=dict)  # the units that could not be rendered at all
    frozen: frozenset[str] = frozenset()  # the units that are neither rendered nor planned
    hints: ScopeHints = field(default_factory=ScopeHints)  # about the scope, for the status
    findings: Mapping[str, Sequence[Finding]] = field(default_factory=dict)  # hints about sources and templates, by unit
    tenancy: Tenancy | None = None  # the tenancy from which the selection was made
    rendered: Sequence[Unit] = ()  # the units of this plan
    readers: Mapping[Source, set[SourceReader]] = field(default_factory=dict)  # of the sources that a rollout pins
    item_digests: Mapping[tuple[str, str], str] = field(default_factory=dict)  # of `forEach`, by part and group path
    unresolved: frozenset[Key] = frozenset()  # the targets of several units that a problem of these units keeps
    withheld: Mapping[Key, Decision] = field(default_factory=dict)  # for the bindings of failed items; never executed

    @property
    def wanted(self) -> frozenset[Key]:
        """The desired targets of the plan."""
        return frozenset(decision.key for decision in self.plan.decisions if decision.item.desired is not None)


def with_delete_budget(
    proposal: Proposal, parent: Parent, records: Mapping[Key, Record], request: PlanRequest, has_left: Callable[[Record], bool]
) -> Proposal:
    """The proposal with the removals blocked that exceed the delete budget."""
    limited = within_budget(proposal.plan, parent, records, request.recent, request.now, has_left)
    return replace(proposal, plan=limited.plan, prune_message=limited.message)
