"""The v1 TemplateInstance: renders a Template into the instance's namespace."""

from copyhold.apis.intent import Family, Intent, Scope, ScopeKind
from copyhold.apis.meta import Manifest
from copyhold.apis.optional_kinds import V1_INSTANCE
from copyhold.apis.stakater import V1
from copyhold.apis.stakater.instance import InstanceSpec
from copyhold.apis.stakater.published import Published
from copyhold.apis.stakater.status import InstanceStatus


class TemplateInstanceSpec(InstanceSpec):
    """The Template to render into this namespace, and its parameter values."""

    template: str
    """The name of the Template. To change it, delete and recreate the instance."""


class TemplateInstance(Published):
    """Renders a Template into the instance's namespace."""

    spec: TemplateInstanceSpec
    """The Template to render into this namespace, and its parameter values."""
    status: InstanceStatus | None = None
    """The observed state of the instance."""

    def lower(self, manifest: Manifest, group: str, family: Family) -> Intent:
        """Convert to an Intent whose scope is the instance's namespace."""
        home = manifest["metadata"].get("namespace") or ""
        title = f"TemplateInstance {home}/{manifest['metadata'].get('name')}"
        return self.spec.lowered(title, group, family, self.spec.template, Scope(ScopeKind.ALL_NAMESPACES, home=home))


def lower(instance: TemplateInstance, manifest: Manifest) -> Intent:
    """Convert a TemplateInstance to an Intent that uses a v1 Template."""
    return instance.lower(manifest, V1, Family.V1)


KIND = V1_INSTANCE
