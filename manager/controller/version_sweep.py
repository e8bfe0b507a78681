"""Deletes the saved versions of generated Secrets that have ended, and starts the seven days after a rollout."""

from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.common.logs import logger
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.gc import list_parent_uids
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import SECRETS
from copyhold.manager.reconcile.read.objects import read_parent
from copyhold.manager.reconcile.write.versions import delete_version
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.rotation.versions import EXPIRES, PARENT, Version, expiry, has_expired, has_target


async def sweep_versions(cluster: Cluster, cache: Cache, namespace: str, now: datetime) -> None:
    """Check each saved version. A problem with one parent does not stop the others. Raises the problems of listing."""
    by_parent: dict[str, list[Manifest]] = {}
    for secret in (await cluster.list(SECRETS, namespace, labels=PARENT, metadata=True)).items:
        by_parent.setdefault(secret["metadata"]["labels"][PARENT], []).append(secret)

    unknown = by_parent.keys() - cache.living  # such a parent may just be new
    deleted = unknown - await list_parent_uids(cluster) if unknown else set()
    for uid, secrets in by_parent.items():
        try:
            if uid in deleted:
                for secret in secrets:
                    await delete_version(cluster, secret)
            elif cached := cache.parents.get(uid):
                await _sweep_parent(cluster, cache, cached, secrets, now)
        except Problem as problem:
            logger().warning("previous versions not checked", uid=uid, reason=str(problem.reason), message=str(problem))


async def _sweep_parent(cluster: Cluster, cache: Cache, cached: Parent, secrets: list[Manifest], now: datetime) -> None:
    """The parent is read after the `secrets`, so that its status has each rollout that has saved one of them."""
    if (parent := await read_parent(cluster, cached, metadata=False)) is None:
        return
    records = await Inventories(cluster, cache).of(parent)
    rollout = Progress.of(parent.status).unfinished_id
    for secret in secrets:
        version = Version.of(secret)
        if has_expired(version, now) or not has_target(version, records, cache.tenancy.owner):
            await delete_version(cluster, secret)
        elif not version.expires and version.rollout != rollout:
            metadata = secret["metadata"]
            patch = {"metadata": {"resourceVersion": metadata["resourceVersion"], "annotations": {EXPIRES: expiry(now)}}}
            await cluster.merge_patch(SECRETS, metadata["namespace"], metadata["name"], patch)
