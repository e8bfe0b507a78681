"""Admission policies that guard the use of ServiceAccounts, the membership of namespaces in Tenants, and the inventory.

| Policy | Request | Requires |
| --- | --- | --- |
| `copyhold-accounts` | a parent's new or changed spec names a ServiceAccount | `impersonate` on that ServiceAccount |
| | the ServiceAccount is in kube-system or the controller's namespace | an entry in `allowed` |
| `copyhold-accounts-v2` | a v2 instance's new or changed spec has `serviceAccountRef` | `impersonate` on that ServiceAccount |
| `copyhold-tenants` | a label change adds a namespace to a Tenant or removes it | `assign` on that Tenant |
| `copyhold-tenant-label` | the label `copyhold.dev/tenant` is set, changed or removed | `assign` on each Tenant, even if absent |
| | any label is changed through `namespaces/finalize` | `assign` on all Tenants |
| `copyhold-records` | a TargetRecord, a PermitRecord or a status is written | cluster-wide `update` on `records.copyhold.dev` |
| `copyhold-records-<family>` | the status of a kind of that API group is written | the same |
| `copyhold-orphaning` | the finalizer `orphan` is removed from a deleted parent | that Copyhold has finalized the parent |

The API server's authorizer checks the permissions, so a cluster-admin has them all. Removing a parent's finalizer needs no
permission: an administrator must be able to force a deletion, although that leaves the targets behind.
"""

import json
from collections.abc import Sequence

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, kinds, parents
from copyhold.apis.meta import GROUP, TENANT_LABEL
from copyhold.apis.optional_kinds import V2
from copyhold.manager.admission.policies import MAY_WRITE_RECORDS, NOT_SYSTEM, AdmissionPolicy, ResourceRule, Validation
from copyhold.policy.plan.deletion import ORPHANING

API_VERSION = f"{GROUP}/v1alpha1"


def accounts(*, manager_namespace: str, allowed: Sequence[str] = ()) -> AdmissionPolicy:
    """The policy for naming a ServiceAccount. `allowed` lists the exceptions in reserved namespaces, as `namespace/name`."""
    reserved = ["kube-system", manager_namespace]
    return AdmissionPolicy(
        name="copyhold-accounts",
        rules=(ResourceRule((GROUP,), tuple(_ACCOUNT_FIELDS), ("CREATE", "UPDATE")),),
        conditions={"spec-changed": _SPEC_CHANGED},
        variables={
            "field": f"{json.dumps(_ACCOUNT_FIELDS)}[request.resource.resource]",
            "account": "object.?spec[?variables.field].orValue({})",
            "name": "variables.account.?name.orValue('')",
            # A namespaced parent uses a ServiceAccount of its own namespace, by default the one named `default`.
            "home": (
                "object.metadata.?namespace.orValue('') != '' ? object.metadata.namespace"
                " : variables.account.?namespace.orValue('')"
            ),
            "acting": "variables.name == '' ? 'default' : variables.name",
            "who": "'ServiceAccount ' + variables.home + '/' + variables.acting",
        },
        validations=(
            Validation(
                expression=(
                    f"!(variables.home in {json.dumps(reserved)})"
                    f" || variables.home + '/' + variables.acting in {json.dumps(sorted(allowed))}"
                ),
                message="the ServiceAccount is in a reserved namespace",
                explain=(
                    "variables.who + ' is in a reserved namespace: ' + (object.metadata.?namespace.orValue('') == ''"
                    " ? 'name another one in spec.' + variables.field : 'create the parent in another namespace')"
                    " + ', or ask the administrator to allow this one (flag --allow-service-account)'"
                ),
            ),
            _MAY_IMPERSONATE,
        ),
    )


def instance_accounts() -> AdmissionPolicy:
    """The policy for `serviceAccountRef` of a v2 TemplateInstance. The controller itself refuses reserved namespaces."""
    return AdmissionPolicy(
        name="copyhold-accounts-v2",
        rules=(ResourceRule((V2,), ("templateinstances",), ("CREATE", "UPDATE")),),
        conditions={"spec-changed": _SPEC_CHANGED, "names-an-account": "object.?spec.?serviceAccountRef.hasValue()"},
        variables={
            "field": "'serviceAccountRef'",
            "name": "object.spec.serviceAccountRef.name",
            "home": "request.namespace",
            "who": "'ServiceAccount ' + variables.home + '/' + variables.name",
        },
        validations=(_MAY_IMPERSONATE,),
    )


_SPEC_CHANGED = "request.operation == 'CREATE' || object.?spec != oldObject.?spec"

_MAY_IMPERSONATE = Validation(
    expression=(
        "variables.name == '' || authorizer.group('').resource('serviceaccounts').namespace(variables.home)"
        ".name(variables.name).check('impersonate').allowed()"
    ),
    message="naming a ServiceAccount needs the permission to impersonate it",
    explain=(
        "'spec.' + variables.field + ' names ' + variables.who + ', which '"
        " + (request.userInfo.username.startsWith('system:serviceaccount:') ? request.userInfo.username : 'you')"
        " + ' may not impersonate: '"
        " + 'ask for verb impersonate on serviceaccounts/' + variables.name + ' in namespace '"
        " + variables.home + ', or name another ServiceAccount'"
    ),
)

