"""An approval needs a listed approver and at least one true condition."""

from typing import Any

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.policy.permits.approval.approvals import (
    check_conditions,
    check_reviewer,
    demand,
    met,
    needs_grants,
    recheck,
    required_approvals,
)
from copyhold.policy.permits.lifecycle.controller_steps import auto_approve
from copyhold.policy.permits.status.actors import SYSTEM
from copyhold.policy.permits.status.errors import Refused
from tests.policy.permits.build import (
    ALICE,
    BOT,
    NOW,
    PODS,
    SECRETS,
    SUE,
    TOM,
    approved,
    created,
    in_phase,
    permit,
    requested,
    rules,
    snapshot,
)

USER_SUE = {"kind": "User", "name": "sue"}
GROUP_SRE = {"kind": "Group", "name": "sre"}
ACCOUNT = {"kind": "ServiceAccount", "name": BOT["name"]}
NAMESAKE = {"kind": "ServiceAccount", "name": "system:serviceaccount:other:bot"}


def refused(*arguments: Any) -> str:
    """The reason why a reviewer may not approve, or an empty string."""
    try:
        check_reviewer(*arguments)
    except Refused as refusal:
        return f"{refusal.code}: {refusal.message}"
    return ""


@pytest.mark.parametrize(
    ("approvers", "reviewer", "may"),
    [
        pytest.param(None, SUE, True, id="omitted: any user that RBAC allows"),
        pytest.param(None, BOT, False, id="omitted: not a ServiceAccount"),
        pytest.param([], SUE, False, id="empty: no user"),
        pytest.param([USER_SUE], SUE, True, id="by name"),
        pytest.param([USER_SUE], TOM, False, id="another name"),
        pytest.param([{"kind": "User", "name": "Sue"}], SUE, False, id="names are case-sensitive"),
        pytest.param([USER_SUE, GROUP_SRE], TOM, True, id="one entry is enough"),
        pytest.param([{"kind": "Group", "name": "sue"}], SUE, False, id="a Group entry does not match a user"),
        pytest.param(
            [{"kind": "Group", "name": "admin"}], TOM | {"groups": ["/tenant/admin"]}, False, id="a group by its whole name"
        ),
        pytest.param([GROUP_SRE], BOT, False, id="a ServiceAccount in the group"),
        pytest.param([{"kind": "User", "name": BOT["name"]}], BOT, False, id="a ServiceAccount named as a user"),
        pytest.param([ACCOUNT], BOT, True, id="a ServiceAccount by its full name"),
        pytest.param([NAMESAKE], BOT, False, id="the same name in another namespace"),
        pytest.param([{"kind": "ServiceAccount", "name": "sue"}], SUE, False, id="a user named as a ServiceAccount"),
        pytest.param([{"kind": "Robot", "name": "sue"}], SUE, False, id="an unknown kind"),
        pytest.param([GROUP_SRE], {"name": "sue", "type": "User"}, False, id="no groups"),
    ],
)
def test_an_approver_is_named_by_kind_and_name(approvers: Any, reviewer: Manifest, may: bool) -> None:
    given = rules() if approvers is None else rules(approvers=approvers)
    said = refused(given, reviewer, ALICE, "pod-reader")
    text = f'403: subject "{reviewer["name"]}" is not permitted to approve requests for template pod-reader'
    assert said.startswith(text) != may
    assert bool(said) != may


@pytest.mark.parametrize("again", [ALICE, {"name": "alice", "type": "User"}, ALICE | {"name": "al"}], ids=["same", "name", "UID"])
@pytest.mark.parametrize(
    "approvals", [rules(), {}, rules(approvers=[{"kind": "User", "name": "alice"}])], ids=["Deny", "none", "named"]
)
def test_requester_cannot_approve_unless_self_approval_is_allowed(approvals: Manifest, again: Manifest) -> None:
    assert "cannot approve it" in refused(approvals, again, ALICE, "t")
    assert "cannot approve it" not in refused(approvals | {"selfApproval": "Allow"}, again, ALICE, "t")


# Conditions.


