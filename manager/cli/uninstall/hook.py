"""Finds out whether the chart's pre-delete hook runs although Copyhold stays installed."""

from collections.abc import Callable

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import JOBS
from copyhold.policy.kube.argocd import application_of, keeps_resources


async def stays_installed(cluster: Cluster, namespace: str, job_name: str, warn: Callable[[str], None]) -> bool:
    """Whether Argo CD has created this Job for a deletion without cascade. Raises the errors of reading.

    The Job names the Application, and not the Deployment, which a new Application may track already.
    """
    job = await cluster.get(JOBS, namespace, job_name, metadata=True)
    if job is None:
        warn(f"Job {namespace}/{job_name} does not exist, so the uninstall continues without the checks of --hook-job")
        return False
    application_namespace, name = application_of(job)
    if not name:
        return False

    candidates = await _applications(cluster, application_namespace, name)
    if not candidates:
        warn(f"Argo CD's Application {name} is not in this cluster, so its deletion counts as an uninstall")
    return keeps_resources(candidates)


async def _applications(cluster: Cluster, namespace: str, name: str) -> list[Manifest]:
    try:
        resource = await cluster.resource("argoproj.io/v1alpha1", "Application")
    except Blocked as problem:
        if problem.reason != Reason.KIND_UNKNOWN:
            raise
        return []
    listing = await cluster.list(resource, namespace, metadata=True)
    return [each for each in listing.items if each["metadata"]["name"] == name]
