"""Each named rule of the protection policy allows and refuses the requests of its rows. `test_protection.py` uses a server."""

import re
from dataclasses import replace

import pytest

from copyhold.manager.admission.protection import RULES, fields, messages, protection, shared
from copyhold.manager.admission.protection.rule import cel
from copyhold.manager.apimachinery.policies.request import AdmissionRequest
from tests.manager.admission.evaluation import Evaluation, Verdict
from tests.manager.admission.protection_requests import PLATFORM_SPACE, cluster
from tests.manager.admission.protection_rows import ALLOWED, REFUSED

POLICY = protection([PLATFORM_SPACE])


@pytest.fixture(scope="module")
def alone() -> dict[str, Evaluation]:
    """For each rule, the policy without the other rules."""
    pairs = zip(RULES, POLICY.validations, strict=True)
    return {rule.name: Evaluation(replace(POLICY, validations=(validation,)), cluster()) for rule, validation in pairs}


def _refusals(alone: dict[str, Evaluation], request: AdmissionRequest) -> dict[str, Verdict]:
    return {name: verdict for name, each in alone.items() if (verdict := each.policy(request)) != Verdict()}


def _read_by(*expressions: str) -> set[str]:
    return set(re.findall(r"\bvariables\.(\w+)", " ".join(expressions)))


@pytest.mark.parametrize(("rule", "row"), [(rule, row) for rule, rows in ALLOWED.items() for row in rows])
def test_an_allowed_request_passes_every_rule(alone: dict[str, Evaluation], rule: str, row: str) -> None:
    assert _refusals(alone, ALLOWED[rule][row]) == {}


@pytest.mark.parametrize(("rule", "row"), [(rule, row) for rule, rows in REFUSED.items() for row in rows])
def test_a_refused_request_fails_only_its_rule(alone: dict[str, Evaluation], rule: str, row: str) -> None:
    """An expression that cannot be evaluated would refuse the request too, but with the code 422."""
    request, words = REFUSED[rule][row]
    refusals = _refusals(alone, request)
    assert {name: verdict.code for name, verdict in refusals.items()} == {rule: 403}
    assert words in refusals[rule].says


def test_each_rule_has_an_allowed_and_a_refused_row() -> None:
    for table in (ALLOWED, REFUSED):
        assert [name for name, rows in table.items() if rows] == [rule.name for rule in RULES]


def test_each_variable_is_defined_once() -> None:
    """A second definition would silently replace the first one."""
    groups = [shared.VARIABLES, fields.VARIABLES, *(rule.check.variables for rule in RULES), messages.VARIABLES]
    assert [name for group in groups for name in group] == list(POLICY.variables)


def test_a_rule_decides_only_from_its_own_and_the_shared_variables() -> None:
    for rule in RULES:
        own = rule.check.variables
        assert _read_by(rule.check.allows, *own.values()) <= {*shared.VARIABLES, *fields.VARIABLES, *own}, rule.name


def test_layout_and_comments_do_not_reach_the_policy() -> None:
    text = """
        a.all(k,
            // A comment.
            k == '//  x' || !(
                b
                    .size() > 0
            )
        )
    """
    assert cel(text) == "a.all(k, k == '//  x' || !(b.size() > 0))"
