"""The controller agrees with the model of `forEach`."""

import os
from functools import partial

import pytest

from tests.model.items.model import generate
from tests.model.items.runner import run
from tests.model.shrinking import KILLS, VARIABLE, report, shrink
from tests.model.steps import parse
from tests.support.seed import FIRST_SEED

CHUNK = 10

REGRESSIONS = [
    "toggle unscoped + toggle central; item n1 x 1; item n1 x odd; toggle unscoped; item n1 y 1; item n1 x deleted",
    "toggle common; item n1 x 1 + item n1 y 1; item n1 x vague; item n1 y off; toggle renamed; item n1 x 2",
    "toggle common + toggle central + item n1 x 1 + item n2 x 1; item n1 x odd; item n2 x deleted; item n1 x deleted",
    "toggle common + item n2 y 2 + item n2 x 1; item n2 x vague; toggle common",
    "toggle common + toggle central + item n1 x 1 + item n1 y 1; item n1 x invalid + item n1 y invalid; toggle central",
    "toggle common + item n2 x 1; toggle unscoped + toggle n2 + item n2 x odd",
]


@pytest.fixture
def play(api, manager_access, crds, policies):
    """Runs a history, and returns its failure."""
    return partial(run, api, manager_access)


@pytest.mark.e2e(but="history0")
@pytest.mark.parametrize("text", [os.environ[VARIABLE]] if VARIABLE in os.environ else REGRESSIONS, ids=lambda _: "history")
def test_a_replayed_history_agrees_with_the_model(play, text):
    failure = play(parse(text), kills=int(os.environ.get(KILLS, "0")))
    assert not failure, f"{failure.rule}: {text}"


@pytest.mark.soak
@pytest.mark.parametrize("chunk", range(3))
@pytest.mark.sampled(3)
def test_generated_histories_agree_with_the_model(play, server, chunk):
    """Every third history kills the controller at random writes. The real server runs one history of each chunk."""
    first = FIRST_SEED + chunk * CHUNK
    for seed in range(first, first + (1 if server.programs else CHUNK)):
        kills = 0 if seed % 3 else seed
        if failure := play(generate(seed), kills=kills):
            shortest = shrink(failure, partial(play, kills=kills), lambda history: list(filter(None, history)))
            pytest.fail(report(shortest, "real" if server.programs else "embedded", kills, "tests/model/items"), pytrace=False)