@pytest.mark.parametrize(
    ("texts", "message"),
    [
        (["true", " "], r"conditions\[1\] is blank"),
        (["request.spec."], r"conditions\[0\] does not compile: line 1, column"),
        (["params.user == 'x'"], r"conditions\[0\] does not compile: .*there is no variable `params`"),
        (["size(grants)"], r"conditions\[0\] does not compile to a boolean"),
        (["grants.allow('get', '')"], r"conditions\[0\] does not compile"),
        (["requester.allow('get', '', 'pods')"], r"conditions\[0\] does not compile"),
        (["1 ==", "true", "'a'"], r"conditions\[0\] .*; conditions\[2\] "),
    ],
)
def test_all_invalid_conditions_are_reported(texts: list[str], message: str) -> None:
    with pytest.raises(Invalid, match=f"^approval conditions are invalid: {message}"):
        check_conditions(texts)


@pytest.mark.parametrize(
    ("text", "needs"),
    [
        ("!grants.allow('get', '', 'secrets')", True),
        ("grants.exists(g, g.subject == 'User/alice' && 'secrets' in g.resources)", True),
        ("request.spec.reason.startsWith('INC-') && 'sre' in reviewer.groups", False),
        ("requestor.name == requester.name", False),
        ("request.metadata.name == 'grants'", False),
        ("[1].all(grants, grants > 0)", False),
    ],
)
def test_conditions_that_read_grants_are_detected(text: str, needs: bool) -> None:
    """The other conditions can be evaluated before rendering."""
    check_conditions([text])
    assert needs_grants(text) == needs


@pytest.mark.parametrize(
    ("conditions", "holds"),
    [
        pytest.param(None, True, id="omitted"),
        pytest.param([], False, id="empty"),
        pytest.param(["false", "true"], True, id="one is enough"),
        pytest.param(["false", "false"], False, id="none"),
        pytest.param(["request.spec.nothing", "true"], True, id="an error beside a true one"),
        pytest.param(["reviewer.name != requester.name"], True, id="reviewer and requester"),
        pytest.param(["requestor.type == 'User' && 'dev' in requestor.groups"], True, id="the old spelling requestor"),
        pytest.param(["!has(requester.seal)"], True, id="the signature is hidden"),
        pytest.param(["request.metadata.namespace == 'solar-prod'"], True, id="the whole permit"),
        pytest.param(["!grants.allow('get', '', 'secrets')"], True, id="grants"),
        pytest.param(["grants.all(g, g.unresolved == '')"], True, id="grants as a list, every field is there"),
    ],
)
def test_the_first_condition_that_is_true_decides(conditions: list[str] | None, holds: bool) -> None:
    given = {} if conditions is None else {"conditions": conditions}
    assert met(given, permit({}), SUE, [PODS]) is holds


def test_condition_on_secrets_catches_indirect_and_unresolved_grants() -> None:
    given = {"conditions": ["!grants.allow('get', '', 'secrets')"]}
    for row in (SECRETS, {"subject": "Group/sre", "unresolved": "no such role"}, SECRETS | {"verbs": ["*"], "resources": ["*"]}):
        assert not met(given, permit({}), SUE, [PODS, row])


def test_errors_are_collected_and_contain_no_values() -> None:
    given = {"conditions": ["false", "request.spec.secret == 'x'", "int(requester.name) > 1", "request.spec.reason"]}
    asked = permit({})
    asked["spec"]["reason"] = "hidden"
    with pytest.raises(Refused) as caught:
        met(given, asked, SUE, [])
    first, second, third = caught.value.message.split("; ")
    assert first.startswith("evaluate approval condition 1 (request.spec.secret == 'x'): ")
    assert second.startswith("evaluate approval condition 2 (int(requester.name) > 1): ")
    assert third == "evaluate approval condition 3 (request.spec.reason): the result is not a boolean"
    assert "alice" not in caught.value.message
    assert "hidden" not in caught.value.message


def test_condition_over_the_cost_limit_is_an_ordinary_error() -> None:
    dear = "[0,1,2,3,4,5,6,7,8,9]"
    text = f"{dear}.all(a, {dear}.all(b, {dear}.all(c, {dear}.all(d, {dear}.all(e, {dear}.all(f, {dear}.all(g, a >= 0)))))))"
    with pytest.raises(Refused, match="evaluate approval condition 0"):
        met({"conditions": [text]}, permit({}), SUE, [])
    assert met({"conditions": [text, "true"]}, permit({}), SUE, [])


