"""The names in Capsule's API that Copyhold reads. Copyhold serves none of its kinds (docs/guides/capsule.md)."""

GROUP = "capsule.clastix.io"
VERSION = "v1beta2"
API_VERSION = f"{GROUP}/{VERSION}"

# On a namespace.
TENANT_LABEL = f"{GROUP}/tenant"
CORDONED_LABEL = "projectcapsule.dev/cordoned"

MEMBER_LABELS = (f"{GROUP}/managed-by", "projectcapsule.dev/tenant")
"""Capsule's admission sets these labels to the name of the Tenant, on every object in its namespaces."""

REPLICATION_LABELS = (
    "projectcapsule.dev/managed-by",
    "projectcapsule.dev/created-by",
    "projectcapsule.dev/protected-by",
    "protection.projectcapsule.dev/replications",
)
"""Capsule sets these labels on the objects that it replicates."""

LEGACY_LABEL = f"{GROUP}/resources"
"""The label of a replicated object before Capsule 0.13."""
