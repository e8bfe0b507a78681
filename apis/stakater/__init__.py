"""The APIs of Stakater's Template Operator: v1, its legacy API group, and v2. Each kind has its own module."""

V1 = "templates.stakater.com"
LEGACY = "tenantoperator.stakater.com"
V2 = "templates.v2.stakater.com"

VERSION = "v1alpha1"
"""The API version of the V1 and LEGACY groups."""
V2_VERSION = "v2alpha1"
