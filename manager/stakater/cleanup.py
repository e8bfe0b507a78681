"""Removes Copyhold's finalizer from Templates and other objects when no controller is left to do so."""

from collections.abc import Callable
from datetime import datetime

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, Kind, kinds
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Gone, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.stakater.coexistence import check
from copyhold.manager.stakater.finalizers import write


async def unhold(cluster: Cluster, now: Callable[[], datetime], families: frozenset[Family] = EVERY) -> list[tuple[str, Problem]]:
    """Remove the finalizer from the Templates of these API groups. Returns the failures, each with its object.

    An API group is skipped while Template Operator serves it, because that operator uses the same finalizer. The Templates belong
    to the users, and are not deleted.
    """
    failures: list[tuple[str, Problem]] = []
    for kind in kinds(families):
        if kind.is_parent or kind.family is Family.NATIVE:
            continue
        resource = await find_resource(cluster, kind)
        if resource is None:
            continue
        try:
            await check(cluster, frozenset({kind.family}), now)
        except Blocked as problem:
            if problem.reason != Reason.ORIGINAL_ALIVE:
                failures.append((str(kind), problem))
            continue
        failures += await let_go(cluster, kind, resource)
    return failures


async def let_go(cluster: Cluster, kind: Kind, resource: Resource) -> list[tuple[str, Problem]]:
    """Remove Copyhold's finalizer from all objects of a kind. Returns the failures, each with its object."""
    failures: list[tuple[str, Problem]] = []
    for manifest in (await cluster.list(resource, metadata=True)).items:
        try:
            await _remove_finalizer(cluster, kind, manifest)
        except Gone:
            continue
        except Problem as problem:
            failures.append((kind.title(manifest), problem))
    return failures


async def find_resource(cluster: Cluster, kind: Kind) -> Resource | None:
    """The API resource of a kind, or None if it is not served."""
    try:
        return await cluster.resource(kind.api_version, kind.kind)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            return None
        raise


async def _remove_finalizer(cluster: Cluster, kind: Kind, manifest: Manifest) -> None:
    finalizers = manifest["metadata"].get("finalizers") or []
    if kind.finalizer in finalizers:
        await write(cluster, kind, manifest, [name for name in finalizers if name != kind.finalizer])
