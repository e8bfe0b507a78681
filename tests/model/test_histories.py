"""The controller agrees with the model in generated histories, and in those that have failed before."""

import os
from functools import partial
from itertools import chain, count, islice

import pytest

from tests.model.generator import generate, quick
from tests.model.plots import PLATFORM_POLICIES, collisions
from tests.model.runner import run
from tests.model.shrinking import KILLS, VARIABLE, report, shrink
from tests.model.steps import parse, show
from tests.support.seed import FIRST_SEED

REGRESSIONS = [
    "add a open wide default; add c open wide force; set a open 1; overwrite n1 open + add b z 1 immediate",
    "add b x 2 default; add c x 2 force; add a x 1 default; delete b",
    "add c z added default; add a z 2 take; set a z 1",
    "add a x 1 fields; add c x 2 force; drop a x",
    "add c x 1 default; add a x 1 merge; set a x 2; drop a x",
    "add b y 1 protect; rename b y x 1 + add a y 1 force,once,take; leave n2",
    "add a z 1 default; policy a z once,protect; policy a z default; remove n2 z",
    "add a secret 1 default; overwrite n1 secret; drop a secret + add b secret 1 default; delete b",
    "add a x 1 once; overwrite n1 x; policy a x once,orphan; policy a x force,orphan",
    "add a x 1 default; add b x 2 default; drop a x",
    "add a x 1 default; rename a x y refused",
    "add b z 1 merge; drop b z; add b z 1 take; add a y 1 default; rename a y z 2; rollout a on; drop a z",
    "add a x 1 once; add b x 1 once; drop a x",
    "add a x 1 default; add b y 1 default; cordon b; add b x 1 default + drop a x",
    "add a x 1 default; cordon a; policy a x orphan; delete a",
    "add a x 1 default; overwrite n1 x; policy a x orphan; drop a x",
    "add a x wide orphan; leave n1 + leave n2; annotate n2 x; set a x 2; restart; join n1 + join n2",
    "add a immutable 1 orphan; set a immutable 2",
    "add a x 1 default; rehash a 1; rehash a 2",
    "add a secret 1 default; add b secret 1 default; source 2",
    "add a x 1 default; cordon a; add a y 1 default; ready a",
    "add b x 1 default + add b secret 1 default; halt b x 2; up b; source 2",
    "add a x 1 default; halt a x 2; up a; add a y 1 default; set a x 3",
    "add b x 1 default; halt b x 2; resume b; add b y 1 default",
    "add a x 1 default + add a secret 1 default; halt a x 2; source none; policy a secret immediate",
    "add a x 1 default; halt a x 2; up a; policy a x force; down a; policy a x default",
    "add a x 1 default; leave n2; halt a x 2; cordon a; join n2; add a y 1 default; uncordon a",
    "add b api 1 default; halt b api 2; leave n2; up b; policy b api orphan",
    "add a x wide default; add b x 2 default; delete a",
    "add a x wide protect; drop a x + add b x 2 protect",
    "add a x 1 default; add b x wide default; drop a x; set b x 2",
    "add a x wide default; add b x 2 default; cordon b; drop a x; restart; uncordon b",
    "create n1 x none + leave n2; add a x wide merge; add b x 2 merge; drop a x",
    "add a x 1 protect; add c x added default",
    "add c x added default; add a x 1 protect,take",
    "add a key 1 once; add c key 2 once; drop a key",
]
"""When a fault is fixed, add its histories here."""

CHUNKS, CHUNK = 20, 10


@pytest.fixture
def play(api, manager_access, crds, policies):
    """Runs a history, and returns its failure."""
    return partial(run, api, manager_access)


@pytest.fixture
def check(play, server):
    """Runs histories, and shortens the first one that fails."""

    def check(histories, **how):
        playing = partial(play, **how)
        for failure in filter(None, map(playing, histories)):
            pytest.fail(report(shrink(failure, playing), "real" if server.programs else "embedded", **how), pytrace=False)

    return check


@pytest.mark.e2e
def test_a_few_generated_histories_agree_with_the_model(check):
    check(quick())


@pytest.mark.e2e
@pytest.mark.soak(but="protect-platform")
@pytest.mark.parametrize("first", ["platform", "tenant"])
@pytest.mark.parametrize("policy", PLATFORM_POLICIES)
def test_a_tenant_with_any_policy_yields_to_the_platform(check, policy, first):
    check(collisions(policy, tenant_first=first == "tenant"))


@pytest.mark.soak
@pytest.mark.parametrize("chunk", range(CHUNKS))
@pytest.mark.sampled(4)
def test_many_generated_histories_agree_with_the_model(check, server, chunk):
    """The real server is slower, and runs one history of each chunk."""
    seeds = count(FIRST_SEED + chunk, CHUNKS)
    check(islice(chain.from_iterable(generate(seed, noise=4) for seed in seeds), 1 if server.programs else CHUNK))


@pytest.mark.soak
def test_plan_predicts_every_burst(play, server):
    """The real server is slower, and runs fewer histories."""
    for history in islice(generate(FIRST_SEED, noise=3), 3 if server.programs else None):
        failure = play(history, all_planned=True)
        assert not failure, f"{failure.rule}: {show(failure.history)}"


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 3))
@pytest.mark.sampled(3)
def test_two_replicas_that_are_killed_agree_with_the_model(check, seed):
    """A replica is killed at about every 40th write, before or after it is sent."""
    check(generate(seed, noise=1), kills=seed)


@pytest.mark.e2e(but="history0")
@pytest.mark.parametrize("text", [os.environ[VARIABLE]] if VARIABLE in os.environ else REGRESSIONS, ids=lambda _: "history")
def test_a_replayed_history_agrees_with_the_model(play, text):
    """The command in the message of a failure runs this test with its history."""
    failure = play(parse(text), kills=int(os.environ.get(KILLS, "0")), all_planned="COPYHOLD_MODEL_PLANNED" in os.environ)
    assert not failure, f"{failure.rule}: {text}"
