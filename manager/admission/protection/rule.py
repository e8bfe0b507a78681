"""The form in which a rule of the protection policy is written."""

from collections.abc import Mapping
from dataclasses import field

from copyhold.apis.values import value_class
from copyhold.manager.admission.policies import Validation


@value_class
class Check:
    """The CEL of one rule. A request passes if `allows` is true.

    `explain` is a CEL expression for the message. If it fails, `message` is used. No other rule reads `variables`.
    """

    allows: str
    message: str
    explain: str
    variables: Mapping[str, str] = field(default_factory=dict)

    def validation(self) -> Validation:
        """The entry in the policy's `validations`."""
        return Validation(self.allows, self.message, self.explain)


@value_class
class Rule:
    """A check with its name, and one sentence on what it refuses. The API server gets only the check."""

    name: str
    refuses: str
    check: Check


def cel(text: str) -> str:
    """Join the lines of a CEL expression, and drop the lines that start with `//`.

    The layout and the comments therefore never change the stored policy. Do not break a line inside a string literal, and do not
    put a comment after code.
    """
    joined = ""
    for line in map(str.strip, text.splitlines()):
        if line and not line.startswith("//"):
            is_adjacent = not joined or joined.endswith("(") or line.startswith((")", "."))
            joined += line if is_adjacent else f" {line}"
    return joined
