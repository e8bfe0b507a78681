"""The controller agrees with the model in generated histories, and in those that have failed before."""

import os
from functools import partial
from itertools import chain, count, islice

import pytest

from tests.model.faults import FAULTS, avoided
from tests.model.generator import generate, quick
from tests.model.runner import run
from tests.model.shrinking import VARIABLE, report, shrink
from tests.model.steps import parse

REGRESSIONS = [
    "add a x 1 default; add b x 2 default; drop a x",
]
"""When a fault is fixed, add its histories here."""

CHUNKS, CHUNK = 20, 10
FIRST_SEED = int(os.environ.get("COPYHOLD_MODEL_SEED", "1"))


@pytest.fixture
def play(api, manager_access, crds, policies):
    """Runs a history, and returns its failure."""
    return partial(run, api, manager_access)


@pytest.fixture
def check(play, server):
    """Runs histories, and shortens the first one that fails."""

    def check(histories):
        for failure in filter(None, map(play, histories)):
            pytest.fail(report(shrink(failure, play, avoided()), "real" if server.programs else "embedded"), pytrace=False)

    return check


def test_a_few_generated_histories_agree_with_the_model(check):
    """They have every plot once."""
    check(quick(avoided()))


@pytest.mark.soak
@pytest.mark.parametrize("chunk", range(CHUNKS))
def test_many_generated_histories_agree_with_the_model(check, server, chunk):
    """The real server is slower, and runs one history of each chunk."""
    seeds = count(FIRST_SEED + chunk, CHUNKS)
    check(islice(chain.from_iterable(generate(seed, avoided(), noise=4) for seed in seeds), 1 if server.programs else CHUNK))


@pytest.mark.parametrize("text", [os.environ[VARIABLE]] if VARIABLE in os.environ else REGRESSIONS, ids=lambda _: "history")
def test_a_replayed_history_agrees_with_the_model(play, text):
    """The command in the message of a failure runs this test with its history."""
    failure = play(parse(text))
    assert not failure, f"{failure.rule}: {text}"


@pytest.mark.parametrize(
    ("name", "text"), [pytest.param(name, text, id=name) for name, fault in FAULTS.items() for text in fault.histories]
)
def test_a_known_fault_is_detected(play, name, text):
    """This test fails as soon as the controller is right."""
    failure = play(parse(text))
    assert failure, f"{name} is fixed: delete its row in tests/model/faults.py, and add its histories to REGRESSIONS"
    assert FAULTS[name].message in failure.rule
    assert failure.history == parse(text)
