"""What the permit webhook reads from the API server, with the controller's permissions and without a cache."""

from dataclasses import dataclass

from apis.copyhold import resourcepermit, resourcepermittemplate
from apis.meta import GROUP, Manifest
from manager.admission.evaluate import REVIEWS
from manager.kube.interfaces import Cluster
from manager.permits.validation.template import KINDS
from policy.permits.annotation import REVIEW


@dataclass(frozen=True, slots=True)
class Lookups:
    """Each method raises the problems of the cluster."""

    cluster: Cluster

    async def permit(self, namespace: str, name: str) -> Manifest | None:
        """The permit of that name."""
        kind = resourcepermit.KIND
        return await self.cluster.get(await self.cluster.resource(kind.api_version, kind.kind), namespace, name)

    async def templates(self, namespace: str) -> list[Manifest]:
        """The templates of a namespace, and all global templates."""
        found = []
        for kind in KINDS.values():
            resource = await self.cluster.resource(kind.api_version, kind.kind)
            listing = await self.cluster.list(resource, namespace if kind.namespaced else "")
            found += [item | {"kind": kind.kind} for item in listing.items]
        return found

    async def may_review(self, user: Manifest, namespace: str, template: str) -> bool:
        """Whether the `userInfo` of an AdmissionReview has the verb `review` on a local template."""
        resource = resourcepermittemplate.KIND.plural
        attributes = {"verb": REVIEW, "group": GROUP, "resource": resource, "namespace": namespace, "name": template}
        identity = {field: user[field] for field in ("uid", "groups", "extra") if user.get(field)}
        spec = {"user": user["username"], **identity, "resourceAttributes": attributes}
        answer = await self.cluster.create(REVIEWS, "", {"apiVersion": REVIEWS.api_version, "kind": REVIEWS.kind, "spec": spec})
        return bool((answer.get("status") or {}).get("allowed"))
