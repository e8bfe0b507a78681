"""A new replica beside replicas of an older release, which generate a chart's passwords again when they gain a shard."""

from dataclasses import replace
from random import Random

import pytest

from copyhold.policy.election.leases import (
    MEMBER_PREFIX,
    ElectionState,
    Lease,
    LeaseVerb,
    is_joining,
    is_released,
    member_name,
    observe,
    on_drained,
    on_response,
    sent,
    shard_name,
    step,
)
from copyhold.policy.election.membership import owner, stable_hash
from copyhold.policy.election.placeholders import PLACEHOLDERS

SHARDS = 4


class Upgrade:
    """The old replicas react to each write at once, and the requests of the new replica arrive in any order."""

    def __init__(self, seed: int = 0, replicas: int = 2) -> None:
        self.random = Random(seed)
        self.old = [f"old-{seed}-{number}" for number in range(replicas)]
        self.new = ElectionState(f"new-{seed}")
        self.now = 0.0
        self.version = 0
        self.leases: dict[str, Lease] = {}
        self.tenures: set[tuple[int, str]] = set()  # all that the old replicas have had

        for shard in range(SHARDS):
            self.write(shard_name(shard), "")
        self.run_old()

    def write(self, name: str, holder: str) -> Lease:
        self.version += 1
        self.leases[name] = Lease(name, holder, str(self.version), outdated=holder in self.old)
        return self.leases[name]

    def holders(self) -> list[str]:
        return [self.leases[shard_name(shard)].holder for shard in range(SHARDS)]

    def members(self) -> set[str]:
        return {lease.holder for name, lease in self.leases.items() if name.startswith(MEMBER_PREFIX)}

    def stop_old(self) -> None:
        stopped = self.old.pop()
        del self.leases[member_name(stopped)]
        self.run_old()

    def run_old(self) -> None:
        """The rule of releases 0.1.0 to 0.3.0: the holder of every member Lease gets a share."""
        for identity in self.old:
            self.write(member_name(identity), identity)
        for shard, holder in enumerate(self.holders()):
            if holder == self.new.me:
                continue
            assigned = owner(shard, self.members(), SHARDS)
            if assigned in self.old:
                self.tenures.add((shard, assigned))
            self.write(shard_name(shard), assigned if assigned in self.old else "")

    def run_new(self) -> bool:
        """Carry out one action of the new replica. False if none is due."""
        self.now += 0.01
        self.new, actions = step(observe(self.new, self.leases.values(), self.now, self.now), self.now)
        if not actions:
            return False

        for shard in range(SHARDS):
            self.new = on_drained(self.new, shard)
        action = self.random.choice(actions)
        if action.do is LeaseVerb.DRAIN:
            return True

        stored = None
        if action.do is LeaseVerb.DELETE:
            del self.leases[action.name]
        else:
            stored = self.write(action.name, "" if action.do is LeaseVerb.RELEASE else action.placeholder or self.new.me)
        self.new = on_response(sent(self.new, action, self.now), action, stored, self.now, self.now)
        self.run_old()
        return True

    def settle(self) -> None:
        assert not all(self.run_new() for _ in range(100))


@pytest.mark.parametrize("replicas", [1, 2, 3, 5])
def test_no_old_replica_gains_a_shard_if_one_stops_as_soon_as_the_new_one_is_ready(replicas):
    for seed in range(50):
        upgrade = Upgrade(seed, replicas)
        before = set(upgrade.tenures)
        while is_joining(upgrade.new, upgrade.now):
            assert upgrade.run_new()
        while upgrade.old:
            upgrade.stop_old()
            upgrade.settle()
            assert upgrade.tenures == before, seed
            assert set(upgrade.holders()) == {upgrade.new.me}
        assert upgrade.members() == {upgrade.new.me}


@pytest.mark.parametrize("reason", ["stopping", "suspended"])
def test_old_replicas_get_their_own_shards_back_when_the_new_one_leaves(reason):
    for seed in range(50):
        upgrade = Upgrade(seed)
        before = upgrade.holders()
        upgrade.settle()
        upgrade.new = replace(upgrade.new, **{reason: True})
        upgrade.settle()
        assert upgrade.holders() == before
        assert upgrade.tenures == set(enumerate(before)), seed
        assert upgrade.members() == set(upgrade.old)


@pytest.mark.parametrize("shard", range(SHARDS))
def test_the_hash_of_a_placeholder_is_in_the_highest_millionth(shard):
    assert stable_hash(f"{shard}/{PLACEHOLDERS[shard]}") / 2**64 > 0.999999


def test_placeholders_are_renewed():
    upgrade = Upgrade()
    upgrade.settle()
    before = set(upgrade.leases.values())
    upgrade.now += upgrade.new.terms.renew
    upgrade.settle()
    assert before.isdisjoint(upgrade.leases.values())


def test_a_replica_that_stops_while_it_joins_deletes_its_placeholders():
    upgrade = Upgrade()
    upgrade.run_new()
    upgrade.new = replace(upgrade.new, stopping=True)
    while not is_released(upgrade.new):
        assert upgrade.run_new()
    assert upgrade.members() == set(upgrade.old)


def test_in_a_rollback_the_new_replica_stays_ready_and_keeps_its_shards():
    upgrade = Upgrade(replicas=0)
    upgrade.settle()
    upgrade.old.append("old")
    upgrade.run_old()
    while upgrade.run_new():
        assert not is_joining(upgrade.new, upgrade.now)
    assert not upgrade.tenures
