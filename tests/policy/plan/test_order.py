"""The order in which targets are written and removed, and the merging of duplicate targets."""

from dataclasses import replace
from itertools import permutations
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import PRUNES, Decision, Verb
from copyhold.policy.plan.order import LAST, RANKS, Plan, block_prunes, in_apply_order, rank, steps
from copyhold.policy.render.duplicates import distinct
from copyhold.policy.ssa.payload import PLAIN, Desired
from tests.support.build import OWNER, hold, item, live, record, want

KINDS = {
    "Namespace": "v1",
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
    "ServiceAccount": "v1",
    "ClusterRole": "rbac.authorization.k8s.io/v1",
    "Role": "rbac.authorization.k8s.io/v1",
    "ClusterRoleBinding": "rbac.authorization.k8s.io/v1",
    "RoleBinding": "rbac.authorization.k8s.io/v1",
    "ConfigMap": "v1",
    "NetworkPolicy": "networking.k8s.io/v1",
    "Deployment": "apps/v1",
    "Gateway": "example.com/v1",
}


def target(kind: str, name: str = "a") -> Desired:
    """A desired target of one of the kinds above."""
    return want(name, kind=kind, api=KINDS[kind])


def made(kind: str, name: str = "a") -> Decision:
    """The decision to create it."""
    return decide(item(target(kind, name)), OWNER)


def taken(kind: str, name: str = "a") -> Decision:
    """The decision to remove it."""
    return decide(item(None, live(hold()), record(target(kind, name))), OWNER)


def _told(decisions: tuple[Decision, ...]) -> list[str]:
    return [f"{decision.verb} {decision.key.kind}" for decision in decisions]


def test_dependencies_are_written_first() -> None:
    decisions = in_apply_order(made(kind) for kind in reversed(KINDS))
    assert [decision.key.kind for decision in decisions] == [
        "Namespace",
        "CustomResourceDefinition",
        "ServiceAccount",
        "ClusterRole",
        "Role",
        "ClusterRoleBinding",
        "RoleBinding",
        "ConfigMap",
        "NetworkPolicy",
        "Deployment",
        "Gateway",
    ]


def test_removal_uses_the_reverse_order() -> None:
    ranks = [rank(decision.key) for decision in in_apply_order(taken(kind) for kind in KINDS)]
    assert ranks == sorted(ranks, reverse=True)
    assert ranks[-1] == rank(Key("", "Namespace", "", "a"))


def test_all_writes_come_before_any_removal() -> None:
    decisions = in_apply_order([taken("ConfigMap"), made("Gateway"), taken("Namespace"), made("Namespace")])
    assert _told(decisions) == ["Create Namespace", "Create Gateway", "Remove ConfigMap", "Remove Namespace"]


def test_rank_depends_on_the_api_group_and_the_kind() -> None:
    assert rank(Key("example.com", "Namespace", "", "a")) == LAST
    assert max(RANKS.values()) < LAST


def test_steps_group_the_decisions_that_may_run_in_parallel() -> None:
    decisions = in_apply_order([taken("Role"), made("Role"), made("ClusterRole"), made("RoleBinding"), made("Namespace")])
    assert [_told(tuple(step)) for step in steps(decisions)] == [
        ["Create Namespace"],
        ["Create ClusterRole", "Create Role"],
        ["Create RoleBinding"],
        ["Remove Role"],
    ]


DECISIONS = st.lists(
    st.builds(
        lambda make, kind, name: (made if make else taken)(kind, name),
        st.booleans(),
        st.sampled_from(sorted(KINDS)),
        st.sampled_from(["a", "b", "c"]),
    ),
    unique_by=lambda decision: decision.key,
    max_size=8,
)


@given(DECISIONS, st.randoms())
def test_order_does_not_depend_on_the_input_order(decisions: list[Decision], random: Random) -> None:
    shuffled = random.sample(decisions, len(decisions))
    plan = in_apply_order(decisions)
    assert in_apply_order(shuffled) == plan
    assert tuple(decision for step in steps(plan) for decision in step) == plan


@given(DECISIONS)
def test_blocked_removal_becomes_a_skip(decisions: list[Decision]) -> None:
    held = block_prunes(decisions, "confirm it")
    assert Plan(OWNER, held).removals == ()
    for before, after in zip(decisions, held, strict=True):
        if before.verb in PRUNES:
            assert (after.verb, after.reason, after.message) == (Verb.SKIP, Reason.PRUNE_BLOCKED, "confirm it")
        else:
            assert after == before


def test_plan_lists_its_writes() -> None:
    same = want()
    skipped = decide(item(same, live(hold()), record(same)), OWNER)
    remarked = decide(item(want(protect=False), live(hold()), record(same), condition=False), OWNER)
    plan = Plan(OWNER, (made("ConfigMap"), skipped, remarked, taken("Role")))
    assert [decision.verb for decision in plan.writes] == [Verb.CREATE, Verb.SKIP, Verb.REMOVE]
    assert [decision.verb for decision in plan.removals] == [Verb.REMOVE]


# One desired state per identity.


