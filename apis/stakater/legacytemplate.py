"""Template in the legacy API group. It has the same fields as the v1 Template."""

from dataclasses import replace

from apis.intent import Family
from apis.stakater import LEGACY, template

KIND = replace(template.KIND, group=LEGACY, family=Family.LEGACY, finalizer=f"{LEGACY}/template")
