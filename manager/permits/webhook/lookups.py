"""The permit webhook's reads from the API server, with the controller's permissions. No decision uses a cache."""

import asyncio

from copyhold.apis.copyhold import resourcepermit, resourcepermittemplate
from copyhold.apis.copyhold.resourcepermit import REVIEW
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.values import value_class
from copyhold.manager.controller.cache import Cache
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.permits.requester import access_review, by_another_authorizer, request_refusal, standing_of
from copyhold.manager.permits.validation.template import KINDS
from copyhold.policy.permits.request.requester import APPROVE, approval_refusal
from copyhold.policy.permits.status.errors import Refused


@value_class
class Lookups:
    """Reads objects for the webhook. Each method raises the errors of the API server."""

    cluster: Cluster
    cache: Cache | None = None

    async def permit(self, namespace: str, name: str) -> Manifest | None:
        """The permit of that name."""
        kind = resourcepermit.KIND
        return await self.cluster.get(await self.cluster.resource(kind.api_version, kind.kind), namespace, name)

    async def permits(self, namespace: str) -> list[Manifest]:
        """The permits of a namespace, for warnings. A list would include every retained permit, so a cache is preferred."""
        if self.cache is not None:
            return [parent.object for parent in self.cache.permits_in(namespace)]
        kind = resourcepermit.KIND
        return (await self.cluster.list(await self.cluster.resource(kind.api_version, kind.kind), namespace)).items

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
        return bool((await access_review(self.cluster, user, attributes)).get("allowed"))

    async def is_external(self, permit: Manifest, user: Manifest) -> bool:
        """Whether only the `extra` of a login allows the request. Raises Refused (403) if no binding that counts allows it."""
        refusal = await request_refusal(self.cluster, permit)
        if not refusal:
            return False
        if user.get("extra") and await by_another_authorizer(self.cluster, permit, user):
            return True
        raise Refused(403, refusal)

    async def requestable(self, templates: list[Manifest], probe: Manifest, actor: Manifest, user: Manifest) -> list[Manifest]:
        """The templates without those that a user can request only with the bindings of other offers."""
        standing = await standing_of(self.cluster, actor, probe["metadata"]["namespace"])
        if not standing.offers or await by_another_authorizer(self.cluster, probe, user):
            return templates
        return await asyncio.to_thread(standing.requestable, templates)

    async def check_approver(self, permit: Manifest, actor: Manifest, user: Manifest) -> None:
        """Raise Refused (403) if a reviewer may write the status only through the offer of another template."""
        template, metadata = permit["spec"]["template"], permit["metadata"]
        standing = await standing_of(self.cluster, actor, metadata["namespace"])
        offers = standing.other_offers(template)
        if not offers or standing.may_approve(template, metadata["name"]):
            return
        if not await by_another_authorizer(self.cluster, permit, user, APPROVE):
            raise Refused(403, approval_refusal(permit, actor, offers))
