"""Finds the controller's namespace, and reads the settings that are published there.

Only a ClusterRoleBinding says which namespace that is. A default name would not be safe: if Copyhold is installed elsewhere,
a tenant could create a namespace with that name.
"""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.intent import Identity
from copyhold.apis.meta import RBAC, Manifest
from copyhold.apis.problems import Forbidden, Gone, Invalid
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import CONFIG_MAPS, LEASES, RBAC_RESOURCES
from copyhold.policy.account import Accounts
from copyhold.policy.election.leases import SHARD_LEASES
from copyhold.policy.published_settings import PublishedSettings, combine, parse

NAME = "copyhold-settings"
"""The name of the ConfigMap, and of the roles and bindings that let users find and read it."""

ALL_KINDS = "all"
"""The key of the controller that runs without --kind."""

BINDINGS = RBAC_RESOURCES["ClusterRoleBinding"]


async def read_binding(reader: ClusterReader) -> Manifest:
    """The ClusterRoleBinding that names the controller's ServiceAccount. Raises Gone and API errors."""
    binding = await reader.get(BINDINGS, "", NAME)
    if binding is None:
        raise Gone(f"ClusterRoleBinding {NAME} does not exist")
    return binding


def controller_namespace(binding: Manifest) -> str:
    """The namespace of the binding's first ServiceAccount. Raises Gone."""
    return controller_account(binding).namespace


def controller_account(binding: Manifest) -> Identity:
    """The binding's first ServiceAccount. Raises Gone."""
    for subject in binding.get("subjects") or ():
        if subject["kind"] == "ServiceAccount":
            return Identity(subject["namespace"], subject["name"])
    raise Gone(f"ClusterRoleBinding {NAME} has no ServiceAccount in its subjects")


async def read_settings(reader: ClusterReader, namespace: str) -> list[PublishedSettings]:
    """The settings of each controller. Raises Gone, Invalid and API errors."""
    return list((await read_entries(reader, namespace)).values())


async def installed_namespace(reader: ClusterReader) -> str:
    """The controller's namespace according to its ClusterRoleBinding, or "" if that is unknown."""
    try:
        return controller_namespace(await read_binding(reader))
    except Forbidden, Gone:  # the roles are deleted already, or are from before the binding existed
        return ""


async def known_settings(reader: ClusterReader) -> tuple[str, Mapping[str, Any]]:
    """The controller's namespace, and its settings by name. Where they are unknown: the default namespace, and no settings."""
    namespace = await installed_namespace(reader)
    if not namespace:
        return Accounts().manager_namespace, {}
    try:
        return namespace, combine(await read_settings(reader, namespace)).values
    except Forbidden, Gone, Invalid:
        return namespace, {}


async def read_entries(reader: ClusterReader, namespace: str) -> dict[str, PublishedSettings]:
    """The settings by the name of their election group. Raises like `read_settings`."""
    title = f"ConfigMap {namespace}/{NAME}"
    found = await reader.get(CONFIG_MAPS, namespace, NAME)
    if found is None or not found.get("data"):
        raise Gone(f"no controller has written {title}")
    try:
        return {key: parse(key, text) for key, text in sorted(found["data"].items())}
    except Invalid as problem:
        raise Invalid(problem.reason, f"{title}: {problem}") from problem


def reader_roles(namespace: str) -> list[Manifest]:
    """The objects of deploy/manager/role-settings.yaml, for a cluster on which that file is not installed."""
    users = {"apiGroup": RBAC, "kind": "Group", "name": "system:authenticated"}
    controller = {"kind": "ServiceAccount", "name": "copyhold", "namespace": namespace}
    objects: list[Manifest] = []
    for kind, metadata, readable, subjects in (
        ("ClusterRole", {"name": NAME}, [(BINDINGS, [NAME])], [controller, users]),
        ("Role", {"name": NAME, "namespace": namespace}, [(CONFIG_MAPS, [NAME]), (LEASES, list(SHARD_LEASES))], [users]),
    ):
        head = {"apiVersion": BINDINGS.api_version, "metadata": metadata}
        rules = [
            {"apiGroups": [resource.group], "resources": [resource.plural], "resourceNames": names, "verbs": ["get"]}
            for resource, names in readable
        ]
        role = {"apiGroup": RBAC, "kind": kind, "name": NAME}
        objects.append({**head, "kind": kind, "rules": rules})
        objects.append({**head, "kind": f"{kind}Binding", "roleRef": role, "subjects": subjects})
    return objects
