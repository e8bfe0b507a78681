"""The state machine of a permit.

| From | To | Actor | When | Reason |
| --- | --- | --- | --- | --- |
| - | Created | controller, for the requester | immediately | CreatedBy<Type> |
| Created | Requested | controller | rendering and the dry run succeed | PendingReview |
| Created | Approved | controller | the same, with `approvals.auto` or a true `autoIf` | ApprovedBySystem |
| Created | Created | controller | rendering fails: Ready is False, and there is no transition | - |
| Created, Retrying | Failed (Preflight) | controller | the dry run fails, or no approval is possible | that of the failure |
| Requested, Pending | Requested | reviewer requests Approved | more approvals are needed | ApprovalRecorded |
| Requested, Pending | Approved | reviewer | this is the last required approval | ApprovedBy<Type> |
| Requested, Pending | Denied | reviewer | | DeniedByReviewer |
| Requested, Pending, Failed (NotApprovable) | Expired | controller | the deadline is reached | DeadlineExceeded |
| Requested, Pending, Retrying | Expired | controller | the template is edited before the approval | TemplateChanged |
| Approved | Approved | controller | before the first write, to fix `from` and `until` | ActivationBegun |
| Approved | Active | controller | every target is applied | ActivatedBySystem |
| Approved | Failed (Activation) | controller | the requester or a target fails; targets are revoked | that of the failure |
| Approved | Requested | controller | the preview or the grants have changed | PreviewChanged, GrantsChanged |
| Approved | Requested | controller | the approvals do not satisfy the present template | ApprovalRulesChanged |
| Approved | Expired | controller | the approvals are too old | ApprovalLapsed |
| Approved, Active | Expired | controller | `until` is reached | ExpiredBySystem |
| any after Created but Denied | Expired | controller | the permit that it extends was ended early | ExtendedPermitEnded |
| Created | Expired | controller | it is a copy of an earlier permit | Restored |
| Created, Requested, Pending | Expired | controller | the permit is deleted | Withdrawn |
| Approved, Active, Failed, Retrying | Expired | controller | the permit is deleted | Deleted |
| Failed | Retrying | user | | RetryPermittedBy<Type> |
| Retrying | Requested, Approved | controller | the dry run succeeds; immediately after a failed activation | RetrySucceeded |
| any but Expired | Expired | user | | ExpiredBy<Type> |
| any but Denied, Expired | Expired | controller | a key that signed it is no longer trusted | SigningKeyUnknown |
| Active | Active | controller | a role gains permissions (`policy.permits.activation.widening`) | GrantsWidened |
| Active | Active | controller | another client's value wins over the permit's, for the first time | Superseded |
| Expired | Expired | controller | access may remain (`policy.permits.end.outcome`) | one of `reasons.OUTCOMES` |

A user requests a transition by writing `status.phase` or an `annotation`, and `user_steps` computes the new status from the
stored one. The controller's transitions are in `controller_steps`. Only `policy.permits.status.trail` appends to `transitions`.
"""
