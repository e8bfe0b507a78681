"""A removal that the delete budget has blocked stays blocked until a user confirms it, or until the target is wanted again."""

from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.manager.controller.controller import Controller
from tests.realserver.access import Access
from tests.support.api import eventually, ref
from tests.support.interleaving import Interleaved
from tests.support.scenario.fleet import NAMES, SPACES, TARGETS, Fleet, fleet, only_in
from tests.support.stage import VERSION, Stage, config_map, group


def test_a_change_of_one_namespace_deletes_nothing_that_is_blocked(stage: Stage) -> None:
    meddling = Interleaved(stage, lambda _call: False, lambda: None)
    meddling.start()
    it = fleet(stage, meddling.manager, group(*TARGETS))
    digest = it.typo()
    for word in SPACES:
        meddling.label(stage.name(word), {"touched": "yes"})
        it.manager.idle()
    it.manager.restart()
    assert (it.blocked("16 of 16"), it.managed()) == (digest, 16)
    it.confirm(digest)
    eventually(lambda: it.managed() == 0)
    stage.ready(it.parent)


def _change_kind(it: Fleet) -> None:
    others = [ref("v1", "Secret", name) for name in NAMES]
    it.stage.edit(it.parent, resources=[group(*others)])
    it.stage.ready(it.parent, "False")
    it.stage.nudge(it.parent)
    it.blocked("16 of 32")


def _want_most_again(it: Fleet) -> None:
    it.stage.edit(it.parent, resources=[only_in("z", *TARGETS)])
    it.blocked("16 of 16")
    it.stage.edit(it.parent, resources=[only_in("abc", *TARGETS)])
    it.blocked("4 of 16")


def _fail_to_render(it: Fleet) -> None:
    it.stage.edit(it.parent, resources=[only_in("z", *TARGETS)])
    it.blocked("16 of 16")
    it.stage.edit(it.parent, resources=[only_in("abc", config_map("x", {"a": "{{ namespace.nothing }}"}))])
    it.blocked("4 of 16")
    it.stage.edit(it.parent, resources=[only_in("z", *TARGETS)])
    it.blocked("16 of 16")


def _render_faulty_manifests(it: Fleet) -> None:
    faulty = [config_map(name, namespace="elsewhere") for name in NAMES]
    it.stage.edit(it.parent, resources=[only_in("z", *TARGETS)])
    it.blocked("16 of 16")
    it.stage.edit(it.parent, resources=[only_in("abc", *TARGETS), only_in("d", *faulty)])
    it.stage.ready(it.parent, "False")
    it.stage.edit(it.parent, resources=[only_in("abc", *TARGETS)])
    it.blocked("4 of 16")


def _wait_an_hour(it: Fleet) -> None:
    it.stage.edit(it.parent, resources=[group(*TARGETS, config_map("extra"), config_map("more"))])
    it.stage.ready(it.parent)
    it.stage.edit(it.parent, resources=[group(*TARGETS)])
    it.stage.ready(it.parent)
    it.stage.edit(it.parent, resources=[group(*TARGETS[:2])])
    it.blocked("8 of 16")
    it.manager.clock.forward(hours=2)
    it.stage.nudge(it.parent)
    it.blocked("8 of 16")


CHANGES = [_change_kind, _want_most_again, _fail_to_render, _render_faulty_manifests, _wait_an_hour]


@pytest.mark.parametrize("change", CHANGES, ids=lambda one: one.__name__[1:])
@pytest.mark.soak
def test_blocked_removals_stay_blocked_when_they_would_fit_the_budget(stage: Stage, change: Callable[[Fleet], None]) -> None:
    """Each change brings the blocked removals under one of the two limits."""
    it = fleet(stage, stage.manager(patience=0), group(*TARGETS))
    change(it)
    assert it.managed() == 16


@pytest.mark.soak
def test_the_block_ends_when_all_targets_are_wanted_again(stage: Stage) -> None:
    it = fleet(stage, stage.manager(patience=0), group(*TARGETS))
    it.typo()
    it.select(stage.mark)
    stage.ready(it.parent)
    stage.edit(it.parent, resources=[only_in("abc", *TARGETS)])
    stage.ready(it.parent)
    assert it.managed() == 12


