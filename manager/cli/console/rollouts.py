"""Reads the stages of a running rollout, as the user."""

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Invalid
from copyhold.apis.record import SHARED
from copyhold.manager.cli.console.rules.stages import DrawnStage, stages_of
from copyhold.manager.cli.console.targets import is_by_tenant, read_targets
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.kube.resources import CAPSULE_TENANTS, NAMESPACES
from copyhold.policy.rollout.progress import Phase, Progress


async def read_stages(viewer: Viewer, parent: Parent) -> list[DrawnStage]:
    """Empty unless a rollout is running."""
    return await viewer.cached((parent.uid, "rollout"), lambda: _read(viewer, parent), version=parent.resource_version)


async def _read(viewer: Viewer, parent: Parent) -> list[DrawnStage]:
    progress = Progress.of(parent.status)
    try:
        spec = None if progress.phase is Phase.COMPLETE else parent.intent().rollout
    except Invalid:  # the parent's banner reports that
        return []
    if spec is None:
        return []
    targets = await read_targets(viewer, parent)
    units = frozenset(cell.record.unit for row in targets.rows for cell in row.cells.values()) - {SHARED}
    return stages_of(spec, progress, units, await _unit_labels(viewer, parent))


async def _unit_labels(viewer: Viewer, parent: Parent) -> dict[str, dict[str, str]]:
    resources = [NAMESPACES]
    if is_by_tenant(parent):
        served = await viewer.cached("discovery", viewer.cluster.discovery.refresh)
        resources = [each for group in (CAPSULE_TENANTS.group, TENANT.group) for each in served.versions(group, TENANT.kind)[:1]]
    found = [each["metadata"] for resource in resources for each in (await viewer.find(resource)).items]
    return {metadata["name"]: metadata.get("labels") or {} for metadata in found}
