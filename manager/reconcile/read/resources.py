"""Finds the API resource, such as `v1` `configmaps`, through which a target is read and written."""

from functools import lru_cache

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.policy.plan.decision import Decision
from copyhold.policy.ssa.payload import Desired

_resource = lru_cache(maxsize=256)(Resource)  # it is needed several times for each target


def resource_of(source: Desired | Record) -> Resource:
    """The resource of a target, without discovery."""
    ref: Ref = source.ref
    return _resource(ref.group, ref.version, ref.kind, source.resource, not source.cluster_scoped)


async def current_resource(reader: ClusterReader, resource: Resource) -> Resource:
    """A recorded resource, in another version if its own is no longer served. Raises Blocked if the kind was removed."""
    try:
        await reader.resource(resource.api_version, resource.kind)
    except Blocked as problem:
        if problem.reason != Reason.KIND_UNKNOWN:
            raise
        return await reader.any_version(resource.group, resource.kind)
    return resource


def resource_for(decision: Decision) -> Resource:
    """The resource of a target, from its manifest or else from its record."""
    return resource_of(decision.source)