def test_absent_reviewer_has_only_an_empty_list_of_groups() -> None:
    guarded = {"conditions": ["!has(reviewer.name) && reviewer.groups.size() == 0"]}
    assert met(guarded, permit({}), None, [])
    with pytest.raises(Refused, match="evaluate approval condition 0"):
        met({"conditions": ["reviewer.name == 'sue'"]}, permit({}), None, [])


def test_unmet_conditions_are_refused_with_the_message_of_the_template() -> None:
    text = "approval conditions not satisfied for template t: "
    with pytest.raises(Refused, match=f"^{text}none of the approval conditions were met$"):
        demand({"conditions": ["false"]}, permit({}), None, [], "t")
    with pytest.raises(Refused, match=f"^{text}evaluate approval condition 0"):
        demand({"conditions": ["request.nothing"]}, permit({}), None, [], "t")
    demand({}, permit({}), None, [], "t")


# Before the activation.


def with_approvals(*reviewers: Manifest, of: Manifest | None = None, **changes: Any) -> Manifest:
    """An approved permit with the approvals of these people."""
    status = approved(snapshot(of))
    one = status["review"]["approvals"][0]
    return status | {"review": {"verdict": "Approved", "approvals": [one | {"reviewer": each} | changes for each in reviewers]}}


@pytest.mark.parametrize(
    ("status", "message"),
    [
        pytest.param(with_approvals(), "0 of 1 approvals", id="no approvals"),
        pytest.param(with_approvals(SUE, of=rules()) | {"review": {}}, "0 of 1 approvals", id="no review"),
        pytest.param(with_approvals(SUE, digest="sha256:0"), "is for another digest", id="another digest"),
        pytest.param(with_approvals(SUE, SUE | {"groups": []}), "approved twice", id="twice"),
        pytest.param(with_approvals(ALICE), "asked for this permit", id="the requester"),
        pytest.param(with_approvals(BOT), "is not permitted", id="a ServiceAccount"),
        pytest.param(with_approvals(SYSTEM), "is not permitted", id="the controller without automatic approval"),
        pytest.param(
            with_approvals(SUE)
            | {"grants": [SECRETS], "request": approved()["request"] | {"approvals": rules(conditions=["false"])}},
            "none of the approval conditions",
            id="conditions",
        ),
    ],
)
def test_permit_without_valid_approvals_is_not_activated(status: Manifest, message: str) -> None:
    with pytest.raises(Refused, match=message):
        recheck(permit(status))


def test_conditions_see_the_current_grants_before_the_activation() -> None:
    """A role may have been extended since the approval."""
    status = approved(snapshot(rules(conditions=["!grants.allow('get', '', 'secrets')"])))
    recheck(permit(status))
    with pytest.raises(Refused, match="none of the approval conditions were met"):
        recheck(permit(status | {"grants": [SECRETS]}))


def test_permit_with_valid_approvals_may_be_activated() -> None:
    recheck(permit(approved()))
    status, _ = auto_approve(created(), snapshot(rules(auto=True, conditions=["size(reviewer.groups) == 0"])), NOW)
    recheck(permit(status))
    recheck(permit(in_phase(Phase.FAILED)))


def test_no_requested_permit_passes_the_check_before_the_activation() -> None:
    with pytest.raises(Refused, match="0 of 1 approvals"):
        recheck(permit(requested() | {"phase": "Approved"}))


@pytest.mark.parametrize(
    ("approvals", "reviewers", "required"),
    [
        ({}, [], 1),
        ({"required": 3}, [SYSTEM], 3),
        ({"required": 3, "autoIf": "true"}, [], 3),
        ({"required": 3, "autoIf": "true"}, [SUE, BOT], 3),
        ({"required": 3, "autoIf": "true"}, [SYSTEM], 1),
        ({"required": 3, "autoIf": "true"}, [SUE, SYSTEM], 1),
    ],
)
def test_only_the_controllers_approval_under_auto_if_replaces_the_reviewers(approvals, reviewers, required):
    assert required_approvals(approvals, [{"reviewer": reviewer} for reviewer in reviewers]) == required
