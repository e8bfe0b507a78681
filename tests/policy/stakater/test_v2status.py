"""The status of a v2 TemplateInstance has one condition for each stage of the pipeline."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Policy
from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Blocked, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.stakater.v2status import (
    RENDERED_LIMIT,
    STAGE_OF,
    SYNC_ACTIVE,
    Stage,
    StageFailure,
    Summary,
    build_conditions,
    failure_of,
    phase_of,
    rendered_resources,
    track_kinds,
    tracked_kinds,
    undisposed,
)

NOW = "2026-09-01T10:00:00Z"
LATER = "2026-09-01T11:00:00Z"
GOOD = Summary(generation=3, now=NOW, clean=True, count=2)
KEY = Key("", "ConfigMap", "team-a", "settings")


def record(name: str = "settings", *, kind: str = "ConfigMap", namespace: str = "team-a", **more: Any) -> Record:
    """A record of an object that was applied."""
    fields: dict[str, Any] = {"uid": f"uid-{name}", "ok": True, "reason": Reason.SUCCEEDED, **more}
    ref = Ref("", "v1", kind, namespace, name)
    return Record(ref, f"{kind.lower()}s", not namespace, "team-a", "", policy=Policy(), **fields)


def rows(course: Summary) -> list[tuple[str, str, str]]:
    """The type, status and reason of each condition."""
    return [(each["type"], each["status"], each["reason"]) for each in build_conditions(course, ())]


UP_TO_APPLIED = [
    ("TemplateResolved", "True", "Success"),
    ("TargetNamespaceAllowed", "True", "Success"),
    ("ParametersValid", "True", "AllParametersResolved"),
    ("Rendered", "True", "Success"),
    ("Applied", "True", "Success"),
]


def test_successful_reconcile_sets_the_condition_of_every_stage() -> None:
    assert rows(GOOD) == [*UP_TO_APPLIED, ("Ready", "True", "Reconciled")]
    assert phase_of(GOOD) == "Ready"


@pytest.mark.e2e(but="problem0-TemplateResolved-TemplateNotFound")
@pytest.mark.parametrize(
    ("problem", "stage", "reason"),
    [
        (Blocked(Reason.TEMPLATE_NOT_FOUND, "x"), "TemplateResolved", "TemplateNotFound"),
        (Blocked(Reason.NAMESPACE_NOT_PERMITTED, "x"), "TargetNamespaceAllowed", "NamespaceNotPermitted"),
        (Blocked(Reason.PARAMETER_RESOLUTION_FAILED, "x"), "ParametersValid", "ParameterResolutionFailed"),
        (Invalid(Reason.INVALID_PARAMETER, "x"), "ParametersValid", "InvalidParameter"),
        (Invalid(Reason.OVERRIDE_NOT_ALLOWED, "x"), "ParametersValid", "OverrideNotAllowed"),
        (Invalid(Reason.TEMPLATE_EXECUTION_FAILED, "x"), "Rendered", "TemplateExecutionFailed"),
        (Unavailable("x", reason=Reason.REPOSITORY_UNREACHABLE), "Rendered", "TemplateExecutionFailed"),
    ],
)
def test_conditions_end_at_the_first_failed_stage(problem: Problem, stage: str, reason: str) -> None:
    course = replace(GOOD, failure=failure_of(problem), clean=False)
    told = rows(course)
    assert told[-2:] == [(stage, "False", reason), ("Ready", "False", reason)]
    assert told[:-2] == UP_TO_APPLIED[: len(told) - 2]
    assert build_conditions(course, ())[-1]["message"] == "x"
    assert phase_of(course) == "Failed"


def test_blocked_instance_fails_no_stage() -> None:
    failure = failure_of(Blocked(Reason.ACCOUNT_MISSING, "set the flag"))
    assert rows(replace(GOOD, failure=failure)) == [("Ready", "False", "AccountMissing")]


def test_failure_after_rendering_belongs_to_the_apply_stage() -> None:
    failure = failure_of(Blocked(Reason.KIND_UNKNOWN, "Widget is not served"), rendered=True)
    assert failure == StageFailure(Stage.APPLIED, "ApplyFailed", "KindUnknown: Widget is not served")


def test_every_stage_has_a_reason_that_leads_to_it() -> None:
    assert set(STAGE_OF.values()) == set(Stage)


def test_synced_instance_reports_that_drift_is_watched() -> None:
    told = {each["type"]: each for each in build_conditions(replace(GOOD, synced=True), ())}
    assert (told["Synced"]["status"], told["Synced"]["reason"]) == ("True", "SyncActive")
    assert told["Synced"]["message"] == SYNC_ACTIVE


def test_a_frozen_instance_is_ready_and_not_synced() -> None:
    course = replace(GOOD, frozen=True)
    assert rows(course)[-2:] == [("Synced", "False", "Frozen"), ("Ready", "True", "Reconciled")]
    assert phase_of(course) == "Ready"


def test_an_output_that_cannot_be_read_changes_no_phase() -> None:
    course = replace(GOOD, outputs=("output 'endpoint': the object has no value at {.status.ip} yet",))
    assert ("OutputsResolved", "False", "OutputResolutionFailed") in rows(course)
    assert phase_of(course) == "Ready"
    assert ("OutputsResolved", "True", "AllOutputsResolved") in rows(replace(GOOD, outputs=()))


def test_an_object_that_cannot_be_removed_fails_the_instance_although_all_is_applied() -> None:
    course = replace(GOOD, disposal={KEY: "ConfigMap team-a/settings: Refused: no"}, clean=False)
    assert ("Applied", "True", "Success") in rows(course)
    assert rows(course)[-1] == ("Ready", "False", "DisposalFailed")
    assert phase_of(course) == "Failed"


def test_the_time_of_a_condition_is_that_of_its_last_change_of_status() -> None:
    before = build_conditions(GOOD, ())
    after = build_conditions(replace(GOOD, now=LATER, generation=4, disposal={KEY: "no"}), before)
    times: Mapping[str, str] = {each["type"]: each["lastTransitionTime"] for each in after}
    assert times["Applied"] == NOW
    assert times["Ready"] == LATER


@given(st.sampled_from(list(STAGE_OF)), st.booleans(), st.booleans())
def test_a_failed_stage_is_never_followed_by_another(reason: Reason, synced: bool, frozen: bool) -> None:
    course = replace(GOOD, failure=failure_of(Blocked(reason, "x")), synced=synced, frozen=frozen)
    assert [status for _, status, _ in rows(course)].count("False") == 2
    assert rows(course)[-1][0] == "Ready"


def test_rendered_resources_are_those_that_the_server_confirmed() -> None:
    records = {each.key: each for each in (record("b"), record("a"), record("c", uid="", pending=True), record("d", gone=NOW))}
    assert [entry["name"] for entry in rendered_resources(records, ())] == ["a", "b"]
    assert rendered_resources(records, ())[0] == {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "name": "a",
        "namespace": "team-a",
        "status": "",
    }


def test_entry_of_a_failed_removal_is_marked_as_failed() -> None:
    records = {each.key: each for each in (record("a"), record("b", ok=False, reason=Reason.REFUSED))}
    entries = rendered_resources(records, {record("a").key})
    assert [entry["status"] for entry in entries] == ["Failed", "Failed"]


def test_a_cluster_scoped_entry_has_no_namespace() -> None:
    one = record("admin", kind="ClusterRole", namespace="")
    assert "namespace" not in rendered_resources({one.key: one}, ())[0]


def test_failed_entries_come_first_beyond_the_limit() -> None:
    good = {each.key: each for each in (record(f"a{number:04}") for number in range(RENDERED_LIMIT + 20))}
    bad = record("zzz", ok=False, reason=Reason.REFUSED)
    entries = rendered_resources({**good, bad.key: bad}, ())
    assert len(entries) == RENDERED_LIMIT
    assert entries[-1] == {"apiVersion": "v1", "kind": "ConfigMap", "name": "zzz", "namespace": "team-a", "status": "Failed"}


def test_a_kind_that_was_ever_rendered_is_never_forgotten() -> None:
    known = track_kinds(["apps/v1/Deployment"], [Ref("", "v1", "ConfigMap", "a", "b"), Ref("apps", "v1", "Deployment", "a", "b")])
    assert known == ["/v1/ConfigMap", "apps/v1/Deployment"]
    assert tracked_kinds([*known, "nonsense"]) == {("", "ConfigMap"), ("apps", "Deployment")}


@pytest.mark.parametrize(
    ("one", "finalizers", "line"),
    [
        pytest.param(
            record(ok=False, reason=Reason.REFUSED, message="no"),
            (),
            "ConfigMap team-a/settings: Refused: no",
            id="a removal that was refused",
        ),
        pytest.param(
            record(reason=Reason.DELETING),
            ("example.com/hold",),
            "ConfigMap team-a/settings: finalizers block its deletion: example.com/hold",
            id="another controller's finalizer",
        ),
        pytest.param(record(reason=Reason.TERMINATING), (), "", id="a Pod that terminates normally"),
    ],
)
def test_a_refusal_and_another_finalizer_are_reported(one: Record, finalizers: tuple[str, ...], line: str) -> None:
    found = undisposed({one.key: one}, [one.key], lambda _key: finalizers)
    assert found == ({one.key: line} if line else {})
