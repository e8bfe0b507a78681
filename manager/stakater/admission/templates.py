"""Denies the deletion of a v1 or legacy Template that an instance still uses."""

from collections.abc import Iterator

from copyhold.apis.intent import Family
from copyhold.apis.kind import Kind, Parent, parents
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater import LEGACY
from copyhold.manager.admission.responses import ALLOWED, deny
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.manager.stakater.v1.templates import blocked_message


class TemplateWebhook:
    """Reviews the Templates of one API group. It reads live as the controller, so that a new instance is found immediately."""

    def __init__(self, reader: ClusterReader, kind: Kind) -> None:
        self._reader = reader
        self._kind = kind
        self._instances = parents(frozenset({kind.family}))

    async def review(self, request: Manifest) -> Manifest:
        """Return the `response` to the `request`. Raises if instances cannot be read, because they might use the Template."""
        old = request["oldObject"]
        if "deletionTimestamp" in old["metadata"]:
            return ALLOWED
        key = Ref.of(old).key
        found = [str(parent) for kind in self._instances for parent in await self._instances_using(kind, key)]
        tenants = await self._tenants_using(key) if self._kind.family is Family.LEGACY else []
        if tenants:  # a Tenant would create a deleted instance again
            remedy = "first remove it from the templateInstances of each Tenant, which can delete its objects and their data"
            return deny(blocked_message(key, [*found, *tenants], remedy))
        return deny(blocked_message(key, found)) if found else ALLOWED

    async def _instances_using(self, kind: Kind, key: Key) -> list[Parent]:
        resource = await self._reader.resource(kind.api_version, kind.kind)
        found = [Parent(kind, item) for item in (await self._reader.list(resource)).items]
        return [parent for parent in found if parent.template is not None and parent.template.key == key]

    async def _tenants_using(self, key: Key) -> list[str]:
        """The Tenants of the legacy API group that list the Template. The Tenant CRD may be missing."""
        resource = await self._tenant_kind()
        items = (await self._reader.list(resource)).items if resource is not None else []
        return [f"Tenant {item['metadata']['name']}" for item in items if key.name in _template_names(item)]

    async def _tenant_kind(self) -> Resource | None:
        try:
            return await self._reader.any_version(LEGACY, "Tenant")
        except Blocked as problem:
            if problem.reason != Reason.KIND_UNKNOWN:
                raise
            return None


def _template_names(tenant: Manifest) -> Iterator[str]:
    """The Templates that a Tenant names in `spec.templateInstances[].spec.template`."""
    for each in (tenant.get("spec") or {}).get("templateInstances") or ():
        yield (each.get("spec") or {}).get("template") or ""
