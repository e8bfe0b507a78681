"""Template in the legacy API group. It has the same fields as the v1 Template."""

from copyhold.apis.optional_kinds import LEGACY_TEMPLATE

KIND = LEGACY_TEMPLATE
