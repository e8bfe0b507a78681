"""Finds targets that grant permissions without being RBAC objects.

These targets grant the permissions of a ServiceAccount: a Pod or a workload that creates Pods, another kind with a
`serviceAccountName` field (resolved in its namespace), and a token Secret. Kinds that grant permissions by their own mechanism
(`unresolved_grant`) are unresolved. What a Pod mounts and what it can do to its node are outside RBAC and are not reported.
"""

import re
from collections.abc import Iterator
from typing import Any, Final

from copyhold.apis.intent import Identity
from copyhold.apis.meta import GROUP, RBAC, Manifest, Ref
from copyhold.apis.values import value_class
from copyhold.policy.kube.jobs import JOB
from copyhold.policy.permits.permissions.grants import ANYBODY, unresolved
from copyhold.policy.permits.permissions.roles import BINDINGS, ROLES, account

_TEMPLATE: Final = ("spec", "template", "spec")
_PODS: Final[dict[tuple[str, str], tuple[str, ...]]] = {
    ("", "Pod"): ("spec",),
    ("", "ReplicationController"): _TEMPLATE,
    ("apps", "DaemonSet"): _TEMPLATE,
    ("apps", "Deployment"): _TEMPLATE,
    ("apps", "ReplicaSet"): _TEMPLATE,
    ("apps", "StatefulSet"): _TEMPLATE,
    ("batch", "CronJob"): ("spec", "jobTemplate", "spec", "template", "spec"),
    ("batch", "Job"): _TEMPLATE,
}
"""The path of the Pod spec in each kind of workload."""

WORKLOADS: Final = tuple((group, f"{kind.lower()}s") for group, kind in _PODS)
"""The API groups and resources of Pods, and of the kinds that create Pods."""

_TOKEN_TYPE: Final = "kubernetes.io/service-account-token"  # noqa: S105 - the name of a type
_BOOTSTRAP_TYPE: Final = "bootstrap.kubernetes.io/token"
_TOKEN_OF: Final = "kubernetes.io/service-account.name"  # noqa: S105 - the key of an annotation

_APPLIES: Final = "a controller applies further objects for it"
_WRITES: Final = "it can read and change the requests of other users"
_ADMISSION: Final = "admissionregistration.k8s.io"
_UNRESOLVED_KINDS: Final[dict[tuple[str, str], str]] = {
    (_ADMISSION, "MutatingAdmissionPolicy"): _WRITES,
    (_ADMISSION, "MutatingAdmissionPolicyBinding"): _WRITES,
    (_ADMISSION, "MutatingWebhookConfiguration"): _WRITES,
    (_ADMISSION, "ValidatingWebhookConfiguration"): "it can read the requests of other users, including Secrets",
    ("apiregistration.k8s.io", "APIService"): "its Service answers requests instead of the API server",
    ("argoproj.io", "Application"): _APPLIES,
    ("argoproj.io", "ApplicationSet"): _APPLIES,
    ("certificates.k8s.io", "CertificateSigningRequest"): "its certificate authenticates as the user that it names",
}
_APPLIERS: Final = frozenset(
    {GROUP, "helm.toolkit.fluxcd.io", "kustomize.toolkit.fluxcd.io", "templates.stakater.com", "templates.v2.stakater.com"}
)
"""API groups whose objects make a controller apply further objects."""

_ROLE: Final = re.compile(r"Role(?![a-z])")
"""Matches the word Role in a kind, as in RoleBinding or GlobalRole, but not in a longer word such as Roleplay."""


@value_class
class IndirectGrant:
    """The permissions of a ServiceAccount, granted through the object that `via` names."""

    namespace: str
    name: str
    via: str

    @property
    def subject(self) -> str:
        """The ServiceAccount as the subject of a grant."""
        return account(self.namespace, self.name)

    @property
    def names(self) -> frozenset[str]:
        """The binding subjects that match the ServiceAccount: itself and the ServiceAccount groups.

        `system:authenticated` is excluded, because every user already has its permissions.
        """
        groups = Identity(self.namespace, self.name).groups
        return frozenset({self.subject, *(f"Group/{group}" for group in groups)})


