"""Limits the permissions of the chart's uninstall Job to one run and one installation. An interrupted Helm deletes no hook."""

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.admission.lifetime import ROLE
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.resources import JOBS, RBAC_RESOURCES
from copyhold.policy.kube.hook_job import is_hook_binding, is_left_over

ROLES = RBAC_RESOURCES["ClusterRole"]
BINDINGS = RBAC_RESOURCES["ClusterRoleBinding"]


@asynccontextmanager
async def bound_to_installation(
    cluster: ApiCluster, namespace: str, name: str, warn: Callable[[str], None]
) -> AsyncIterator[None]:
    """Delete the Job's binding after the block. Raises Blocked if an earlier installation has created the Job.

    The Job, its ServiceAccount and its binding have the same name.
    """
    binding = await cluster.get(BINDINGS, "", name)
    if binding and not is_hook_binding(binding, namespace, name):
        binding = None
    try:
        job = await cluster.get(JOBS, namespace, name, metadata=True)
        role = await cluster.get(ROLES, "", ROLE, metadata=True)
        if job and role and is_left_over(job, role):
            remedy = f"delete it with `kubectl delete job {name} --namespace {namespace}`"
            raise Blocked(
                Reason.WAITING, f"Job {namespace}/{name} belongs to an earlier installation, so it uninstalls nothing: {remedy}"
            )
        if binding and role:
            await _set_owner(cluster, name, role)
        yield
    finally:
        if binding:
            await _delete(cluster, name, binding["metadata"]["uid"], warn)


async def _set_owner(cluster: ApiCluster, name: str, role: Manifest) -> None:
    """If the release is deleted while the Job runs, or after it was killed, the garbage collector deletes the binding."""
    owner = {"apiVersion": ROLES.api_version, "kind": ROLES.kind, "name": ROLE, "uid": role["metadata"]["uid"]}
    await cluster.merge_patch(BINDINGS, "", name, {"metadata": {"ownerReferences": [owner]}})


async def _delete(cluster: ApiCluster, name: str, uid: str, warn: Callable[[str], None]) -> None:
    try:
        await cluster.delete(BINDINGS, "", name, uid=uid, resource_version="")
    except Stale:
        return  # Helm has deleted it, or has replaced it for the next Job
    except Problem as problem:
        warn(
            f"ClusterRoleBinding {name} may remain ({problem}): run `kubectl delete clusterrolebinding {name} --ignore-not-found`"
        )