def rendered(source: str, body: Manifest | None = None, **rest: object) -> Desired:
    """The same ConfigMap, as this source renders it."""
    return want(source=source, body={"data": body or {"a": "1"}}, **rest)  # type: ignore[arg-type]


def test_equal_renderings_are_one_target() -> None:
    first, second = rendered("one"), rendered("two")
    chosen, clashes = distinct([first, second])
    assert clashes == {}
    (both,) = chosen.values()
    assert (both.manifest, both.digest, both.sources) == (first.manifest, first.digest, ("one", "two"))


def test_one_source_rendered_for_many_units_is_named_once() -> None:
    (both,) = distinct(rendered("one", unit=f"solar-{n}") for n in range(50))[0].values()
    assert both.sources == ("one",)


def test_renderings_that_agree_are_merged() -> None:
    chosen, clashes = distinct([rendered("one", {"a": "1", "c": "3"}), rendered("two", {"b": "2", "c": "3"})])
    assert clashes == {}
    (both,) = chosen.values()
    assert both.manifest["data"] == {"a": "1", "b": "2", "c": "3"}


def test_the_order_of_sources_changes_nothing() -> None:
    parts = [
        rendered("one", {"a": "1"}),
        rendered("two", {"b": "2"}),
        rendered("three", {"c": "3"}),
        rendered("four", {"a": "1"}),
    ]
    results = [distinct(order)[0][parts[0].key] for order in permutations(parts)]
    assert {result.digest for result in results} == {results[0].digest}
    assert all(result.manifest == results[0].manifest for result in results)


def test_additional_part_changes_the_digest() -> None:
    one, two = rendered("one", {"a": "1"}), rendered("two", {"b": "2"})
    both = distinct([one, two])[0][one.key]
    assert both.digest not in (one.digest, two.digest)


@pytest.mark.parametrize(
    ("first", "second", "clash"),
    [
        pytest.param(rendered("one", {"a": "1"}), rendered("two", {"a": "2"}), "data.a", id="a value"),
        pytest.param(rendered("one"), rendered("two", protect=False), "policy", id="the policy"),
        pytest.param(
            want(kind="Deployment", api="apps/v1", source="one"),
            want(kind="Deployment", api="apps/v1beta1", source="two"),
            "apiVersion",
            id="two versions of one object",
        ),
    ],
)
def test_renderings_that_disagree_are_an_error_that_names_both(first: Desired, second: Desired, clash: str) -> None:
    chosen, clashes = distinct([first, second])
    assert chosen == {}
    problem = clashes[first.key]
    assert problem.reason is Reason.DUPLICATE_TARGET
    assert str(problem) == (f"{first.ref} is rendered by one and by two, which differ in {clash}: rename one, or make them equal")


@pytest.mark.parametrize("first", [True, False])
def test_merged_target_is_secret_if_one_rendering_read_a_secret(first: bool) -> None:
    quiet, open_ = WriteOptions(secret=True), WriteOptions()
    manners = (quiet, open_) if first else (open_, quiet)
    chosen, clashes = distinct(replace(want("a"), write_options=write_options) for write_options in manners)
    assert not clashes
    assert [target.write_options for target in chosen.values()] == [quiet]


def test_clash_between_units_of_one_source_names_the_units() -> None:
    first, second = rendered("one", {"a": "1"}, unit="solar-dev"), rendered("one", {"a": "2"}, unit="solar-prod")
    message = str(distinct([first, second])[1][first.key])
    assert "rendered by one for solar-dev and by one for solar-prod" in message


def test_clash_does_not_affect_other_targets() -> None:
    other = want("other")
    chosen, clashes = distinct([rendered("one", {"a": "1"}), other, rendered("two", {"a": "2"})])
    assert list(chosen) == [other.key]
    assert len(clashes) == 1


def test_third_rendering_does_not_resolve_a_clash() -> None:
    chosen, clashes = distinct([rendered("one", {"a": "1"}), rendered("two", {"a": "2"}), rendered("three", {"a": "1"})])
    assert (chosen, len(clashes)) == ({}, 1)


def _nulled(body: Manifest, *paths: tuple[str, ...], write_options: WriteOptions = PLAIN) -> Desired:
    return replace(want(body=body, write_options=write_options), nulls=paths)


def test_null_in_one_rendering_removes_a_field_that_the_other_omits() -> None:
    several = [_nulled({"data": {}}, ("data", "a")), _nulled({"data": {"b": "1"}}, ("data", "c"))]
    chosen, clashes = distinct(several)
    assert not clashes
    assert next(iter(chosen.values())).nulls == (("data", "a"), ("data", "c"))


@pytest.mark.parametrize("order", [1, -1])
def test_null_and_a_value_for_one_field_are_a_clash(order: int) -> None:
    several = [_nulled({"data": {}}, ("data", "a")), _nulled({"data": {"a": "1"}})]
    _, clashes = distinct(several[::order])
    assert "which differ in data.a" in str(next(iter(clashes.values())))


def test_renderings_with_different_write_options_are_a_clash() -> None:
    _, clashes = distinct([_nulled({}, write_options=WriteOptions(repair=False)), _nulled({})])
    assert "which differ in their write options" in str(next(iter(clashes.values())))
