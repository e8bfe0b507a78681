"""The order of work, without a cluster."""

from copy import deepcopy
from dataclasses import replace
from random import Random

import pytest

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Unavailable
from copyhold.apis.record import SHARED
from copyhold.apis.stakater.templateinstance import KIND as INSTANCE
from copyhold.policy.agenda.batching import LANES
from copyhold.policy.agenda.interruption import interrupts
from copyhold.policy.agenda.results import (
    Batch,
    BudgetChecked,
    Entangled,
    Failed,
    Interrupted,
    ParentBlocked,
    Planned,
    Pruned,
    Selected,
    Triggered,
    Written,
)
from copyhold.policy.agenda.state import Agenda, Backlog, Extent, Phase
from copyhold.policy.agenda.steps import CheckBudget, CompleteRendering, PlanBatch, Prune, Report, Wait, Widen, Write, next_step
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.order import Plan
from tests.support.build import OWNER, hold, item, live, parent, record, want

PROBLEM = Unavailable("down")


def removal(unit):
    return decide(item(None, live(hold()), record(want(f"old-{unit}", unit=unit))), OWNER)


class Run:
    """A reconcile whose units are letters. An urgent batch completes first, and the others in order.

    `events` maps a line of the log to a result that arrives after it. `answers` replaces the result of a line once.
    """

    def __init__(self, divided="", *, new="", drifted="", adding="", removing="", events=(), answers=()):
        self.selected = Selected(None, frozenset(divided), frozenset(new), frozenset(drifted))
        self.adding = set(adding + new)
        self.removing = set(removing)
        self.events = dict(events)
        self.answers = dict(answers)
        self.log = []
        self.running = []

    def complete(self, extent=Extent.ALL_IN_BATCHES):
        agenda, step = next_step(Agenda(extent), None)
        while not isinstance(step, Report):
            assert len(self.log) < 500
            agenda, step = next_step(agenda, self.perform(step))
        assert not self.running
        self.report = step
        return self

    def perform(self, step):
        if isinstance(step, Wait):
            return self.wait()
        line, result = self.describe(step)
        self.log.append(line)
        result = self.answers.pop(line)(result) if line in self.answers else result
        if isinstance(step, Widen | CheckBudget):
            assert not self.running
            return result
        self.running.insert(0 if line.endswith("!") else len(self.running), result)
        return self.events.pop(line, None)

    def wait(self):
        return self.running.pop(0)

    def describe(self, step):
        match step:
            case Widen(extent):
                return extent.name, self.selected if extent is Extent.ALL_IN_BATCHES else Selected(None)
            case PlanBatch(batch):
                return f"plan {name_of(batch)}", self.plan(batch)
            case Write():
                return f"write {name_of(step.batch)}", Written(step.batch)
            case CheckBudget(removals):
                return f"budget {units_of(removals)}".strip(), BudgetChecked(list(removals))
            case Prune(rendering):
                assert not self.running
                return f"prune {units_of(rendering.removals)}", Pruned()

    def plan(self, batch):
        units = batch.units or frozenset("abc")
        creates = tuple(decide(item(want(unit, unit=unit), None, None), OWNER) for unit in units & self.adding)
        staying = [removal(unit).key for unit in units - self.removing]
        return Planned(batch, Plan(OWNER, creates), [removal(unit) for unit in units & self.removing], staying)


def name_of(batch):
    return "".join(sorted(batch.units or ["all"])) + "!" * batch.urgent


def units_of(removals):
    return "".join(sorted(decision.source.unit for decision in removals))


def triggered(units):
    return Triggered(frozenset(units))


def entangled(result):
    return Entangled(getattr(result, "batch", None))


def blocked(result):
    return ParentBlocked(PROBLEM, getattr(result, "batch", None))


def failed(result):
    return Failed(PROBLEM, getattr(result, "batch", None))


