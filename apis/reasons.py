"""The reasons used in statuses, Events and decisions, each defined once."""

from enum import StrEnum


class Reason(StrEnum):
    """Reasons of decisions, conditions and Events. Users see `str(reason)`."""

    def __str__(self) -> str:
        """The value, except that all targets which wait for a confirmation have one reason."""
        return "PruneBlocked" if self in CHECKS else self.value

    # Decisions about a target (see the table in `policy.plan.decide`).
    MISSING = "Missing"  # desired, but does not exist
    FOREIGN = "Foreign"  # exists, but is not managed by this parent
    PROTECTED = "Protected"  # the platform protects the object, and a tenant can write this parent
    DRIFTED = "Drifted"  # another client changed or removed a field that the parent owns
    CHANGED = "Changed"  # the desired state differs from what was last applied
    UNCHANGED = "Unchanged"
    FIELD_TAKEN = "FieldTaken"  # another field manager owns a field with a different value, and `force` is off
    TERMINATING = "Terminating"  # the object or its namespace is being deleted
    CONDITION_NOT_MET = "ConditionNotMet"
    CONDITION_FAILED = "ConditionEvaluationFailed"
    NOT_WANTED = "NotWanted"  # in the inventory, but no longer rendered
    HELD_BY_ANOTHER = "HeldByAnother"  # this parent created the object, but another parent still manages it
    REPLACED = "Replaced"  # the object with this name is no longer managed by this parent
    ABSENT = "Absent"
    UNRESOLVED = "Unresolved"  # reading a source or evaluating the selection failed, so nothing is pruned
    CONTESTED = "Contested"  # another client keeps changing or deleting the target, or its rendering does not settle
    PRUNE_BLOCKED = "PruneBlocked"  # the delete budget blocks the removal
    WAITING = "Waiting"  # not attempted yet
    RESTORED = "Restored"  # an earlier parent with the same kind, namespace and name managed the object
    AWAITING_RESTORE = "AwaitingRestore"  # the target is missing, but a restore from a backup may still create it
    CLUSTER_OBJECT = "ClusterObject"  # the cluster or Copyhold needs the object, so it is released instead of deleted
    UNHEALTHY = "Unhealthy"  # the target is applied, and its status reports a failure
    ROLLOUT_PENDING = "RolloutPending"  # the change of the target waits for a later wave
    REPLACEMENT_PENDING = "ReplacementPending"  # the removal waits for a new or changed target
    KEPT_SINCE_UPGRADE = "KeptSinceUpgrade"  # an earlier release kept it, so only an edit removes it
    HANDOVER_PENDING = "HandoverPending"  # the deletion waits, because another parent renders the target
    ORPHAN_UNMATCHED = "OrphanUnmatched"  # the removal waits, because the target's group may have changed to Orphan
    RECREATE_BLOCKED = "RecreateBlocked"  # `policy.recreate` could lose data, and needs a confirmation
    CONFIRMATION_PENDING = "ConfirmationPending"  # the deletion needs a confirmation, because of its policy or its contents
    SOURCE_PENDING = "SourcePending"  # the removal of data waits, because its source may return
    CONTENTS_PENDING = "ContentsPending"  # the deletion of a Namespace or CRD waits for the removal of targets in it
    CONTAINS_ORPHAN = "ContainsOrphan"  # a Namespace or CRD is orphaned, because an object in it must never be deleted
    TAKE_OVER = "TakeOver"  # the parent takes the object from another tool (`creation: TakeOver`)
    HANDED_OVER = "HandedOver"  # the parent inherits the fields of another parent that no longer renders the target
    OVERRIDDEN = "Overridden"  # the target is applied, apart from the fields that an active permit forces
    SUPERSEDED = "Superseded"  # another client has changed a field of a permit, which leaves that field alone
    RESTART_PENDING = "RestartPending"  # the target has new data, and a workload that uses it still has its old Pods
    CLEANED_UP = "CleanedUp"  # Kubernetes has deleted the finished Job, and its manifest is unchanged

    # Failures, ordered by who must act.
    INVALID = "Invalid"
    DUPLICATE_TARGET = "DuplicateTarget"
    RENDER_FAILED = "RenderFailed"
    APPLY_UNSUPPORTED = "ApplyUnsupported"
    CLUSTER_SCOPED = "ClusterScopedKind"
    FOREIGN_NAMESPACE = "ForeignNamespace"
    FORBIDDEN = "Forbidden"
    REFUSED = "Refused"  # denied by admission control
    KIND_UNKNOWN = "KindUnknown"
    SOURCE_MISSING = "SourceMissing"
    NAMESPACE_MISSING = "NamespaceMissing"
    ACCOUNT_MISSING = "AccountMissing"
    ACCOUNT_REFUSED = "AccountRefused"
    TARGET_LIMIT_REACHED = "TargetLimitReached"  # the TenantResources of a Tenant have too many targets for another one
    NO_TENANT = "NoTenant"
    TENANTS_UNKNOWN = "TenantsUnknown"  # Capsule's Tenants cannot be listed
    NAMESPACE_CORDONED = "NamespaceCordoned"  # Capsule refuses every write in the namespace
    DEPENDENCY_NOT_READY = "DependencyNotReady"
    DEPENDENCY_CYCLE = "DependencyCycle"
    NAMESPACE_CLAIMED = "NamespaceClaimed"
    WATCH_FORBIDDEN = "WatchForbidden"
    SOURCE_POLLED = "SourcePolled"  # the part of WatchForbidden that delays changes, and not only repairs
    UNAVAILABLE = "Unavailable"
    STALE = "Stale"
    VERSION_GONE = "VersionGone"  # managedFields name an API version that is no longer served

    # Why a permit has no snapshot yet, or failed before its review.
    TEMPLATE_RESOLUTION_FAILED = "TemplateResolutionFailed"
    TEMPLATE_CONTEXT_FAILED = "TemplateContextFailed"
    TEMPLATE_RENDERING_FAILED = "TemplateRenderingFailed"
    IMPERSONATION_FAILED = "ImpersonationFailed"  # the ServiceAccount is missing, or the controller may not impersonate it
    SECRET_IN_PLAIN_TARGET = "SecretInPlainTarget"  # noqa: S105 - the name of a rule
    SNAPSHOT_TOO_LARGE = "SnapshotTooLarge"
    DRY_RUN_FAILED = "ResourceDryRunFailed"
    REVOCATION_INCOMPLETE = "RevocationIncomplete"  # the permit has ended, but an object that granted access still exists
    REMOVED_BY_MANAGER = "RemovedByManager"  # the controller or a parent's ServiceAccount revoked it, not the runner
    TRAIL_BROKEN = "TrailBroken"  # the audit trail does not match its signatures, so nothing is applied

    # Warnings of a permit template that is Ready.
    REVIEWER_ROLE_MISSING = "ReviewerRoleMissing"  # no reviewer role is bound to one of the approvers
    PRUNE_ROLE_MISSING = "PruneRoleMissing"  # the deletion of a runner's role would keep the targets of its permits
    JOB_QUOTA_LOW = "JobQuotaLow"  # a ResourceQuota may refuse the Job of `failSafe`
    ATOMIC_FIELD_UNPROTECTED = "AtomicFieldUnprotected"  # a group replaces a whole list or map with `protect: false`

    # Events of a permit. The Event's `action` is the exact reason of the transition.
    CREATED = "Created"
    REVIEW_NEEDED = "ReviewNeeded"
    APPROVAL_RECORDED = "ApprovalRecorded"
    APPROVED = "Approved"
    DENIED = "Denied"
    ACTIVATING = "Activating"
    ACTIVATED = "Activated"
    GRANTS_WIDENED = "GrantsWidened"
    ACCESS_MAY_REMAIN = "AccessMayRemain"
    RETRYING = "Retrying"
    EXPIRED = "Expired"

    # Template instances. The names follow the documentation of Stakater's Template Operator.
    TEMPLATE_NOT_FOUND = "TemplateNotFound"
    EDIT_WAITING = "EditWaiting"  # Copyhold's own: the edit would replace a generated value in a Secret
    PARAMETERS_UNRESOLVED = "ErrorReplaceParameters"
    GOTEMPLATE_FAILED = "ErrorRenderingGoTemplate"
    GOTEMPLATE_UNREADABLE = "ErrorParsingGoTemplate"
    MAPPING_FAILED = "ErrorMappingResources"
    HELM_FAILED = "ErrorRenderingHelmChart"
    NAMESPACE_NOT_PERMITTED = "NamespaceNotPermitted"
    PARAMETER_RESOLUTION_FAILED = "ParameterResolutionFailed"
    PARAMETER_ACCESS_DENIED = "ParameterAccessDenied"
    SELECTOR_MATCHED_ZERO = "NamespaceSelectorMatchedZero"
    SERVICE_ACCOUNT_NOT_FOUND = "ServiceAccountNotFound"
    IMPERSONATION_NOT_PERMITTED = "ImpersonationNotPermitted"
    INVALID_PARAMETER = "InvalidParameter"
    OVERRIDE_NOT_ALLOWED = "OverrideNotAllowed"
    TEMPLATE_EXECUTION_FAILED = "TemplateExecutionFailed"
    APPLY_FAILED = "ApplyFailed"
    INVALID_DELETION_POLICY = "InvalidDeletionPolicy"
    DISPOSAL_FAILED = "DisposalFailed"
    DELETION_BLOCKED = "DeletionBlocked"  # the instance is being deleted, and an object cannot be deleted or released
    REPOSITORY_UNREACHABLE = "RepositoryUnreachable"
    CONTROLLER_TAKEN = "ControllerTaken"  # another controller already owns the object
    TAKEN_OVER = "TakenOver"  # another existing instance manages the object
    ORIGINAL_ALIVE = "OriginalAlive"  # Stakater's Template Operator is running, and the two would undo each other's work

    # Events of a rollout.
    WAVE_STARTED = "RolloutWaveStarted"
    ROLLOUT_RESUMED = "RolloutResumed"
    ROLLOUT_PAUSED = "RolloutPaused"
    ROLLOUT_PROMOTED = "RolloutPromoted"
    PROMOTION_NEEDED = "RolloutPromotionNeeded"
    PROMOTION_IGNORED = "RolloutPromotionIgnored"  # the annotation names another change or another step
    ROLLOUT_COMPLETED = "RolloutCompleted"

    # Conditions of a parent.
    ROLLOUT_HALTED = "RolloutHalted"  # more namespaces have failed than `spec.rollout.maxFailures` allows
    TARGETS_MISSING = "TargetsMissing"  # another client deleted targets whose change waits for its wave
    REVOCATION_PENDING = "RevocationPending"  # a user or a group still has access that the parent has withdrawn
    SUBJECTS_REMOVED = "SubjectsRemoved"  # an Event: bindings that cannot be deleted or applied yet have lost withdrawn subjects
    SUCCEEDED = "Succeeded"
    FAILED = "Failed"
    PROGRESSING = "Progressing"
    CORDONED = "Cordoned"
    ACTIVE = "Active"
    DELETING = "Deleting"
    OTHER_WRITERS = "OtherWriters"  # a target that was taken over has content of another client, or a Helm release
    CLOSED_SINCE_UPGRADE = "ClosedSinceUpgrade"  # an earlier release excluded these namespaces, so only an edit includes them
    GENERATED_VALUES_UNVERIFIED = "GeneratedValuesUnverified"  # a field may not match the template or the kept values
    NAMESPACES_LEFT_OUT = "NamespacesLeftOut"  # the scope selects reserved namespaces, which the parent does not serve
    ACCOUNT_EXPOSED = "AccountExposed"  # a cluster-scoped parent or template has a ServiceAccount that a team can use
    ROLE_DELETION_PENDING = "RoleDeletionPending"  # a deleted prune role stays for the targets of this parent
    ITEMS_NOT_READY = "ItemsNotReady"  # only some units or items are not Ready, so dependent parents do not wait
    STATUS_NOT_WRITTEN = "StatusNotWritten"  # the API server refused the status or the inventory
    TARGETS_LEFT_BEHIND = "TargetsLeftBehind"  # the ServiceAccount was deleted before it could prune the targets


