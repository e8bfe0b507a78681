"""Fills each aggregated ClusterRole with the rules of the ClusterRoles that its selectors match."""

from collections.abc import Iterable
from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.label_selector import selects
from copyhold.manager.embedded.apiserver.server import ApiServer
from copyhold.manager.embedded.controllers.work import acting
from copyhold.manager.embedded.storage.store import StoreChange, StoreKey
from copyhold.manager.embedded.storage.target import Target

GROUP = "rbac.authorization.k8s.io"
ROLES = f"clusterroles.{GROUP}"
MANAGER = "clusterrole-aggregation-controller"


class Aggregation:
    """The ClusterRole aggregation controller."""

    def __init__(self, server: ApiServer) -> None:
        self._server = server

    def concerns(self, change: StoreChange) -> Iterable[StoreKey]:
        """Return the changed role, and the aggregated roles that select it or selected it before."""
        if change.stored.key.resource != ROLES:
            return ()
        labels = [state.labels for state in (change.stored, change.previous) if state is not None]
        selecting = [
            StoreKey(ROLES, "", role["metadata"]["name"])
            for role in self._server.store.manifests(ROLES)
            if any(selects(selector, each) for selector in _selectors(role) for each in labels)
        ]
        return [change.stored.key, *selecting]

    def sync(self, key: StoreKey) -> bool:
        """Update the rules of one aggregated role."""
        role = self._server.store.read(key)
        served = self._server.registry.find(GROUP, "v1", "clusterroles")
        if role is None or served is None or not role.get("aggregationRule"):
            return True
        rules = self._rules(role)
        if rules == (role.get("rules") or []):
            return True
        config = {"apiVersion": f"{GROUP}/v1", "kind": "ClusterRole", "metadata": {"name": key.name}, "rules": rules}
        options = replace(acting(MANAGER, manager=MANAGER), force=True)
        self._server.verbs.apply(Target(served, name=key.name), config, options)
        return True

    def _rules(self, role: Manifest) -> list[Manifest]:
        found: list[Manifest] = []
        for selector in _selectors(role):
            for other in self._server.store.manifests(ROLES):
                metadata = other["metadata"]
                if metadata["name"] != role["metadata"]["name"] and selects(selector, metadata.get("labels") or {}):
                    found += [rule for rule in other.get("rules") or () if rule not in found]
        return found


def _selectors(role: Manifest) -> Iterable[Manifest]:
    return (role.get("aggregationRule") or {}).get("clusterRoleSelectors") or ()
