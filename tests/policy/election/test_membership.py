"""Rendezvous hashing with even shares: all replicas agree, and a membership change moves few shards."""

from collections import Counter

from hypothesis import given
from hypothesis import strategies as st

from copyhold.policy.election.membership import owner, shard_of, stable_hash

MEMBERS = st.lists(st.text("abcdef-0123456789", min_size=1, max_size=12), unique=True, min_size=1, max_size=6)


def test_a_hash_is_the_same_in_every_process():
    """A change of the hash would move every parent to another shard."""
    assert (stable_hash("team-a"), stable_hash("")) == (10175359681660534374, 16476032584258269876)


def test_shard_has_no_owner_without_members():
    assert owner(0, [], 4) is None


@given(MEMBERS, st.integers(0, 15), st.randoms())
def test_the_order_of_members_does_not_matter(members, shard, random):
    shuffled = random.sample(members, len(members))
    assert owner(shard, shuffled, 16) == owner(shard, members, 16)


@given(MEMBERS, st.integers(1, 16))
def test_every_shard_has_an_owner_and_shares_differ_by_at_most_one(members, shards):
    counts = Counter(owner(shard, members, shards) for shard in range(shards))
    assert counts.keys() <= set(members)
    assert max(counts[member] for member in members) - min(counts[member] for member in members) <= 1


@given(st.lists(st.text("abcdef-0123456789", min_size=1, max_size=12), unique=True, min_size=2, max_size=2), st.data())
def test_second_member_gets_half_and_only_that_half_moves(members, data):
    first = data.draw(st.sampled_from(members))
    kept = [shard for shard in range(4) if owner(shard, members, 4) == first]
    assert len(kept) == 2
    assert all(owner(shard, [first], 4) == first for shard in range(4))


def test_few_shards_move_when_a_member_leaves():
    members = [f"manager-{n}" for n in range(5)]
    before = [owner(shard, members, 64) for shard in range(64)]
    after = [owner(shard, members[1:], 64) for shard in range(64)]
    moved = sum(was != now for was, now in zip(before, after, strict=True))
    assert before.count(members[0]) <= moved <= 2 * before.count(members[0])


def test_parents_are_spread_over_shards():
    assert {shard_of(f"00000000-0000-0000-0000-{n:012}", 4) for n in range(64)} == {0, 1, 2, 3}
