"""What a pass looks at beside its parent, what it is asked for, and what may keep it from knowing."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING

from apis.meta import Key, Manifest, Ref
from apis.problems import Problem
from manager.kube.interfaces import ClusterReader
from manager.reconcile.index import TargetIndex
from manager.reconcile.live import CreatedBy
from manager.render.coercion import Schemas
from manager.render.pool import Renderer
from policy.account import Accounts
from policy.plan.prune_budget import Pruned
from policy.tenancy import Tenancy

if TYPE_CHECKING:
    from manager.render.helm.charts import Charts


@dataclass(frozen=True, slots=True)
class PlanContext:
    """What a pass looks at beside its parent. The same type serves the controller, `plan` and tests.

    `templates` tells the Template by group, kind, namespace and name as the watches have shown it; None: it is not there.
    `catch_up` waits until that is as new as the server's; None where no watch can lag. Without `charts` no chart is rendered.
    """

    reader: ClusterReader
    renderer: Renderer
    schemas: Schemas
    tenancy: Tenancy
    accounts: Accounts
    index: TargetIndex
    exists: Callable[[str], bool]
    records_say: CreatedBy
    optimistic: bool = True
    note: Callable[[str], None] = lambda _text: None
    templates: Callable[[Ref], Manifest | None] = lambda _ref: None
    catch_up: Callable[[Ref], Awaitable[None]] | None = None
    charts: "Charts | None" = None

    @property
    def reserved(self) -> frozenset[str]:
        """Namespaces that no selection reaches."""
        return frozenset({self.accounts.manager_namespace})


@dataclass(frozen=True, slots=True)
class PlanRequest:
    """What one pass is asked for. `units` None: all of them, `still`: those that are frozen. `fresh`: targets to be read anew."""

    now: datetime
    units: frozenset[str] | None = None
    fresh: frozenset[Key] = frozenset()
    recent: tuple[Pruned, ...] = ()
    only: frozenset[Key] | None = None
    still: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class UnitProblem:
    """Why something of a unit could not be made out: nothing of the parent is removed there."""

    unit: str
    problem: Problem
    source: str = ""
    ref: Ref | None = None  # of the document that it is about
