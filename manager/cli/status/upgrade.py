"""Reads what shows the steps before and after an upgrade: the installed settings, generated bindings and Applications."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid
from copyhold.apis.values import value_class
from copyhold.manager.cli.status.rules.before_upgrade import Installation
from copyhold.manager.cli.status.rules.lost_templates import Loss, losses, offers_among
from copyhold.manager.client.overview.namespace_view import read_tenancy
from copyhold.manager.client.overview.subjects import Source
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.platform import with_platform
from copyhold.manager.kube.published_settings import controller_namespace, read_binding, read_settings
from copyhold.manager.kube.resources import NAMESPACES, RBAC_RESOURCES
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.policy.deploying_tools import ARGO_CD, deploying_tool
from copyhold.policy.permits.permissions.roles import BINDINGS, ROLES
from copyhold.policy.platforms import NO_PRESET, UNSET
from copyhold.policy.published_settings import combine
from copyhold.policy.settings import assumed_settings
from copyhold.policy.upgrade.roles import EARLIER_OUTPUT
from copyhold.policy.upgrade.settings import confirms_data, needs_upgrade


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
    installed: Installation | None = None
    is_fully_read: bool = True

    @property
    def is_complete(self) -> bool:
        """Whether no list was refused."""
        return self.bindings.is_complete and self.applications.is_complete and self.is_fully_read


async def read_upgrade_objects(cluster: ApiCluster, sources: Sequence[Source]) -> UpgradeObjects:
    """The objects that can concern these sources."""
    installed, is_fully_read = await _installation(cluster, [each for source in sources for each in source.subjects])
    return UpgradeObjects(await _bindings(cluster, sources), await _applications(cluster, sources), installed, is_fully_read)


async def _installation(cluster: ApiCluster, subjects: Sequence[Parent]) -> tuple[Installation | None, bool]:
    """The installation if it is older than this command, and whether the user may read all that its check needs."""
    try:
        namespace = controller_namespace(await read_binding(cluster))
        outdated = [each for each in await read_settings(cluster, namespace) if needs_upgrade(each.version)]
    except Forbidden, Gone, Invalid:  # the report's line on the controller has the cause
        return None, True
    if not outdated:
        return None, True
    settings = assumed_settings().with_flags(namespace=namespace, **combine(outdated).values)
    if settings.platform == NO_PRESET:  # the published value does not tell `none` from an unset one
        settings = replace(settings, platform=UNSET)
    namespaces = await _list(cluster, NAMESPACES, metadata=True)
    preset = (await with_platform(cluster, settings)).platform if namespaces.is_complete else NO_PRESET
    world = await read_tenancy(cluster, namespaces.objects, settings.tenants, preset)
    installed = Installation(settings.accounts, all(confirms_data(each.model_extra) for each in outdated), preset, world)
    wanted = list(filter(installed.needs_records, subjects))
    records = {}
    for parent in wanted:
        with suppress(Forbidden, Gone, Blocked):  # the report says that the check is incomplete
            records[parent.uid] = list((await Inventory.load(cluster, parent)).records.values())
    lost = await _losses(cluster, subjects)
    is_fully_read = len(records) == len(wanted) and namespaces.is_complete and not world.unknown and lost is not None
    return replace(installed, records=records, losses=lost or frozenset()), is_fully_read


async def _losses(cluster: ApiCluster, subjects: Sequence[Parent]) -> frozenset[Loss] | None:
    """None if the user may not list all roles and bindings. They are read only if there is an offer."""
    if not (offers := offers_among(subjects)):
        return frozenset()
    lists = {kind: await _list(cluster, resource) for kind, resource in RBAC_RESOURCES.items()}
    if not all(each.is_complete for each in lists.values()):
        return None
    bindings, roles = ([each for kind in kinds for each in lists[kind].objects] for kinds in (BINDINGS, ROLES))
    return losses(bindings, roles, offers)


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
