"""Renders a request for a global permit template as the controller would, without creating a permit."""

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.manager.client.planner.planner import Planner, plan_context
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.permits.snapshot.build import render_targets
from copyhold.manager.permits.snapshot.request import PermitRequest
from copyhold.policy.kube.timestamps import format_time

SAMPLE = "sample"
"""The name of the permit and of its requester."""


async def render_sample(planner: Planner, template: Parent, namespace: Manifest) -> list[Manifest]:
    """The targets of a request in this Namespace. Raises the Problem that would keep the permit from its review."""
    name = namespace["metadata"]["name"]
    metadata = {"name": SAMPLE, "namespace": name, "uid": SAMPLE, "creationTimestamp": format_time(planner.now)}
    spec = {
        "template": {"kind": template.kind.kind, "name": template.name},
        "requester": {"name": SAMPLE, "type": "User"},
        "reason": SAMPLE,
    }
    permit = {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": metadata, "spec": spec}
    cache = Cache()
    cache.namespaces = {name: namespace}
    cache.reset_tenancy_index()
    plan_ctx = plan_context(planner, cache, Inventories(planner.reader, cache), lambda _note: None)
    return await render_targets(plan_ctx, PermitRequest.of(template.object, permit), planner.now)
