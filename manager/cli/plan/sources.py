"""The inputs of the read-only commands: files, a cluster, or a cluster overlaid with files."""

from __future__ import annotations

import shlex
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from importlib import import_module
from typing import TYPE_CHECKING, NamedTuple

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.shared.connection import connect
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.render.wire import WorkerLimits

if TYPE_CHECKING:
    from copyhold.manager.client.planner.plan import Planner
    from copyhold.manager.dryrun.manifests import Found
    from copyhold.manager.kube.client import ApiCluster
    from copyhold.manager.kube.interfaces import Cluster, ClusterReader, Resource
    from copyhold.manager.render.pool import Renderer
    from copyhold.policy.chart_values import ChartValues
    from copyhold.policy.settings import ControllerSettings
    from copyhold.policy.tenancy import TenantSource


def _assumed_settings() -> ControllerSettings:
    from copyhold.policy.settings import assumed_settings

    return assumed_settings()


class ValuesFile(NamedTuple):
    """The file of `--values`."""

    path: str
    content: ChartValues


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanSources:
    """The options of a read-only command. With `render_only`, no write is tried on the cluster."""

    paths: tuple[str, ...] = ()
    files_namespace: str = ""
    kubeconfig: str | None = None
    context: str | None = None
    validate: bool = True
    render_only: bool = False
    deleted: tuple[str, ...] = ()
    values: ValuesFile | None = None
    controller: ControllerSettings = field(default_factory=_assumed_settings)

    async def with_settings_of(self, cluster: Cluster) -> PlanSources:
        """These options, with the settings of the cluster's controller, unless `values` replaces them. Raises Unavailable."""
        from copyhold.manager.cli.shared.controller_settings import controller_settings, release_settings

        if self.values is not None:
            return replace(self, controller=await release_settings(cluster, self.controller, self.values.content))
        unknown = self.controller.with_defaults(impersonation=())  # only the controller knows the roles of its cluster
        return replace(self, controller=await controller_settings(cluster, unknown))

    @property
    def settings(self) -> ControllerSettings:
        """The settings to plan with. An example folder can add some, and rendering from files needs no ServiceAccount."""
        from copyhold.apis.intent import Identity
        from copyhold.manager.client.examples.load import example_accounts, example_tenants
        from copyhold.policy.account import by_family

        unused = Identity("default", "default") if self.render_only and self.offline else None
        accounts = by_family(unused, unused) | example_accounts(self.paths)
        controller = self.values.content.applied_to(self.controller) if self.values and self.offline else self.controller
        return controller.with_example(accounts, example_tenants(self.paths)).with_defaults(default_account=unused)

    @property
    def places(self) -> str:
        """The options with which another command reads the same files and the same cluster."""
        files = [("-f", path) for path in self.paths]
        if files and self.files_namespace:
            files.append(("-n", self.files_namespace))
        values = self.values.path if self.values else None
        options = (*files, ("--kubeconfig", self.kubeconfig), ("--context", self.context), ("--values", values))
        return " ".join(f"{flag} {shlex.quote(value)}" for flag, value in options if value is not None)

    @property
    def offline(self) -> bool:
        """Whether only the files are used."""
        return bool(self.paths) and self.kubeconfig is None and self.context is None


@asynccontextmanager
async def open_planner(
    view: PlanSources, progress: Callable[[str], None], *, needs_parent: bool = False
) -> AsyncIterator[Planner]:
    """Open a planner for the files, the cluster, or both. Raises problems."""
    import asyncio

    from copyhold.manager.render.pool import Renderer

    found = read_objects(view, needs_parent=needs_parent)
    async with AsyncExitStack() as stack:
        cluster = None
        if not view.offline:
            progress("connecting")
            cluster = await stack.enter_async_context(connect(view.kubeconfig, view.context))
            view = await view.with_settings_of(cluster)
            found = await with_custom_namespaces(found, view, cluster, strict=needs_parent)
        renderer = Renderer(limits=WorkerLimits.of(view.settings))
        stack.push_async_callback(renderer.close)
        if needs_parent:
            # The start of the worker and the import of the planner take about equally long.
            await asyncio.gather(renderer.warm(), asyncio.to_thread(import_module, "copyhold.manager.client.planner.plan"))
            _note_ignored_tenants(found, view.settings.tenants)
            await _check_permit_templates(found, renderer)
        yield replace(await _planner(view, found, cluster, renderer, stack), progress=progress)


