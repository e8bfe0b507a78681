"""Which permits belong to one chain of follow-ups, and may therefore share objects."""

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.policy.permits.activation.succession import in_one_chain

END, LATER = "2026-01-01T01:00:00Z", "2026-01-01T02:00:00Z"


def permit(name, uid, namespace="shop", until=LATER, **request):
    metadata = {"name": name, "namespace": namespace, "uid": uid}
    return Parent(KIND, {"metadata": metadata, "status": {"request": request, "active": {"until": until}}})


FIRST = permit("demo", "1", until=END)
SECOND = permit("second", "2", extends="demo", startTime=END, firstUid="1")
EARLIER = permit("earlier", "3", extends="demo", startTime=END)


@pytest.mark.parametrize(
    ("one", "other", "related"),
    [
        pytest.param(FIRST, SECOND, True, id="a follow-up"),
        pytest.param(FIRST, permit("third", "4", extends="second", firstUid="1"), True, id="a follow-up of a follow-up"),
        pytest.param(FIRST, permit("demo", "4", "other", END), False, id="the same name in another namespace"),
        pytest.param(SECOND, permit("demo", "4", until=END), False, id="the name of a deleted first permit"),
        pytest.param(FIRST, EARLIER, True, id="a follow-up of 0.5.0"),
        pytest.param(SECOND, EARLIER, True, id="a new follow-up and one of 0.5.0"),
        pytest.param(EARLIER, permit("next", "4", extends="earlier", firstUid="3"), True, id="extends one of 0.5.0"),
        pytest.param(EARLIER, permit("demo", "4"), False, id="the name that a follow-up of 0.5.0 extends"),
    ],
)
def test_only_follow_ups_are_in_the_chain_of_a_permit(one, other, related):
    assert (in_one_chain(one, other), in_one_chain(other, one)) == (related, related)
