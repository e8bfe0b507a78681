"""Replicas that serve different kinds use separate Leases."""

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, NATIVE, kinds, parents
from copyhold.apis.meta import Manifest
from copyhold.manager.election.group import FAMILIES, LABEL, ElectionGroup, served_by

ONE, OTHER = parents()[:2]


def lease(name: str, **labels: str) -> Manifest:
    """A Lease in the controller's namespace."""
    return {"metadata": {"name": name, "labels": labels}}


def test_replica_that_serves_all_kinds_uses_the_plain_lease_names() -> None:
    """Replicas of older versions then join the same election group."""
    crowd = ElectionGroup.of(None)
    assert crowd == ElectionGroup()
    assert crowd.named("copyhold-shard-0") == "copyhold-shard-0"
    assert crowd.has(lease("copyhold-shard-0"))
    assert not crowd.has(lease("copyhold-shard-0.x", **{LABEL: "x"}))
    assert not crowd.has(lease("other"))


def test_each_set_of_kinds_has_its_own_group_name() -> None:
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


def test_lease_names_round_trip() -> None:
    crowd = ElectionGroup.of([ONE])
    name = crowd.named("copyhold-member-host.example-1")
    assert name.startswith("copyhold-member-host.example-1.")
    assert crowd.plain(name) == "copyhold-member-host.example-1"
    assert crowd.has(lease(name, **crowd.labels))
    assert not ElectionGroup.of([OTHER]).has(lease(name, **crowd.labels))


def member(holder: str, crowd: ElectionGroup) -> Manifest:
    """The member Lease of a replica."""
    return lease(crowd.named(f"copyhold-member-{holder}"), **crowd.labels) | {"spec": {"holderIdentity": holder}}


def test_lease_lists_the_api_groups_that_its_holder_serves() -> None:
    """A replica that serves only Copyhold's own API group lists nothing, like a replica of an older version."""
    assert served_by(lease("x", **ElectionGroup.of(None, EVERY).labels)) == EVERY
    assert served_by(lease("x", **ElectionGroup.of([ONE], NATIVE | {Family.V2}).labels)) == NATIVE | {Family.V2}
    assert served_by(lease("x", **{FAMILIES: "stakater-v1.stakater-v9"})) == NATIVE | {Family.V1}
    assert FAMILIES not in ElectionGroup.of(None).labels


def test_members_that_serve_other_api_groups_are_detected() -> None:
    mine, other, apart = ElectionGroup.of(None, EVERY), ElectionGroup.of(None), ElectionGroup.of([ONE])
    leases = [member("me", mine), member("like-me", mine), member("native", other), member("apart", apart)]
    shard = lease("copyhold-shard-0", **other.labels) | {"spec": {"holderIdentity": "native"}}
    assert mine.strangers([*leases, shard, member("", other)]) == ["native"]
    assert other.strangers(leases) == ["like-me", "me"]
    assert apart.strangers(leases) == []
