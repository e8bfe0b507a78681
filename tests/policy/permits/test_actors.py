"""The actor of a request, derived from the API server's user info."""

from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.status.actors import SYSTEM, actor_of, requester_of, same
from copyhold.policy.permits.status.errors import Refused
from tests.policy.permits.build import ALICE, permit


@pytest.mark.parametrize(
    ("user", "actor"),
    [
        ({"username": "sue", "uid": "7", "groups": ["sre"]}, {"name": "sue", "type": "User", "uid": "7", "groups": ["sre"]}),
        ({"username": "sue", "uid": "", "extra": {"scopes": ["x"]}}, {"name": "sue", "type": "User", "groups": []}),
        (
            {"username": "system:serviceaccount:ci:bot", "groups": None},
            {"name": "system:serviceaccount:ci:bot", "type": "ServiceAccount", "groups": []},
        ),
        (
            {"username": "system:serviceaccount:", "uid": None},
            {"name": "system:serviceaccount:", "type": "ServiceAccount", "groups": []},
        ),
        ({"username": "copyhold"}, {"name": "copyhold", "type": "User", "groups": []}),
    ],
)
def test_an_actor_is_the_authenticated_user(user: Manifest, actor: Manifest) -> None:
    assert actor_of(user) == actor


@pytest.mark.parametrize("user", [{}, {"username": ""}, {"groups": ["system:masters"]}])
def test_request_without_a_user_is_refused(user: Manifest) -> None:
    with pytest.raises(Refused, match="names no user") as caught:
        actor_of(user)
    assert caught.value.code == 403


def test_requester_has_groups_and_no_signature() -> None:
    """Conditions can then read the groups without checking that they exist."""
    assert requester_of(permit()) == ALICE
    bare = {"spec": {"requester": {"name": "a", "type": "User"}}}
    assert requester_of(bare) == {"name": "a", "type": "User", "groups": []}


@pytest.mark.parametrize(
    "spec", [None, {}, {"requester": None}, {"requester": {"name": "a"}}, {"requester": {"name": "", "type": "User"}}]
)
def test_a_permit_that_names_no_requester_is_refused(spec: Any) -> None:
    """Such a permit has bypassed admission."""
    with pytest.raises(Refused, match=r"spec\.requester is missing"):
        requester_of({"spec": spec})


@pytest.mark.parametrize(
    ("one", "other", "verdict"),
    [
        ({"name": "a", "uid": "1"}, {"name": "a", "uid": "1"}, True),
        ({"name": "a", "uid": "1"}, {"name": "a"}, True),
        ({"name": "a", "uid": "1"}, {"name": "a", "uid": "2"}, True),
        ({"name": "a", "uid": "1"}, {"name": "b", "uid": "1"}, True),
        ({"name": "a", "uid": ""}, {"name": "b", "uid": ""}, False),
        ({"name": "a"}, {"name": "b"}, False),
        (SYSTEM, SYSTEM, True),
        (SYSTEM, {"name": "copyhold", "type": "User"}, False),
    ],
)
def test_same_name_or_same_uid_means_the_same_person(one: Manifest, other: Manifest, verdict: bool) -> None:
    assert same(one, other) is same(other, one) is verdict
