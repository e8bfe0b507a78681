"""A new replica beside replicas of an older release, which must not get a shard from it."""

from random import Random

import pytest

from copyhold.policy.election.leases import (
    MEMBER_PREFIX,
    ElectionState,
    Lease,
    LeaseVerb,
    awaited_members,
    member_name,
    observe,
    on_drained,
    on_response,
    sent,
    shard_name,
    step,
)
from copyhold.policy.election.membership import owner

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
            stored = self.write(action.name, "" if action.do is LeaseVerb.RELEASE else self.new.me)
        self.new = on_response(sent(self.new, action, self.now), action, stored, self.now, self.now)
        self.run_old()
        return True

    def settle(self) -> None:
        assert not all(self.run_new() for _ in range(100))


@pytest.mark.parametrize("replicas", [1, 2, 3])
def test_a_new_replica_writes_no_lease_until_the_last_old_one_has_stopped(replicas):
    upgrade = Upgrade(replicas=replicas)
    while upgrade.old:
        assert not upgrade.run_new()
        assert sorted(lease.holder for lease in awaited_members(upgrade.new, upgrade.now)) == upgrade.old
        upgrade.stop_old()
    upgrade.settle()
    assert set(upgrade.holders()) == upgrade.members() == {upgrade.new.me}


def test_a_new_replica_takes_no_free_shard_beside_an_old_one():
    upgrade = Upgrade()
    upgrade.write(shard_name(0), "")
    assert not upgrade.run_new()


def test_a_new_replica_joins_once_the_leases_of_crashed_old_ones_have_expired():
    upgrade = Upgrade()
    assert not upgrade.run_new()
    upgrade.old.clear()
    upgrade.now += upgrade.new.terms.lease
    assert upgrade.run_new()
    assert not awaited_members(upgrade.new, upgrade.now)


def test_in_a_rollback_the_new_replica_keeps_its_shards():
    upgrade = Upgrade(replicas=0)
    upgrade.settle()
    upgrade.old.append("old")
    upgrade.run_old()
    upgrade.settle()
    assert not awaited_members(upgrade.new, upgrade.now)
    assert set(upgrade.holders()) == {upgrade.new.me}
