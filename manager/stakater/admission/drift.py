"""The drift webhook of v2: reads an object's instance, Template and namespace, and returns the drift policy's decision."""

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.stakater.v2template import KIND as TEMPLATE
from copyhold.apis.stakater.v2templateinstance import KIND as INSTANCE
from copyhold.apis.stakater.v2templateinstance import template_of
from copyhold.manager.admission.responses import ALLOWED, deny
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.policy.stakater.drift import OwningInstance, RequestedChange, claim, denial


class Drift:
    """Reviews changes to v2 targets. It reads live as the controller, so that a switch to `strict` applies immediately."""

    def __init__(self, reader: ClusterReader, account: Identity | None) -> None:
        """`account` is the ServiceAccount that applies all instances, or None if none is configured."""
        self._reader = reader
        self._account = account.user if account is not None else ""

    async def review(self, request: Manifest) -> Manifest:
        """Return the `response` to the `request` of an AdmissionReview. Raises the errors of the API server."""
        old = request["oldObject"]
        owner = claim(old)
        if owner is None:
            return ALLOWED
        instance = await self._instance(owner)
        template = await self._template(instance) if instance is not None else None
        user = (request.get("userInfo") or {}).get("username") or ""
        new = request.get("object")
        change = RequestedChange(user, old, new, await self._is_terminating(request.get("namespace") or ""))
        message = denial(change, instance, template, self._account)
        return deny(message) if message else ALLOWED

    async def _instance(self, owner: OwningInstance) -> Manifest | None:
        resource = await self._reader.resource(INSTANCE.api_version, INSTANCE.kind)
        return await self._reader.get(resource, owner.namespace, owner.name)

    async def _template(self, instance: Manifest) -> Manifest | None:
        named = template_of(instance)
        if named is None:
            return None
        resource = await self._reader.resource(TEMPLATE.api_version, TEMPLATE.kind)
        return await self._reader.get(resource, named.namespace, named.name)

    async def _is_terminating(self, namespace: str) -> bool:
        found = await self._reader.get(NAMESPACES, "", namespace, metadata=True) if namespace else None
        return found is not None and "deletionTimestamp" in found["metadata"]
