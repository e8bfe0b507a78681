"""The fields that ResourcePermitTemplate and GlobalResourcePermitTemplate share."""

from dataclasses import replace
from enum import StrEnum
from typing import Annotated, Any, ClassVar

from pydantic import AfterValidator, Field, Strict

from copyhold.apis.copyhold.duration import LONG_PATTERN, extended_seconds, validate_extended
from copyhold.apis.copyhold.group import ResourceGroup
from copyhold.apis.copyhold.query import Context
from copyhold.apis.copyhold.status import Status
from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.intent import Creation, Engine, Pace
from copyhold.apis.kind_definition import AGE, MESSAGE, Column, condition_column
from copyhold.apis.rule import Rule, Ruled

COLUMNS = (
    Column("Default", ".spec.defaultDuration"),
    Column("Max", ".spec.maxDuration"),
    condition_column("Ready", "status"),
    condition_column("Status", "reason"),
    AGE,
    MESSAGE,
)

DEFAULT_LIMIT = "1h"
"""The shortest default of `maxDuration`."""

Length = Annotated[str, Field(max_length=32, json_schema_extra={"pattern": LONG_PATTERN}), AfterValidator(validate_extended)]
"""A Go duration extended with days and weeks: `30m`, `8h`, `30d`."""

Expression = Annotated[str, Field(min_length=1, max_length=4096, json_schema_extra={"pattern": r"\S"})]

Message = Annotated[str, Field(min_length=1, max_length=256, pattern=r"\S")]


class SelfApproval(StrEnum):
    """Whether requesters may approve their own permits."""

    DENY = "Deny"
    ALLOW = "Allow"


class Approver(Ruled):
    """A user, group or ServiceAccount that may approve permits."""

    kind: SubjectKind
    """The kind of the approver."""
    name: Annotated[str, Field(min_length=1, max_length=512)]
    """The name as used in RBAC. For a ServiceAccount, use `system:serviceaccount:<namespace>:<name>`."""


def _auto_fits_required(approvals: Approvals) -> bool:
    return not (approvals.auto and approvals.required > 1)