async def _planner(
    view: PlanSources, found: list[Found], cluster: ApiCluster | None, renderer: Renderer, stack: AsyncExitStack
) -> Planner:
    from copyhold.manager.client.planner.inputs import check_enabled, parent_names
    from copyhold.manager.client.planner.plan import Planner
    from copyhold.manager.dryrun.deletions import Deletions, without_objects
    from copyhold.manager.dryrun.folder import Folder, openapi
    from copyhold.manager.dryrun.listed_targets import ListedTargets
    from copyhold.manager.dryrun.overlay import Overlay
    from copyhold.manager.dryrun.partial_change import GivenObjects
    from copyhold.manager.dryrun.preview import DryRun, OfflinePreview, Previewer, no_preview
    from copyhold.manager.dryrun.validation import Validating
    from copyhold.manager.kube.capabilities import CapabilityReader
    from copyhold.manager.render.coercion import Schemas
    from copyhold.manager.render.helm.charts import Charts
    from copyhold.manager.stakater.generated.store import RenderingStore

    folder = Folder(found)
    settings = view.settings
    now = datetime.now(UTC)

    reader: ClusterReader
    preview: Previewer
    capabilities = renderings = listed = None
    if cluster is None:
        reader = folder
        schemas = Schemas(openapi(folder))
        preview = no_preview if view.render_only else OfflinePreview(folder)
        if view.validate:
            preview = Validating(folder, preview)
    else:
        listed = ListedTargets(cluster)
        reader = Overlay(cluster, folder, listed)
        schemas = Schemas(cluster.get_raw, fallback=Schemas(openapi(folder)))
        preview = no_preview if view.render_only else DryRun(cluster, listed=listed)
        capabilities = CapabilityReader(cluster)
        renderings = RenderingStore(cluster, settings.namespace)
        if found:
            check_enabled(found, {(resource.group, resource.kind) for resource in await cluster.served()})

    reader = await without_objects(reader, view.deleted, view.files_namespace, now)
    changed = set(folder.written)
    if isinstance(reader, Deletions):
        changed.update(reader.keys)

    charts = Charts.of(settings)
    stack.push_async_callback(charts.close)
    names = parent_names(found) if view.render_only else ()
    return Planner(
        reader,
        renderer,
        schemas,
        settings,
        preview,
        now,
        charts=charts,
        default_names=names,
        capabilities=capabilities,
        renderings=renderings,
        given=None if cluster is None else GivenObjects(changed, Overlay(cluster, Folder(), listed)),
        listed=listed,
        rbac_options=view.places,
    )


def read_objects(view: PlanSources, *, needs_parent: bool) -> list[Found]:
    """The objects of the files. Raises Invalid for a mistake that would otherwise look like an empty plan."""
    from copyhold.manager.client.planner.inputs import (
        check_fields,
        check_namespace,
        check_served,
        copyhold_objects,
    )
    from copyhold.manager.dryrun.files import name_of
    from copyhold.manager.dryrun.manifests import helm_hook_warnings, read

    found = read(view.paths)
    check_served(found)
    found = _with_namespaces(found, view)
    for warning in helm_hook_warnings(found):
        say(f"copyhold: warning: {warning}")
    if not needs_parent:
        return found

    if view.files_namespace:
        check_namespace(found, view.files_namespace)
    check_fields(found)
    parents = [(item, kind) for item, kind in copyhold_objects(found) if kind.is_parent]
    if view.offline and not parents:
        names = ", ".join(map(name_of, view.paths))
        fix = "add a GlobalTenantResource, TenantResource or Template instance with -f, or use --context to read a cluster"
        raise Invalid(Reason.INVALID, f"{names}: contains no parent: {fix}")

    for item, kind in parents:
        if kind.traits.temporary:
            why = "a permit is rendered when it is requested: review it with `copyhold permit show`"
            say(f"copyhold: note: {kind.title(item.manifest)} is left out, because {why}")
    _note_ignored_objects(found, offline=view.offline)
    return found


def _note_ignored_objects(found: list[Found], *, offline: bool) -> None:
    from copyhold.manager.client.planner.inputs import offline_notes
    from copyhold.manager.dryrun.overlay import is_encrypted

    if offline:
        for note in offline_notes(found):
            say(f"copyhold: note: {note}")
        return
    for item in found:
        if is_encrypted(item.manifest):
            say(f"copyhold: note: {item.where}: SOPS has encrypted the object, so it is ignored: decrypt it to plan its changes")


async def with_custom_namespaces(found: list[Found], view: PlanSources, cluster: ClusterReader, *, strict: bool) -> list[Found]:
    """Set the namespace for the kinds that only the cluster knows. If `strict`, raises Invalid for one that differs from -n."""
    from copyhold.manager.client.planner.inputs import check_namespace

    served = await cluster.served() if found else ()
    if strict and view.files_namespace:
        check_namespace(found, view.files_namespace, served)
    return _with_namespaces(found, view, served)


def _with_namespaces(found: list[Found], view: PlanSources, served: Sequence[Resource] = ()) -> list[Found]:
    from copyhold.manager.client.planner.inputs import in_namespace, namespaced
    from copyhold.manager.kube.config import context_namespace

    lacking = {id(item) for item in namespaced(found, served) if not item.manifest["metadata"].get("namespace")}
    if not lacking:
        return found
    name = view.files_namespace or context_namespace(view.kubeconfig, view.context)
    if not view.files_namespace:
        what = "custom resources" if served else "objects"
        say(f"copyhold: note: {what} without metadata.namespace are in the namespace {name}: to choose another, add -n")
    return [in_namespace(item, name) if id(item) in lacking else item for item in found]


def _note_ignored_tenants(found: Sequence[Found], used: TenantSource) -> None:
    from copyhold.apis import capsule
    from copyhold.apis.meta import GROUP, Ref

    other, group = ("copyhold", GROUP) if used == "capsule" else ("capsule", capsule.GROUP)
    if item := next((item for item in found if Ref.of(item.manifest).key[:2] == (group, "Tenant")), None):
        say(
            f"copyhold: note: {item.where}: the Tenants of {group} are ignored: to use them, add --values with `tenants: {other}`"
        )


async def _check_permit_templates(found: Sequence[Found], renderer: Renderer) -> None:
    """Raise InputErrors for the permit templates that admission would refuse."""
    from copyhold.manager.client.planner.inputs import InputErrors, copyhold_objects
    from copyhold.manager.permits.validation.template import KINDS, judge

    errors = []
    for item, kind in copyhold_objects(found):
        if kind not in KINDS.values():
            continue
        try:
            await judge(item.manifest, renderer.check)
        except Invalid as problem:
            errors.append((item, str(problem)))
    if errors:
        raise InputErrors(errors)
