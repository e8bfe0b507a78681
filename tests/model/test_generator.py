"""The histories of `make e2e` cover the model, and a failure can be shortened and replayed. These tests need no server."""

import shlex
from pathlib import Path

import pytest

from tests.model.generator import quick
from tests.model.outcome import outcome, outcomes
from tests.model.plots import PLOTS, situations
from tests.model.runner import Failure
from tests.model.shrinking import VARIABLE, report, shrink
from tests.model.steps import POLICIES, RESTARTS, STEPS, after, parse, show
from tests.model.world import PARENTS, Unclear, World


def bursts(histories):
    """Each burst, with the worlds before and after it."""
    worlds = [[World(), *outcomes(history)] for history in histories]
    return [row for history, each in zip(histories, worlds, strict=True) for row in zip(each, history, each[1:], strict=False)]


@pytest.fixture(scope="module")
def histories():
    """The histories of `make e2e`."""
    return quick()


@pytest.mark.e2e
def test_the_quick_histories_have_every_step_policy_and_situation(histories):
    """A new rule of the model therefore needs a plot."""
    rows = bursts(histories)
    claims = [(parent, claim) for *_, end in rows for (parent, _), claim in end.claims.items()]
    met = {name for before, _, end in rows for name in situations(before, end)}
    assert {step[0] for _, burst, _ in rows for step in burst} == STEPS.keys()
    assert {word for _, claim in claims for word in claim.policy} == POLICIES.keys()
    assert {parent for parent, _ in claims} == set(PARENTS)
    assert met == {name for *names, _ in PLOTS for name in names}


def test_the_steps_have_an_effect(histories):
    rows = [(outcome(before, ()), burst, end) for before, burst, end in bursts(histories)]
    assert sum(before.objects != end.objects for before, _, end in rows) > len(rows) / 2
    for world, burst, _ in rows:
        for step in burst:
            before, world = world, after(world, step)
            assert world != before or step[0] in {*RESTARTS, "ready"}, step


@pytest.mark.parametrize(
    "text",
    [
        "add a x 1 default + add b x 2 default",
        "add a x 1 force; add b x 2 force",
        "add a x 1 default; set a x 2 + cordon a",
        "add a x 1 default + remove n1 x",
        "add a x 1 default; halt a x 2; up a + policy a x force",
        "drop a x",
    ],
)
def test_a_history_without_one_right_result_is_rejected(text):
    with pytest.raises(Unclear):
        outcomes(parse(text))


def test_a_failing_history_is_shortened_and_printed_for_a_replay(histories):
    """The run is a stand-in that fails at the first step `uncordon`."""

    def run(history):
        failing = (at for at, burst in enumerate(history) if any(step[0] == "uncordon" for step in burst))
        return next((Failure(history[: at + 1], "the rule") for at in failing), None)

    failure = shrink(next(filter(None, map(run, histories))), run)
    rule, _, row, _, command = report(failure, "embedded").splitlines()
    assert [step[0] for burst in failure.history for step in burst] == ["add", "cordon", "uncordon"]
    assert rule == "the rule"
    assert parse(row.strip(' ",')) == parse(shlex.split(command)[0].removeprefix(f"{VARIABLE}=")) == failure.history
    assert [parse(show(history)) for history in histories] == histories


@pytest.mark.parametrize("name", ["world", "model", "steps", "outcome"])
def test_the_model_imports_nothing_of_the_controller(name):
    """A shared function would put the same fault on both sides."""
    lines = Path(__file__).with_name(f"{name}.py").read_text().splitlines()
    modules = {line.split()[1] for line in lines if line.startswith(("from ", "import "))}
    assert {module for module in modules if not module.startswith("tests.model.")} <= {"dataclasses", "typing"}
