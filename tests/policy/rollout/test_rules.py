"""The five rules of a rollout, checked after every step of random events."""

from collections import Counter
from dataclasses import replace
from random import Random

import pytest

from copyhold.policy.rollout.progress import EVERY_STAGE, Phase
from tests.policy.rollout.world import CANARY, LABELS, PLAIN, STAGED, World

EVENTS = {"time": 8, "image": 2, "secret": 3, "down": 2, "up": 2, "unseen": 1, "owner": 1, "member": 1, "restart": 1, "nudge": 1}
EVENTS |= {"resume": 0.5, "promote": 2, "stale": 0.5, "full": 0.3, "pause": 0.7}


def happen(world, event, random):
    """One event, and the reconciles that follow it."""
    progress, unit = world.progress, random.choice(sorted(world.progress.changed or LABELS))
    if event == "restart":
        return world.restart()
    if event == "unseen":  # the kind has no watch
        world.down |= {unit}
    changes = {
        "time": {"seconds": random.choice((1, 29, 30, 30, 30, 599))},
        "image": {"image": world.generation + 1},
        "secret": {"secret": world.secret + 1},
        "down": {"down": world.down | {unit}},
        "up": {"down": ()},
        "owner": {"owner": f"user{len(world.waves)}"},
        "member": {"units": world.units ^ {random.choice((unit, *LABELS))} or {unit}},
        "nudge": {"spec": world.spec},
        "resume": {"resume": progress.resume_token},
        "promote": {"promote": progress.promotion},
        "stale": {
            "promote": next(
                each for each, *_ in world.waves[::-1] if each.digests.rendered != progress.digests.rendered
            ).full_promotion
        },
        "full": {"promote": progress.full_promotion},
        "pause": {"paused": not world.requests.paused},
    }
    return world.set(**changes.get(event, {}))


class Rules:
    """Watches a world from outside. `met` counts the situations in which a rule had something to check."""

    def __init__(self, world, met):
        self.world, self.met = world, met
        self.down_since, self.up_since, self.halted_on = {}, {}, None
        self.promoted = self.full = None  # the image and the Secret that the user saw
        self.hurried = None  # the wave whose interval the user has ended

    def step(self, event, random):
        """Let an event happen, and check the rules."""
        world, before = self.world, self.world.progress
        versions = {name: world.versions(name) for name in ("web", "pull")}
        writes, waves = len(world.writes), len(world.waves)
        seen = {"web": world.image, "pull": world.kept if before.backlog.superseded else world.secret}
        self.full = seen if event == "full" and before.full_promotion else self.full
        self.promoted = seen if (event, before.waiting_for) == ("promote", "Promotion") else self.promoted
        self.hurried = before.position.current if (event, before.waiting_for) == ("promote", "Interval") else self.hurried
        happen(world, event, random)
        written = world.writes[writes:]
        self.note_health()
        self.a_halt_lasts(event, before, written)
        for each in world.waves[waves:]:
            self.evidence_is_fresh(*each)
        self.canaries_come_first(written, versions)
        self.only_the_change_waits()

    def note_health(self):
        """A recovery that is shorter than the interval does not restart the timeout."""
        world = self.world
        self.up_since = {unit: self.up_since.get(unit, world.now) for unit in self.down_since.keys() - world.down}
        unstable = {unit for unit, since in self.up_since.items() if (world.now - since).total_seconds() < world.spec.interval}
        self.down_since = {unit: self.down_since.get(unit, world.now) for unit in unstable.union(world.down)}

    def a_halt_lasts(self, event, before, written):
        """Rule 1. If the image has not changed, the Secret is what has failed."""
        world = self.world
        if before.is_lasting and event not in ("resume", "image", self.halted_on):
            assert (world.progress.phase, written) == (Phase.HALTED, [])
            self.met[f"a halt outlasts {event}"] += 1
        elif world.progress.phase is Phase.HALTED and (not before.is_lasting or event in ("resume", self.halted_on)):
            waits = any(world.versions().get(unit) != world.image for unit in world.progress.pending)
            self.halted_on = "image" if waits else "secret"

    def evidence_is_fresh(self, before, after, updated, applied_at):
        """Rule 2."""
        world, spec = self.world, self.world.spec
        for unit in after.failures - before.failures:
            since = self.down_since.get(unit) or before.health.unhealthy[unit]
            assert (world.now - since).total_seconds() >= spec.timeout
            self.met["an earlier wave fails" if unit in before.position.earlier else "the current wave fails"] += 1
        if after.due and before.position.wave and EVERY_STAGE not in after.handled.promoted_stages:
            assert before.changed.intersection(updated) & world.down <= after.failures
            assert not world.requests.paused
            if before.position.current != self.hurried:
                applies = (applied_at[unit] for unit in before.position.current & applied_at.keys())
                assert all((world.now - at).total_seconds() >= spec.interval for at in applies)
            self.met["a wave passes"] += 1

    def canaries_come_first(self, written, versions):
        """Rule 3. A namespace gets a version only after those of the earlier stages, and a manual stage after its promotion."""
        world, fleet = self.world, self.world.findings.fleet
        for unit, name, version in (each for each in written if not self.full or self.full[each[1]] != each[2]):
            for other in world.units & versions[name].keys():
                assert fleet.rank({other}) >= fleet.rank({unit}) or versions[name][other] >= version
            if fleet.stage_of({unit}).manual:
                assert self.promoted[name] == version
                self.met["a manual stage starts"] += 1

    def only_the_change_waits(self):
        """Rule 4."""
        world = self.world
        assert {(key.namespace, key.name) for key in world.records} == {
            (unit, name) for unit in world.units for name in ("web", "pull", world.owner)
        }


