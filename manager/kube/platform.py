"""Asks the API server which platform it belongs to, unless `--platform` says so."""

import asyncio
from dataclasses import replace

import orjson

from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.policy.platforms import detected_preset, recognise
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import labels_of


async def with_platform(cluster: Cluster, settings: ControllerSettings) -> ControllerSettings:
    """The settings with the reserved namespaces of the cluster's platform. Raises the errors of the API server."""
    if not settings.platform.detected:
        return settings
    version, apis, system = await asyncio.gather(
        cluster.get_raw("/version"), cluster.get_raw("/apis"), cluster.get(NAMESPACES, "", "kube-system", metadata=True)
    )
    groups = {group["name"] for group in orjson.loads(apis)["groups"]}
    platform = recognise(orjson.loads(version)["gitVersion"], groups, labels_of(system) if system else {})
    return replace(settings, platform=detected_preset(platform))
