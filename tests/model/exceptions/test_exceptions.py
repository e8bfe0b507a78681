"""Without a permit, the quota equals its twin. No limit has a third value meanwhile, whenever the controller is killed."""

import os

import pytest

from tests.model.exceptions.model import generate
from tests.model.exceptions.play import Play
from tests.model.shrinking import VARIABLE
from tests.model.steps import parse
from tests.support.seed import FIRST_SEED

REGRESSIONS = [
    "grant pods; grant services; set services 12; toggle cordoned; set pods 12; lapse; toggle cordoned",
    "toggle force; set pods 50; grant pods; set pods 12; restart; set pods none; end pods",
    "start none; helm pods 4; kubectl services 6; grant pods; grant services; share pods; extend; toggle busy; pass; end pods",
    "start none; helm pods 4; grant pods open; kubectl pods 6; toggle lost; end pods",
    "start fields; helm secrets 4; grant secrets; helm secrets none; grant pods open; share pods; end secrets; helm secrets none",
    "grant services; toggle cordoned; toggle lost",
    "start fields; helm secrets 4; grant secrets; toggle lost",
    "start none; helm pods 4; grant pods open; kubectl pods none",
    "start none; helm pods 3; grant pods open; kubectl pods 6; extend; helm pods 3; toggle busy",
]


@pytest.mark.e2e
@pytest.mark.parametrize("text", [os.environ[VARIABLE]] if VARIABLE in os.environ else REGRESSIONS, ids=lambda _: "history")
def test_a_replayed_history_agrees_with_the_model(permits, text):
    Play(permits).run(parse(text))


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 16))
def test_a_generated_history_agrees_with_the_model(permits, seed):
    Play(permits, kills=seed if seed % 2 else 0).run(generate(seed))
