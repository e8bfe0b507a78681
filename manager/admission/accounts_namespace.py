"""The admission policy that reserves the namespace of the platform's ServiceAccounts.

| Request for `copyhold-accounts` | Requires |
| --- | --- |
| a Pod is created | that the namespace is not the platform's, because a Pod can use every ServiceAccount of its namespace |
| the namespace is created, or its label `copyhold.dev/accounts` changes | cluster-wide `create` on ClusterRoleBindings |
| it has that label, and loses its last tenant label | the same, because it then becomes the platform's |
| it gets a tenant label | that it lacks the label `copyhold.dev/accounts` |

`policy/accounts_namespace.py` defines when the namespace is the platform's.
"""

import json

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL_TENANT_RESOURCE
from copyhold.apis.meta import ACCOUNTS_LABEL, ACCOUNTS_NAMESPACE, RBAC
from copyhold.manager.admission.policies import AdmissionPolicy, ResourceRule, Validation
from copyhold.policy.accounts_namespace import TENANT_LABELS

NAME = "copyhold-accounts-namespace"

_TENANT_LABELS = json.dumps(TENANT_LABELS)
_MAY_BIND = f"authorizer.group('{RBAC}').resource('clusterrolebindings').check('create').allowed()"
_RESERVED = f"namespace {ACCOUNTS_NAMESPACE} is reserved for the platform's ServiceAccounts"
_PERMISSION = f"needs verb create on clusterrolebindings.{RBAC}"


def accounts_namespace() -> AdmissionPolicy:
    """The policy. It matches no request for another namespace, so its failure cannot block one."""
    return AdmissionPolicy(
        name=NAME,
        crd=GLOBAL_TENANT_RESOURCE.crd_name,
        namespace=ACCOUNTS_NAMESPACE,
        rules=(
            ResourceRule(("",), ("pods",), ("CREATE",)),
            ResourceRule(("",), ("namespaces",), ("CREATE", "UPDATE")),
            # Both subresources accept changes of labels.
            ResourceRule(("",), ("namespaces/status", "namespaces/finalize"), ("UPDATE",)),
        ),
        variables={
            "pod": "request.resource.resource == 'pods'",
            "labels": "object.metadata.?labels.orValue({})",
            "oldLabels": "oldObject == null ? {} : oldObject.metadata.?labels.orValue({})",
            "relabelled": _differs(f"'{ACCOUNTS_LABEL}'"),
            "claimed": (
                "request.operation == 'CREATE' || variables.relabelled"
                f" || ({_is_platforms('variables.labels')} && !{_is_platforms('variables.oldLabels')})"
            ),
            # A namespace that had both labels before the installation must still be editable, and be able to terminate.
            "newTenantLabels": (
                f"{_TENANT_LABELS}.filter(key, key in variables.labels && (variables.relabelled || {_differs('key')}))"
            ),
        },
        validations=(
            Validation(
                expression=f"!variables.pod || (namespaceObject != null && !{_is_platforms(_NAMESPACE_LABELS)})",
                message=f"{_RESERVED}: create the Pod in another namespace",
                explain=f"'Pod ' + object.metadata.name + {json.dumps(f': {_RESERVED}: create the Pod in another namespace')}",
            ),
            Validation(
                expression=f"variables.pod || !variables.claimed || {_MAY_BIND}",
                message=f"{_RESERVED}: creating or relabelling it {_PERMISSION}",
                explain=(
                    f"{json.dumps(f'{_RESERVED}: ')} + (request.operation == 'CREATE'"
                    f" ? 'creating it {_PERMISSION}: choose another name, or ask a cluster administrator'"
                    f" : 'this label change {_PERMISSION}: keep the labels, or ask a cluster administrator')"
                ),
            ),
            Validation(
                expression=f"variables.pod || !('{ACCOUNTS_LABEL}' in variables.labels) || size(variables.newTenantLabels) == 0",
                message=f"namespace {ACCOUNTS_NAMESPACE} cannot have both a tenant label and the label {ACCOUNTS_LABEL}",
                explain=(
                    f"'namespace {ACCOUNTS_NAMESPACE} cannot have both the label ' + variables.newTenantLabels[0]"
                    f" + ' and the label {ACCOUNTS_LABEL}: use another namespace for the Tenant'"
                ),
            ),
        ),
    )


_NAMESPACE_LABELS = "dyn(namespaceObject).metadata.?labels.orValue({})"


def _differs(key: str) -> str:
    return f"variables.labels[?{key}] != variables.oldLabels[?{key}]"


def _is_platforms(labels: str) -> str:
    return f"({labels}[?'{ACCOUNTS_LABEL}'].orValue('') == 'true' && !{_TENANT_LABELS}.exists(key, key in {labels}))"
