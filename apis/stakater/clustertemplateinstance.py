"""ClusterTemplateInstance: a Template rendered into every namespace that a selector matches."""

from dataclasses import replace

from copyhold.apis.intent import Family, Intent, Scope, ScopeKind
from copyhold.apis.meta import Manifest
from copyhold.apis.optional_kinds import V1_CLUSTER_INSTANCE
from copyhold.apis.selector import Requirement, Selector
from copyhold.apis.stakater import V1
from copyhold.apis.stakater.instance import InstanceSpec
from copyhold.apis.stakater.labels import LabelSelector
from copyhold.apis.stakater.published import Published
from copyhold.apis.stakater.status import ClusterInstanceStatus
from copyhold.apis.status_format import OldBehaviour, keeps

_ANY = "kubernetes.io/metadata.name"
NOTHING = Selector((Requirement(_ANY, "Exists"), Requirement(_ANY, "DoesNotExist")))
"""Matches no namespace. As elsewhere in Kubernetes, a missing selector selects nothing."""


class ClusterTemplateInstanceSpec(InstanceSpec):
    """The Template to render, its parameter values, and the namespaces to render it into."""

    template: str | None = None
    """The name of the Template."""
    selector: LabelSelector | None = None
    """Selects namespaces by label. If omitted, none are selected. `{}` selects all namespaces except the
    controller's own. A `kube-*` namespace is added only if the selector has `matchLabels`, `In` or `Exists`."""


class ClusterTemplateInstance(Published):
    """Renders a Template separately into each namespace that matches its selector."""

    spec: ClusterTemplateInstanceSpec
    """The Template to render, its parameter values, and the namespaces to render it into."""
    status: ClusterInstanceStatus | None = None
    """The observed state of the instance, by namespace."""

    def lower(self, manifest: Manifest, group: str, family: Family) -> Intent:
        """Convert to an Intent whose scope is the selected namespaces."""
        selected = NOTHING if self.spec.selector is None else self.spec.selector.lower()
        title = f"{manifest['kind']} {manifest['metadata'].get('name')}"
        scope = Scope(ScopeKind.ALL_NAMESPACES, namespaces=selected)
        return replace(
            self.spec.lowered(title, group, family, self.spec.template or "", scope),
            listed_namespaces=frozenset((manifest.get("status") or {}).get("deployedNamespaces") or ()),
            adds_system_namespaces=selected.is_positive and not keeps(manifest, OldBehaviour.SKIPS_SELECTED_SYSTEM_NAMESPACES),
        )


def lower(instance: ClusterTemplateInstance, manifest: Manifest) -> Intent:
    """Convert a ClusterTemplateInstance to an Intent that uses a v1 Template."""
    return instance.lower(manifest, V1, Family.V1)


KIND = V1_CLUSTER_INSTANCE
