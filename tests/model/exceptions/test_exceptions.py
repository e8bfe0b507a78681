"""Without a permit, an object equals its twin. No field has a third value meanwhile, whenever the controller is killed."""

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
    # A client applies its values again, or writes a new one.
    "start none; helm pods 4; grant pods open; helm; helm services 3; helm pods 3; helm pods 4",
    "start none; helm pods 4; grant pods open; helm; helm; restart; helm; helm; extend; pass",
    "start none; helm pods 4; grant pods; helm services 3; end pods; helm services 3",
    "start none; helm pods 4; grant pods open; kubectl pods 6 wipe; restart",
    "start none; grant pods open; grant services open; kubectl pods 6 wipe",
    "start open; toggle cordoned; grant pods open; grant services open; kubectl services 7 wipe; end services; toggle lost",
    "start open; toggle cordoned; grant pods open; grant services open; toggle busy; kubectl services 7 wipe; end services",
    "start none deployment; scale 3; grant replicas",
    "start none deployment; helm replicas 3; grant replicas; scale 0; restart",
    "start none deployment; helm replicas 3; autoscale 5; grant replicas; restart",
    "start whole deployment; grant replicas; scale 0; toggle force; scale 3",
    # The parent changes.
    "start fields merge; set services 12; grant pods; grant services; delete",
    "start open merge; grant pods; set pods 12; end pods; grant pods; toggle force",
    "grant pods; set pods 12; orphan",
    "grant pods; delete",
    "grant pods; share pods; set pods 50",
    "start whole deployment; scale 3; grant replicas",
    # A ReplicaSet has the annotations of a permit.
    "start none deployment; helm replicas 3; grant replicas; end replicas; rollout; undo; grant replicas",
]


@pytest.mark.e2e
@pytest.mark.parametrize("text", [os.environ[VARIABLE]] if VARIABLE in os.environ else REGRESSIONS, ids=lambda _: "history")
def test_a_replayed_history_agrees_with_the_model(permits, text):
    Play(permits, parse(text)).run()


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 16))
def test_a_generated_history_agrees_with_the_model(permits, seed):
    Play(permits, generate(seed), kills=seed if seed % 2 else 0).run()
