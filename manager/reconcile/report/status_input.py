"""The input from which every kind of parent builds its status."""

from collections.abc import Mapping, Sequence
from dataclasses import field

from copyhold.apis.intent import Identity, ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.policy.plan.partial_failures import Tolerated
from copyhold.policy.prune.budget import Pruned
from copyhold.policy.report.drift import Drift
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rotation.requests import Received


@value_class
class StatusInput:
    """Everything that a parent's status is built from."""

    parent: Parent
    records: Mapping[Key, Record]
    now: str
    parent_problem: Problem | None = None  # it blocks the whole parent
    cordoned: bool = False
    drift: Drift | None = None
    working: bool = False  # the reconcile is not complete
    problems: Sequence[UnitProblem] = ()  # of rendering
    identity: Identity | None = None  # the ServiceAccount
    tenants: tuple[str, ...] | None = None
    pruned: tuple[Pruned, ...] = ()  # the recent removals, for the delete budget
    warnings: tuple[tuple[Reason, str], ...] = ()
    leaving: frozenset[Key] = field(default_factory=frozenset)  # recorded, but no longer wanted
    units: frozenset[str] | None = None  # the selected units; None until the scope has been evaluated
    instances: Mapping[str, RenderedInstance] = field(default_factory=dict)  # by unit
    namespaces: Mapping[str, Manifest] = field(default_factory=dict)  # all of the cluster
    outside: frozenset[Key] = frozenset()  # the targets outside the scope, which are pruned in spite of `parent_problem`
    hints: tuple[str, ...] = ()  # why there may be fewer targets than expected
    rollout: Progress | None = None
    rollout_hints: tuple[str, ...] = ()
    orphan_groups: str = ""  # the digest of the groups with `deletion: Orphan`, once all records are matched to them
    orphans: tuple[str, ...] = ()  # digests of the orphaned objects that the parent may take back
    answered: str = ""  # the token of the last request whose reconcile is complete
    rotated: Mapping[Key, Received] = field(default_factory=dict)  # `ParentState.rotated`
    tolerated: Tolerated = frozenset()  # the failures from before the last edit, which do not stop dependent parents

    def rollout_in(self, phase: Phase) -> Progress | None:
        """The rollout, if it is in this phase."""
        return self.rollout if self.rollout and self.rollout.phase is phase else None

    @property
    def noun(self) -> str:
        """The word for the parent's units in messages."""
        return "tenant" if (self.parent.object.get("spec") or {}).get("scope") == ScopeKind.TENANT else "namespace"
