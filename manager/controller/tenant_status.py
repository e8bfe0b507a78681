"""Reports in the status of each Tenant which namespaces it owns."""

from collections.abc import Sequence

from copyhold.apis.copyhold.tenant import KIND
from copyhold.apis.copyhold.tenant import namespaces as selector_of
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.controller.status_loop import StatusLoop
from copyhold.policy.kube.conditions import condition
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.tenancy import Tenancy


class TenantStatusLoop(StatusLoop[str]):
    """Keeps the status of Tenants up to date. The key is the Tenant's name."""

    noun = "tenant"
    failure = "tenant status not written"

    def _get(self, key: str) -> Manifest | None:
        return self._cache.tenants.get(key)

    async def _settle(self, _key: str, manifest: Manifest) -> None:
        await self._write_status(KIND, manifest, tenant_status(manifest, self._cache.tenancy, format_time(self._now())))


def tenant_status(tenant: Manifest, tenancy: Tenancy, now: str) -> Manifest:
    """The status of a Tenant: its namespaces, and whether an older Tenant owns some of those that it selects."""
    name = tenant["metadata"]["name"]
    members = list(tenancy.members(name))
    ready, reason, message = _readiness(tenant, members, tenancy.claimed.get(name, ()))

    conditions = (tenant.get("status") or {}).get("conditions") or ()
    before = next((stored for stored in conditions if stored["type"] == "Ready"), None)
    generation = tenant["metadata"].get("generation", 0)
    after = condition(before, "Ready", ready, reason, message, generation=generation, now=now)
    return {"observedGeneration": generation, "conditions": [after], "namespaces": members, "size": len(members)}


def _readiness(tenant: Manifest, members: Sequence[str], claimed: Sequence[str]) -> tuple[str, Reason, str]:
    """The status, reason and message of the Ready condition."""
    try:
        selector_of(tenant)
    except Invalid as problem:
        return "False", problem.reason, str(problem)

    if claimed:
        names = ", ".join(claimed[:20]) + (" ..." if len(claimed) > 20 else "")
        message = f"an older Tenant already has {names}: change the labels of the namespace, or the selector of a Tenant"
        return "False", Reason.NAMESPACE_CLAIMED, message
    return "True", Reason.SUCCEEDED, f"{len(members)} namespaces"
