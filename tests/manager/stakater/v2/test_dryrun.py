"""What is found out before anything of a rendering is applied: refusals, and what its own parts make possible."""

from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any, cast

import pytest

from apis.meta import Key, Manifest
from apis.problems import Blocked, Gone, Invalid, Problem, Stale, Unavailable
from apis.reasons import Reason
from manager.kube.interfaces import Applied, Cluster
from manager.reconcile.context import Clock, ReconcileContext, Wait
from manager.reconcile.live import resource_of
from manager.reconcile.plan_context import UnitProblem
from manager.reconcile.planner import Proposal
from manager.stakater.v2.dryrun import DryRunVerdict, dry_run
from policy.plan.decide import Decision, Verb, decide
from policy.plan.order import Plan, in_apply_order
from policy.ssa.payload import Desired
from tests.support.build import INSTANCE, SHARED_MANAGER, hold, item, live, record, want


class Answers:
    """A cluster that answers dry runs; whatever is no dry run is an error of the code."""

    def __init__(self, refusals: Mapping[str, Problem]) -> None:
        self.refusals = refusals
        self.asked: list[str] = []

    async def apply(self, _resource: object, _namespace: str, name: str, _body: bytes, **how: Any) -> Applied:
        """Refuses what it was told to refuse."""
        assert how["dry_run"] is True
        self.asked.append(name)
        if name in self.refusals:
            raise self.refusals[name]
        return Applied(created=False, object={})


def target(name: str, **more: Any) -> Desired:
    """A ConfigMap as v2 wants it."""
    return want(name, creation="Merge", protect=False, force=True, **more)


def create(name: str, **more: Any) -> Decision:
    """It is not there."""
    return decide(item(target(name, **more)), INSTANCE)


async def rehearsed(
    *decisions: Decision, refusals: Mapping[str, Problem] | None = None, proposal: Proposal | None = None
) -> tuple[DryRunVerdict, list[str]]:
    """The verdict on a plan, and what was tried."""
    cluster = Answers(refusals or {})
    ctx = ReconcileContext(cast(Cluster, cluster), Clock(lambda: datetime(2026, 1, 1, tzinfo=UTC)), cast(Any, None))
    plan = Plan(INSTANCE, in_apply_order(decisions))
    return await dry_run(ctx, plan, proposal or Proposal(plan)), sorted(cluster.asked)


async def test_what_the_server_would_take_is_applied() -> None:
    """Every write is tried, and what is as it should be is not."""
    same = target("same")
    kept = decide(item(same, live(hold(house=SHARED_MANAGER)), record(same)), INSTANCE)
    verdict, asked = await rehearsed(create("a"), create("b"), kept)
    assert verdict == DryRunVerdict()
    assert asked == ["a", "b"]


@pytest.mark.parametrize(
    ("problem", "class_"),
    [
        pytest.param(Invalid(Reason.INVALID, "data.a: must be a string"), Invalid, id="a schema error"),
        pytest.param(Blocked(Reason.REFUSED, "a webhook says no"), Blocked, id="a policy"),
        pytest.param(Unavailable("busy"), Unavailable, id="a server that is busy"),
        pytest.param(Gone("namespaces x not found", what="namespace"), Blocked, id="a namespace that nobody has made"),
    ],
)
async def test_one_refusal_is_enough(problem: Problem, class_: type[Problem]) -> None:
    """It is told by object and reason; what must be made by somebody is not tried again at once."""
    verdict, _ = await rehearsed(create("a"), create("b"), refusals={"b": problem})
    assert [type(each) for each in verdict.refused] == [class_]
    assert verdict.lines == (f"ConfigMap solar-dev/b: {problem.reason}: {problem}",)


async def test_what_moved_meanwhile_is_no_refusal() -> None:
    """It is read, decided and tried again."""
    verdict, _ = await rehearsed(create("a"), create("b"), refusals={"b": Stale("it is there already")})
    assert verdict == DryRunVerdict(stale=frozenset({Key("", "ConfigMap", "solar-dev", "b")}))


async def test_a_conflict_is_known_without_a_dry_run_and_waits_for_the_object() -> None:
    """Nothing is sent when the rendering cannot be applied as a whole anyway."""
    taken = replace(create("a"), verb=Verb.CONFLICT, reason=Reason.TAKEN_OVER, message="another has it")
    verdict, asked = await rehearsed(taken, create("b"))
    assert asked == []
    assert verdict.lines == ("ConfigMap solar-dev/a: TakenOver: another has it",)
    assert verdict.waits == {Wait(resource_of(target("a")), "solar-dev", "a", "solar-dev")}


async def test_what_could_not_be_looked_at_is_a_refusal() -> None:
    """Without its live state nobody knows what an apply would do."""
    problem = Unavailable("the server is gone")
    verdict, asked = await rehearsed(decide(item(target("a"), condition=problem), INSTANCE), create("b"))
    assert verdict.refused == (problem,)
    assert asked == []


async def test_nothing_is_tried_in_a_namespace_that_the_same_rendering_creates() -> None:
    """It would be refused, and come true a moment later."""
    space = create("new", kind="Namespace", namespace="", body={})
    verdict, asked = await rehearsed(space, create("inner", namespace="new"), create("outer"))
    assert verdict == DryRunVerdict()
    assert asked == ["new", "outer"]


def definition(group: str, kind: str) -> Manifest:
    """The part of a definition that says what it defines."""
    return {"spec": {"group": group, "names": {"kind": kind}}}


@pytest.mark.parametrize(
    ("defined", "later"),
    [
        pytest.param("Widget", True, id="this rendering defines the kind"),
        pytest.param("Gadget", False, id="it defines another one"),
    ],
)
async def test_a_kind_that_the_same_rendering_defines_comes_later(defined: str, later: bool) -> None:
    """Everything else is applied first; an unknown kind that nobody defines keeps all of it from being applied."""
    api = "apiextensions.k8s.io/v1"
    made = create("defs", kind="CustomResourceDefinition", namespace="", api=api, body=definition("example.com", defined))
    problem = Blocked(Reason.KIND_UNKNOWN, "Widget is not served")
    of = want("w", kind="Widget", api="example.com/v1")
    proposal = Proposal(Plan(INSTANCE, (made,)), problems=(UnitProblem("solar-dev", problem, "gotemplate[1]", of.ref),))
    verdict, _ = await rehearsed(made, proposal=proposal)
    assert verdict.later == ((problem,) if later else ())
    assert verdict.refused == (() if later else (problem,))
    assert verdict.lines == ("gotemplate[1]: Widget is not served",)
