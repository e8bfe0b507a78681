"""The controller keeps the three rules of docs/concepts/deletion.md, in the plots and in generated histories."""

import os
from functools import partial

import pytest

from tests.model.shrinking import VARIABLE, report, shrink
from tests.model.stakes.generator import generate
from tests.model.stakes.plots import PLOTS
from tests.model.stakes.runner import run
from tests.model.stakes.steps import STEPS, possible
from tests.model.steps import parse
from tests.support.seed import FIRST_SEED

CHUNKS = 10
CHUNK = 10
REPLAYED = {"given": os.environ[VARIABLE]} if VARIABLE in os.environ else PLOTS


@pytest.fixture
def play(api, manager_access, crds, policies):
    """Runs a history, and returns its failure."""
    return partial(run, api, manager_access)


@pytest.mark.e2e
@pytest.mark.parametrize("text", REPLAYED.values(), ids=REPLAYED)
def test_a_replayed_history_keeps_the_rules(play, text):
    """The command in the message of a failure runs this test with its history."""
    failure = play(parse(text))
    assert not failure, f"{failure.rule}\nin the history: {text}"


@pytest.mark.soak
@pytest.mark.parametrize("text", REPLAYED.values(), ids=REPLAYED)
def test_a_history_keeps_the_rules_under_generated_roles(play, text):
    failure = play(parse(text), generated_roles=True)
    assert not failure, f"{failure.rule}\nin the history: {text}"


@pytest.mark.soak
@pytest.mark.parametrize("chunk", range(CHUNKS))
@pytest.mark.sampled(4)
def test_generated_histories_keep_the_rules(play, server, chunk):
    """The real server is slower, and runs one history of each chunk."""
    first = FIRST_SEED + chunk * CHUNK
    for seed in range(first, first + (1 if server.programs else CHUNK)):
        if failure := play(generate(seed)):
            shortest = shrink(failure, play, possible)
            pytest.fail(report(shortest, "real" if server.programs else "embedded", tests="tests/model/stakes"), pytrace=False)


@pytest.mark.soak
def test_the_generated_histories_of_the_soak_have_every_kind_of_step():
    bursts = [burst for seed in range(1, 1 + CHUNKS * CHUNK) for burst in generate(seed)]
    assert {step[0] for burst in bursts for step in burst} == set(STEPS)
