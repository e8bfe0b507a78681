"""Reads the RoleBindings that show who may be able to use the ServiceAccounts of cluster-scoped parents."""

from collections.abc import Sequence

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.cli.status.rules.accounts import RoleBindings, doubtful_namespaces, is_only_for
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.published_settings import installed_namespace
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.account import Accounts, named_account


async def read_role_bindings(reader: ClusterReader, subjects: Sequence[Parent], only: str) -> RoleBindings:
    """The RoleBindings beside the ServiceAccounts of these subjects: in the namespace `only`, or in all."""
    if not any(map(named_account, subjects)):
        return {}
    home = await installed_namespace(reader)
    accounts = Accounts(manager_namespace=home) if home else Accounts()
    namespaces = doubtful_namespaces(subjects, accounts)

    async def read(namespace: str) -> tuple[str, Sequence[Manifest] | None]:
        try:
            listing = await reader.list(RBAC_RESOURCES["RoleBinding"], namespace)
        except Forbidden:
            return namespace, None
        return namespace, [each for each in listing.items if not is_only_for(each, accounts.manager_namespace)]

    return dict(await gathered(read(namespace) for namespace in sorted(namespaces) if only in ("", namespace)))
