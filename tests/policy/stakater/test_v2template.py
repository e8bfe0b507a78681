"""The status of a v2 Template for each validation result, with the documented messages."""

from typing import Any

import pytest

from copyhold.policy.stakater.v2template import TemplatePhase, TemplateVerdict, template_status

NOW = "2026-09-01T10:00:00Z"
PARAMETERS = ("ParametersValid", "True", "AllParametersResolved")
LATER = "2026-09-01T11:00:00Z"


def template(**metadata: Any) -> dict[str, Any]:
    """A Template in its second generation."""
    return {"metadata": {"name": "app", "namespace": "provider", "uid": "u", "generation": 2, **metadata}}


def rows(verdict: TemplateVerdict, users: int = 0, **metadata: Any) -> list[tuple[str, str, str]]:
    """Its conditions: type, status, reason."""
    status = template_status(template(**metadata), verdict, users, NOW)
    return [(each["type"], each["status"], each["reason"]) for each in status["conditions"]]


@pytest.mark.parametrize(
    ("verdict", "phase", "conditions"),
    [
        pytest.param(
            TemplateVerdict(dry_run=""),
            "Valid",
            [("Valid", "True", "ValidationSucceeded"), PARAMETERS, ("DryRunRendered", "True", "RenderSucceeded")],
            id="a Go template whose parameters all have literals",
        ),
        pytest.param(
            TemplateVerdict(open_parameters=("name",)),
            "Valid",
            [("Valid", "True", "ValidationSucceeded"), PARAMETERS, ("DryRunRendered", "False", "DryRunSkipped")],
            id="a parameter without a literal",
        ),
        pytest.param(
            TemplateVerdict(invalid="template: app:1: unexpected EOF"),
            "Invalid",
            [("Valid", "False", "ValidationFailed"), PARAMETERS],
            id="a text that cannot be parsed",
        ),
        pytest.param(
            TemplateVerdict(invalid="two parameters have one name", structural=True),
            "Invalid",
            [("Valid", "False", "SpecInvalid")],
            id="an inconsistent spec",
        ),
        pytest.param(
            TemplateVerdict(dry_run="document 1 has no kind"),
            "Invalid",
            [("Valid", "False", "ValidationFailed"), PARAMETERS, ("DryRunRendered", "False", "RenderFailed")],
            id="a dry run that gives no objects",
        ),
        pytest.param(
            TemplateVerdict(source="", dry_run=""),
            "Valid",
            [
                ("Valid", "True", "ValidationSucceeded"),
                PARAMETERS,
                ("SourceAccessible", "True", "RepositoryReachable"),
                ("DryRunRendered", "True", "RenderSucceeded"),
            ],
            id="a chart",
        ),
        pytest.param(
            TemplateVerdict(source="source access failed: failed to pull chart: unauthorized"),
            "Error",
            [("Valid", "Unknown", "RepositoryUnreachable"), PARAMETERS, ("SourceAccessible", "False", "RepositoryUnreachable")],
            id="a repository that does not answer",
        ),
        pytest.param(
            TemplateVerdict(invalid="expected number", structural=True, bad_default=True),
            "Invalid",
            [("Valid", "False", "SpecInvalid"), ("ParametersValid", "False", "InvalidParameter")],
            id="a default of the wrong type",
        ),
        pytest.param(
            TemplateVerdict(invalid="must be a YAML mapping", bad_values=True),
            "Invalid",
            [
                ("Valid", "False", "ValidationFailed"),
                PARAMETERS,
                ("SourceAccessible", "False", "ValidationFailed"),
                ("DryRunRendered", "False", "ValidationFailed"),
            ],
            id="invalid values",
        ),
        pytest.param(
            TemplateVerdict(source="", dry_run="helm failed"),
            "Error",
            [
                ("Valid", "False", "ValidationFailed"),
                PARAMETERS,
                ("SourceAccessible", "True", "RepositoryReachable"),
                ("DryRunRendered", "False", "RenderFailed"),
            ],
            id="a chart that cannot be rendered",
        ),
    ],
)
def test_each_finding_has_its_phase_and_its_conditions(
    verdict: TemplateVerdict, phase: str, conditions: list[tuple[str, str, str]]
) -> None:
    assert template_status(template(), verdict, 0, NOW)["phase"] == phase
    assert rows(verdict) == conditions


@pytest.mark.parametrize(
    ("mode", "unenforced", "expected"),
    [("strict", False, [("True", "WebhookActive")]), ("strict", True, [("False", "WebhookInactive")]), ("revert", False, [])],
)
def test_a_strict_template_reports_whether_its_webhook_is_registered(
    mode: str, unenforced: bool, expected: list[tuple[str, str]]
) -> None:
    given = template() | {"spec": {"sync": {"mode": mode}}}
    found = template_status(given, TemplateVerdict(), 0, NOW, unenforced=unenforced)["conditions"]
    assert [(each["status"], each["reason"]) for each in found if each["type"] == "EnforcementActive"] == expected


@pytest.mark.parametrize(
    "verdict",
    [TemplateVerdict(dry_run="", warning="no key"), TemplateVerdict(source="", open_parameters=("a",), warning="no key")],
)
def test_a_warning_of_the_dry_run_is_shown_and_the_template_stays_valid(verdict: TemplateVerdict) -> None:
    status = template_status(template(), verdict, 0, NOW)
    assert status["phase"] == "Valid"
    assert status["conditions"][-1]["message"].endswith(": no key")


def test_template_in_use_has_the_documented_deletion_message() -> None:
    status = template_status(template(deletionTimestamp=NOW), TemplateVerdict(dry_run=""), 3, NOW)
    assert status["conditions"][-1] == {
        "type": "Deleting",
        "status": "False",
        "reason": "DeletionBlocked",
        "message": "Template is referenced by 3 TemplateInstance(s) and cannot be deleted",
        "observedGeneration": 2,
        "lastTransitionTime": NOW,
    }


def test_template_that_is_not_terminating_has_no_deletion_condition() -> None:
    assert "Deleting" not in [type_ for type_, _, _ in rows(TemplateVerdict(), users=3)]


def test_unchanged_result_keeps_the_transition_times() -> None:
    first = template_status(template(), TemplateVerdict(dry_run=""), 0, NOW)
    again = template_status(template() | {"status": first}, TemplateVerdict(dry_run=""), 0, LATER)
    assert again == first
    assert TemplateVerdict(dry_run="").phase is TemplatePhase.VALID
