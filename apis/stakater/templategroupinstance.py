"""TemplateGroupInstance: the name of ClusterTemplateInstance in the legacy API group."""

from apis.intent import Family, Intent
from apis.kind import Kind
from apis.meta import Manifest
from apis.stakater import LEGACY, VERSION
from apis.stakater.clustertemplateinstance import ClusterTemplateInstance
from apis.stakater.instance import KIN, template_of


def lower(instance: ClusterTemplateInstance, manifest: Manifest) -> Intent:
    """Convert a TemplateGroupInstance to an Intent that uses a Template of the legacy API group."""
    return instance.lower(manifest, LEGACY, Family.LEGACY)


KIND = Kind(
    group=LEGACY,
    version=VERSION,
    kind="TemplateGroupInstance",
    plural="templategroupinstances",
    singular="templategroupinstance",
    namespaced=False,
    kin=KIN,
    family=Family.LEGACY,
    prune_budget=False,
    model=ClusterTemplateInstance,
    lower=lower,
    template=template_of(LEGACY),
)
