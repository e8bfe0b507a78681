"""Which edits of a template end a request."""

import pytest

from copyhold.policy.permits.approval.template_edits import is_edited, with_review, with_template_digest
from tests.support.api import ref

GROUP = {"targets": [ref("v1", "ConfigMap", "a")]}
SPEC = {"resources": [GROUP]}
STATUS = with_template_digest({}, SPEC)


@pytest.mark.parametrize(
    ("edit", "ends"),
    [
        ({}, False),
        ({"description": "new", "maxDuration": "1h"}, False),
        ({"approvals": {"auto": False}, "resources": [GROUP | {"policy": {"creation": "Owner"}}]}, False),
        ({"approvals": {"required": 2}}, True),
        ({"resources": [{"targets": [ref("v1", "ConfigMap", "b")]}]}, True),
        ({"resources": [GROUP | {"policy": {"deletion": "Orphan"}}]}, True),
        ({"resources": [{"targets": 1}]}, True),
    ],
)
def test_only_another_meaning_of_resources_or_approvals_is_an_edit(edit, ends):
    assert is_edited(with_review(STATUS, {"verdict": "Approved"}), SPEC | edit) is ends


def test_a_request_of_an_earlier_release_notices_only_later_edits():
    stored, edited = {"review": {"verdict": "Pending"}}, SPEC | {"approvals": {"required": 2}}
    assert not is_edited(stored, SPEC)
    assert is_edited(with_template_digest(with_template_digest(stored, SPEC), edited), edited)
