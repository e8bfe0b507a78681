"""The finalizer and the label that v2 targets have in addition to Copyhold's usual labels and annotations."""

from apis.meta import GROUP
from apis.stakater import V2

OUTPUT_FINALIZER = f"{V2}/template-instance-resource"
"""Set on every v2 target until its instance releases it. The name is from Template Operator's documentation."""

STRICT = f"{GROUP}/strict"
"""The label by which the drift webhook selects the targets of Templates in `strict` mode."""
