"""Advances a rollout step by step."""

from dataclasses import replace
from datetime import timedelta

from copyhold.policy.rollout.advance import Evidence, advance
from copyhold.policy.rollout.progress import Phase, Progress, Requests
from copyhold.policy.rollout.unit_failures import Unready
from copyhold.policy.rollout.waves import Fleet
from tests.policy.rollout.world import CANARY, LABELS, START, edited

ALL = "".join(LABELS)


def fleet(spec=CANARY, **fields):
    """The eight namespaces."""
    return Fleet.empty(replace(spec, **fields)).updated((), {unit: {"stage": value} for unit, value in LABELS.items()})


def step(before, seconds, *, failed="", awaited="", forbidden="", resume="", of=None, unconfirmed=None):
    """One `advance` by a controller that knows only the stored status."""
    unready = {unit: why for why, units in zip(Unready, (awaited, forbidden, failed), strict=True) for unit in units}
    evidence, now = Evidence(unready, unconfirmed or {}), START + timedelta(seconds=seconds)
    return advance(Progress.of({"rollout": before.stored()}), of or fleet(), evidence, Requests(resume), now)


FIRST_WAVE = edited(Progress(Phase.PROGRESSING), wave=1, current=frozenset("z"), pending=frozenset(ALL) - {"z"}, declared="1")


def second_wave():
    """The canary has passed, and `a` and `b` are due."""
    return step(step(FIRST_WAVE, 0), 30)
