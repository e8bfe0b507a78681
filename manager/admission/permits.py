"""Admission policies for permits. The API server enforces them even while the controller and the webhook are down.

| Policy | Request | Allowed |
| --- | --- | --- |
| `copyhold-permits` | create a permit | if `spec.requester` is the user or is unset |
| | change its spec | never |
| | add an owner reference | for its requester, because the garbage collector may withdraw a permit |
| | remove Copyhold's finalizer | for the controller and administrators |
| | write its status | for the controller; for other users, exactly one transition (see below) |
| `copyhold-permit-deletion` | delete a permit | for the controller and administrators, and in a terminating namespace |
| | | for its requester and system components while it is undecided (no phase, Created, Requested, Pending) |
| | | when it is Expired without `keepUntil` |
| `copyhold-permit-accounts` | delete a ServiceAccount | unless a permit in its namespace uses it and has not ended |
| `copyhold-template-accounts` | delete a ServiceAccount | unless a global template names it |
| the last two | | always for administrators and system components, and in a terminating namespace |

An administrator is a user with `delete` on `records.copyhold.dev`. The controller is recognised by the impersonation extra with
this permit's UID; its writes for other parents carry a different UID.

A user's status write appends one transition, with the user as actor, the phase as type, and the hash of the previous entry. It
may change the phase, the condition, the review (one more approval, by the user), and `duration`, `keepFor`, `startTime` and
`digest` of the request. A transition to Expired may set `keepUntil` if that is unset. Everything else must stay unchanged.

A policy cannot verify signatures; the controller does that before it acts. CEL has no clock, so only the controller deletes a
permit after its `keepUntil`.
"""

import json
from collections.abc import Sequence

from copyhold.apis.copyhold import globalresourcepermittemplate, resourcepermit
from copyhold.apis.copyhold.permitstatus import ActorType, Phase
from copyhold.apis.kind import Kind
from copyhold.apis.meta import FINALIZER, GROUP, PARENT_EXTRA
from copyhold.manager.admission.policies import MAY_DELETE_RECORDS, NOT_SYSTEM, AdmissionPolicy, ResourceRule, Validation
from copyhold.policy.permits.status.fields import UNDECIDED

PLURAL = "resourcepermits"

_FREE = ("", Phase.CREATED, Phase.REQUESTED, Phase.PENDING)
"""Phases in which the requester may withdraw a permit by deleting it."""

_OVER = ("", Phase.CREATED, Phase.DENIED, Phase.EXPIRED)
"""Phases in which a permit does not use its ServiceAccount."""

_STEP = ("phase", "request", "review", "keepUntil", "conditions", "observedGeneration", "transitions")
"""The fields of the status that a user's transition may change."""

_ADJUSTABLE = ("duration", "keepFor", "startTime", "digest")
"""The fields of the snapshot that a user's transition may change."""


def is_manager(thing: str) -> str:
    """CEL: the controller sends the request for the permit `thing`, which is `object` or `oldObject`."""
    return (
        f"(has(request.userInfo.extra) && '{PARENT_EXTRA}' in request.userInfo.extra"
        f" && {thing}.metadata.?uid.orValue('') in request.userInfo.extra['{PARENT_EXTRA}'])"
    )


def changes() -> AdmissionPolicy:
    """The policy for creating and updating a permit and its status."""
    return AdmissionPolicy(
        name="copyhold-permits",
        rules=(
            ResourceRule((GROUP,), (PLURAL,), ("CREATE", "UPDATE")),
            ResourceRule((GROUP,), (f"{PLURAL}/status",), ("UPDATE",)),
        ),
        variables=_VARIABLES,
        validations=(_REQUESTER, _SPEC, _OWNERS, _FINALIZER, _PHASE, _TRAIL, _KEPT, _RETENTION, _APPROVALS),
    )


def deletion() -> AdmissionPolicy:
    """The policy for deleting a permit."""
    return AdmissionPolicy(
        name="copyhold-permit-deletion",
        rules=(ResourceRule((GROUP,), (PLURAL,), ("DELETE",)),),
        conditions={"not-the-manager": f"!{is_manager('oldObject')}"},
        variables={
            "phase": "oldObject.?status.?phase.orValue('')",
            "keepUntil": "oldObject.?status.?keepUntil.orValue('')",
            "undecided": f"variables.phase in {_list(_FREE)}",
            "ended": f"variables.phase == '{Phase.EXPIRED}' || variables.phase == '{Phase.DENIED}' && variables.keepUntil != ''",
            "exempt": f"{MAY_DELETE_RECORDS} || (namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp))",
        },
        validations=(
            Validation(
                expression=f"!variables.undecided || {_BY_REQUESTER} || !({NOT_SYSTEM}) || variables.exempt",
                message="only the requester can withdraw a ResourcePermit",
                explain=(
                    "'ResourcePermit ' + oldObject.metadata.name + ' can be withdrawn only by its requester, '"
                    f" + oldObject.spec.requester.name + (variables.phase in {_list(sorted(UNDECIDED))}"
                    " ? ': a reviewer can deny it with: copyhold permit deny '"
                    " : ': a reviewer can end it with: copyhold permit expire ')"
                    " + oldObject.metadata.name + ' --namespace ' + oldObject.metadata.namespace"
                ),
            ),
            Validation(
                expression="variables.undecided || variables.ended || variables.exempt",
                message="ResourcePermit cannot be deleted before it has expired",
                explain=(
                    "'ResourcePermit cannot be deleted before it has expired (current phase: ' + variables.phase"
                    " + '): end it with: copyhold permit expire ' + oldObject.metadata.name + ' --namespace '"
                    " + oldObject.metadata.namespace"
                ),
            ),
            Validation(
                expression="!variables.ended || variables.keepUntil == '' || variables.exempt",
                message="ResourcePermit cannot be deleted before archive retention expires",
                explain=(
                    "'ResourcePermit cannot be deleted before archive retention expires at ' + variables.keepUntil"
                    " + ': Copyhold deletes it then'"
                ),
            ),
        ),
    )


