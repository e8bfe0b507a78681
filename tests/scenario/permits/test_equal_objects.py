"""Permits of one template share an object that they render equally, unless it is data. It stays until the last one ends."""

import pytest

from tests.scenario.permits.actions import expire, given, pass_time
from tests.support.api import eventually, ref
from tests.support.ownership import holders, manager_of
from tests.support.permit.follow_ups import READ, TERMS, binding, ends, follow_up
from tests.support.permits import permits as admitting
from tests.support.rbac import allowed
from tests.support.stage import RBAC, group

WIDER = [READ[0] | {"verbs": ["get", "list"]}]


def role(permits):
    return ref(f"{RBAC}/v1", "Role", "reader", permits.home)


def reader(permits, rules=READ, **policy):
    """A Role with a fixed name, and a binding for each permit."""
    own = binding("Role", "reader") | {"metadata": {"name": "{{ request.name }}"}}
    return group(role(permits) | {"rules": rules}, own, policy=policy)


def reads(permits, *users, verb="get"):
    return [allowed(permits.stage.api, user, verb=verb, resource="pods", namespace=permits.home) for user in users]


def sharing(permits, target, *sharers):
    """The UID of an object that exactly these permits have."""
    live = permits.stage.read(target)
    assert holders(live) == set(map(manager_of, sharers))
    return live["metadata"]["uid"]


def refused(permits, permit):
    """The stage in which a permit fails because another permit has its object."""
    failure = permits.reaches(permit, "Failed")["status"]["failure"]
    assert "has created the object" in failure["message"]
    return failure["stage"]


@pytest.mark.e2e(but="first")
@pytest.mark.parametrize("ending", ["first", "second"])
def test_a_role_with_a_fixed_name_stays_until_the_last_permit_ends(permits, ending):
    permits.stage.manager(permits=True)
    template = permits.template("reader", reader(permits), **TERMS)
    users = permits.alice, permits.requester("carol")
    first, second = (given(permits, template, by=user) for user in users)
    before = sharing(permits, role(permits), first, second)

    early, last = (first, second) if ending == "first" else (second, first)
    expire(permits, early)
    assert sharing(permits, role(permits), last) == before
    eventually(lambda: reads(permits, *users) == [last is first, last is second])
    expire(permits, last)
    permits.stage.api.get(role(permits)).expect(404)


@pytest.mark.e2e
@pytest.mark.parametrize("fail_safe", [False, True])
def test_permits_that_start_and_end_together_need_no_second_review_and_leave_nothing(permits, fail_safe):
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template("reader", reader(permits), failSafe=fail_safe, **TERMS)
    several = [permits.asked(template) for _ in range(3)]
    manager.stop()
    for permit in several:
        permits.approve(permit)
    manager.start()
    sharing(permits, role(permits), *(permits.reaches(permit, "Active") for permit in several))
    assert len(stage.read(role(permits))["metadata"].get("ownerReferences", ())) == (3 if fail_safe else 0)

    pass_time(manager, minutes=61)
    for permit in several:
        ends(permits, permit)
    stage.api.get(role(permits)).expect(404)


@pytest.mark.e2e
def test_a_follow_up_keeps_the_shared_role_after_a_restart_and_the_end_of_both_permits(permits):
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template("reader", reader(permits), **TERMS)
    carol = permits.requester("carol")
    first, second = given(permits, template), given(permits, template, by=carol)
    before = sharing(permits, role(permits), first, second)
    after = follow_up(permits, template, first)
    manager.restart()
    pass_time(manager, minutes=56)
    permits.reaches(after, "Active")
    pass_time(manager, minutes=5)
    for permit in (first, second):
        ends(permits, permit)
    assert sharing(permits, role(permits), after) == before
    eventually(lambda: reads(permits, permits.alice, carol) == [True, False])
    expire(permits, after)
    stage.api.get(role(permits)).expect(404)


@pytest.mark.e2e(but="True")
@pytest.mark.parametrize("force", [True, False])
def test_an_edited_template_cannot_change_the_role_of_other_permits(permits, force):
    """Not even a follow-up may do that, because the access of the other permit would grow without a review."""
    stage = permits.stage
    stage.manager(permits=True)
    template = permits.template("reader", reader(permits, force=force), **TERMS)
    first = given(permits, template)
    stage.edit(template, maxDuration="8h")
    stage.ready(template)
    second = given(permits, template, by=permits.requester("carol"))

    stage.edit(template, resources=[reader(permits, WIDER, force=force)])
    stage.ready(template)
    for spec in ({}, {"extends": first["metadata"]["name"]}):
        assert refused(permits, permits.ask(template, **spec).expect(201).body) == "Preflight"
    sharing(permits, role(permits), first, second)
    assert stage.read(role(permits))["rules"] == READ


@pytest.mark.e2e
def test_of_two_different_renderings_that_start_together_only_one_is_applied(permits):
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template("fixed", group(binding("ClusterRole", "view"), policy={"force": True}), **TERMS)
    users = permits.alice, permits.requester("carol")
    both = [permits.asked(template, by=user) for user in users]
    manager.stop()
    for permit in both:
        permits.approve(permit)
    manager.start()
    settled = (stage.becomes(permit, lambda live: live["status"]["phase"] != "Approved") for permit in both)
    phases = [live["status"]["phase"] for live in settled]
    assert sorted(phases) == ["Active", "Failed"]
    subjects = stage.read(ref(f"{RBAC}/v1", "RoleBinding", "fixed", permits.home))["subjects"]
    assert [each["name"] for each in subjects] == [users[phases.index("Active")]]


@pytest.mark.e2e
@pytest.mark.parametrize("case", ["equal", "another value", "condition", "condition before", "another template"])
def test_a_secret_is_shared_only_if_it_has_equal_values_and_is_not_data(permits, case):
    stage = permits.stage
    stage.manager(permits=True)
    secret = ref("v1", "Secret", "token", permits.home)

    def token(value="first-value", *, is_data=False):
        return group(
            secret | {"stringData": {"token": value}}, policy={"force": True} | ({"condition": "true"} if is_data else {})
        )

    template = permits.template("token", token(is_data=case == "condition before"), **TERMS)
    first = given(permits, template)
    before = stage.read(secret)["data"]
    if case == "another template":
        template = permits.template("other", token(), **TERMS)
    elif case != "equal":
        stage.edit(template, resources=[token("other-value") if case == "another value" else token(is_data=case == "condition")])
        stage.ready(template)

    if case == "equal":
        sharing(permits, secret, first, given(permits, template))
    else:
        second = permits.ask(template).expect(201).body
        assert refused(permits, second) == "Preflight"
        assert "-value" not in str(stage.read(second)["status"])
    assert stage.read(secret)["data"] == before


@pytest.mark.e2e
def test_permits_of_a_global_template_share_an_object_across_namespaces(permits):
    stage = permits.stage
    stage.manager(permits=True)
    shared = ref(f"{RBAC}/v1", "ClusterRole", stage.name("reader"))
    template = permits.global_template("reader", group(shared | {"rules": READ}), approvals={"auto": True}, **TERMS)
    first = permits.asked(template, "Active")
    with admitting(stage, permits.webhook, stage.namespace("other")) as other:
        second = other.asked(template, "Active")
        before = sharing(permits, shared, first, second)
        expire(permits, first)
        assert sharing(permits, shared, second) == before
        expire(other, second)
    stage.api.get(shared).expect(404)
