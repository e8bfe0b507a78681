"""What the targets of v2 bear beside our marks: the words of its documents (specification, 4.12)."""

from apis.meta import GROUP
from apis.stakater import V2

OUTPUT_FINALIZER = f"{V2}/template-instance-resource"
"""Stands on every target of v2 until its instance lets it go."""

STRICT = f"{GROUP}/strict"
"""The label by which the drift webhook selects the targets of Templates in mode strict."""