def needs_live(target: Manifest) -> bool:
    """Whether the target is a workload without `serviceAccountName`, which keeps the ServiceAccount of the live object."""
    return _is_workload(target) and not _pod_spec(target).get("serviceAccountName")


def indirect_grants(target: Manifest, live: Manifest | None) -> tuple[IndirectGrant, ...]:
    """The ServiceAccounts whose permissions a target grants, sorted. `live` is the live object if `needs_live` is true."""
    ref = Ref.of(target)
    names = {str(name) for name in _accounts(target, live) if name}
    return tuple(IndirectGrant(ref.namespace, name, display_name(ref)) for name in sorted(names) if ref.namespace)


def unresolved_grant(target: Manifest) -> Manifest | None:
    """An unresolved row if the target grants permissions in a way that Copyhold cannot analyze, otherwise None.

    Examples are certificates, webhooks, aggregated APIs, bootstrap tokens, roles of other systems, and objects that make a
    controller apply further objects.
    """
    ref = Ref.of(target)
    why = _why_unresolved(target, ref)
    return unresolved(ANYBODY, f"{ref.kind}: {why}", namespace=ref.namespace, via=display_name(ref)) if why else None


def display_name(ref: Ref) -> str:
    """The name of an object in a grant, such as `Pod solar/debug`."""
    return f"{ref.kind} {ref.namespace}/{ref.name}" if ref.namespace else f"{ref.kind} {ref.name}"


def _accounts(target: Manifest, live: Manifest | None) -> Iterator[Any]:
    if _is_workload(target):
        own, there = _pod_spec(target), _pod_spec(live or {})
        if own.get("serviceAccountName"):
            yield own["serviceAccountName"]
            return
        # `serviceAccount` is the deprecated name of the field. A live `serviceAccountName` takes precedence over it.
        found = [name for name in (there.get("serviceAccountName"), own.get("serviceAccount")) if name]
        yield from found or ["default"]
    elif Ref.of(target).key[:2] == ("", "Secret"):
        annotations = target["metadata"].get("annotations")
        yield annotations.get(_TOKEN_OF) if isinstance(annotations, dict) else None
    else:
        yield from _service_account_names({name: value for name, value in target.items() if name != "metadata"})


def _service_account_names(value: Any) -> Iterator[str]:
    """Yield every `serviceAccountName`, at any depth."""
    waiting = [value]
    while waiting:
        one = waiting.pop()
        if isinstance(one, dict):
            name = one.get("serviceAccountName")
            if isinstance(name, str):
                yield name
            waiting += one.values()
        elif isinstance(one, list):
            waiting += one


def _why_unresolved(target: Manifest, ref: Ref) -> str:
    kind = (ref.group, ref.kind)
    if kind in _UNRESOLVED_KINDS:
        return _UNRESOLVED_KINDS[kind]
    if ref.group in _APPLIERS:
        return _APPLIES
    if ref.group == RBAC and ref.kind not in ROLES + BINDINGS:
        return "it is an unknown RBAC kind"
    if ref.group != RBAC and _ROLE.search(ref.kind):
        return "it grants permissions outside RBAC"
    if kind == ("", "Secret") and target.get("type") == _BOOTSTRAP_TYPE:
        return "a bootstrap token authenticates with the groups that it names"
    if not ref.namespace and any(_service_account_names(target)):
        return "it names a ServiceAccount without a namespace"
    return ""


def _is_workload(target: Manifest) -> bool:
    kind = Ref.of(target).key[:2]
    return kind in _PODS and not (kind == JOB and _starts_no_pod(target.get("spec")))


def _starts_no_pod(spec: Any) -> bool:
    """`completions` is immutable unless the Job is Indexed."""
    return isinstance(spec, dict) and spec.get("completions") == spec.get("parallelism") == 0 and "completionMode" not in spec


def _pod_spec(manifest: Manifest) -> Manifest:
    found: Any = manifest
    for name in _PODS.get(Ref.of(manifest).key[:2], ()):
        found = found.get(name) if isinstance(found, dict) else None
    return found if isinstance(found, dict) else {}
