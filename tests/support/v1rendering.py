"""A World with Templates, for tests of v1 rendering."""

import base64
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any, cast

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Problem
from copyhold.apis.stakater import V1, VERSION
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Resource
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.helm.chart import Release
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.render.pool import Renderer
from copyhold.manager.stakater.rendering import TemplateSource
from copyhold.manager.stakater.v1.rendering import render_instances
from copyhold.policy.account import Accounts
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.substitution import TENANT_LABEL
from copyhold.policy.tenancy import Unit, tenancy
from tests.support.objects import Objects

NOW = datetime(2026, 1, 31, 8, tzinfo=UTC)
SECRETS = Resource("", "v1", "Secret", "secrets", namespaced=True)
CONFIG_MAPS = Resource("", "v1", "ConfigMap", "configmaps", namespaced=True)
ROLES = Resource("rbac.authorization.k8s.io", "v1", "ClusterRole", "clusterroles", namespaced=False)
ACTOR = Actor(Identity("platform", "templates"), "parent-uid")


@dataclass
class Helm:
    """A fake helm that records its releases and prints one ConfigMap."""

    asked: list[Release] = field(default_factory=list)
    text: str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: chart}\n"
    problem: Problem | None = None

    async def render(self, release: Release) -> str:
        """Return the manifests, or raise the configured problem."""
        self.asked.append(release)
        if self.problem is not None:
            raise self.problem
        return self.text


class Faulty(Objects):
    """Objects of which some cannot be read."""

    def __init__(self, *resources: Resource) -> None:
        super().__init__(*resources)
        self.problems: dict[str, Problem] = {}
        self.reads: list[str] = []

    async def get(self, resource: Resource, namespace: str, name: str, **rest: Any) -> Manifest | None:
        """Read the object as the ServiceAccount."""
        assert rest["actor"] == ACTOR
        self.reads.append(f"{resource.plural} {namespace}/{name}")
        if name in self.problems:
            raise self.problems[name]
        return await super().get(resource, namespace, name, **rest)


@dataclass
class Bench:
    """A World with the namespaces of two tenants, one namespace without a tenant, Templates and a fake helm."""

    plan_ctx: PlanContext
    world: Faulty
    helm: Helm
    templates: dict[str, Manifest] = field(default_factory=dict)
    inputs: Inputs | None = None

    def template(self, name: str = "limits", *, group: str = V1, parameters: Any = (), **resources: Any) -> None:
        """Add a Template."""
        self.templates[f"{group}/{name}"] = {
            "apiVersion": f"{group}/{VERSION}",
            "kind": "Template",
            "metadata": {"name": name, "uid": "template-uid", "generation": 3},
            "parameters": list(parameters),
            "resources": resources,
        }

    def secret(self, place: str, **data: str) -> None:
        """Store a Secret with a custom type. `place` is `namespace/name`."""
        namespace, name = place.split("/")
        encoded = {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}
        metadata = {"name": name, "namespace": namespace, "uid": "x", "labels": {"app": "x"}}
        self.world.put(SECRETS, {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": "t/x", "data": encoded})

    async def made(
        self, *spaces: str, kind: str = "TemplateInstance", group: str = V1, template: str = "limits", **parameters: str
    ) -> list[RenderedInstance | Problem]:
        """What an instance with these parameters renders into these namespaces."""
        found = find(group, kind)
        assert found is not None
        given = [{"name": name, "value": value} for name, value in parameters.items()]
        about = {"name": "mine", "uid": "parent-uid", "generation": 1} | ({"namespace": spaces[0]} if found.namespaced else {})
        spec = {"template": template, "parameters": given}
        parent = Parent(found, {"apiVersion": found.api_version, "kind": kind, "metadata": about, "spec": spec})
        intent = parent.intent()
        plan_ctx = self.plan_ctx
        self.inputs = Inputs(plan_ctx.reader, plan_ctx.renderer, parent, intent, plan_ctx.tenancy, ACTOR)
        units = [Unit(space, "", space) for space in spaces]
        return await render_instances(plan_ctx, self.inputs, intent, [(unit, intent.groups[0]) for unit in units], NOW)

    async def one(self, space: str = "dev", **rest: Any) -> RenderedInstance:
        """The result for one namespace, which must render."""
        (answer,) = await self.made(space, **rest)
        assert isinstance(answer, RenderedInstance), answer
        return answer

    async def problem(self, space: str = "dev", **rest: Any) -> Problem:
        """The problem for one namespace, which must fail."""
        (answer,) = await self.made(space, **rest)
        assert isinstance(answer, Problem), answer
        return answer


def bench(renderer: Renderer) -> Bench:
    """A Bench that has only namespaces."""
    world, helm = Faulty(SECRETS, CONFIG_MAPS, ROLES), Helm()
    labels = {"dev": "", "other": "", "build": "alpha", "prod": "alpha", "beta": "beta"}
    spaces = [
        {"metadata": {"name": name, "labels": {"stage": name} | ({TENANT_LABEL: tenant} if tenant else {})}}
        for name, tenant in labels.items()
    ]

    async def nobody(_: str, __: Key) -> bool:
        return False

    async def raw(_: str) -> Any:
        return {}

    templates: dict[str, Manifest] = {}
    look: Callable[[Ref], Manifest | None] = lambda ref: templates.get(f"{ref.group}/{ref.name}")  # noqa: E731
    plan_ctx = PlanContext(
        reader=cast(ClusterReader, world),
        renderer=renderer,
        schemas=Schemas(raw),
        tenancy=tenancy((), spaces),
        settings=ControllerSettings(Accounts(manager_namespace="copyhold-system")),
        index=TargetIndex(),
        exists=lambda _: True,
        created_by=nobody,
        instances=TemplateSource(look, charts=cast(Charts, helm)),
    )
    return Bench(plan_ctx, world, helm, templates)


def config(name: str = "x", **data: Any) -> Manifest:
    """A ConfigMap with these data."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data}


def manifests(found: RenderedInstance) -> list[Manifest]:
    """The rendered manifests."""
    return [document.manifest for document in found.documents]
