"""Finds the sources and the targets of Template Operator's instances by rendering them, because they may use Helm charts."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from copyhold.apis.intent import Family, Group, Identity, Query
from copyhold.apis.kind import Kind, Parent, find
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.values import value_class
from copyhold.manager.cli.render.manifests import errors as render_errors
from copyhold.manager.client.planner.plan_report import PlanReport
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.layer import Layer
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.dryrun.overlay import Overlay
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from copyhold.policy.rbac.placeholders import UNKNOWN


@value_class
class InstanceOutline:
    """The sources and targets of one instance, and warnings if they may be incomplete."""

    groups: tuple[Group, ...]
    warnings: tuple[str, ...]


class _Recording(Layer):
    """A `ClusterReader` that records the reads of a ServiceAccount. It reads as the user, because the roles do not exist yet."""

    def __init__(self, reader: ClusterReader) -> None:
        super().__init__(reader)
        self.reads: dict[str, set[tuple[Identity, Query]]] = {}  # by the UID of the parent

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        self._record(actor, resource, namespace, name)
        return await self._below.get(resource, namespace, name, metadata=metadata)

    async def list(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        actor: Actor | None = None,
        metadata: bool = False,
    ) -> Listing:
        self._record(actor, resource, namespace, "")
        listing = await self._below.list(resource, namespace, labels=labels, fields=fields, metadata=metadata)
        kind = find(resource.group, resource.kind)
        if actor is not None or kind is None or not kind.is_parent:
            return listing
        # Without its status, an instance that is frozen is rendered too.
        return replace(listing, items=[{key: each[key] for key in each if key != "status"} for each in listing.items])

    def _record(self, actor: Actor | None, resource: Resource, namespace: str, name: str) -> None:
        if actor is not None:
            query = Query("", resource.api_version, resource.kind, namespace, name)
            self.reads.setdefault(actor.parent, set()).add((actor.identity, query))


async def instance_outlines(planner: Planner, instances: Sequence[Parent]) -> dict[Key, InstanceOutline]:
    """The outline of each instance."""
    reader = _Recording(planner.reader)
    reports = await _plans(replace(planner, reader=reader), instances)
    return {report.parent.ref.key: _outline(report, reader.reads.get(report.parent.uid, set())) for report in reports}


async def rendered_instances(planner: Planner, parent: Parent) -> list[tuple[Parent, InstanceOutline]]:
    """The instances among the targets of a GlobalTenantResource, with outlines that are valid for any namespace."""
    (report,) = await _plans(replace(planner, reader=_Recording(planner.reader)), [parent])
    desired = (target.decision.item.desired for target in report.targets)
    instances = [Parent(kind, each.manifest) for each in desired if each and (kind := instance_kind(each.key[:2]))]
    reader = _Recording(Overlay(planner.reader, Folder(Found(each.object, str(parent)) for each in instances)))
    reports = await _plans(replace(planner, reader=reader), instances)
    return [(each.parent, _outline(each, reader.reads.get(each.parent.uid, set()), anywhere=True)) for each in reports]


def instance_kind(group_kind: tuple[str, str]) -> Kind | None:
    """The kind with this API group and name, if it is one of Template Operator's instances."""
    kind = find(*group_kind)
    return kind if kind is not None and kind.is_parent and kind.family is not Family.NATIVE else None


async def _plans(planner: Planner, parents: Sequence[Parent]) -> Sequence[PlanReport]:
    names = ["/".join(filter(None, (each.kind.crd_name, each.namespace, each.name))) for each in parents]
    if not names:
        return ()
    from copyhold.manager.client.planner.plan import plan  # the roles of other kinds need no planner, which takes long to import

    return await plan(planner, names)


def _outline(report: PlanReport, reads: set[tuple[Identity, Query]], *, anywhere: bool = False) -> InstanceOutline:
    desired = [target.decision.item.desired for target in report.targets]
    # A cluster-scoped instance also serves the namespaces that are created later.
    units = set() if report.parent.namespace and not anywhere else {each.unit for each in desired if each is not None}
    groups = [
        Group("", each.policy, targets=(_for_any_unit(each.manifest, units),), place="Template") for each in desired if each
    ]
    own = {query for account, query in reads if report.account in ("", f"{account.namespace}/{account.name}")}
    queries = (replace(query, namespace="") if query.namespace in units else query for query in own)
    groups.append(Group("", context=tuple(queries)))
    return InstanceOutline(tuple(groups), tuple(_warnings(report, {account for account, query in reads if query not in own})))


def _for_any_unit(manifest: Manifest, units: set[str]) -> Manifest:
    metadata = manifest["metadata"]
    if (namespace := metadata.get("namespace")) not in units:
        return manifest
    return manifest | {"metadata": {"name": UNKNOWN if namespace in metadata["name"] else metadata["name"]}}


def _warnings(report: PlanReport, readers: set[Identity]) -> Iterator[str]:
    for error in render_errors([report]):
        yield f"is not fully rendered, so permissions may be missing: {error.removeprefix(f'{report.parent}: ')}"
    if not report.targets and report.problem is None and not report.problems:
        yield "renders no object, so its targets are unknown: add a Namespace that it selects to the files, or use --context"
    for reader in sorted(f"{each.namespace}/{each.name}" for each in readers):
        yield f"ServiceAccount {reader} reads its parameters and is not in the output: grant it get and list on their sources"