CHECKS = {Reason.CONFIRMATION_PENDING: "Deletion", Reason.RECREATE_BLOCKED: "Recreation"}
"""The reasons that users see as PruneBlocked, each with the `check` of its item in `status.processedItems`.

They differ from the delete budget in what a confirmation allows, so their values are part of digests and of the inventory.
"""

KEPT = frozenset(
    {
        Reason.REPLACEMENT_PENDING,
        Reason.HANDOVER_PENDING,
        Reason.KEPT_SINCE_UPGRADE,
        Reason.SOURCE_PENDING,
        Reason.CONTENTS_PENDING,
    }
)
"""Reasons for which a withdrawn target stays in place. They do not count as a failure of that target."""

AUTHOR = frozenset(
    {
        Reason.INVALID,
        Reason.DUPLICATE_TARGET,
        Reason.RENDER_FAILED,
        Reason.APPLY_UNSUPPORTED,
        Reason.CLUSTER_SCOPED,
        Reason.FOREIGN_NAMESPACE,
        Reason.DEPENDENCY_CYCLE,
        Reason.PARAMETERS_UNRESOLVED,
        Reason.GOTEMPLATE_FAILED,
        Reason.GOTEMPLATE_UNREADABLE,
        Reason.INVALID_PARAMETER,
        Reason.OVERRIDE_NOT_ALLOWED,
        Reason.TEMPLATE_EXECUTION_FAILED,
        Reason.INVALID_DELETION_POLICY,
    }
)
"""Reasons that only an edit of the parent can fix. They make the parent Stalled."""