def accounts() -> tuple[AdmissionPolicy, AdmissionPolicy]:
    """The policies for deleting a ServiceAccount that permits use. Without it, revocation needs the controller's own
    permissions.

    One policy checks the permits in the ServiceAccount's namespace. The other checks the global templates, whose permits can be
    in any namespace.
    """
    return (
        _account(
            "copyhold-permit-accounts",
            resourcepermit.KIND,
            {
                "account": "params.?status.?request.?impersonation.orValue({})",
                "acts": (
                    "variables.account.?name.orValue('') == oldObject.metadata.name"
                    " && variables.account.?namespace.orValue('') == oldObject.metadata.namespace"
                    f" && !(params.?status.?phase.orValue('') in {_list(_OVER)})"
                ),
                "who": "'ResourcePermit ' + params.metadata.name + ' (phase ' + params.?status.?phase.orValue('') + ')'",
            },
            "used by an unexpired ResourcePermit: expire it first",
            "'expire it first'",
        ),
        _account(
            "copyhold-template-accounts",
            globalresourcepermittemplate.KIND,
            {
                "account": "params.?spec.?impersonation.orValue({})",
                "acts": (
                    "variables.account.?name.orValue('') == oldObject.metadata.name"
                    " && variables.account.?namespace.orValue('') == oldObject.metadata.namespace"
                ),
                "who": "'GlobalResourcePermitTemplate ' + params.metadata.name",
            },
            "named by a GlobalResourcePermitTemplate: change or delete the template first",
            "'change or delete the template first'",
        ),
    )


def _account(name: str, kind: Kind, variables: dict[str, str], message: str, remedy: str) -> AdmissionPolicy:
    ending = "namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp)"
    return AdmissionPolicy(
        name=name,
        rules=(ResourceRule(("",), ("serviceaccounts",), ("DELETE",)),),
        params=(kind.api_version, kind.kind),
        crd=kind.crd_name,
        conditions={"not-a-system-component": NOT_SYSTEM},
        variables=variables,
        validations=(
            Validation(
                expression=f"!variables.acts || {ending} || {MAY_DELETE_RECORDS}",
                message=message,
                explain=(
                    "'ServiceAccount ' + oldObject.metadata.namespace + '/' + oldObject.metadata.name + ' is used by '"
                    f" + variables.who + ': ' + {remedy}"
                ),
            ),
        ),
    )


def _list(texts: Sequence[str]) -> str:
    return json.dumps(list(texts))


def _is_user(actor: str) -> str:
    """CEL: this actor of a transition or a spec is the user who sends the request."""
    return (
        f"({actor}.?name.orValue('') == request.userInfo.username && {actor}.?type.orValue('') != '{ActorType.SYSTEM}'"
        f" && {actor}.?uid.orValue('') in ['', request.userInfo.?uid.orValue('')]"
        f" && {actor}.?groups.orValue([]).all(g, g in request.userInfo.?groups.orValue([])))"
    )


def _equal_except(new: str, old: str, but: Sequence[str]) -> str:
    """CEL: two maps are equal, apart from the fields in `but`."""
    return (
        f"{new}.all(f, f in {_list(but)} || (f in {old} && {new}[f] == {old}[f]))"
        f" && {old}.all(f, f in {_list(but)} || f in {new})"
    )


_BY_REQUESTER = "oldObject.spec.?requester.?name.orValue(request.userInfo.username) == request.userInfo.username"

