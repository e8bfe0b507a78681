"""Finds what would stop `copyhold uninstall --remove` half way, so that it can refuse before it deletes anything."""

from collections.abc import Collection, Sequence
from datetime import datetime

from copyhold.apis import capsule
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.cli.uninstall.steps import UninstallFailure, managers, targets_of
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.published_settings import read_settings
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.policy.published_settings import PublishedSettings
from copyhold.policy.tenancy import TenantSource, terminating
from copyhold.policy.wording.lists import some


async def obstacles(cluster: ApiCluster, namespace: str, parents: Sequence[Parent], now: datetime) -> list[UninstallFailure]:
    """The known causes for which a parent would outlast its deletion. `namespace` is the controller's."""
    found: list[UninstallFailure] = []
    controllers = await _controllers(cluster, namespace)
    if not controllers:
        return found
    if all(controller.leases for controller in controllers):  # otherwise nothing shows that one runs
        found += await _unserved(cluster, namespace, parents, now)

    uses_capsule = any(controller.tenants == TenantSource.CAPSULE for controller in controllers)
    cordoned = await _cordoned_namespaces(cluster) if uses_capsule else set()
    for parent in parents:
        if cordoned and parent.traits.has_groups:
            problem = in_cordon(parent, (await targets_of(cluster, parent)).values(), cordoned)
            found += [UninstallFailure(str(parent), problem)] if problem else []
    return found


async def _controllers(cluster: ApiCluster, namespace: str) -> list[PublishedSettings]:
    try:
        return await read_settings(cluster, namespace)
    except Forbidden, Gone, Invalid:  # a guess could refuse an uninstall that would work
        return []


async def _unserved(cluster: ApiCluster, namespace: str, parents: Sequence[Parent], now: datetime) -> list[UninstallFailure]:
    """A parent of each API group whose finalizers no controller would remove."""
    finalized = {parent.kind.family: parent for parent in parents if parent.kind.finalizer in parent.finalizers}
    message = (
        f"no controller runs for its API group in the namespace {namespace}: start the controller, "
        "or keep the targets with `copyhold uninstall --orphan --stop copyhold`"
    )
    return [
        UninstallFailure(str(parent), Unavailable(message))
        for family, parent in finalized.items()
        if not await managers(cluster, namespace, now, frozenset({family}))
    ]


async def _cordoned_namespaces(cluster: ApiCluster) -> set[str]:
    listing = await cluster.list(NAMESPACES, labels=f"{capsule.CORDONED_LABEL}=true,{capsule.TENANT_LABEL}")
    return {each["metadata"]["name"] for each in listing.items if not terminating(each)}


def in_cordon(parent: Parent, records: Collection[Record], cordoned: set[str]) -> Problem | None:
    """The problem if the parent or one of its targets is in a namespace that Capsule has cordoned."""
    names = sorted(cordoned & {parent.namespace, *(record.key.namespace for record in records if record.uid)})
    message = f"Capsule has cordoned the namespace {some(names)}: uncordon its Tenant, and uninstall again"
    return Blocked(Reason.NAMESPACE_CORDONED, message) if names else None