_ACCOUNT_FIELDS = {
    "tenantresources": "serviceAccount",
    "globaltenantresources": "serviceAccount",
    "resourcepermittemplates": "impersonation",
    "globalresourcepermittemplates": "impersonation",
}
"""For each kind that uses a ServiceAccount, the spec field that names it."""


def tenants() -> AdmissionPolicy:
    """The policy for label changes that add a namespace to a Tenant or remove it. A removal prunes protected targets.

    While the kind Tenant is not served, this policy denies every request that it matches. It therefore omits
    `namespaces/finalize`, so that namespaces can still be deleted. `tenant_label` guards that subresource.
    """
    return AdmissionPolicy(
        name="copyhold-tenants",
        crd=TENANT.crd_name,
        rules=(
            ResourceRule(("",), ("namespaces",), ("CREATE", "UPDATE")),
            ResourceRule(("",), ("namespaces/status",), ("UPDATE",)),
        ),
        params=(API_VERSION, "Tenant"),
        # A user who may assign to all Tenants is not checked for each of them.
        conditions={"labels-changed": _LABELS_CHANGED, "may-not-assign-to-all": f"!{_MAY_ASSIGN_TO_ALL}"},
        variables={
            "labels": "object.metadata.?labels.orValue({})",
            "oldLabels": "oldObject == null ? {} : oldObject.metadata.?labels.orValue({})",
            "selector": (
                f"params.?spec.?namespaceSelector.orValue({{'matchLabels': {{'{TENANT_LABEL}': params.metadata.name}}}})"
            ),
            "equal": "variables.selector.?matchLabels.orValue({})",
            "expressions": "variables.selector.?matchExpressions.orValue([])",
            "selects": _selects("variables.labels"),
            "selected": f"oldObject != null && {_selects('variables.oldLabels')}",
        },
        validations=(
            Validation(
                expression=f"!variables.selects || variables.selected || {_may_assign('params.metadata.name')}",
                message="a label that puts a namespace into a tenant needs verb assign on that Tenant",
                explain=_explain_assign("params.metadata.name"),
            ),
            Validation(
                expression=f"variables.selects || !variables.selected || {_may_assign('params.metadata.name')}",
                message="a label change that removes a namespace from a Tenant needs verb assign on that Tenant",
                explain=_explain_leave("params.metadata.name"),
            ),
        ),
    )


def tenant_label() -> AdmissionPolicy:
    """The policy for the label `copyhold.dev/tenant`. It also covers a Tenant that is created or restored later."""
    return AdmissionPolicy(
        name="copyhold-tenant-label",
        crd=TENANT.crd_name,
        rules=(
            ResourceRule(("",), ("namespaces",), ("CREATE", "UPDATE")),
            # Both subresources accept changes of labels.
            ResourceRule(("",), ("namespaces/status", "namespaces/finalize"), ("UPDATE",)),
        ),
        conditions={"labels-changed": _LABELS_CHANGED},
        variables={
            "tenant": f"object.metadata.?labels[?'{TENANT_LABEL}'].orValue('')",
            "oldTenant": f"oldObject == null ? '' : oldObject.metadata.?labels[?'{TENANT_LABEL}'].orValue('')",
            # The last validation covers this case. A third authorization would exceed the cost limit of a match condition.
            "finalize": "request.?subResource.orValue('') == 'finalize'",
        },
        validations=(
            Validation(
                expression=(
                    f"variables.finalize || variables.tenant in ['', variables.oldTenant] || {_may_assign('variables.tenant')}"
                ),
                message=f"the label {TENANT_LABEL} needs verb assign on that Tenant",
                explain=_explain_assign("variables.tenant"),
            ),
            Validation(
                expression=(
                    f"variables.finalize || variables.oldTenant in ['', variables.tenant] || {_may_assign('variables.oldTenant')}"
                ),
                message=f"removing or changing the label {TENANT_LABEL} needs verb assign on that Tenant",
                explain=_explain_leave("variables.oldTenant"),
            ),
            Validation(
                expression=f"!variables.finalize || {_MAY_ASSIGN_TO_ALL}",
                message="changing labels through namespaces/finalize needs verb assign on all Tenants",
                explain=(
                    "'changing the labels of namespace ' + object.metadata.name + ' through its subresource finalize needs '"
                    f" + 'verb assign on all tenants.{GROUP}: change them on the namespace itself'"
                ),
            ),
        ),
    )


def records() -> AdmissionPolicy:
    """The policy for writing the inventory.

    A forged inventory could make a parent delete anything that its ServiceAccount can.
    """
    return AdmissionPolicy(
        name="copyhold-records",
        rules=(
            ResourceRule((GROUP,), tuple(f"{plural}/status" for plural in _WITH_INVENTORY), ("UPDATE",)),
            ResourceRule((GROUP,), ("targetrecords", "permitrecords"), ("CREATE", "UPDATE", "DELETE")),
            ResourceRule((GROUP,), ("targetrecords/*",), ("UPDATE",)),
        ),
        conditions=_RECORDS_CONDITIONS,
        validations=(_RECORDS,),
    )


