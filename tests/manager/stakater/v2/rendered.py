"""Helpers for rendering v2: a cluster of given objects, an instance, its Template, and a fake chart renderer."""

from base64 import b64encode
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import Any

import orjson

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Problem
from copyhold.apis.stakater.v2templateinstance import KIND
from copyhold.manager.dryrun.folder import Folder, Found
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Inputs, Source
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.helm.charts import ChartRef, Release
from copyhold.manager.render.pool import Renderer
from copyhold.manager.stakater.rendering import TemplateSource, render_instances
from copyhold.policy.account import Accounts
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import select, tenancy

NOW = datetime(2026, 1, 31, 8, tzinfo=UTC)
V2 = "templates.v2.stakater.com/v2alpha1"
EVERYWHERE = {"explicit": {"allow": {"literal": ["*"]}}}


def template(gotemplate: str | None = None, *parameters: Manifest, **spec: Any) -> Manifest:
    """The Template foo/app, which every namespace may use."""
    body = {"targetNamespaces": EVERYWHERE, "parameters": list(parameters), **spec}
    if gotemplate is not None:
        body["gotemplate"] = gotemplate
    metadata = {"name": "app", "namespace": "foo", "uid": "t-1", "generation": 3}
    return {"apiVersion": V2, "kind": "Template", "metadata": metadata, "spec": body}


def helm(**helm: Any) -> Manifest:
    """A `spec.helm` of one chart."""
    repository = {"url": "https://charts.example.com", "name": "nginx", "version": "18.1.0", **helm.pop("repository", {})}
    return {"chart": {"repository": repository}, **helm}


def instance(*parameters: Manifest, name: str = "my-app", labels: Mapping[str, str] | None = None) -> Parent:
    """An instance of that Template in team-a."""
    metadata = {"name": name, "namespace": "team-a", "uid": "i-1", "generation": 1, "labels": dict(labels or {})}
    spec = {"templateRef": {"name": "app", "namespace": "foo"}, "parameters": list(parameters)}
    return Parent(KIND, {"apiVersion": V2, "kind": "TemplateInstance", "metadata": metadata, "spec": spec})


def secret(name: str, namespace: str = "team-a", /, **data: str | bytes) -> Manifest:
    """A Secret; underscores at the beginning of a key are dots."""
    encoded = {
        key.replace("_", ".", 1) if key.startswith("_") else key: b64encode(
            value if isinstance(value, bytes) else value.encode()
        ).decode()
        for key, value in data.items()
    }
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": namespace}, "data": encoded}


def config_map(name: str, namespace: str = "team-a", /, **data: str) -> Manifest:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": namespace}, "data": data}


def namespace(name: str, **labels: str) -> Manifest:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}


@dataclass
class Recorder:
    """A fake chart renderer. A release becomes one ConfigMap, unless `text` or `problem` is set."""

    text: str | None = None
    problem: Problem | None = None
    releases: list[Release] = field(default_factory=list)
    checked: list[ChartRef] = field(default_factory=list)

    async def render(self, release: Release) -> str:
        """A ConfigMap of the release's name."""
        self.releases.append(release)
        if self.problem is not None:
            raise self.problem
        shown = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": release.name}, "data": {"values": release.values}}
        return self.text if self.text is not None else orjson.dumps(shown).decode()

    async def check(self, chart: ChartRef) -> None:
        """Record the call."""
        self.checked.append(chart)
        if self.problem is not None:
            raise self.problem


@dataclass
class Bench:
    """A cluster of given objects. `sources` lists the reads of the last rendering, and `actors` their identities."""

    renderer: Renderer
    objects: Sequence[Manifest] = ()
    charts: Any = None
    sources: Mapping[Source, set[str]] = field(default_factory=dict)

    @property
    def world(self) -> Folder:
        """The objects, with the namespaces that they live in."""
        return Folder(Found(manifest, manifest["metadata"]["name"]) for manifest in self.objects)

    def plan_ctx(self, *templates: Manifest) -> PlanContext:
        """The context of a reconcile."""
        world = self.world
        spaces = {item["metadata"]["name"]: item for item in self.objects if item["kind"] == "Namespace"}
        spaces.setdefault("team-a", namespace("team-a"))
        known = {Ref.of(one).key: one for one in templates}

        async def nobody(_: str, __: Key) -> bool:
            return False

        async def no_schema(_: str) -> bytes:
            return b"{}"

        return PlanContext(
            reader=world,
            renderer=self.renderer,
            schemas=Schemas(no_schema),
            tenancy=tenancy((), spaces.values()),
            settings=ControllerSettings(Accounts(families={Family.V2: Identity("platform", "templates")})),
            index=TargetIndex(),
            exists=lambda _: True,
            created_by=nobody,
            instances=TemplateSource(lambda ref: known.get(ref.key), charts=self.charts),
        )

    async def made(self, template: Manifest | None, parent: Parent) -> RenderedInstance | Problem:
        """The render result, or the problem of the stage that failed."""
        plan_ctx = self.plan_ctx(*([template] if template else []))
        intent = parent.intent()
        actor = Actor(Identity("platform", "templates"), parent.uid)
        inputs = Inputs(plan_ctx.reader, plan_ctx.renderer, parent, intent, plan_ctx.tenancy, actor)
        unit = select(replace(intent, scope=replace(intent.scope, home="")), plan_ctx.tenancy).units[parent.namespace]
        (answer,) = await render_instances(plan_ctx, inputs, intent, [(unit, intent.groups[0])], NOW)
        self.sources = inputs.sources
        return answer

    async def manifests(self, template: Manifest, parent: Parent) -> list[Manifest]:
        """The rendered documents, without their ownership metadata."""
        answer = await self.made(template, parent)
        assert isinstance(answer, RenderedInstance), answer
        return [_bare(document.manifest) for document in answer.documents]

    async def problem(self, template: Manifest | None, parent: Parent) -> Problem:
        """The problem of an instance that fails to render."""
        answer = await self.made(template, parent)
        assert isinstance(answer, Problem), answer
        return answer


def _bare(manifest: Manifest) -> Manifest:
    metadata = {key: value for key, value in manifest["metadata"].items() if key in ("name", "namespace")}
    return {**manifest, "metadata": metadata}
