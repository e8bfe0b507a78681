"""Converts offsets in a template to the positions that error messages show."""

from typing import Final

from copyhold.apis.values import value_class
from copyhold.manager.render.gotemplate.value import encoded

LONGEST: Final = 1024
"""The maximum number of characters of a node in a message. Go has no such limit."""


@value_class
class TemplateText:
    """The text of a template, and its name."""

    name: str
    text: str

    def position(self, at: int) -> tuple[int, int]:
        """Return the line (from 1) and the column (in bytes, from 0) of an offset."""
        start = self.text.rfind("\n", 0, at) + 1
        return self.text.count("\n", 0, at) + 1, len(encoded(self.text[start:at]))


def shown(node: object) -> str:
    """Return the text of a node for a message, truncated if it is long."""
    text = str(node)
    return text if len(text) <= LONGEST else f"{text[:LONGEST]}..."


__all__ = ["TemplateText", "shown"]
