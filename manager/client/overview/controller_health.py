"""Reads the version of the controller, whether it runs, and why it does not start."""

from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from enum import StrEnum

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.election.group import ElectionGroup
from copyhold.manager.election.liveness import alive
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.manager.kube.published_settings import (
    ALL_KINDS,
    controller_namespace,
    read_binding,
    read_entries,
)
from copyhold.manager.kube.resources import DEPLOYMENTS, LEASES
from copyhold.policy.election.leases import SHARD_LEASES, SHARD_PREFIX
from copyhold.policy.findings.startup import Obstacle, obstacle_of
from copyhold.policy.tenancy import labels_of
from copyhold.policy.wording.lists import counted

_PODS = Resource("", "v1", "Pod", "pods", namespaced=True)
_LABELS = "app.kubernetes.io/name=copyhold,app.kubernetes.io/component=manager"


class Health(StrEnum):
    """The state of the controller."""

    RUNNING = "running"
    DOWN = "down"
    UNKNOWN = "unknown"


@value_class
class ControllerHealth:
    """`detail` is the evidence. The version and the namespace are empty if they are unknown."""

    health: Health
    detail: str
    version: str = ""
    namespace: str = ""
    obstacle: Obstacle | None = None
    hides_pods: bool = False  # the user may not read them

    @property
    def command(self) -> str:
        """The next command while the controller is down."""
        return self.obstacle.command if self.obstacle else f"kubectl get pods -n {self.namespace}"

    @property
    def remedy(self) -> str:
        """The next command, and who can run it."""
        return f"{'ask an administrator to ' if self.hides_pods else ''}run `{self.command}`"


async def read_health(reader: ClusterReader, now: datetime, *, count_replicas: bool = True) -> ControllerHealth:
    """The state of the controller, with the cause of an outage if the user may read it. Raises Unavailable.

    Without `count_replicas`, a running controller takes only requests that every user may send. A refused request looks like
    misuse in the audit log.
    """
    found = await _read_published(reader, now, count_replicas=count_replicas)
    if found.health is Health.RUNNING or not found.namespace:
        return found
    try:
        obstacle = await _read_obstacle(reader, found.namespace)
    except Forbidden:
        return replace(found, hides_pods=True)
    return replace(found, health=Health.DOWN, detail=obstacle.cause, obstacle=obstacle) if obstacle else found


async def check_can_start(reader: ClusterReader) -> None:
    """Raise Blocked if a wait for the controller is useless, because it is down until a user acts."""
    try:
        found = await read_health(reader, datetime.now(UTC), count_replicas=False)
    except Problem:  # without the evidence, the caller waits
        return
    if found.obstacle and found.obstacle.is_lasting:
        fault = f"stopped waiting, because the controller cannot start ({found.detail})"
        raise Blocked(Reason.WAITING, f"{fault}: what is written takes effect when it runs: {found.remedy}")


async def _read_obstacle(reader: ClusterReader, namespace: str) -> Obstacle | None:
    """Raises Forbidden."""
    pods = await reader.list(_PODS, namespace, labels=_LABELS)
    deployments = (await reader.list(DEPLOYMENTS, namespace)).items
    wanted = dict(each.split("=") for each in _LABELS.split(",")).items()
    return obstacle_of([each for each in deployments if wanted <= labels_of(each["spec"]["template"]).items()], pods.items)


async def _read_published(reader: ClusterReader, now: datetime, *, count_replicas: bool) -> ControllerHealth:
    """The controller runs if each of its election groups has a current Lease for a shard."""
    namespace = ""
    try:
        namespace = controller_namespace(await read_binding(reader))
        entries = await read_entries(reader, namespace)
    except Forbidden as problem:
        if problem.unauthenticated:
            raise
        return ControllerHealth(Health.UNKNOWN, "you may not read its published settings")
    except Gone as problem:  # with the binding, this version is installed but has never started
        return ControllerHealth(Health.DOWN if namespace else Health.UNKNOWN, str(problem), namespace=namespace)
    except Invalid as problem:
        return ControllerHealth(Health.UNKNOWN, str(problem), namespace=namespace)

    version = ", ".join(sorted({settings.version for settings in entries.values()}))
    groups = [ElectionGroup("" if key == ALL_KINDS else key) for key, settings in entries.items() if settings.leases]
    return ControllerHealth(
        *await _from_leases(reader, namespace, groups, now, count_replicas=count_replicas), version, namespace
    )


async def _from_leases(
    reader: ClusterReader, namespace: str, groups: list[ElectionGroup], now: datetime, *, count_replicas: bool
) -> tuple[Health, str]:
    if not groups:
        return Health.UNKNOWN, "a single replica has no Leases"
    try:
        leases, is_complete = await _read_leases(reader, namespace, groups, wants_all=count_replicas)
    except Forbidden:
        return Health.UNKNOWN, f"you may not read its Leases in {namespace}"
    shards = [lease for lease in leases if lease["metadata"]["name"].startswith(SHARD_PREFIX)]
    if not all(alive(filter(group.has, shards), now) for group in groups):
        return Health.DOWN, "no replica renews its Leases"
    return Health.RUNNING, counted(len(alive(leases, now)), "replica") if is_complete else "its Leases are current"


async def _read_leases(
    reader: ClusterReader, namespace: str, groups: list[ElectionGroup], *, wants_all: bool
) -> tuple[list[Manifest], bool]:
    """The Leases, and whether those are all. Most users may only get the Leases of the shards, by name."""
    if wants_all:
        with suppress(Forbidden):  # the Leases of the shards are enough for the health
            return list((await reader.list(LEASES, namespace)).items), True
    names = [group.named(name) for group in groups for name in SHARD_LEASES]
    return [lease for name in names if (lease := await reader.get(LEASES, namespace, name))], False
