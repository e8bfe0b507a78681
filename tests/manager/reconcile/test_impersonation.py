"""How many access reviews the check of impersonation sends."""

import pytest

from copyhold.apis.intent import Identity
from copyhold.manager.reconcile.read.impersonation import VALIDITY, Impersonation

RUNNERS = [Identity(namespace, "runner") for namespace in "abcd"]


class Authorizer:
    """Allows the namespaces in `allowed`. "" stands for all, as in a review."""

    def __init__(self, *allowed):
        self.allowed, self.asked = set(allowed), []

    async def create(self, _resource, _namespace, review):
        self.asked.append(namespace := review["spec"]["resourceAttributes"]["namespace"])
        return {"status": {"allowed": bool(self.allowed & {"", namespace})}}


@pytest.mark.parametrize(
    ("allowed", "answers", "asked"),
    [([""], [True] * 4, ["a", "b", ""]), ("abd", [True, True, False, True], ["a", "b", "", "c", "d"])],
    ids=["in all namespaces", "in some"],
)
async def test_a_name_that_comes_again_is_reviewed_once_for_all_namespaces(allowed, answers, asked):
    check = Impersonation(server := Authorizer(*allowed))
    assert [await check.is_allowed(each, 0, fresh=False) for each in RUNNERS] == answers
    assert server.asked == asked


@pytest.mark.parametrize(("now", "fresh"), [(VALIDITY, False), (0, True)], ids=["later", "on request"])
async def test_a_withdrawn_permission_ends_the_answer_for_all_namespaces(now, fresh):
    check = Impersonation(server := Authorizer(""))
    assert all([await check.is_allowed(each, 0, fresh=False) for each in RUNNERS])
    server.allowed.clear()
    assert not await check.is_allowed(RUNNERS[2], now, fresh=fresh)
    assert not await check.is_allowed(RUNNERS[3], now, fresh=False)
