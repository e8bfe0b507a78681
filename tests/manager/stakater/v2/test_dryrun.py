"""The server-side dry runs before a rendering is applied."""

from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any, cast

import pytest

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Gone, Invalid, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Applied, Cluster
from copyhold.manager.reconcile.context import Clock, ReconcileContext, Wait
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.stakater.v2.dryrun import DryRunVerdict, dry_run
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan, in_apply_order
from copyhold.policy.ssa.payload import Desired
from tests.support.build import INSTANCE, SHARED_MANAGER, hold, item, live, record, want


class Answers:
    """A cluster that accepts only dry runs."""

    def __init__(self, refusals: Mapping[str, Problem]) -> None:
        self.refusals = refusals
        self.asked: list[str] = []

    async def apply(self, _resource: object, _namespace: str, name: str, _body: bytes, **how: Any) -> Applied:
        """Raise the configured refusal for the object, if any."""
        assert how["dry_run"] is True
        self.asked.append(name)
        if name in self.refusals:
            raise self.refusals[name]
        return Applied(created=False, object={})


def target(name: str, **more: Any) -> Desired:
    """A desired ConfigMap of a v2 instance."""
    return want(name, creation="Merge", protect=False, force=True, **more)


def create(name: str, **more: Any) -> Decision:
    """The decision to create a missing ConfigMap."""
    return decide(item(target(name, **more)), INSTANCE)


async def rehearsed(
    *decisions: Decision, refusals: Mapping[str, Problem] | None = None, proposal: Proposal | None = None
) -> tuple[DryRunVerdict, list[str]]:
    """The result of the dry runs for a plan, and the objects that were tried."""
    cluster = Answers(refusals or {})
    ctx = ReconcileContext(cast(Cluster, cluster), Clock(lambda: datetime(2026, 1, 1, tzinfo=UTC)), cast(Any, None))
    plan = Plan(INSTANCE, in_apply_order(decisions))
    return await dry_run(ctx, plan, proposal or Proposal(plan)), sorted(cluster.asked)


async def test_plan_is_accepted_if_all_dry_runs_pass() -> None:
    same = target("same")
    kept = decide(item(same, live(hold(manager_prefix=SHARED_MANAGER)), record(same)), INSTANCE)
    verdict, asked = await rehearsed(create("a"), create("b"), kept)
    assert verdict == DryRunVerdict()
    assert asked == ["a", "b"]


@pytest.mark.parametrize(
    ("problem", "class_"),
    [
        pytest.param(Invalid(Reason.INVALID, "data.a: must be a string"), Invalid, id="a schema error"),
        pytest.param(Blocked(Reason.REFUSED, "a webhook says no"), Blocked, id="a policy"),
        pytest.param(Unavailable("busy"), Unavailable, id="a server that is busy"),
        pytest.param(Gone("namespaces x not found", what="namespace"), Blocked, id="a missing namespace"),
    ],
)
async def test_one_refusal_fails_the_whole_plan(problem: Problem, class_: type[Problem]) -> None:
    verdict, _ = await rehearsed(create("a"), create("b"), refusals={"b": problem})
    assert [type(each) for each in verdict.refused] == [class_]
    assert verdict.lines == (f"ConfigMap solar-dev/b: {problem.reason}: {problem}",)


async def test_concurrent_change_is_not_a_refusal() -> None:
    verdict, _ = await rehearsed(create("a"), create("b"), refusals={"b": Stale("it is there already")})
    assert verdict == DryRunVerdict(stale=frozenset({Key("", "ConfigMap", "solar-dev", "b")}))


async def test_a_conflict_is_known_without_a_dry_run_and_waits_for_the_object() -> None:
    taken = replace(create("a"), verb=Verb.CONFLICT, reason=Reason.TAKEN_OVER, message="another has it")
    verdict, asked = await rehearsed(taken, create("b"))
    assert asked == []
    assert verdict.lines == ("ConfigMap solar-dev/a: TakenOver: another has it",)
    assert verdict.waits == {Wait(resource_of(target("a")), "solar-dev", "a", "solar-dev")}


async def test_unreadable_object_is_a_refusal() -> None:
    problem = Unavailable("the server is gone")
    verdict, asked = await rehearsed(decide(item(target("a"), condition=problem), INSTANCE), create("b"))
    assert verdict.refused == (problem,)
    assert asked == []


async def test_no_dry_run_is_sent_in_a_namespace_that_the_same_rendering_creates() -> None:
    space = create("new", kind="Namespace", namespace="", body={})
    verdict, asked = await rehearsed(space, create("inner", namespace="new"), create("outer"))
    assert verdict == DryRunVerdict()
    assert asked == ["new", "outer"]


def definition(group: str, kind: str) -> Manifest:
    """The fields of a CRD that name its kind."""
    return {"spec": {"group": group, "names": {"kind": kind}}}


@pytest.mark.parametrize(
    ("defined", "later"),
    [
        pytest.param("Widget", True, id="this rendering defines the kind"),
        pytest.param("Gadget", False, id="it defines another one"),
    ],
)
async def test_kind_defined_by_the_same_rendering_is_applied_later(defined: str, later: bool) -> None:
    api = "apiextensions.k8s.io/v1"
    made = create("defs", kind="CustomResourceDefinition", namespace="", api=api, body=definition("example.com", defined))
    problem = Blocked(Reason.KIND_UNKNOWN, "Widget is not served")
    of = want("w", kind="Widget", api="example.com/v1")
    proposal = Proposal(Plan(INSTANCE, (made,)), problems=(UnitProblem("solar-dev", problem, "gotemplate[1]", of.ref),))
    verdict, _ = await rehearsed(made, proposal=proposal)
    assert verdict.later == ((problem,) if later else ())
    assert verdict.refused == (() if later else (problem,))
    assert verdict.lines == ("gotemplate[1]: Widget is not served",)
