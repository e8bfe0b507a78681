"""Each reason, and each advice with a command or a field, has a row in a table or is listed as an exception."""

import re
from pathlib import Path

from copyhold.apis.reasons import Reason
from tests.docs.pages import ROOT
from tests.scenario.permits.remedy_rows import PERMIT_ROWS
from tests.scenario.remedies.sentences import advice, quoted_by
from tests.scenario.remedies.tables import ALL_ROWS, TABLES

WITHOUT_ROW = Path(__file__).with_name("without_row.txt")

FOLLOWED = {
    "test_capsule_tenants.py::test_a_cordoned_namespace_waits_and_the_others_continue": "NamespaceCordoned",
    "test_capsule_tenants.py::test_nothing_is_pruned_while_tenants_are_unknown": "TenantsUnknown",
    "permits/test_exceptions.py::test_a_field_goes_from_the_permit_to_the_present_value_of_the_parent": "Overridden",
    "permits/test_superseded.py::test_a_new_value_wins_until_the_permit_is_requested_again": "Superseded",
    "test_cleaned_up_jobs.py::test_a_job_runs_again_only_when_its_manifest_changes": "CleanedUp",
    "restart/test_restart.py::test_a_paused_deployment_is_reported_and_not_awaited": "RestartPending",
    "test_drift.py::test_two_writers_that_fight_are_slowed_down_and_reported": "Contested",
    "test_generated_roles.py::test_a_deleted_prune_role_can_be_ended_while_its_parent_stays": "RoleDeletionPending",
    "apply/test_teams.py::test_a_new_account_in_a_tenants_namespace_needs_a_flag_and_is_listed": "AccountExposed",
    "test_health.py::test_ready_and_dependants_follow_the_health_of_a_deployment": "Unhealthy",
    "test_precedence.py::test_both_parents_name_the_fields_of_a_tenant_in_a_locked_object": "Protected",
    "test_rbac_remedies.py::test_remedy_works_for_a_kind_that_the_controller_may_not_watch": "WatchForbidden",
    "apply/test_unlisted_secrets.py::test_status_names_a_polled_source_until_its_role_arrives": "SourcePolled",
    "test_rollout_commands.py::test_the_commands_steer_a_rollout": "RolloutPaused RolloutPromotionNeeded",
    "test_rollout_halts.py::test_a_replaced_owner_loses_access_during_a_halt": "TargetsMissing",
    "test_rollout_halts.py::test_each_kind_of_fix_ends_a_halt": "RolloutHalted",
    "test_rollout_waves.py::test_stages_pause_and_are_promoted_with_annotations": "RolloutPromotionIgnored",
    "test_upgrade.py::test_a_blocked_parent_keeps_a_namespace_that_left_before_the_upgrade": "KeptSinceUpgrade",
    "test_upgrade.py::test_a_system_namespace_stays_closed_until_an_edit": "ClosedSinceUpgrade",
    "removal/test_containers.py::test_a_namespace_is_orphaned_with_its_orphan_claim": "ContainsOrphan",
    "removal/test_containers.py::test_a_namespace_waits_for_a_target_that_another_parent_renders": "ConfirmationPending",
    "removal/test_waits.py::test_a_target_in_a_missing_namespace_reports_the_remedy": "NamespaceMissing",
    "remedies/test_blocked.py::test_a_parent_without_its_target_record_is_replaced": "Unresolved",
    "remedies/test_blocked.py::test_advice_works_for_a_service_account_in_a_reserved_namespace": "AccountRefused",
    "remedies/test_blocked.py::test_advice_works_for_a_target_that_may_belong_to_an_orphan_group": "OrphanUnmatched",
    "remedies/test_blocked.py::test_a_target_without_server_side_apply_is_removed": "ApplyUnsupported",
    "remedies/test_refusals.py::test_the_command_in_an_event_unlocks_the_targets": "TargetsLeftBehind",
    "permits/test_rendering_and_deletion.py::test_permit_continues_after_its_template_is_fixed": "TemplateRenderingFailed",
    "permits/test_attacks_after_approval.py::test_a_binding_blocked_by_a_finalizer_is_emptied": "RevocationIncomplete",
    "permits/test_remaining_access.py::test_a_role_that_gains_secrets_is_recorded_and_announced_once": "GrantsWidened",
    "permits/test_remaining_access.py::"
    "test_the_end_names_what_an_admin_has_left_although_the_permit_is_not_kept": "AccessMayRemain",
    "permits/test_template_warnings.py::test_a_template_warns_until_its_approvers_have_the_role": "ReviewerRoleMissing",
    "permits/test_template_warnings.py::test_a_template_warns_until_the_quota_of_jobs_is_raised": "JobQuotaLow",
    "permits/test_template_warnings.py::test_a_template_warns_until_it_protects_a_whole_list": "AtomicFieldUnprotected",
    "permits/test_template_warnings.py::"
    "test_a_template_warns_until_its_targets_can_be_revoked_without_its_role": "PruneRoleMissing",
    "permits/test_remedies.py::test_a_fix_in_the_cluster_needs_a_retry": "ResourceDryRunFailed",
    "permits/test_remedies.py::test_a_permit_continues_when_a_missing_object_is_created": "TemplateContextFailed",
    "permits/test_runners.py::test_created_permit_reports_a_missing_runner_and_continues_after_the_fix": "ImpersonationFailed",
    "permits/test_remedies.py::test_a_permit_continues_when_its_snapshot_fits": "SnapshotTooLarge",
    "permits/test_remedies.py::test_a_permit_continues_when_its_template_hides_the_secret": "SecretInPlainTarget",
    "permits/test_remedies.py::test_a_permit_that_fails_verification_is_replaced": "TrailBroken",
    "permits/test_remedies.py::test_advice_works_if_the_template_was_deleted_before_the_review": "TemplateResolutionFailed",
    "stakater/generated/test_gotemplates.py::test_the_advice_keeps_the_values_through_an_edit": "EditWaiting",
    "stakater/generated/test_gotemplates.py::"
    "test_a_field_that_may_not_match_is_reported_until_a_rotation": "GeneratedValuesUnverified",
    "stakater/test_processes.py::test_api_group_does_not_start_while_template_operator_runs": "OriginalAlive",
    "stakater/test_remedies.py::test_advice_works_for_an_object_with_another_controller": "ControllerTaken",
    "stakater/test_remedies.py::test_the_controller_is_granted_the_impersonation_of_a_reader": "ImpersonationNotPermitted",
    "stakater/test_remedies.py::test_the_advice_to_an_instance_works": (
        "InvalidParameter OverrideNotAllowed ParameterResolutionFailed InvalidDeletionPolicy NamespaceSelectorMatchedZero"
    ),
    "stakater/v1/test_mappings.py::test_missing_source_is_copied_once_it_is_created": "ErrorMappingResources",
    "stakater/v1/test_rendering.py::test_instance_recovers_when_a_missing_namespace_label_is_added": "ErrorReplaceParameters",
    "stakater/v1/test_statuses.py::test_instance_waits_for_a_template_that_is_created_later": "TemplateNotFound",
    "stakater/v2/guides/test_deploying_private_helm_charts.py::"
    "test_the_advice_for_a_chart_that_cannot_be_pulled_works": "RepositoryUnreachable",
    "stakater/v2/guides/test_orphan_resource_handling.py::test_a_refused_deletion_fails_the_instance_until_it_is_allowed": (
        "DisposalFailed"
    ),
    "stakater/v2/test_lifecycle.py::test_object_of_another_existing_instance_is_not_taken_over": "TakenOver",
    "stakater/v2/test_lifecycle_page.py::"
    "test_lifecycle_page_a_template_stays_while_three_instances_refer_to_it": "DeletionBlocked",
    "stakater/v2/test_parameters.py::"
    "test_a_refused_instance_is_admitted_when_its_namespace_gets_the_label": "NamespaceNotPermitted",
    "stakater/v2/test_parameter_sources.py::test_named_service_account_reads_the_sources": (
        "ServiceAccountNotFound ParameterAccessDenied"
    ),
}
"""Tests below `tests/scenario`. Each follows at least one alternative."""

