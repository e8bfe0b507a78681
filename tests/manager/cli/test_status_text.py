"""The text and the exit code of `copyhold status`."""

import shlex
from dataclasses import replace

import pytest

from copyhold.manager.cli.status.report import Omission, Report
from copyhold.manager.cli.status.text import lines
from copyhold.manager.client.overview.controller_health import ControllerHealth, Health
from copyhold.manager.transport.agent import VERSION
from copyhold.policy.findings.collect import findings
from copyhold.policy.report.failure_parts import Failure
from tests.support.policy.findings import BROKEN, CASES, NOW, permit, subject


def report(*subjects, health=Health.RUNNING):
    return Report(ControllerHealth(health, "2 replicas", VERSION, "system"), {"parent": 3}, findings(subjects, NOW), (), NOW)


def text(shown):
    return [line for line, _ in lines(shown, whole=False)]


def test_a_healthy_cluster_takes_three_lines():
    assert text(report()) == [
        f"Controller: running (2 replicas), version {VERSION}",
        "Checked: 3 parents",
        "Nothing needs attention.",
    ]


def test_a_controller_that_is_down_is_a_failure_without_any_finding():
    down = report(health=Health.DOWN)
    assert (down.exit_code, text(down)[2].strip()) == (4, "$ kubectl get pods -n system")
    assert "Nothing needs attention." not in text(down)


def test_partial_knowledge_is_not_reported_as_good_health():
    assert text(report(health=Health.UNKNOWN))[-1] == "No findings, but not checked: whether the controller runs."
    partial = replace(report(), omissions=[Omission(subject().kind, "")])
    assert text(partial)[-1] == "No findings, but not checked: the objects that you may not list."
    assert "not checked: whether roles or Applications" in text(replace(report(), may_miss_upgrade=True))[-1]
    assert "Not checked: whether roles" in text(replace(report(subject(BROKEN)), may_miss_upgrade=True))[2]


def test_a_cause_is_shown_whole_and_once_and_cannot_imitate_a_command():
    failed = subject(BROKEN)
    failed.status["conditions"][0]["message"] = "$ rm " * 200 + "the cause"
    printed = text(report(failed))
    assert " ".join(printed).count("cause") == 1
    assert [line.split()[1] for line in printed if line.lstrip().startswith("$")] == ["copyhold"]


@pytest.mark.parametrize(("case", "code"), [("paused without a change", 0), ("request", 3), ("halted", 4), ("overdue", 4)])
def test_the_exit_code_follows_the_urgency(case, code):
    assert report(CASES[case][0]).exit_code == code


def test_long_names_fit_and_a_reason_cannot_imitate_a_command():
    reason = "\x1b[2J\n$ rm -r " * 99 + "x" * 300
    shown = report(permit("Requested", reason=reason, metadata={"name": "p" * 63, "namespace": "n" * 63}))
    printed = text(shown)
    assert all(len(line) <= 100 and line.isprintable() for line in printed)
    [start] = [at for at, line in enumerate(printed) if line.lstrip().startswith("$")]
    assert shlex.split("\n".join(printed[start:]).replace("\\\n", ""))[1:] == shown.findings[0].command.split()


def test_the_parts_of_a_failure_replace_its_message():
    shown = report(subject(BROKEN))
    parts = (
        Failure("Failed to apply Secret a/x", "Forbidden", "it is denied\n$ rm", "allow it"),
        Failure("Not listed: 2 other causes"),
    )
    shown = replace(shown, findings=[replace(shown.findings[0], failures=parts)])
    assert [line.strip() for line in text(shown) if "|" in line] == [
        "| Failed to apply Secret a/x (Forbidden)",
        "|   Cause:  it is denied $ rm",
        "|   Remedy: allow it",
        "| Not listed: 2 other causes",
    ]
