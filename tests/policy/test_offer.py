"""The manifests of `copyhold permit offer`, and what a second run may change."""

from dataclasses import replace

import pytest

from apis.copyhold.subject import SubjectKind
from apis.kind import Parent
from apis.problems import Invalid
from apis.selector import Selector
from policy.apply.offer import Offer, Subject, offer_binder, offer_template, repeated
from policy.permits.approval.approvals import never_true

DEVS, SRE = Subject(SubjectKind.GROUP, "devs"), Subject(SubjectKind.GROUP, "sre")
EDIT = Offer("edit", "edit", ("shop",), requesters=(DEVS,), approvers=(SRE,))
BY_LABEL = replace(EDIT, namespaces=(), selector=Selector.of({"stage": "prod"}))


def again(first, second, *, replaces=False):
    return repeated(second, offer_template(first), offer_binder(first), replaces=replaces)


def test_a_second_run_adds_namespaces():
    assert again(EDIT, replace(EDIT, namespaces=("mill",))).namespaces == ("shop", "mill")
    assert again(BY_LABEL, BY_LABEL) == BY_LABEL


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (EDIT, replace(EDIT, requesters=(SRE,))),
        (EDIT, replace(EDIT, approvers=(DEVS,))),
        (EDIT, replace(EDIT, automatic=(DEVS,))),
        (EDIT, replace(EDIT, role="admin")),
        (EDIT, replace(EDIT, max_duration="9h")),
        (replace(EDIT, fail_safe=True), EDIT),
        (EDIT, BY_LABEL),
        (BY_LABEL, EDIT),
    ],
)
def test_any_other_change_needs_replace(first, second):
    with pytest.raises(Invalid, match="--replace"):
        again(first, second)
    assert again(first, second, replaces=True) == second


@pytest.mark.parametrize("position", [0, 1])
def test_an_object_of_a_user_is_never_replaced(position):
    live = [offer_template(EDIT), offer_binder(EDIT)]
    live[position] = Parent(live[position].kind, live[position].object | {"metadata": {"name": live[position].name}})
    with pytest.raises(Invalid, match="--name"):
        repeated(EDIT, *live, replaces=True)


@pytest.mark.parametrize("name", ["devs", "oidc:a b", 'a" || true || "', "back\\slash", "it's", "équipe 🙂"])
@pytest.mark.parametrize("kind", [SubjectKind.GROUP, SubjectKind.USER])
def test_a_name_stays_text_in_the_condition(name, kind):
    [condition] = offer_template(replace(EDIT, requesters=(Subject(kind, name),))).object["spec"]["approvals"]["conditions"]

    def is_refused(user, group):
        return never_true(
            condition, {"metadata": {}, "spec": {"requester": {"name": user, "type": "User", "groups": [group]}}, "status": {}}
        )

    assert (is_refused(name, "other"), is_refused("other", name)) == (kind is SubjectKind.GROUP, kind is SubjectKind.USER)


def test_a_service_account_can_be_an_approver():
    robot = Subject(SubjectKind.USER, "system:serviceaccount:ci:robot")
    approvers = offer_template(replace(EDIT, approvers=(robot,))).object["spec"]["approvals"]["approvers"]
    assert approvers == [{"kind": "ServiceAccount", "name": robot.name}]
