"""Evaluates a request in memory, with the embedded cluster's implementation of admission policies."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.meta import Manifest
from copyhold.manager.admission.policies import AdmissionPolicy
from copyhold.manager.apimachinery.meta.attributes import User
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.apimachinery.policies.matching import Matched
from copyhold.manager.apimachinery.policies.policy import compile_policy, holds
from copyhold.manager.apimachinery.policies.request import Operation, VersionedKind, VersionedResource
from copyhold.manager.apimachinery.policies.variables import questions, values
from copyhold.manager.embedded.auth.rbac import CLUSTER_ROLE_BINDINGS, CLUSTER_ROLES, RbacAuthorizer
from copyhold.manager.embedded.policies import AdmissionRequest, Policies
from copyhold.manager.embedded.policies.policies import BINDINGS, POLICIES
from copyhold.manager.embedded.storage.store import StoreKey

TENANTS = Served(TENANT.group, TENANT.version, TENANT.kind, TENANT.plural, namespaced=False)


def request(
    user: User, kind: VersionedKind, plural: str, old: Manifest | None, new: Manifest | None, subresource: str = ""
) -> AdmissionRequest:
    """The admission request for a write."""
    metadata = (new or old or {})["metadata"]
    return AdmissionRequest(
        operation=Operation.CREATE if old is None else Operation.DELETE if new is None else Operation.UPDATE,
        kind=kind,
        resource=VersionedResource(kind.group, kind.version, plural),
        user=user,
        object=new,
        old=old,
        name=metadata["name"],
        namespace=metadata["name"] if kind.kind == "Namespace" else metadata.get("namespace", ""),
        subresource=subresource,
    )


@dataclass(slots=True)
class Stored:
    """A fake store for policies and RBAC."""

    objects: dict[str, list[Manifest]] = field(default_factory=dict)

    def read(self, key: StoreKey) -> Manifest | None:
        return next((each for each in self.manifests(key.resource) if each["metadata"]["name"] == key.name), None)

    def manifests(self, resource: str, namespace: str = "") -> Iterator[Manifest]:
        """All objects of a resource. They are all cluster-scoped."""
        return iter(self.objects.get(resource, ()))

    def touched(self, resource: str) -> int:
        """A constant, because the objects never change."""
        return 1

    def grant(self, user: str, *rules: Manifest) -> None:
        """Grant a user cluster-wide permissions."""
        self.objects.setdefault(CLUSTER_ROLES, []).append({"metadata": {"name": user}, "rules": [*rules]})
        reference = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": user}
        subject = {"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user}
        binding = {"metadata": {"name": user}, "roleRef": reference, "subjects": [subject]}
        self.objects.setdefault(CLUSTER_ROLE_BINDINGS, []).append(binding)


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of admission. `says` is the denial message, and is empty for an allowed request."""

    code: int = 0
    says: str = ""

    @property
    def passed(self) -> bool:
        return not self.says


class Evaluation:
    """Evaluates one policy."""

    def __init__(self, policy: AdmissionPolicy, stored: Stored) -> None:
        manifest, binding = policy.manifests()
        own = Stored({**stored.objects, POLICIES: [manifest], BINDINGS: [binding]})
        self._authorizer = RbacAuthorizer(own)
        self._policies = Policies(own, lambda *_: TENANTS, self._authorizer)
        self._name = policy.name
        self._conditions = compile_policy(manifest).conditions

    def policy(self, request: AdmissionRequest) -> Verdict:
        """The verdict of the policy in the embedded cluster."""
        try:
            self._policies.admit(request)
        except StatusError as error:
            by = f"ValidatingAdmissionPolicy '{self._name}' with binding '{self._name}' denied request: "
            return Verdict(error.code, error.message.partition(by)[2])
        return Verdict()

    def matches(self, request: AdmissionRequest) -> bool:
        """Whether the policy's match conditions are true, so that the API server goes on to its validations."""
        known = values(request, Matched(request.resource, request.kind), None, None)
        return holds(self._conditions, {**known, **questions(request, self._authorizer)})
