"""Which status answers a request to reconcile."""

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import REQUEST_RECONCILE
from copyhold.manager.cli.apply.rules.progress import Request
from copyhold.policy.agenda.requests import HANDLED, MAX_TOKEN, requested_token


def parent(annotation, handled=None):
    status = {} if handled is None else {HANDLED: handled}
    return Parent(KIND, {"metadata": {"name": "a", "annotations": {REQUEST_RECONCILE: annotation}}, "status": status})


@pytest.mark.parametrize(
    ("token", "annotation", "handled", "is_due", "is_answered"),
    [
        pytest.param("", "", None, False, False, id="older-controller"),
        pytest.param("", "old", "old", True, False, id="unsent"),
        pytest.param("own", "own", "old", False, False, id="sent"),
        pytest.param("own", "own", "between", False, False, id="earlier-request-answered"),
        pytest.param("own", "own", "own", False, True, id="answered"),
        pytest.param("own", "later", "own", False, True, id="answered-and-replaced"),
        pytest.param("own", "later", "old", False, False, id="replaced"),
        pytest.param("own", "later", "later", False, True, id="replacement-answered"),
        pytest.param("own", "", "old", True, False, id="removed"),
        pytest.param("own", "old", "old", True, False, id="reverted"),
    ],
)
def test_a_request_and_its_answer(token, annotation, handled, is_due, is_answered):
    request, live = Request(token, "old"), parent(annotation, handled)
    assert (request.is_due(live), request.is_answered(live)) == (is_due, is_answered)


def test_long_tokens_are_short_and_distinct_in_the_status():
    tokens = {requested_token(parent("a" * 100_000 + end)) for end in "12"}
    assert len(tokens) == 2
    assert max(map(len, tokens)) <= MAX_TOKEN
