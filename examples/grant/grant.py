"""An operator that lets a user read Pods and their logs for a limited time, after an approval. Run it with `python grant.py`."""

# The functions of kubernetes.config and kubernetes.watch have no annotations.
# mypy: allow-untyped-calls

import logging
import math
from datetime import UTC, datetime, timedelta
from typing import Any

from kubernetes import client, config, watch

import copyhold

GROUP, VERSION, PLURAL = "access.example.com", "v1", "grants"
RESYNC = 30.0


def groups(grant: dict[str, Any]) -> list[copyhold.Group]:
    """The Role and the RoleBinding of an approved Grant. Copyhold deletes them at `until`."""
    if not grant.get("status", {}).get("approved"):
        return []
    name, rbac = f"grant-{grant['metadata']['uid']}", "rbac.authorization.k8s.io"
    rule = client.V1PolicyRule(api_groups=[""], resources=["pods", "pods/log"], verbs=["get", "list"])
    role = client.V1Role(metadata=client.V1ObjectMeta(name=name), rules=[rule])
    binding = client.V1RoleBinding(
        metadata=client.V1ObjectMeta(name=name),
        role_ref=client.V1RoleRef(api_group=rbac, kind="Role", name=name),
        subjects=[client.RbacV1Subject(api_group=rbac, kind="User", name=grant["spec"]["user"])],
    )
    until = datetime.fromisoformat(grant["status"]["until"])
    return [copyhold.Group("access", [role, binding], copyhold.Policy(force=True, protect=False), until=until)]


def reconcile(manager: copyhold.BlockingManager, custom: client.CustomObjectsApi, grant: dict[str, Any]) -> float:
    """Reconcile one Grant, and return the seconds until the next call."""
    metadata, status = grant["metadata"], grant.get("status", {})
    try:
        if status.get("approved") and "until" not in status:  # the end is stored before any access exists
            until = datetime.now(UTC) + timedelta(seconds=grant["spec"]["seconds"])
            patch = {"metadata": {"resourceVersion": metadata["resourceVersion"]}, "status": {"until": until.isoformat()}}
            custom.patch_namespaced_custom_object_status(GROUP, VERSION, metadata["namespace"], PLURAL, metadata["name"], patch)
            return 0.0
        delay = manager.reconcile(grant, groups(grant)).requeue_after
    except copyhold.Error, client.ApiException:  # one Grant must not keep the others from ending
        logging.exception("Grant %s/%s is not reconciled", metadata["namespace"], metadata["name"])
        return 1.0
    return RESYNC if delay is None else delay


if __name__ == "__main__":
    config.load_config()
    with client.ApiClient() as api, copyhold.connect(api) as manager:
        custom = client.CustomObjectsApi(api)
        while True:
            grants: Any = custom.list_cluster_custom_object(GROUP, VERSION, PLURAL)
            delay = min([RESYNC, *(reconcile(manager, custom, grant) for grant in grants["items"])])
            since = {"resource_version": grants["metadata"]["resourceVersion"], "timeout_seconds": max(math.ceil(delay), 1)}
            next(watch.Watch().stream(custom.list_cluster_custom_object, GROUP, VERSION, PLURAL, **since), None)
