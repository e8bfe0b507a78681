"""A failed item has none of its renderings applied, and takes no target from another item."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import NO_GROUP, Deletion
from copyhold.apis.parts import part, several
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.whole_items import whole_items
from tests.support.build import record, want
from tests.support.policy.items import INTENT, keeps


def name(letter):
    return f"Secret solar-dev/{letter}"


def rendering(text):
    """`a:x=1` is the target x with the value 1, from the item a."""
    letter, _, rest = text.partition(":")
    target, _, value = rest.partition("=")
    return replace(want(target, body={"data": {"v": value}}), item=letter and name(letter), groups=(NO_GROUP,))


def recorded(text):
    """`ab:x=1` is a target of the items a and b."""
    letters = text.partition(":")[0]
    return record(rendering(text), item=name(letters) if len(letters) == 1 else several([*map(name, letters)]))


def settle(renderings, records=(), broken=""):
    failed = FailedItems()
    for letter in broken:
        failed.add("solar-dev", name(letter))
    faults = [(part("solar-dev", name(letter)), None) for letter in broken]
    return whole_items(renderings, {each.key: each for each in records}, failed, INTENT, faults)


def letters(targets):
    return "".join(sorted({target.item[-1:] for target in targets}))


CASES = {
    "a loser gets no other target": ("a:x=1 b:x=2 b:y=2", "a:x=1", "", "b"),
    "the spec precedes an item": (":x=1 a:x=2 a:y=2", "a:x=2", "", "a"),
    "nobody wins a draw": ("a:x=1 a:y=1 b:x=2 c:z=1", "", "", "ab"),
    "a loser does not block a new target": ("a:x=1 a:y=1 b:x=2 b:y=2", "a:x=1", "", "b"),
    "a broken item does not block a new target": ("a:x=1 b:x=2", "", "b", "b"),
    "a broken item does not freeze a shared target": ("a:x=2 b:x=1", "ab:x=1", "b", "b"),
    "a loser does not freeze a shared target": ("a:x=2 b:x=1 b:y=1 c:y=2", "ab:x=1 c:y=2", "", "b"),
    "a newcomer does not freeze a shared target": ("a:x=1 b:x=2 c:x=2", "bc:x=1", "", "a"),
    "a broken item keeps its target": ("a:x=1 b:x=2", "a:x=1", "a", "ab"),
    "a loser keeps the target that it has left": ("a:x=1 b:x=2 c:y=3 d:z=4", "a:x=1 b:y=2 c:z=3", "", "bcd"),
    "two items swap their targets": ("a:y=1 b:x=2", "a:x=1 b:y=2", "", ""),
    "an item contradicts itself": ("a:x=1 a:x=2 a:y=1 b:y=2", "", "", "a"),
}


@pytest.mark.parametrize(("renderings", "records", "broken", "withheld"), CASES.values(), ids=CASES)
@pytest.mark.parametrize("order", [1, -1])
def test_an_item_is_withheld_as_a_whole(renderings, records, broken, withheld, order):
    targets = [*map(rendering, renderings.split())][::order]
    settled = settle(targets, map(recorded, records.split()), broken)
    assert letters(settled.withheld) == withheld
    assert letters(settled.working) == "".join(sorted(set(letters(targets)) - set(withheld)))


def test_a_failed_item_does_not_join_a_target():
    settled = settle([*map(rendering, ("a:x=1", "b:x=1"))], [recorded("a:x=1")], "b")
    assert [target.item for target in settled.accepted] == [name("a")]


@pytest.mark.parametrize(("owners", "kept"), [("a", True), ("ab", True), ("b", False), ("bc", False)])
def test_a_failed_item_keeps_only_its_own_targets(owners, kept):
    existing = recorded(f"{owners}:x=1")
    assert keeps(settle([rendering("a:x=1")], [existing], "a").failed, existing) is kept


def test_an_item_with_another_policy_is_a_rival():
    other = rendering("b:x=1")
    other = replace(other, policy=replace(other.policy, deletion=Deletion.ORPHAN))
    assert letters(settle([rendering("a:x=1"), other], [recorded("a:x=1")]).withheld) == "b"


def test_an_item_that_several_units_read_fails_only_in_the_unit_that_lacks_the_target():
    settled = settle([rendering("a:x=1"), replace(rendering("a:x=2"), unit="other")], [recorded("a:x=1")])
    assert [target.unit for target in settled.withheld] == ["other"]


@pytest.mark.parametrize(("kind", "version", "withheld"), [("Thing", "v1", ""), ("Thing", "v2", "a"), ("Other", "v1", "a")])
def test_an_unknown_kind_fails_an_item_unless_it_renders_that_crd(kind, version, withheld):
    spec = {"group": "example.com", "names": {"kind": "Thing"}, "versions": [{"name": "v1"}]}
    crd = want("things", kind="CustomResourceDefinition", api="apiextensions.k8s.io/v1", namespace="", body={"spec": spec})
    crd = replace(crd, item=name("a"), groups=(NO_GROUP,))
    unknown = want(kind=kind, api=f"example.com/{version}").ref
    assert letters(whole_items([crd], {}, FailedItems(), INTENT, [(crd.part, unknown)]).withheld) == withheld
