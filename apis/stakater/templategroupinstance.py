"""TemplateGroupInstance: the name of ClusterTemplateInstance in the legacy API group."""

from copyhold.apis.intent import Family, Intent
from copyhold.apis.meta import Manifest
from copyhold.apis.optional_kinds import LEGACY_GROUP_INSTANCE
from copyhold.apis.stakater import LEGACY
from copyhold.apis.stakater.clustertemplateinstance import ClusterTemplateInstance


def lower(instance: ClusterTemplateInstance, manifest: Manifest) -> Intent:
    """Convert a TemplateGroupInstance to an Intent that uses a Template of the legacy API group."""
    return instance.lower(manifest, LEGACY, Family.LEGACY)


KIND = LEGACY_GROUP_INSTANCE
