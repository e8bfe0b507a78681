"""Which permits belong to a user who leaves, and in which order they are ended."""

from itertools import permutations

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.end.offboarding import in_ending_order, may_reach_anybody, other_grants, permits_of
from tests.policy.permits.build import ALICE, PODS, SUE
from tests.support.permit.overlap import one

FOR_TOM, FOR_GROUP = PODS | {"subject": "User/tom"}, PODS | {"subject": "Group/dev"}


@pytest.mark.parametrize(
    ("permit", "found"),
    [
        pytest.param(one("a", None), True, id="not reconciled"),
        pytest.param(one("a", Phase.ACTIVE, FOR_TOM), True, id="requested for another user"),
        pytest.param(one("a", Phase.FAILED, requester=SUE), True, id="requested by another user"),
        pytest.param(one("a", Phase.CREATED, requester=SUE, params={"users": ["alice"]}), True, id="not rendered"),
        pytest.param(one("a", None, requester=ALICE | {"name": "maiden"}), True, id="under an earlier name"),
        pytest.param(one("a", Phase.ACTIVE, FOR_TOM, requester=SUE, params={"ask": "alice"}), False, id="only mentioned"),
        pytest.param(one("a", Phase.ACTIVE, FOR_GROUP, requester=SUE), False, id="through a group"),
    ],
)
def test_a_user_has_the_permits_that_they_requested_or_receive(permit: Manifest, *, found: bool) -> None:
    assert (permit in permits_of("alice", [permit, one("b", Phase.EXPIRED)])) == found


def test_permits_that_could_still_start_are_ended_first() -> None:
    ordered = [one("c", Phase.APPROVED, extends="b"), one("w", Phase.REQUESTED), one("b", Phase.ACTIVE, extends="a")]
    ordered.append(one("a", Phase.ACTIVE))
    for shuffled in permutations(ordered):
        assert in_ending_order([*shuffled, one("d", Phase.DENIED), one("e", Phase.EXPIRED)]) == ordered


def test_the_grants_to_other_subjects_are_found() -> None:
    robot = PODS | {"subject": "ServiceAccount/ci/bot"}
    assert other_grants("system:serviceaccount:ci:bot", one("a", Phase.ACTIVE, robot, FOR_TOM)) == [FOR_TOM]


def test_groups_unknown_subjects_and_unrendered_permits_may_include_any_user() -> None:
    unknown = one("a", Phase.ACTIVE, {"subject": "*", "unresolved": "a webhook"})
    permits = [one("a", Phase.ACTIVE, FOR_GROUP), unknown, one("a", Phase.CREATED), one("a", Phase.ACTIVE, FOR_TOM)]
    assert list(map(may_reach_anybody, permits)) == [True, True, True, False]
