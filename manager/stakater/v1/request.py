"""Builds the render input of a v1 Template: the part shared by all namespaces of an instance, and the part for one namespace."""

from collections.abc import Callable

from copyhold.apis.intent import Instance
from copyhold.apis.kind import find
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.template import Helm, Resources, Template
from copyhold.apis.values import value_class
from copyhold.manager.render.documents import ChartTexts
from copyhold.policy.stakater.parameters import resolve_values, unset
from copyhold.policy.stakater.tenants import tenant_of
from copyhold.policy.substitution import Values
from copyhold.policy.tenancy import Tenancy, Unit

REPOSITORY = "chart.repository"


@value_class
class Chosen:
    """A Template and an instance's parameter values. All namespaces share them, so they are sent to a worker only once."""

    manifest: Manifest
    template: Template
    given: dict[str, str]
    resources: Resources
    chart: ChartTexts | None

    @property
    def name(self) -> str:
        """The name of the Template."""
        name: str = self.manifest["metadata"]["name"]
        return name

    def at(self, field: str) -> str:
        """The name of a field of `resources`, for use in messages."""
        return f"Template {self.name}, resources.{field}"


@value_class
class RenderRequest:
    """The input for rendering a Template in one namespace."""

    unit: Unit
    chosen: Chosen
    values: Values


def choose(templates: Callable[[Ref], Manifest | None], instance: Instance) -> Chosen:
    """Look up an instance's Template, and resolve its parameters.

    Raises Blocked(TemplateNotFound), and Invalid for an invalid Template or invalid parameters.
    """
    manifest, kind = templates(instance.template), find(instance.template.group, instance.template.kind)
    if manifest is None or kind is None:
        message = f"Template {instance.template.name} does not exist: create it, or delete the instance"
        raise Blocked(Reason.TEMPLATE_NOT_FOUND, message)
    template: Template = kind.parse(manifest)
    resources = template.resources or Resources()
    values = resolve_values(template.parameters, instance.parameters, instance.template.name)
    chart = _texts(resources.helm, instance.template.name) if resources.helm else None
    return Chosen(manifest, template, values, resources, chart)


def ask(chosen: Chosen, unit: Unit, tenancy: Tenancy) -> RenderRequest:
    """Build the render request for one namespace. Templates can refer to its labels and annotations."""
    metadata = (tenancy.namespaces.get(unit.namespace) or {}).get("metadata") or {}
    labels, annotations = metadata.get("labels") or {}, metadata.get("annotations") or {}
    values = unset(chosen.template.parameters, chosen.given) | chosen.given
    return RenderRequest(unit, chosen, Values(values, unit.namespace, tenant_of(unit.namespace, tenancy), labels, annotations))


def _texts(helm: Helm, template: str) -> ChartTexts:
    """All strings of a chart that may contain references, by their field paths."""
    repository = helm.chart.repository if helm.chart else None
    plain = {"releaseName": helm.release_name or template}
    guarded: dict[str, str] = {}
    if repository is not None:
        plain |= {f"{REPOSITORY}.name": repository.name, f"{REPOSITORY}.version": repository.version or ""}
        plain[f"{REPOSITORY}.repoUrl"] = repository.repo_url or ""
        for field, secret in (("username", repository.username), ("password", repository.password)):
            if secret is not None:
                parts = {"name": secret.name, "namespace": secret.namespace or "", "key": secret.key}
                guarded |= {f"{REPOSITORY}.{field}.{part}": text for part, text in parts.items()}
    sets = tuple((one.name, one.value) for one in helm.set_values)
    return ChartTexts(plain, guarded, helm.values or "", sets)