class Approvals(Ruled):
    """Who may approve a permit, and under which conditions."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "!has(self.auto) || !self.auto || !has(self.required) || self.required <= 1",
            "auto cannot be combined with more than one required approval: remove auto, or set required to 1",
            _auto_fits_required,
            ("required",),
            "FieldValueForbidden",
        ),
        Rule(
            "!has(self.auto) || !self.auto || !has(self.autoIf)",
            "auto approves every request, so autoIf would have no effect: remove one of them",
            lambda self: not (self.auto and self.auto_if),
            ("autoIf",),
            "FieldValueForbidden",
        ),
        Rule(
            "!has(self.conditionMessages) || (has(self.conditions) && size(self.conditionMessages) == size(self.conditions))",
            "conditionMessages needs one entry for each of the conditions, in the same order: add or remove a message",
            lambda self: self.condition_messages is None or len(self.condition_messages) == len(self.conditions or ()),
            ("conditionMessages",),
            "FieldValueForbidden",
        ),
    )

    auto: Annotated[bool, Strict()] = False
    """Approves permits without a reviewer. If `conditions` is set and none of them is true, the permit cannot be created."""
    auto_if: Expression | None = None
    """A CEL expression over `request`, `requester`, `grants` and `now`. If it is true, the permit is approved without a reviewer.
    Otherwise it is reviewed."""
    required: Annotated[int, Strict(), Field(ge=1, le=20)] = 1
    """How many different reviewers must approve."""
    self_approval: SelfApproval = SelfApproval.DENY
    """With `Deny`, neither the requester nor a user to whom the permit grants access by name can approve it."""
    deadline: Length | None = None
    """How long after its creation a permit may wait for approval before it expires."""
    max_start_delay: Length | None = None
    """How long after its creation a permit may start. If omitted, the limit is 24 hours for an automatic approval, and there is
    none for a reviewer. It does not limit the start time of a follow-up."""
    valid_for: Length = "24h"
    """How long an approval stays valid, counted from the approval or the start time, whichever is later."""
    require_digest: Annotated[bool, Strict()] = False
    """Whether an approval must specify the digest of the snapshot. `copyhold permit approve` always specifies it."""
    require_comment: Annotated[bool, Strict()] | None = None
    """Whether each reviewer must add a comment to an approval, in `status.review.message`. A blank comment counts as none."""
    require_reason: Annotated[bool, Strict()] | None = None
    """Whether a permit must have a `spec.reason`. An empty or blank reason counts as none."""
    reason_pattern: Annotated[str, Field(min_length=1, max_length=512)] | None = None
    """An RE2 expression that a part of `spec.reason` must match, such as `INC-[0-9]+`. It implies `requireReason`."""
    approvers: Annotated[tuple[Approver, ...], Field(min_length=1, max_length=64)] | None = None
    """The subjects that may approve. Defaults to every user who has the RBAC permission to review the permit."""
    conditions: Annotated[tuple[Expression, ...], Field(min_length=1, max_length=16)] | None = None
    """CEL expressions over `request`, `requester`, `reviewer`, `grants` and `now`. An approval needs at least one to be true."""
    condition_messages: Annotated[tuple[Message, ...], Field(min_length=1, max_length=16)] | None = None
    """One message for each of the `conditions`, in the same order. The requester or reviewer reads them if none is true."""


def _no_group(spec: PermitTemplateSpec, field: str) -> bool:
    return all(getattr(group, field) is None for group in spec.resources)


def _default_within_max(spec: PermitTemplateSpec) -> bool:
    if spec.default_duration is None or spec.max_duration is None:
        return True
    return not 0 < extended_seconds(spec.max_duration) < extended_seconds(spec.default_duration)


class PermitTemplateSpec(Ruled):
    """The objects that a permit applies, its duration and its approval rules."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "self.resources.all(one, !has(one.namespacedItems))",
            "a permit template cannot use namespacedItems: read the objects in context, and render them as targets",
            lambda self: _no_group(self, "namespaced_items"),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.forEach))",
            "a permit template cannot use forEach: read the objects in context, and loop over them in a template",
            lambda self: _no_group(self, "for_each"),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.policy.confirmDeletion) || !one.policy.confirmDeletion)",
            "a permit template cannot use confirmDeletion, because a revocation never waits: remove it, or set deletion: Orphan",
            lambda self: not any(group.policy.confirm_deletion for group in self.resources),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.policy.disposable) || !one.policy.disposable)",
            "a permit template cannot use disposable, because a revocation never waits: remove it",
            lambda self: not any(group.policy.disposable for group in self.resources),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.policy.restart) || !one.policy.restart)",
            "a permit template cannot use policy.restart, because the data of a permit never changes: remove it",
            lambda self: not any(group.policy.restart for group in self.resources),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, (!has(one.policy.protection) || one.policy.protection == 'Object')"
            " && (!has(one.policy.recreate) || !one.policy.recreate) && !has(one.policy.mergeLists)"
            " && (!has(one.policy.wait) || !one.policy.wait) && !has(one.policy.readyExpr))",
            "a permit template cannot use protection: Fields, recreate or mergeLists, nor wait or readyExpr: remove them",
            lambda self: all(
                replace(group.policy.lower(), condition=None, restart=False) == group.policy.lower().kept
                for group in self.resources
            ),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.policy.rollout) || one.policy.rollout == 'Waves')",
            "a permit template cannot use policy.rollout: Immediate, because a permit has no waves: remove it",
            lambda self: all(group.policy.rollout is Pace.WAVES for group in self.resources),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.policy.creation) || one.policy.creation != 'TakeOver')",
            "a permit template cannot use creation: TakeOver, because the end of a permit would delete the object: use Merge",
            lambda self: all(group.policy.creation is not Creation.TAKE_OVER for group in self.resources),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.namespaceSelector))",
            "a permit template cannot use namespaceSelector in a group, because a permit is rendered once: remove it",
            lambda self: _no_group(self, "namespace_selector"),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.namespaceNames))",
            "a permit template cannot use namespaceNames in a group, because a permit is rendered once: remove it",
            lambda self: _no_group(self, "namespace_names"),
            ("resources",),
            "FieldValueForbidden",
        ),
        Rule(
            "self.resources.all(one, !has(one.engine) || one.engine != 'gotemplate')",
            "a permit template cannot use engine: gotemplate, because a requester's parameters could inject YAML: use Jinja2",
            lambda self: all(group.engine is not Engine.GOTEMPLATE for group in self.resources),
            ("resources",),
            "FieldValueForbidden",
        ),
        # CEL durations have no days or weeks, so this is reported by the admission webhook and in the status.
        Rule("", "defaultDuration is longer than maxDuration: shorten it", _default_within_max, ("defaultDuration",)),
    )

    description: Annotated[str, Field(max_length=1024)] | None = None
    """What the template is for. Requesters see it in `copyhold permit templates` and in the web console."""
    param_schema: Annotated[dict[str, Any], Field(json_schema_extra={"x-kubernetes-preserve-unknown-fields": True})] | None = None
    """A structural JSON Schema for a permit's `params`. It may use `x-kubernetes-validations`. If omitted, the template has no
    parameters."""
    context: Context | None = None
    """Existing objects that the templates of all groups can read. Each group can add its own context."""
    default_duration: Length | None = None
    """The duration of a permit that specifies none. Defaults to `maxDuration`."""
    max_duration: Length | None = None
    """The maximum duration of a permit. Defaults to one hour, or to a longer `defaultDuration`. With `0s`, there is no limit,
    and a permit without a duration does not end."""
    keep_for: Length | None = None
    """How long a permit is kept for auditing after it ends or is denied. Defaults to the controller's
    `--permit-keep-for`. That is 90 days unless an administrator has changed it. With `0s`, it is deleted at once."""
    fail_safe: bool | None = None
    """If true, Kubernetes deletes all targets of a permit 30 seconds after its end, even if Copyhold does not run, and a permit
    fails without its timer. The targets must be namespaced, protected, and created by the permit. By default, a timer deletes
    only the RoleBindings, and a permit starts even if the timer's Job is refused."""
    approvals: Approvals = Approvals()
    """Who may approve a permit, and under which conditions."""
    resources: Annotated[tuple[ResourceGroup, ...], Field(min_length=1, max_length=100)]
    """Groups of targets (the objects to apply). They are rendered once, before the approval, and only that result is applied."""


class PermitTemplateStatus(Status):
    """Whether the template is ready to be used by permits."""
