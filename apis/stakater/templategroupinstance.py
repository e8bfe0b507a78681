"""TemplateGroupInstance: the name of ClusterTemplateInstance in the legacy API group."""

from apis.intent import Family, Intent
from apis.meta import Manifest
from apis.optional_kinds import LEGACY_GROUP_INSTANCE
from apis.stakater import LEGACY
from apis.stakater.clustertemplateinstance import ClusterTemplateInstance


def lower(instance: ClusterTemplateInstance, manifest: Manifest) -> Intent:
    """Convert a TemplateGroupInstance to an Intent that uses a Template of the legacy API group."""
    return instance.lower(manifest, LEGACY, Family.LEGACY)


KIND = LEGACY_GROUP_INSTANCE
