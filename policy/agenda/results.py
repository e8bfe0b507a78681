"""The results of the steps of a reconcile, and the events that arrive between them."""

from collections.abc import Collection, Sequence

from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.values import value_class
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan

Units = frozenset[str] | None
"""Some units of a parent, or None for all."""


@value_class
class Batch:
    """Units that are planned and written together."""

    units: Units
    urgent: bool = False  # they were triggered during this reconcile
    is_one_of_several: bool = False  # the others are planned separately, so they must not be able to contradict it


@value_class
class Selected:
    """The units to reconcile."""

    units: Units
    batched_units: frozenset[str] = frozenset()  # all selected units by name if they need several batches; otherwise empty
    new: frozenset[str] = frozenset()  # the batched units without a record
    drifted: frozenset[str] = frozenset()  # those with a target that may differ from its record
    batch_size: int = 1


@value_class
class Planned:
    """The decisions for a batch."""

    batch: Batch
    plan: Plan  # without the removals
    removals: Sequence[Decision] = ()
    staying: Collection[Key] = ()  # the other recorded targets of its units
    problems: Sequence[tuple[str, Problem]] = ()  # the units that need a retry


@value_class
class Written:
    """A batch has no more writes in flight. Its records may have changed the size of the next batches."""

    batch: Batch
    batch_size: int = 1


@value_class
class BudgetChecked:
    """The removals, with a Skip in place of each one that the delete budget blocks."""

    removals: Sequence[Decision]


@value_class
class Pruned:
    """No more removals are in flight."""


@value_class
class Triggered:
    """Watch events have triggered these units."""

    units: frozenset[str]


@value_class
class Entangled:
    """The units affect others, so more units must be planned together."""

    batch: Batch | None = None


@value_class
class ParentBlocked:
    """A problem blocks the whole parent, and belongs in its status."""

    problem: Problem
    batch: Batch | None = None


@value_class
class Interrupted:
    """A user has cordoned, deleted or edited the parent."""


@value_class
class Failed:
    """A step has raised an error, such as a failed save of the inventory."""

    error: Exception
    batch: Batch | None = None


Stop = Entangled | ParentBlocked | Interrupted | Failed
"""After one of these results, the running steps complete, and no batch or removal starts."""

StepResult = Selected | Planned | Written | BudgetChecked | Pruned | Triggered | Stop
