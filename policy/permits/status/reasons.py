"""The reasons of permit transitions. A transition to Failed uses the failure's reason instead, such as `ResourceDryRunFailed`."""

from collections.abc import Mapping
from enum import StrEnum
from typing import Any

APPLY_FAILED = "ResourceApplyFailed"

NOT_APPROVABLE = "NotApprovable"
"""The reason of a permit that no reviewer can approve, because of its grants or because its template was changed."""

APPROVAL_INVALID = "ApprovalInvalid"
"""The reason of a permit whose approvals do not satisfy its rules."""

REQUESTER_NOT_PERMITTED = "RequesterNotPermitted"
"""The reason of a permit that did not start, because its requester may no longer request permits."""

REQUEST_AGAIN = "If the value is still needed, request the permit again."
"""The remedy for the reason Superseded."""


class TransitionReason(StrEnum):
    """Reasons that name no actor."""

    PENDING_REVIEW = "PendingReview"
    APPROVAL_RECORDED = "ApprovalRecorded"  # more approvals are needed
    DENIED = "DeniedByReviewer"
    ACTIVATION_BEGUN = "ActivationBegun"  # from now on, the permit may grant access
    ACTIVATED = "ActivatedBySystem"
    EXPIRED = "ExpiredBySystem"  # its duration is over
    DELETED = "Deleted"  # the permit was deleted after its review
    WITHDRAWN = "Withdrawn"  # the permit was deleted before its review ended
    RESTORED = "Restored"  # the permit is a copy of an earlier one
    EXTENDED_PERMIT_ENDED = "ExtendedPermitEnded"  # the permit in `spec.extends` was ended early
    TEMPLATE_CHANGED = "TemplateChanged"  # the template's `resources` or `approvals` changed before the approval
    SIGNING_KEY_UNKNOWN = "SigningKeyUnknown"  # a key that signed the permit was replaced or lost
    DEADLINE_EXCEEDED = "DeadlineExceeded"  # no reviewer decided in time
    APPROVAL_LAPSED = "ApprovalLapsed"  # approved, and not activated in time
    RETRY_SUCCEEDED = "RetrySucceeded"
    PREVIEW_CHANGED = "PreviewChanged"  # the dry run shows changes that were not approved
    GRANTS_CHANGED = "GrantsChanged"  # the permissions differ from the approved ones
    APPROVAL_RULES_CHANGED = "ApprovalRulesChanged"  # the approvals do not satisfy the current template
    GRANTS_WIDENED = "GrantsWidened"  # a role has gained permissions while the permit is Active
    SUPERSEDED = "Superseded"  # another client has changed a field of the Active permit
    REVOCATION_INCOMPLETE = "RevocationIncomplete"  # targets are not revoked after the end
    REVOCATION_COMPLETED = "RevocationCompleted"  # those targets are revoked now
    ACCESS_MAY_REMAIN = "AccessMayRemain"  # objects from the time of the permit can grant access
    SEARCH_INCOMPLETE = "SearchIncomplete"  # no such object was found, but a list has failed


OUTCOMES = frozenset(
    {
        TransitionReason.REVOCATION_INCOMPLETE,
        TransitionReason.REVOCATION_COMPLETED,
        TransitionReason.ACCESS_MAY_REMAIN,
        TransitionReason.SEARCH_INCOMPLETE,
    }
)
"""The reasons of the entries that follow the end (`policy.permits.end.outcome`)."""


def created_by(actor: Mapping[str, Any]) -> str:
    """`CreatedByUser`, `CreatedByServiceAccount`."""
    return f"CreatedBy{actor['type']}"


def approved_by(actor: Mapping[str, Any]) -> str:
    """`ApprovedByUser`, `ApprovedByServiceAccount`, `ApprovedBySystem`."""
    return f"ApprovedBy{actor['type']}"


def retry_permitted_by(actor: Mapping[str, Any]) -> str:
    """`RetryPermittedByUser`, `RetryPermittedByServiceAccount`."""
    return f"RetryPermittedBy{actor['type']}"


def expired_by(actor: Mapping[str, Any]) -> str:
    """`ExpiredByUser`, `ExpiredByServiceAccount`."""
    return f"ExpiredBy{actor['type']}"