def of_family(family: Family) -> tuple[AdmissionPolicy, ...]:
    """The policies that exist only while Copyhold serves this API group of Template Operator."""
    return (statuses(family), instance_accounts()) if family is Family.V2 else (statuses(family),)


def statuses(family: Family) -> AdmissionPolicy:
    """Like `records`, for the statuses of one API group of Template Operator.

    Each group has its own policy, because Stakater's operator must be able to write the statuses of a group that it still serves.
    """
    ours = [kind for kind in kinds(frozenset({family})) if kind.status]
    return AdmissionPolicy(
        name=f"copyhold-records-{family}",
        rules=(ResourceRule((ours[0].group,), tuple(f"{kind.plural}/status" for kind in ours), ("UPDATE",)),),
        conditions=_RECORDS_CONDITIONS,
        validations=(_RECORDS,),
    )


def orphaning() -> AdmissionPolicy:
    """Keeps the finalizer `orphan` on a deleted parent until Copyhold has seen it.

    It is the only trace of `--cascade=orphan`, and the garbage collector removes it within moments. If the policy denies that
    request, the garbage collector retries it.
    """
    guarded = [kind for kind in parents(EVERY) if not kind.traits.temporary]
    finalizers = json.dumps({kind.crd_name: kind.finalizer for kind in guarded})
    return AdmissionPolicy(
        name="copyhold-orphaning",
        rules=tuple(ResourceRule((kind.group,), (kind.plural,), ("UPDATE",)) for kind in guarded),
        conditions={
            "being-orphaned": (
                f"has(oldObject.metadata.deletionTimestamp) && '{ORPHANING}' in oldObject.metadata.?finalizers.orValue([])"
            ),
            "has-an-inventory": "oldObject.?status.?size.orValue(0) > 0",
        },
        variables={
            "finalizers": "object.metadata.?finalizers.orValue([])",
            "cleanup": f"{finalizers}[request.resource.resource + '.' + request.resource.group]",
        },
        validations=(
            Validation(
                expression=f"'{ORPHANING}' in variables.finalizers || !(variables.cleanup in variables.finalizers)",
                message=f"the finalizer {ORPHANING} stays until Copyhold has unlocked the targets",
                explain=(
                    f"request.kind.kind + ' ' + object.metadata.name + ' keeps the finalizer {ORPHANING} until Copyhold has '"
                    " + 'unlocked its targets: wait for the controller, or also remove the finalizer ' + variables.cleanup"
                ),
            ),
        ),
    )


_RECORDS_CONDITIONS = {
    # A storage migration rewrites every object, unchanged, as a ServiceAccount of kube-system.
    "not-a-system-component": NOT_SYSTEM,
    # After a match, the API server converts the request three more times and computes the message, even if it allows the write.
    "refused-by-the-policy": f"!{MAY_WRITE_RECORDS}",
}

_RECORDS = Validation(
    expression=MAY_WRITE_RECORDS,
    message=f"only Copyhold may write its inventory: a repair needs verb update on records.{GROUP}, cluster-wide",
    explain=(
        f"request.resource.resource + ' ' + (object != null ? object : oldObject).metadata.name"
        " + ': only Copyhold may write the status and the inventory; a repair needs verb update on '"
        f" + 'records.{GROUP}, cluster-wide'"
    ),
)


_WITH_INVENTORY = (
    "tenants",
    "tenantresources",
    "globaltenantresources",
    "resourcepermittemplates",
    "globalresourcepermittemplates",
)


_LABELS_CHANGED = "request.operation == 'CREATE' || object.metadata.?labels.orValue({}) != oldObject.metadata.?labels.orValue({})"


def _selects(labels: str) -> str:
    return (
        f"variables.equal.all(k, {labels}[?k] == optional.of(variables.equal[k]))"
        " && variables.expressions.all(e, "
        f"e.operator == 'In' ? (e.key in {labels} && {labels}[e.key] in e.values)"
        f" : e.operator == 'NotIn' ? !(e.key in {labels} && {labels}[e.key] in e.values)"
        f" : e.operator == 'Exists' ? e.key in {labels}"
        # An unknown operator counts as a match, so the permission is required.
        f" : !(e.operator == 'DoesNotExist' && e.key in {labels}))"
    )


_MAY_ASSIGN_TO_ALL = f"authorizer.group('{GROUP}').resource('tenants').check('assign').allowed()"


def _may_assign(tenant: str) -> str:
    return f"authorizer.group('{GROUP}').resource('tenants').name({tenant}).check('assign').allowed()"


def _explain_leave(tenant: str) -> str:
    return (
        f"'this label change removes namespace ' + object.metadata.name + ' from Tenant ' + {tenant}"
        f" + ': ask for verb assign on tenants.{GROUP}/' + {tenant} + ', or keep the labels'"
    )


def _explain_assign(tenant: str) -> str:
    return (
        f"'these labels put namespace ' + object.metadata.name + ' into Tenant ' + {tenant}"
        f" + ': ask for verb assign on tenants.{GROUP}/' + {tenant} + ', or remove the labels'"
    )
