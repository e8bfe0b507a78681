"""The rule `subresource`. Autoscalers and operators need `scale` and `status`, so it protects only Copyhold's metadata."""

from copyhold.apis.meta import GROUP
from copyhold.manager.admission.protection.rule import Check, cel
from copyhold.manager.admission.protection.shared import keeps_keys

_IS_COPYHOLD_KEY = f"k.contains('{GROUP}/')"

SUBRESOURCE = Check(
    allows=cel("""
        variables.ending || !variables.wasHeld || variables.exempt
        || variables.subresource == ''
        || variables.marksKept
    """),
    variables={
        # The update keeps all labels, annotations and managedFields entries of Copyhold.
        "marksKept": cel(f"""
            {keeps_keys("labels", _IS_COPYHOLD_KEY)}
            && {keeps_keys("annotations", _IS_COPYHOLD_KEY)}
            && variables.entriesKept
        """),
    },
    message="Copyhold's labels, annotations and managedFields entries cannot be changed through a subresource",
    explain=cel("""
        variables.what + ' is protected by ' + variables.holder
        + ', whose metadata cannot be changed through the subresource ' + variables.subresource + ': ' + variables.remedy
    """),
)