def every_namespace_gets_its_turn(world, met):
    """Rule 5. From now on all is healthy, but the Secret changes several times in each interval."""
    version = world.secret + 1
    for _ in range(10 * len(LABELS)):
        progress = world.progress
        promote = progress.promotion if progress.waiting_for == "Promotion" else ""
        world.set(down=(), paused=False, resume=progress.resume_token, promote=promote).set(20, secret=world.secret + 1)
        met["a version is deferred"] += world.progress.backlog.superseded
        if min(world.versions("pull").values()) >= version:
            break
    assert min(world.versions("pull").values()) >= version, world.status
    for _ in range(4 * len(LABELS)):
        world.set(30, promote=world.progress.promotion)
    assert world.progress.phase is Phase.COMPLETE
    assert world.having(world.image) == world.having(world.secret, "pull") == "".join(sorted(world.units))


def check(spec, seeds):
    """Play one history for each seed. Returns the situations that they have met."""
    met = Counter()
    for seed in seeds:
        random, world, events = Random(seed), World(spec), []
        world.set(image=1)
        rules = Rules(world, met)
        try:
            for event in random.choices(list(EVENTS), list(EVENTS.values()), k=40):
                events.append(event)
                rules.step(event, random)
            every_namespace_gets_its_turn(world, met)
        except AssertionError as error:
            error.add_note(f"seed {seed}: {' '.join(events)}\n{world.status}")
            raise
    return +met


SPECS = {"plain": PLAIN, "canary": CANARY, "staged": STAGED, "lenient": replace(CANARY, max_failures=1)}


@pytest.mark.e2e
def test_the_rules_hold_after_every_event():
    met = sum((check(spec, range(at, 12, len(SPECS))) for at, spec in enumerate(SPECS.values())), Counter())
    assert met.keys() >= {"a halt outlasts secret", "a halt outlasts up", "an earlier wave fails", "a version is deferred"}


@pytest.mark.soak
@pytest.mark.parametrize("spec", SPECS)
@pytest.mark.sampled(4)
def test_the_rules_hold_in_many_histories(spec):
    met = check(SPECS[spec], range(100, 200))
    assert met.keys() >= {f"a halt outlasts {event}" for event, weight in EVENTS.items() if weight >= 1 and event != "image"}
