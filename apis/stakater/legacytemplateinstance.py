"""TemplateInstance in the legacy API group. It has the same fields as the v1 TemplateInstance."""

from dataclasses import replace

from apis.intent import Family, Intent
from apis.meta import Manifest
from apis.stakater import LEGACY, templateinstance
from apis.stakater.instance import template_of
from apis.stakater.templateinstance import TemplateInstance


def lower(instance: TemplateInstance, manifest: Manifest) -> Intent:
    """Convert a TemplateInstance to an Intent that uses a Template of the legacy API group."""
    return instance.lower(manifest, LEGACY, Family.LEGACY)


KIND = replace(
    templateinstance.KIND,
    group=LEGACY,
    family=Family.LEGACY,
    prune_budget=False,
    finalizer=f"{LEGACY}/ti",
    lower=lower,
    template=template_of(LEGACY),
)
