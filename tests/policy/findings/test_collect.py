"""Which statuses are findings, and in which order."""

import pytest

from copyhold.policy.findings.collect import findings
from copyhold.policy.findings.finding import Action
from copyhold.policy.state.writes import MAX_FAILED_ITEMS
from tests.support.policy.findings import BROKEN, CASES, NOW, READY, items, permit, subject


@pytest.mark.parametrize(("given", "expected"), CASES.values(), ids=CASES)
def test_the_findings_of_a_status(given, expected):
    assert (
        "; ".join(" ".join((each.urgency.name, each.reason, *each.places.names)) for each in findings([given], NOW)) == expected
    )


@pytest.mark.parametrize("case", ["exception just ended", "exception overdue"])
def test_an_exception_is_listed_with_its_fields_until_it_is_revoked(case):
    [finding] = findings([CASES[case][0]], NOW)
    assert finding.detail == "ResourceQuota shop/q .spec.hard.pods: 10 to 50"


@pytest.mark.parametrize(
    "case",
    ["blocked", "failed target", "failed rendering", "budget", "halted", "rolling out", "failed permit", "unusable template"],
)
def test_the_message_of_the_controller_is_the_headline(case):
    [finding] = findings([CASES[case][0]], NOW)
    assert (finding.summary, finding.detail) == ("why", "why")


@pytest.mark.parametrize("case", CASES)
def test_a_finding_offers_only_a_command_that_reads_or_asks_first(case):
    reads = (
        "kubectl get",
        "kubectl describe",
        "copyhold explain",
        "copyhold plan",
        "copyhold rollout status",
        "copyhold permit show",
    )
    asks = ("copyhold confirm", "copyhold permit approve")
    for finding in findings([CASES[case][0]], NOW):
        assert finding.command.startswith(reads + asks)
        assert "--yes" not in finding.command


def test_each_rollout_action_and_each_advice_to_end_a_permit_has_its_command():
    found = [finding for given, _ in CASES.values() for finding in findings([given], NOW)]
    for finding in found:
        if finding.action in (Action.PROMOTE, Action.RESUME):
            assert finding.action_command.startswith(f"copyhold rollout {finding.action} {finding.subject.name}")
        elif "copyhold permit expire" in finding.remedy:
            assert finding.action_command == f"copyhold permit expire {finding.subject.name} -n {finding.subject.namespace}"
        else:
            assert not finding.action_command
    assert {each.action_command.split()[2] for each in found if each.action_command} == {"promote", "resume", "expire"}


def test_a_deleted_parent_names_the_finalizer_that_keeps_it():
    [finding] = findings([CASES["finalizer of the parent"][0]], NOW)
    assert "example.com/keep" in finding.summary


def test_the_most_urgent_finding_is_first_and_then_the_oldest():
    ordered = [CASES["overdue"][0], subject(BROKEN, age=9), subject(BROKEN, age=2), permit("Requested", age=99)]
    assert [each.subject for each in findings(reversed(ordered), NOW)] == ordered


MANY = {f"n{number}": "Foreign" for number in range(MAX_FAILED_ITEMS)}


@pytest.mark.parametrize(
    ("given", "shown"),
    [
        (subject(BROKEN, processedItems=items(a="Foreign")), True),
        (subject(BROKEN, processedItems=items(a="Succeeded", b="Foreign")), False),
        (subject(BROKEN, processedItems=items(b="Foreign"), records={"count": 999}), False),
        (subject(BROKEN, processedItems=items(**MANY), records={"count": 999}), True),
        (subject("Ready False AccountMissing"), True),
        (subject("Ready False AccountMissing", kind="TenantResource"), False),
        (subject(BROKEN, kind="TenantResource", processedItems=items(a="Foreign")), True),
        (
            subject(
                BROKEN,
                spec={"scope": "Tenant"},
                processedItems=items("t", a="Succeeded"),
                renderFailures=[{"message": "m", "units": ["t"]}],
            ),
            True,
        ),
        (subject(READY, "SourceMissing True SourceMissing", processedItems=items(b="Succeeded")), True),
        (permit("Requested"), False),
    ],
)
def test_a_namespace_shows_the_findings_that_may_affect_it(given, shown):
    assert bool(findings([given], NOW, "a")) == shown


@pytest.mark.parametrize(("case", "was_tried"), [("overdue", False), ("not revoked", True)])
def test_only_a_failed_revocation_is_stated_as_a_fact(case, was_tried):
    [finding] = findings([CASES[case][0]], NOW)
    assert ("has not revoked" in finding.summary, "blocks the deletion" in finding.remedy) == (was_tried, was_tried)
