"""TemplateInstance in the legacy API group. It has the same fields as the v1 TemplateInstance."""

from copyhold.apis.intent import Family, Intent
from copyhold.apis.meta import Manifest
from copyhold.apis.optional_kinds import LEGACY_INSTANCE
from copyhold.apis.stakater import LEGACY
from copyhold.apis.stakater.templateinstance import TemplateInstance


def lower(instance: TemplateInstance, manifest: Manifest) -> Intent:
    """Convert a TemplateInstance to an Intent that uses a Template of the legacy API group."""
    return instance.lower(manifest, LEGACY, Family.LEGACY)


KIND = LEGACY_INSTANCE
