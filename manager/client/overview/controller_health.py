"""Reads the version of the controller, and whether it runs."""

from datetime import datetime
from enum import StrEnum

from apis.meta import Manifest
from apis.problems import Forbidden, Gone, Invalid
from apis.values import value_class
from manager.election.group import ElectionGroup
from manager.election.liveness import alive
from manager.kube.interfaces import ClusterReader
from manager.kube.published_settings import ALL_KINDS, controller_namespace, read_binding, read_entries
from manager.kube.resources import LEASES
from policy.election.leases import SHARD_LEASES, SHARD_PREFIX
from policy.plan.messages.failures import counted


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
    leaves_data: bool = False  # it has `--leave-unconfirmed-data`


async def read_health(reader: ClusterReader, now: datetime) -> ControllerHealth:
    """The controller runs if each of its election groups has a current Lease for a shard. Raises Unavailable."""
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
    leaves_data = any(settings.leave_unconfirmed_data for settings in entries.values())
    return ControllerHealth(*await _from_leases(reader, namespace, groups, now), version, namespace, leaves_data)


async def _from_leases(reader: ClusterReader, namespace: str, groups: list[ElectionGroup], now: datetime) -> tuple[Health, str]:
    if not groups:
        return Health.UNKNOWN, "a single replica has no Leases"
    try:
        leases, is_complete = await _read_leases(reader, namespace, groups)
    except Forbidden:
        return Health.UNKNOWN, f"you may not read its Leases in {namespace}"
    shards = [lease for lease in leases if lease["metadata"]["name"].startswith(SHARD_PREFIX)]
    if not all(alive(filter(group.has, shards), now) for group in groups):
        return Health.DOWN, "no replica renews its Leases"
    return Health.RUNNING, counted(len(alive(leases, now)), "replica") if is_complete else "its Leases are current"


async def _read_leases(reader: ClusterReader, namespace: str, groups: list[ElectionGroup]) -> tuple[list[Manifest], bool]:
    """The Leases, and whether those are all. Most users may only get the Leases of the shards, by name."""
    try:
        return list((await reader.list(LEASES, namespace)).items), True
    except Forbidden:
        names = [group.named(name) for group in groups for name in SHARD_LEASES]
        return [lease for name in names if (lease := await reader.get(LEASES, namespace, name))], False
