"""A template can require a reviewer's comment, and explain its approval conditions."""

import pytest
from pydantic import ValidationError

from copyhold.apis.copyhold.permittemplate import Approvals
from copyhold.policy.permits.approval.approvable import check_new
from copyhold.policy.permits.approval.terms import objection
from copyhold.policy.permits.lifecycle import controller_steps, user_steps
from copyhold.policy.permits.status.errors import Refused
from tests.policy.permits.build import NOW, SUE, TOM, approved, created, permit, refusal, requested, rules, snapshot, wish

STRICT = {"approvals": rules(requireComment=True)}
MESSAGES = ["Only the on-call team may request this.", "Name a ticket."]
EXPLAINED = {"conditions": ["'oncall' in requester.groups", "request.spec.reason != ''"], "conditionMessages": MESSAGES}


@pytest.mark.parametrize("comment", [None, "", " \n", "\u200b"])
def test_each_reviewer_needs_a_visible_comment(comment):
    status = requested(snapshot(rules(requireComment=True, required=2)))
    for reviewer in (SUE, TOM):
        assert "status.review.message" in refusal(status, wish(status, "Approved", message=comment), reviewer).message
        status = user_steps.apply_request(permit(status), wish(status, "Approved", message="agreed"), reviewer, NOW).status
    assert status["phase"] == "Approved"


def test_a_template_that_begins_to_require_a_comment_applies_at_once():
    with pytest.raises(Refused, match="requires a comment"):
        user_steps.apply_request(permit(requested()), {"phase": "Approved"}, SUE, NOW, STRICT)
    assert "requires a comment" in objection(permit(approved()), STRICT)


@pytest.mark.parametrize("phase", ["Denied", "Expired"])
def test_refusing_access_needs_no_comment(phase):
    status = requested(snapshot(STRICT["approvals"]))
    assert user_steps.apply_request(permit(status), {"phase": phase}, SUE, NOW).status["phase"] == phase


def test_an_automatic_approval_needs_no_comment():
    automatic = rules(requireComment=True, autoIf="true")
    status, _ = controller_steps.auto_approve(created(), snapshot(automatic), NOW)
    assert not objection(permit(status), {"approvals": automatic})


@pytest.mark.parametrize("mode", [{}, {"auto": True}, {"autoIf": "true"}])
def test_a_requester_reads_the_messages_of_the_author(mode):
    with pytest.raises(Refused, match="Only the on-call team may request this; or: Name a ticket"):
        check_new(rules(**EXPLAINED, **mode), permit(), "reader", NOW)


def test_a_reviewer_reads_the_message_of_the_author():
    status = requested(snapshot(rules(conditions=["reviewer.name == 'tom'"], conditionMessages=["ask Tom"])))
    assert refusal(status, {"phase": "Approved"}).message.endswith("for template pod-reader: ask Tom")


@pytest.mark.parametrize("conditions", [None, ["true"]])
def test_each_message_needs_its_condition(conditions):
    with pytest.raises(ValidationError, match="one entry for each"):
        Approvals.model_validate({"conditions": conditions, "conditionMessages": MESSAGES})


def test_unused_fields_stay_out_of_a_snapshot():
    assert not {"requireComment", "conditionMessages"} & Approvals().model_dump(by_alias=True, exclude_none=True).keys()
