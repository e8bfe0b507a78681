"""Reads the controller's published settings for a command, and reports what may make the command's result differ."""

from collections.abc import Sequence
from typing import Any

from pydantic.alias_generators import to_camel

from copyhold.apis.problems import Forbidden, Gone, Invalid
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.kube.interfaces import Cluster, ClusterReader
from copyhold.manager.kube.platform import with_platform
from copyhold.manager.kube.published_settings import (
    NAME,
    controller_account,
    controller_namespace,
    installed_namespace,
    read_binding,
    read_settings,
)
from copyhold.manager.transport.agent import VERSION
from copyhold.policy.chart_values import ChartValues
from copyhold.policy.published_settings import PublishedSettings, combine
from copyhold.policy.settings import ControllerSettings


async def controller_settings(cluster: Cluster, settings: ControllerSettings) -> ControllerSettings:
    """`settings` with the published value of each flag that is not explicit. Raises Unavailable."""
    namespace, controllers = await find_controllers(cluster)
    values: dict[str, Any] = {"namespace": namespace} if namespace else {}
    if controllers:
        combined = combine(controllers)
        values |= combined.values
        if not all(each.watches_secrets for each in controllers):
            values["source_watcher"] = controller_account(await read_binding(cluster))
        for name, kind in combined.disputed.items():
            if name not in settings.explicit:
                fault = f"ConfigMap {namespace}/{NAME}: the controllers differ in {to_camel(name)}"
                say(f"copyhold: warning: {fault}, and the value for {kind.kind}s is used: for other parents, use --values")
    settings = settings.with_flags(**{name: value for name, value in values.items() if name not in settings.explicit})
    if "platform" in values:
        return settings
    try:
        return await with_platform(cluster, settings)
    except Forbidden:  # the note about the unknown settings covers this one
        return settings


async def release_settings(cluster: Cluster, settings: ControllerSettings, values: ChartValues) -> ControllerSettings:
    """The settings that the cluster's controller would have with these chart values. Raises Unavailable."""
    settings = values.applied_to(settings.with_flags(namespace=await installed_namespace(cluster) or None))
    try:
        return await with_platform(cluster, settings)
    except Forbidden as problem:
        if problem.unauthenticated:
            raise
        say(f"copyhold: note: the platform is not detected, so its namespaces are not reserved: {problem}")
        return settings


async def find_controllers(cluster: ClusterReader) -> tuple[str, Sequence[PublishedSettings]]:
    """The controllers' namespace and their settings. Each is empty if it is unknown. Warns about another version."""
    namespace = ""
    controllers: Sequence[PublishedSettings] = ()
    try:
        namespace = controller_namespace(await read_binding(cluster))
        controllers = await read_settings(cluster, namespace)
    except Forbidden as problem:
        if problem.unauthenticated:
            raise
        denied = f"ConfigMap {namespace}/{NAME}" if namespace else f"ClusterRoleBinding {NAME}"
        _note_unknown(f"you may not get {denied}")
    except (Gone, Invalid) as problem:
        _note_unknown(str(problem))
    for version in sorted({each.version for each in controllers} - {VERSION}):
        fault = f"this command has version {VERSION}, and the controller has {version}"
        say(f"copyhold: warning: {fault}, so their results may differ: use version {version} of the command")
    return namespace, controllers


def _note_unknown(cause: str) -> None:
    remedy = "run this version of the controller with its roles, or add --values to plan, render, explain or rbac"
    say(f"copyhold: note: the controller's settings are unknown ({cause}): {remedy}")
