"""Which users of AWS IAM count as one person."""

import pytest

from copyhold.policy.permits.end.offboarding import permits_of
from copyhold.policy.permits.status.actors import actor_of, may_be_same, same, why_same
from copyhold.policy.platforms import NO_PRESET, PRESETS

EKS = PRESETS["eks"]
DEV, ADMIN = "AWSReservedSSO_dev_1", "AWSReservedSSO_admin_2"


def session(role, name, preset=EKS, username=""):
    arn = f"arn:aws:sts::1:assumed-role/{role}/{name}"
    return actor_of({"username": username or arn, "uid": f"aws-iam-authenticator:1:AROA{role}", "extra": {"arn": [arn]}}, preset)


def user(name, uid="AIDA1"):
    return actor_of({"username": f"arn:aws:iam::1:user/staff/{name}", "uid": f"aws-iam-authenticator:1:{uid}"}, EKS)


ANN = session(DEV, "ann")
ONE_REVIEWER = {
    "no preset": (session(DEV, "ann", NO_PRESET), session(DEV, "bob", NO_PRESET), "--platform eks"),
    "the preset was set": (session(DEV, "ann", NO_PRESET), session(DEV, "bob"), "request a new permit"),
    "the preset was removed": (ANN, session(DEV, "bob", NO_PRESET), "--platform eks"),
    "a chosen session name": (session("ops", "ann"), session("ops", "bob"), "--trusted-role"),
    "another trusted role": (ANN, session(ADMIN, "Ann"), "same name"),
    "sessions that are named like trusted roles": (session("ops", ADMIN), session("ops", DEV), "--trusted-role"),
    "a role that contains a trusted name": (session(f"x{DEV}", "ann"), session(f"x{DEV}", "bob"), "--trusted-role"),
    "user names like trusted ARNs": (
        *(session("ops", "x", username=session(DEV, name)["name"]) for name in "ab"),
        "--trusted-role",
    ),
    "a renamed user": (user("ann"), user("anne"), ""),
}


@pytest.mark.parametrize(("earlier", "actor", "remedy"), ONE_REVIEWER.values(), ids=ONE_REVIEWER)
def test_these_count_as_one_reviewer(earlier, actor, remedy):
    assert may_be_same(earlier, actor)
    assert may_be_same(actor, earlier)
    assert remedy in why_same(actor, earlier)


@pytest.mark.parametrize(
    "other", [session(DEV, "bob"), session(ADMIN, "bob"), session("ops", "bob"), user("bob"), actor_of({"username": "bob"}, EKS)]
)
def test_a_colleague_is_another_reviewer(other):
    assert not may_be_same(ANN, other)


@pytest.mark.parametrize("stored", [EKS, NO_PRESET])
def test_sessions_of_any_role_have_their_own_permits(stored):
    ann, bob = session("ops", "ann", stored), session("ops", "bob", stored)
    assert same(ann, session("ops", "ann"))
    assert not same(ann, session("ops", "bob"))
    permits = [{"spec": {"requester": each}} for each in (ann, bob)]
    assert permits_of(ann["name"], permits, EKS) == permits[:1]


def test_an_actor_has_no_new_field_without_the_preset():
    assert session(DEV, "ann", NO_PRESET).keys() == {"name", "type", "uid", "groups"}
