"""Ties the admission policies and webhooks to the installation, so that Kubernetes deletes them after any uninstall.

The controller creates these objects, so no Helm release or Kustomization deletes them. The garbage collector deletes an object
after its last owner. A policy works only together with its binding, so deleting the owner of either one disables it.

| Object | Ends with |
| --- | --- |
| a policy that sees Namespaces, Pods or ServiceAccounts (`AdmissionPolicy.crd`) | that CRD |
| the binding of such a policy | the controller's ClusterRole; its namespace, if that is terminating or there is no such role |
| a webhook that sees Template Operator's objects | the controller's permissions in its namespace |
| all other policies, bindings and webhook configurations | the last of Copyhold's CRDs |
"""

import json
from collections.abc import Mapping
from contextlib import suppress

from copyhold.apis.kind import kinds
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden
from copyhold.apis.values import value_class
from copyhold.manager.admission.policies import BINDING
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.kube.permissions import is_allowed
from copyhold.manager.kube.resources import CRDS, LEASES, NAMESPACES
from copyhold.policy.account import account_of

CLUSTER_ROLES = Resource("rbac.authorization.k8s.io", "v1", "ClusterRole", "clusterroles", namespaced=False)
ROLE = "copyhold-manager"
"""The ClusterRole that both the chart and the kustomize base install."""


@value_class
class Owners:
    """Owner references to the existing parts of an installation: its CRDs by name, and one object of its controller."""

    crds: Mapping[str, Manifest]
    controller: Manifest | None = None

    def allow(self, crd: str = "") -> bool:
        """Whether an object that needs this CRD, or any of them, may exist."""
        return crd in self.crds if crd else bool(self.crds)

    def own(self, manifest: Manifest, crd: str = "") -> Manifest:
        """The manifest with its owner references."""
        owners = [self.crds[crd]] if crd else list(self.crds.values())
        if crd and manifest["kind"] == BINDING and self.controller is not None:
            owners = [self.controller]
        return manifest | {"metadata": manifest["metadata"] | {"ownerReferences": owners}}


async def find_owners(cluster: Cluster, namespace: str = "") -> Owners:
    """Read the owners. Without the controller's `namespace`, these are only the CRDs. Raises API errors."""
    crds = {kind.crd_name: await cluster.get(CRDS, "", kind.crd_name, metadata=True) for kind in kinds()}
    controller = await _controller(cluster, namespace) if namespace else None
    return Owners({name: _reference(CRDS, crd) for name, crd in crds.items() if crd is not None}, controller)


async def _controller(cluster: Cluster, namespace: str) -> Manifest | None:
    home = await cluster.get(NAMESPACES, "", namespace, metadata=True)
    if home is None or "deletionTimestamp" not in home["metadata"]:
        with suppress(Forbidden):  # the controller runs with custom roles
            if (role := await cluster.get(CLUSTER_ROLES, "", ROLE, metadata=True)) is not None:
                return _reference(CLUSTER_ROLES, role)
    return None if home is None else _reference(NAMESPACES, home)


def _reference(resource: Resource, owner: Manifest) -> Manifest:
    metadata = owner["metadata"]
    return {"apiVersion": resource.api_version, "kind": resource.kind, "name": metadata["name"], "uid": metadata["uid"]}


def with_settled_owners(wanted: Manifest, live: Manifest) -> Manifest:
    """Keep a Namespace as the owner. Two controllers in different namespaces would otherwise replace each other's forever."""
    owners = live["metadata"].get("ownerReferences") or []
    if live["kind"] == BINDING and [owner["kind"] for owner in owners] == [NAMESPACES.kind]:
        return wanted | {"metadata": wanted["metadata"] | {"ownerReferences": owners}}
    return wanted


async def installed_condition(cluster: ApiCluster, namespace: str) -> str:
    """CEL that is true as long as the controller's ServiceAccount has its Role in `namespace`. Empty if it has none now.

    A webhook fails closed during an outage. This match condition lets the API server tell a removal from an outage.
    """
    account = account_of((await cluster.user_info()).get("username") or "")
    attributes = {"verb": "update", "group": LEASES.group, "resource": LEASES.plural, "namespace": namespace}
    if account is None:
        return ""
    with suppress(Forbidden):  # a cluster may refuse the review; the webhooks then always fail closed
        if await is_allowed(cluster, attributes):
            return (
                f"authorizer.serviceAccount({json.dumps(account.namespace)}, {json.dumps(account.name)}).group('{LEASES.group}')"
                f".resource('{LEASES.plural}').namespace({json.dumps(namespace)}).check('update').allowed()"
            )
    return ""