@pytest.mark.soak
def test_a_confirmation_covers_orphans_and_the_deletions_that_follow_later(stage: Stage) -> None:
    """Targets are orphaned at once and deleted after a delay, so a later reconcile sees only a part of the confirmed set."""
    it = fleet(stage, stage.manager(patience=0.1), group(*TARGETS[:2]), group(*TARGETS[2:], policy={"deletion": "Orphan"}))
    it.confirm(it.typo())
    eventually(lambda: it.managed() == 0)
    stage.ready(it.parent)


@pytest.mark.soak
def test_an_old_confirmation_does_not_release_the_same_objects_again(stage: Stage) -> None:
    """Orphaned objects keep their UIDs, and the annotation stays on the parent."""
    it = fleet(stage, stage.manager(patience=0), group(*TARGETS, policy={"creation": "Merge", "deletion": "Orphan"}))
    first = it.typo()
    it.confirm(first)
    eventually(lambda: it.managed() == 0)
    it.select(stage.mark)
    stage.ready(it.parent)
    second = it.typo()
    assert (it.managed(), second != first) == (16, True)
    it.confirm(second)
    eventually(lambda: it.managed() == 0)


@pytest.mark.soak
def test_late_confirmation_does_not_apply_to_later_removals(stage: Stage) -> None:
    """The targets were wanted again before the annotation was set."""
    it = fleet(stage, stage.manager(patience=0), group(*TARGETS))
    digest = it.typo()
    it.select(stage.mark)
    it.confirm(digest)
    stage.nudge(it.parent)
    assert (it.typo() != digest, it.managed()) == (True, 16)


@pytest.mark.soak
def test_a_nested_reconcile_does_not_get_a_budget_of_its_own(stage: Stage) -> None:
    """Two namespaces leave while the removals in the other two are running. Each half alone fits the budget."""

    def leave() -> None:
        for word in "cd":
            meddling.label(stage.name(word), {"letter": "z"})

    meddling = Interleaved(stage, lambda call: call.verb == "delete", leave)
    meddling.start()
    it = fleet(stage, meddling.manager, group(*TARGETS))
    stage.edit(it.parent, resources=[only_in("cd", *TARGETS)])
    it.blocked("8 of 8")
    assert it.managed() == 8


@pytest.mark.soak
def test_planning_stale_targets_again_deletes_nothing_beyond_the_budget(stage: Stage) -> None:
    """The applies fail because the objects have changed, and by then the Tenant is no longer selected."""

    async def deselected(controller: Controller) -> bool:
        return "labels" not in controller.cache.tenants[stage.name("solar")]["metadata"]

    def meddle() -> None:
        stage.api.merge_patch(ref(VERSION, "Tenant", stage.name("solar")), {"metadata": {"labels": None}}).expect(200)
        eventually(lambda: meddling.manager.call(deselected))
        for word in SPACES:
            for name in NAMES:
                touched = {"metadata": {"annotations": {"touched": "yes"}}}
                stage.api.merge_patch(config_map(name, namespace=stage.name(word)), touched).expect(200)

    meddling = Interleaved(stage, lambda call: call.verb == "apply" and call.body.get("data") == {"a": "2"}, meddle)
    meddling.start()
    policy = {"protect": False, "condition": "true"}  # a condition pins each apply to the resourceVersion
    it = fleet(stage, meddling.manager, group(*TARGETS, policy=policy))
    stage.edit(it.parent, resources=[group(*(config_map(name, {"a": "2"}) for name in NAMES), policy=policy)])
    it.blocked("16 of 16")
    assert it.managed() == 16


@pytest.mark.soak
def test_the_plan_command_shows_the_block_and_the_digest_of_the_controller(stage: Stage, server: Access, tmp_path: Path) -> None:
    it = fleet(stage, stage.manager(patience=0), group(*TARGETS))
    _want_most_again(it)
    arguments = ["plan", "--kubeconfig", str(server.kubeconfig(tmp_path / "kubeconfig")), f"gtr/{stage.name('fleet')}"]
    result = CliRunner().invoke(main, arguments)
    assert (result.exit_code, stage.condition(it.parent, "PruneBlocked")["message"] in result.output) == (1, True)
