"""The finalizer, labels and annotations that v2 targets have in addition to Copyhold's usual ones.

Every parent must recognise them, even if Template Operator's APIs are disabled.
"""

from copyhold.apis.meta import GROUP

V2 = "templates.v2.stakater.com"

OUTPUT_FINALIZER = f"{V2}/template-instance-resource"
"""Set on every v2 target until its instance releases it. The name is from Template Operator's documentation."""

INSTANCE_UID = f"{V2}/instance-uid"
INSTANCE_NAME = f"{V2}/instance-name"
INSTANCE_NAMESPACE = f"{V2}/instance-namespace"
INSTANCE = f"{V2}/instance"
INSTANCE_REF = f"{V2}/instance-ref"

INSTANCE_KEYS = (INSTANCE_UID, INSTANCE_NAME, INSTANCE_NAMESPACE, INSTANCE, INSTANCE_REF)
"""The labels and the annotation that name the instance of a target."""

DELETION_POLICY = f"{V2}/deletion-policy"
HELM_RESOURCE_POLICY = "helm.sh/resource-policy"
"""The annotations with which a Template or a user keeps a target from being deleted."""

STRICT = f"{GROUP}/strict"
"""The label by which the drift webhook selects the targets of Templates in `strict` mode."""