def wants_again(planned):
    return replace(planned, removals=(), staying=[decision.key for decision in planned.removals])


ORDERS = {
    "one batch": (Run(removing="a", adding="b"), "plan all, budget a, write all, prune a", False),
    "nothing to prune": (Run(), "plan all, budget, write all", False),
    "drift first, new units last": (
        Run("abc", drifted="b", new="a", removing="bc"),
        "plan b, write b, plan c, write c, budget bc, plan a, write a, prune bc",
        False,
    ),
    "a new target waits for the budget": (
        Run("a", adding="a", removing="a"),
        "plan a, budget a, plan a, write a, prune a",
        False,
    ),
    "a joining namespace does not": (
        Run("a", adding="x", events={"write a": triggered("x")}),
        "plan a, write a, plan x!, write x!, budget",
        False,
    ),
    "an urgent selected unit does": (
        Run("ab", new="b", events={"write a": triggered("b")}),
        "plan a, write a, plan b!, budget, plan b, write b",
        False,
    ),
    "an urgent unit is not planned twice": (
        Run("ab", drifted="a", events={"write a": triggered("b")}),
        "plan a, write a, plan b!, write b!, budget",
        False,
    ),
    "an urgent unit waits for its own batch": (
        Run("a", events={"plan a": triggered("a")}),
        "plan a, write a, plan a!, write a!, budget",
        False,
    ),
    "a removal that the budget has not counted": (
        Run(removing="ax", events={"write all": triggered("x")}),
        "plan all, budget a, write all, plan x!, write x!, prune a",
        True,
    ),
    "a removal that is wanted again": (
        Run(removing="ab", events={"write all": triggered("a")}, answers={"plan a!": wants_again}),
        "plan all, budget ab, write all, plan a!, write a!, prune b",
        True,
    ),
    "an entangled urgent unit": (
        Run(removing="a", events={"write all": triggered("x")}, answers={"plan x!": entangled}),
        "plan all, budget a, write all, plan x!",
        True,
    ),
    "a blocked urgent unit keeps its place": (
        Run("ab", drifted="a", removing="b", events={"write a": triggered("b")}, answers={"plan b!": blocked}),
        "plan a, write a, plan b!, plan b, write b, budget b",
        True,
    ),
    "an urgent unit during pruning": (
        Run(removing="a", events={"prune a": triggered("x")}),
        "plan all, budget a, write all, prune a, plan x!, write x!",
        False,
    ),
    "widening forgets the removals": (
        Run("xb", drifted="x", removing="x", answers={"plan b": entangled}),
        "plan x, write x, plan b, ALL_AT_ONCE, plan all, budget, write all",
        False,
    ),
}


@pytest.mark.parametrize(("run", "log", "repeat"), ORDERS.values(), ids=ORDERS)
def test_the_order_of_steps(run, log, repeat):
    run = deepcopy(run).complete()
    assert ", ".join(run.log[1:]) == log
    assert run.report == Report(repeat=repeat)


def test_a_partial_reconcile_that_concerns_the_budget_widens_before_it_writes():
    run = Run(removing="a", answers={"budget a": entangled}).complete(Extent.REQUESTED)
    assert run.log[:4] == ["REQUESTED", "plan all", "budget a", "ALL_IN_BATCHES"]


def test_many_triggered_units_are_divided_into_batches():
    run = Run("abcd", events={f"plan {unit}": triggered("xy") for unit in "abcd"}).complete()
    assert {"write x", "write y"} <= set(run.log)


@pytest.mark.parametrize("line", ["plan a", "write a", "plan b", "write b", "prune a"])
def test_nothing_starts_after_an_interruption_or_a_failure(line):
    run = Run("ab", new="b", removing="a", events={line: Interrupted()}).complete()
    assert (run.log[-1], run.report) == (line, Report(Interrupted()))

    run = Run("ab", new="b", removing="a", events={line: Interrupted()}, answers={line: failed}).complete()
    assert (run.log[-1], type(run.report.stop)) == (line, Failed)