_VARIABLES = {
    "main": "request.?subResource.orValue('') == ''",
    "requester": "object.spec.?requester.orValue({})",
    # The controller's writes are not checked, nor are writes that leave the status unchanged.
    "ours": (
        f"variables.main || {is_manager('object')} || oldObject == null"
        " || object.?status.orValue({}) == oldObject.?status.orValue({})"
    ),
    "status": "object.?status.orValue({})",
    "oldStatus": "oldObject == null ? {} : oldObject.?status.orValue({})",
    "request": "variables.status.?request.orValue({})",
    "oldRequest": "variables.oldStatus.?request.orValue({})",
    "phase": "variables.status.?phase.orValue('')",
    "steps": "variables.status.?transitions.orValue([])",
    "oldSteps": "variables.oldStatus.?transitions.orValue([])",
    "step": "variables.steps[variables.oldSteps.size()]",
    "head": "variables.oldSteps.size() == 0 ? '' : variables.oldSteps[variables.oldSteps.size() - 1].?hash.orValue('')",
    "oldApprovals": "variables.oldStatus.?review.?approvals.orValue([])",
    "what": "'ResourcePermit ' + object.metadata.?name.orValue('') + ' in namespace ' + request.namespace",
}

_REMEDY = (
    "request a transition with: copyhold permit approve, deny, expire or retry; "
    "if you have done that, ask an administrator to check the admission webhooks of Copyhold"
)

_REQUESTER = Validation(
    expression=f"request.operation != 'CREATE' || !has(object.spec.requester) || {_is_user('variables.requester')}",
    message="spec.requester must be the user who creates the permit",
    explain=(
        "variables.what + ': spec.requester names ' + variables.requester.?name.orValue('no user') + ', but the user is '"
        " + request.userInfo.username + ': remove spec.requester, and check that the controller has registered '"
        " + 'its admission webhook, which sets that field'"
    ),
)
_SPEC = Validation(
    expression="request.operation == 'CREATE' || object.spec == oldObject.spec",
    message="the spec of a ResourcePermit cannot be changed",
    explain="variables.what + ': spec cannot be changed, because reviewers decide on it: request a new permit'",
)
_OWNERS = Validation(
    expression=(
        f"request.operation == 'CREATE' || {_BY_REQUESTER} || object.metadata.?ownerReferences.orValue([]).all(new,"
        " oldObject.metadata.?ownerReferences.orValue([]).exists(old, old.uid == new.uid && old.name == new.name"
        " && old.kind == new.kind && old.apiVersion == new.apiVersion))"
    ),
    message="only the requester can add an owner reference to a ResourcePermit",
    explain="variables.what + ': only its requester can add to metadata.ownerReferences: remove the new entry'",
)
_FINALIZER = Validation(
    expression=(
        f"request.operation == 'CREATE' || !('{FINALIZER}' in oldObject.metadata.?finalizers.orValue([]))"
        f" || '{FINALIZER}' in object.metadata.?finalizers.orValue([]) || {is_manager('object')} || {MAY_DELETE_RECORDS}"
    ),
    message=f"only Copyhold can remove the finalizer {FINALIZER} from a ResourcePermit",
    explain=(
        f"variables.what + ': only Copyhold removes the finalizer {FINALIZER}, after it has revoked the access; '"
        f" + 'to force it, you need the verb delete on records.{GROUP}, cluster-wide'"
    ),
)
_PHASE = Validation(
    expression=(
        "variables.ours || (variables.steps.size() == variables.oldSteps.size() + 1"
        f" && variables.step.?type.orValue('') == variables.phase && {_is_user('variables.step.actor')})"
    ),
    message=f"ResourcePermit status can only be changed by requesting a lifecycle transition: {_REMEDY}",
    explain=f"variables.what + ': status can only be changed by requesting a lifecycle transition: {_REMEDY}'",
)
_TRAIL = Validation(
    expression=(
        "variables.ours || (variables.oldSteps.all(t, variables.steps[t.index] == t)"
        " && variables.step.?index == optional.of(variables.oldSteps.size())"
        " && variables.step.?previous.orValue('') == variables.head)"
    ),
    message="the transitions of a ResourcePermit can only be appended to",
    explain=f"variables.what + ': status.transitions can only grow by the requested transition: {_REMEDY}'",
)
_KEPT = Validation(
    expression=(
        f"variables.ours || ({_equal_except('variables.status', 'variables.oldStatus', _STEP)}"
        f" && {_equal_except('variables.request', 'variables.oldRequest', _ADJUSTABLE)})"
    ),
    message="the snapshot of a ResourcePermit can only be changed by the Copyhold controller",
    explain="variables.what + ': the snapshot and the inventory can only be changed by the Copyhold controller'",
)
_RETENTION = Validation(
    expression=(
        "variables.ours || variables.status[?'keepUntil'] == variables.oldStatus[?'keepUntil']"
        f" || (variables.phase == '{Phase.EXPIRED}' && !has(variables.oldStatus.keepUntil))"
    ),
    message="the retention of a ResourcePermit can only be changed by the Copyhold controller",
    explain="variables.what + ': status.keepUntil can only be changed by the Copyhold controller'",
)
_APPROVALS = Validation(
    expression=(
        "variables.ours || variables.status.?review.?approvals.orValue([]).all(a, a in variables.oldApprovals"
        f" || {_is_user('a.reviewer')})"
    ),
    message="a user cannot approve a ResourcePermit in the name of another user",
    explain="variables.what + ': status.review.approvals has a new approval that is not by ' + request.userInfo.username",
)
