"""Decides which units of a rollout have failed, from their readiness and the time that has passed.

A unit that has received the change, and is not Ready yet, is *unhealthy*. It fails after `spec.rollout.timeout`.
It is also *unstable* until it has been healthy for a whole `interval`, so that a crash loop cannot restart its timeout forever.
A user *accepts* the failures by resuming a halted rollout. A *wave* is a set of units that get the change together.
"""

from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime, timedelta
from enum import IntEnum

from copyhold.apis.intent import Rollout
from copyhold.apis.record import SHARED
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.rollout.sections import UnitHealth
from copyhold.policy.rollout.waves import Units


class Unready(IntEnum):
    """The reason why a unit is not Ready. The target with the worst state determines it."""

    NOT_YET = 1  # counts as a failure after the timeout
    FORBIDDEN = 2  # a failure until the permission is granted, because GitOps tools apply roles and parents in any order
    FAILED = 3


def judge_units(progress: Progress, spec: Rollout, unready: Mapping[str, Unready], now: datetime) -> UnitHealth:
    """Update the failures. A failed unit stays failed until it is healthy. A newly granted permission restarts the timeout."""
    # A shared target counts for each unit of the current wave. Only the units that have received the change are judged.
    if shared := unready.get(SHARED):
        unready = {**unready, **{unit: max(shared, unready.get(unit, shared)) for unit in progress.position.current}}
    judged = {unit: unready[unit] for unit in progress.changed.intersection(unready)}
    forbidden = frozenset(unit for unit, why in judged.items() if why is Unready.FORBIDDEN)

    # Start or keep the timers: since when a unit is unhealthy, unstable, or healthy again.
    awaited = {unit: progress.health.unhealthy.get(unit, now) for unit, why in judged.items() if why is Unready.NOT_YET}
    health = replace(progress.health.with_timers_of(progress.changed - forbidden), unhealthy=awaited)
    unstable = _unstable_units(health, progress.position.current, spec, now)
    recovered = {unit: health.recovered.get(unit, now) for unit in unstable.keys() - judged.keys()}
    health = replace(health, unstable=unstable, recovered=recovered)

    # An unready unit fails, unless it has time left and has not failed before.
    failed_before = (progress.failures - progress.health.forbidden) | (health.accepted & unstable.keys())
    in_time = {unit for unit, seconds in time_left(health, spec, now).items() if seconds > 0} - failed_before
    failures = frozenset(judged.keys() - in_time)
    return replace(
        health,
        failures=failures,
        accepted=health.accepted & failures.union(unstable),
        forbidden=forbidden,
        unhealthy={unit: awaited[unit] for unit in in_time},
    )


def _unstable_units(health: UnitHealth, wave: Units, spec: Rollout, now: datetime) -> dict[str, datetime]:
    """The units that were unhealthy in their wave, and not healthy for a whole interval since, with the time when that began."""
    if not spec.interval:
        return {}
    stable = {unit for unit, since in health.recovered.items() if (now - since).total_seconds() >= spec.interval}
    started = {unit: since for unit, since in health.unhealthy.items() if unit in wave}
    return started | {unit: since for unit, since in health.unstable.items() if unit not in stable}


def time_left(health: UnitHealth, spec: Rollout, now: datetime) -> dict[str, float]:
    """For each unhealthy unit: the seconds until it fails.

    A crash loop is healthy for moments, which restarts its timer. That extends its timeout by at most one interval.
    """
    left = {}
    for unit, since in health.unhealthy.items():
        latest = health.unstable.get(unit, since) + timedelta(seconds=spec.interval)
        left[unit] = spec.timeout - (now - min(since, latest)).total_seconds()
    return left


def accept_failures(health: UnitHealth, reported: Units, now: datetime) -> UnitHealth:
    """Accept the failures, including a crash loop in a healthy moment, and restart the timeouts."""
    return replace(
        health,
        accepted=health.accepted | health.failures | reported.intersection(health.unstable),
        unhealthy=dict.fromkeys(health.unhealthy, now),
        unstable=dict.fromkeys(health.unstable, now),
    )