@pytest.mark.parametrize("line", ["ALL_IN_BATCHES", "plan a", "plan b"])
def test_a_blocked_parent_is_reported_without_pruning(line):
    run = Run("ab", new="b", removing="a", answers={line: blocked}).complete()
    assert (run.log[-1], run.report.stop.problem) == (line, PROBLEM)


def test_a_failed_urgent_batch_ends_the_reconcile():
    run = Run(removing="a", events={"write all": triggered("x")}, answers={"write x!": failed}).complete()
    assert (run.log[-1], run.report.stop.error) == ("write x!", PROBLEM)


class RandomRun(Run):
    """Steps complete in any order, and units are triggered at any time."""

    def wait(self):
        batches = [result.batch for result in self.running if not isinstance(result, Pruned)]
        units = [unit for batch in batches for unit in batch.units]
        assert len(units) == len(set(units))
        assert sum(batch.urgent for batch in batches) <= 1
        assert sum(not batch.urgent for batch in batches) <= LANES
        if self.random.random() < 0.15:
            return triggered(self.random.sample("abcdefx", self.random.randint(1, 2)))
        return self.running.pop(self.random.randrange(len(self.running)))


def test_in_any_order_each_unit_is_written_and_new_targets_follow_the_budget():
    for seed in range(200):
        run = RandomRun("abcdef", new="a", drifted="b", adding="c", removing="cd")
        run.random = Random(seed)
        log = run.complete().log
        assert written(log[: log.index("budget cd")]).isdisjoint("ac")
        assert written(log[: log.index("prune cd")]) >= set("abcdef")


def written(log):
    return set("".join(line.removeprefix("write ") for line in log if line.startswith("write")))


@pytest.mark.parametrize(
    "gap",
    [
        {"phase": Phase.COLLECTING},
        {"urgent_plan_failed": True},
        {"stop": Interrupted()},
        {"running": frozenset({Batch(None)})},
        {"ready": Batch(None)},
        {"backlog": Backlog(later=frozenset("a"))},
    ],
    ids=lambda gap: next(iter(gap)),
)
def test_an_incomplete_rendering_has_no_value_to_prune(gap):
    with pytest.raises(ValueError, match="incomplete"):
        CompleteRendering(replace(Agenda(Extent.REQUESTED, Phase.GROWING), **gap))


def test_a_shared_target_is_never_urgent():
    assert not Agenda(Extent.REQUESTED).is_free(SHARED)


def version(generation, *, cordoned=False, **metadata):
    return Parent(parent().kind, {"metadata": {"generation": generation, **metadata}, "spec": {"cordoned": cordoned}})


@pytest.mark.parametrize(
    ("latest", "first", "second"),
    [
        pytest.param(version(2), False, False, id="unchanged"),
        pytest.param(version(1, cordoned=True), False, False, id="a lagging watch"),
        pytest.param(version(3), True, False, id="edited"),
        pytest.param(version(3, cordoned=True), True, True, id="cordoned"),
        pytest.param(version(2, deletionTimestamp="2026-01-01T00:00:00Z"), True, True, id="deleting"),
        pytest.param(None, True, True, id="deleted"),
    ],
)
def test_only_a_cordon_or_a_deletion_interrupts_two_reconciles_in_a_row(latest, first, second):
    assert interrupts(version(2), latest, was_interrupted=False) == first
    assert interrupts(version(2), latest, was_interrupted=True) == second


def test_an_instance_stops_only_for_its_deletion_and_a_library_call_never():
    instance = replace(version(2), kind=INSTANCE)
    assert not interrupts(instance, version(3), was_interrupted=False)
    assert interrupts(instance, None, was_interrupted=False)
    owner = replace(version(2), kind=replace(parent().kind, library=True))
    assert not interrupts(owner, None, was_interrupted=False)