NO_ADVICE = """
    Missing Drifted Changed Unchanged Terminating ConditionNotMet NotWanted HeldByAnother Replaced Absent Waiting Restored
    AwaitingRestore ClusterObject RolloutPending Unavailable Stale VersionGone RemovedByManager Created ReviewNeeded
    ApprovalRecorded Approved Denied Activating Activated Retrying Expired RolloutWaveStarted RolloutResumed RolloutPromoted
    RolloutCompleted Progressing Active Deleting TakeOver SourcePending SubjectsRemoved HandedOver
"""
"""These report progress, or end by themselves."""

QUOTING = """
    Failed ApplyFailed Refused StatusNotWritten ErrorRenderingGoTemplate ErrorParsingGoTemplate ErrorRenderingHelmChart
    TemplateExecutionFailed ItemsNotReady
"""
"""These repeat the message of another reason, of the API server, or of a template engine."""


def test_each_reason_is_in_one_list() -> None:
    """For a new reason, add a row that follows its advice."""
    listed = " ".join((*FOLLOWED.values(), NO_ADVICE, QUOTING)).split()
    assert sorted([*listed, *{row.reason for row in ALL_ROWS.values() if row.reason}]) == sorted(Reason)


def test_no_row_hides_another() -> None:
    """The name of a row is unique in all tables."""
    assert len(ALL_ROWS) == sum(map(len, TABLES))


def test_the_named_tests_exist() -> None:
    """A renamed test must be renamed here too."""
    places = (name.split("::") for name in (*FOLLOWED, *re.findall(r"[\w/]+\.py::\w+", WITHOUT_ROW.read_text())))
    assert [test for file, test in places if f"def {test}(" not in (ROOT / "tests/scenario" / file).read_text()] == []


def without_row() -> set[str]:
    """The advice that no row follows, each as its file and its start."""
    quotes = [words for row in ALL_ROWS.values() for words in row.remedies]
    followed = set(map(quoted_by, [*quotes, *PERMIT_ROWS]))
    return {f"{file}: {' '.join(text.split())[:80].strip()}" for file, text in advice() if (file, text) not in followed}


def test_each_advice_has_a_row() -> None:
    """For a new message that names a command or a field, add a row that quotes it. Then delete its line from the file, if any."""
    lines = WITHOUT_ROW.read_text().splitlines()
    assert without_row() == {line for line in lines if line and not line.startswith("#")}
