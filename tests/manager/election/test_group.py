"""Replicas that work for other kinds have Leases of their own."""

from apis.intent import Family
from apis.kind import EVERY, NATIVE, kinds, parents
from apis.meta import Manifest
from manager.election.group import FAMILIES, LABEL, ElectionGroup, served_by

ONE, OTHER = parents()[:2]


def lease(name: str, **labels: str) -> Manifest:
    """A Lease of the manager's namespace."""
    return {"metadata": {"name": name, "labels": labels}}


def test_who_works_for_everything_has_the_plain_names() -> None:
    """So that replicas of an older version are of the same crowd."""
    crowd = ElectionGroup.of(None)
    assert crowd == ElectionGroup()
    assert crowd.named("copyhold-shard-0") == "copyhold-shard-0"
    assert crowd.has(lease("copyhold-shard-0"))
    assert not crowd.has(lease("copyhold-shard-0.x", **{LABEL: "x"}))
    assert not crowd.has(lease("other"))


def test_a_word_stands_for_a_set_of_kinds() -> None:
    """Whatever their order; no two sets share one, and nobody works for none by mistake."""
    words = {
        ElectionGroup.of([ONE]).word,
        ElectionGroup.of([OTHER]).word,
        ElectionGroup.of([ONE, OTHER]).word,
        ElectionGroup.of([]).word,
        ElectionGroup.of(None).word,
    }
    assert len(words) == 5
    assert ElectionGroup.of([ONE, OTHER]) == ElectionGroup.of([OTHER, ONE])
    assert len(ElectionGroup.of(kinds()).word) <= 63


def test_a_name_is_found_again() -> None:
    """What the server calls a Lease, and what policy calls it."""
    crowd = ElectionGroup.of([ONE])
    name = crowd.named("copyhold-member-host.example-1")
    assert name.startswith("copyhold-member-host.example-1.")
    assert crowd.plain(name) == "copyhold-member-host.example-1"
    assert crowd.has(lease(name, **crowd.labels))
    assert not ElectionGroup.of([OTHER]).has(lease(name, **crowd.labels))


def member(holder: str, crowd: ElectionGroup) -> Manifest:
    """The member Lease of a replica."""
    return lease(crowd.named(f"copyhold-member-{holder}"), **crowd.labels) | {"spec": {"holderIdentity": holder}}


def test_a_lease_says_which_families_its_holder_serves() -> None:
    """Nothing beyond the native one where it serves no other, so that such replicas are like those of an older version."""
    assert served_by(lease("x", **ElectionGroup.of(None, EVERY).labels)) == EVERY
    assert served_by(lease("x", **ElectionGroup.of([ONE], NATIVE | {Family.V2}).labels)) == NATIVE | {Family.V2}
    assert served_by(lease("x", **{FAMILIES: "stakater-v1.stakater-v9"})) == NATIVE | {Family.V1}
    assert FAMILIES not in ElectionGroup.of(None).labels


def test_strangers_are_members_of_the_crowd_that_serve_other_families() -> None:
    """Whoever has kinds of its own is of another crowd, and none."""
    mine, other, apart = ElectionGroup.of(None, EVERY), ElectionGroup.of(None), ElectionGroup.of([ONE])
    leases = [member("me", mine), member("like-me", mine), member("native", other), member("apart", apart)]
    shard = lease("copyhold-shard-0", **other.labels) | {"spec": {"holderIdentity": "native"}}
    assert mine.strangers([*leases, shard, member("", other)]) == ["native"]
    assert other.strangers(leases) == ["like-me", "me"]
    assert apart.strangers(leases) == []
