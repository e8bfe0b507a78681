"""Reads the generated bindings and Argo CD's Applications, which show the steps of an upgrade that are still to be done."""

from collections.abc import Sequence

from apis.meta import Manifest
from apis.problems import Forbidden
from apis.values import value_class
from manager.client.overview.subjects import Source
from manager.kube.client import ApiCluster
from manager.kube.interfaces import Resource
from manager.kube.resources import RBAC_RESOURCES
from policy.apply.field_managers import ARGO_CD, deploying_tool
from policy.upgrade.roles import EARLIER_OUTPUT


@value_class
class Visible:
    """The objects that the user may list, and whether those are all."""

    objects: Sequence[Manifest] = ()
    is_complete: bool = True


@value_class
class UpgradeObjects:
    """`bindings` has only metadata."""

    bindings: Visible
    applications: Visible

    @property
    def is_complete(self) -> bool:
        """Whether no list was refused."""
        return self.bindings.is_complete and self.applications.is_complete


async def read_upgrade_objects(cluster: ApiCluster, sources: Sequence[Source]) -> UpgradeObjects:
    """The objects that can concern these sources."""
    return UpgradeObjects(await _bindings(cluster, sources), await _applications(cluster, sources))


async def _bindings(cluster: ApiCluster, sources: Sequence[Source]) -> Visible:
    """Those of a TenantResource can be in any namespace of its Tenant."""
    lists = []
    for is_namespaced, home in sorted({(each.kind.namespaced, each.namespace) for each in sources if each.objects}):
        resource = RBAC_RESOURCES["RoleBinding" if is_namespaced else "ClusterRoleBinding"]
        lists.append(await _list(cluster, resource, home, EARLIER_OUTPUT, metadata=True))
    return Visible([binding for each in lists for binding in each.objects], all(each.is_complete for each in lists))


async def _applications(cluster: ApiCluster, sources: Sequence[Source]) -> Visible:
    """They are read only if Argo CD has synced a subject."""
    if not any(deploying_tool(manifest) == ARGO_CD for each in sources for manifest in each.objects.values()):
        return Visible()
    kind = next((each for each in await cluster.served() if (each.group, each.kind) == ("argoproj.io", "Application")), None)
    return await _list(cluster, kind) if kind else Visible()


async def _list(cluster: ApiCluster, resource: Resource, home: str = "", labels: str = "", *, metadata: bool = False) -> Visible:
    """List all namespaces, or else `home`."""
    for namespace in dict.fromkeys(("", home)):
        try:
            listing = await cluster.list(resource, namespace, labels=labels, metadata=metadata)
        except Forbidden:
            continue
        return Visible(listing.items, is_complete=not namespace)
    return Visible(is_complete=False)
