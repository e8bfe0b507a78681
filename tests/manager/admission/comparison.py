"""Evaluates a request in memory twice: with the embedded cluster's policies, and with the webhook and its match conditions."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, cast

from apis.copyhold.tenant import KIND as TENANT
from apis.meta import Manifest
from manager.admission.evaluate import Reviewer
from manager.admission.policies import AdmissionPolicy
from manager.admission.webhooks import Url, standing
from manager.apimachinery.meta.attributes import User
from manager.apimachinery.meta.served import Served
from manager.apimachinery.meta.status import StatusError
from manager.apimachinery.policies.matching import Matched, labels
from manager.apimachinery.policies.policy import compile_policy, holds
from manager.apimachinery.policies.request import Operation, VersionedKind, VersionedResource
from manager.apimachinery.policies.variables import questions, values
from manager.embedded.auth.rbac import CLUSTER_ROLE_BINDINGS, CLUSTER_ROLES, RbacAuthorizer
from manager.embedded.auth.reviews import Reviews
from manager.embedded.policies import AdmissionRequest, Policies
from manager.embedded.policies.policies import BINDINGS, POLICIES
from manager.embedded.storage.store import StoreKey
from manager.embedded.webhooks.hook import Hook
from manager.embedded.webhooks.review import call
from manager.kube.interfaces import Cluster, Listing, Resource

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
    """A fake store for policies and RBAC, and a fake cluster for the webhook."""

    objects: dict[str, list[Manifest]] = field(default_factory=dict)
    asked: list[Manifest] = field(default_factory=list)

    # The methods that the embedded cluster calls.

    def read(self, key: StoreKey) -> Manifest | None:
        return next((each for each in self.manifests(key.resource) if each["metadata"]["name"] == key.name), None)

    def manifests(self, resource: str, namespace: str = "") -> Iterator[Manifest]:
        """All objects of a resource. They are all cluster-scoped."""
        return iter(self.objects.get(resource, ()))

    def touched(self, resource: str) -> int:
        """A constant, because the objects never change."""
        return 1

    # The methods that the webhook calls.

    async def get(self, resource: Resource, namespace: str, name: str, *, metadata: bool = False) -> Manifest | None:
        """A namespace, without its status."""
        assert (resource.kind, metadata) == ("Namespace", True)
        found = self.read(StoreKey("namespaces", "", name))
        return found and {"metadata": found["metadata"]}

    async def resource(self, api_version: str, kind: str) -> Resource:
        assert (api_version, kind) == (TENANT.api_version, TENANT.kind)
        return Resource(TENANT.group, TENANT.version, TENANT.kind, TENANT.plural, namespaced=False)

    async def list(self, resource: Resource) -> Listing:
        return Listing([*self.manifests(TENANTS.resource)], "1")

    async def create(self, resource: Resource, namespace: str, manifest: Manifest) -> Manifest:
        """Answer a SubjectAccessReview."""
        assert (resource.kind, namespace) == ("SubjectAccessReview", "")
        self.asked.append(manifest)
        nobody = cast(Any, None)
        return Reviews(RbacAuthorizer(self), nobody, nobody, self, nobody).answer(manifest, nobody)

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


class Comparison:
    """Evaluates one policy as a ValidatingAdmissionPolicy and as a webhook."""

    def __init__(self, policy: AdmissionPolicy, stored: Stored) -> None:
        manifest, binding = policy.manifests()
        self._stored = stored
        own = Stored({**stored.objects, POLICIES: [manifest], BINDINGS: [binding]})
        self._authorizer = RbacAuthorizer(own)
        self._policies = Policies(own, lambda *_: TENANTS, self._authorizer)
        self._hook = Hook.of(standing([policy], Url("h", 1), "")["webhooks"][0], "x")
        self._reviewer = Reviewer(cast(Cluster, stored), policy)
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

    def asks(self, request: AdmissionRequest) -> bool:
        """Whether the API server would call the webhook."""
        matched = self._hook.match(request, self._labels)
        if matched is None:
            return False
        return self._hook.concerned({**values(request, matched, None, None), **questions(request, self._authorizer)})

    async def webhook(self, request: AdmissionRequest) -> Verdict:
        """The verdict of the webhook, even if the API server would not call it."""
        review = call(self._hook, request, Matched(request.resource, request.kind)).request
        answer = await self._reviewer.review(review)
        return Verdict() if answer["allowed"] else Verdict(answer["status"]["code"], answer["status"]["message"])

    def _labels(self, namespace: str) -> Manifest:
        found = self._stored.read(StoreKey("namespaces", "", namespace))
        return dict(labels(found or {}))
