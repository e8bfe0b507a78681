"""Publishes the controller's version and settings in a ConfigMap, which has one entry for each election group."""

import asyncio
from collections.abc import Mapping
from dataclasses import field
from datetime import UTC, datetime

import structlog

from copyhold.apis.kind import parents
from copyhold.apis.problems import Forbidden, Gone, Problem, Stale
from copyhold.apis.values import value_class
from copyhold.manager.election.elector import Elector, NoElection
from copyhold.manager.election.group import PART_OF, ElectionGroup
from copyhold.manager.election.liveness import alive
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.permissions import is_allowed
from copyhold.manager.kube.published_settings import ALL_KINDS, BINDINGS, NAME, controller_namespace, read_binding
from copyhold.manager.kube.resources import CONFIG_MAPS, LEASES
from copyhold.manager.transport.agent import VERSION
from copyhold.policy.published_settings import AFFECTED_KINDS, PublishedSettings
from copyhold.policy.settings import ControllerSettings

log = structlog.get_logger("copyhold")

SETTINGS = "settings"
"""Used in place of a parent's UID to choose the one replica that publishes. Two versions would overwrite each other."""

PERIOD = 60.0
"""Seconds between two checks of the ConfigMap."""

RETRY = 1.0
"""Seconds until a replica checks again whether it has the shard, or repeats a write that another controller has overtaken."""


def settings_of(settings: ControllerSettings, *, leases: bool = False) -> PublishedSettings:
    """The values to publish. Only the readers validate them, so that no value can stop the controller."""
    kinds = [kind for kind in parents(settings.families) if settings.kinds is None or kind in settings.kinds]
    names = tuple(sorted(kind.crd_name for kind in kinds))
    values = {name: getattr(settings, name) for name in AFFECTED_KINDS}
    return PublishedSettings.model_construct(version=VERSION, kinds=names, leases=leases, **values)


@value_class
class Publisher:
    """Keeps the entry of one election group up to date."""

    cluster: Cluster
    namespace: str
    settings: PublishedSettings
    group: ElectionGroup = field(default_factory=ElectionGroup)
    elector: Elector = field(default_factory=NoElection)

    async def run(self) -> None:
        """Publish and repair the settings, until cancelled."""
        while True:
            delay = await self.attempt()
            await asyncio.sleep(delay)

    async def attempt(self) -> float:
        """Publish the settings if this replica is elected, and log a failure. Returns the seconds until the next attempt."""
        if not self.elector.holds(SETTINGS):
            return RETRY
        try:
            with self.elector.writing(SETTINGS):
                await self._publish()
        except Problem as problem:
            if isinstance(problem, Stale) and not isinstance(problem, Gone):
                return RETRY
            remedy = "commands such as `copyhold plan` need the controller's flags: check that this version's roles are installed"
            log.warning("settings not published", reason=str(problem.reason), message=f"{problem}; {remedy}")
        return PERIOD

    async def _publish(self) -> None:
        key = self.group.word or ALL_KINDS
        settings = self.settings.model_copy(update={"watches_secrets": await self._may_watch_secrets()})
        own = {key: settings.model_dump_json(by_alias=True, indent=2)}
        live = await self.cluster.get(CONFIG_MAPS, self.namespace, NAME)
        if live is None:
            await self._create(own)
            return
        others = {name: text for name, text in (live.get("data") or {}).items() if name != key}
        data = await self._of_running_groups(others) | own
        if data != live.get("data"):
            await self.cluster.replace(CONFIG_MAPS, live | {"data": data})

    async def _may_watch_secrets(self) -> bool:
        """RBAC is asked, because an installation without the chart has no value that says it."""
        try:
            return await is_allowed(self.cluster, {"verb": "watch", "resource": "secrets"})
        except Forbidden:  # a cluster may refuse access reviews; the commands then grant the controller nothing
            return True

    async def _create(self, data: Mapping[str, str]) -> None:
        """The binding owns the ConfigMap, so that the garbage collector deletes it after an uninstall or a rollback."""
        binding = await read_binding(self.cluster)
        if controller_namespace(binding) != self.namespace:
            raise Gone(f"the ServiceAccount of ClusterRoleBinding {NAME} is not in the namespace {self.namespace}")
        owner = {"apiVersion": BINDINGS.api_version, "kind": BINDINGS.kind, "name": NAME, "uid": binding["metadata"]["uid"]}
        metadata = {"name": NAME, "namespace": self.namespace, "labels": PART_OF, "ownerReferences": [owner]}
        manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}
        await self.cluster.create(CONFIG_MAPS, self.namespace, manifest)

    async def _of_running_groups(self, entries: Mapping[str, str]) -> dict[str, str]:
        """The entries whose group has a current Lease. The others are from a Deployment that was removed or has other kinds."""
        if not entries:
            return {}
        leases = (await self.cluster.list(LEASES, self.namespace)).items
        now = datetime.now(UTC)
        groups = {key: ElectionGroup("" if key == ALL_KINDS else key) for key in entries}
        return {key: entries[key] for key, group in groups.items() if alive(filter(group.has, leases), now)}
