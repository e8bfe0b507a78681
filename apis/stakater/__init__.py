"""The models of Stakater's Template Operator: v1, its legacy API group, and v2. `apis.optional_kinds` declares their kinds."""

from copyhold.apis.optional_kinds import LEGACY, V1, V2, V2_VERSION, VERSION

__all__ = ["LEGACY", "V1", "V2", "V2_VERSION", "VERSION"]
