"""Parses the paths in `sync.ignoreFields`, which name the fields that keep their live value.

`spec.replicas` names a field or a map key. `metadata.annotations["example.com/x"]` names a key with dots or brackets.
`spec.containers[*].env` names a field of every list element, and `spec.containers[0].env` that of the first element.
"""

import re
from collections.abc import Sequence

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class

_STEP = re.compile(r"""\.?(?P<name>[^.\[\]"'\s]+)|\[(?P<index>\*|\d+)\]|\[(?P<quote>["'])(?P<key>.+?)(?P=quote)\]""")


@value_class
class FieldPath:
    """The steps to a field: a key of a map, the index of an element, or None for every element."""

    steps: tuple[str | int | None, ...]

    def covers(self, place: Sequence[str | int]) -> bool:
        """Whether this path names that location, or one above it."""
        return len(place) >= len(self.steps) and all(map(_fits, self.steps, place, strict=False))

    def __str__(self) -> str:
        return "".join(map(_format_step, self.steps)).removeprefix(".")


def _fits(step: str | int | None, part: str | int) -> bool:
    return isinstance(part, int) if step is None else step == part and type(step) is type(part)


def _format_step(step: str | int | None) -> str:
    if isinstance(step, str):
        return f".{step}" if re.fullmatch(r"""[^.\[\]"'\s]+""", step) else f'["{step}"]'
    return "[*]" if step is None else f"[{step}]"


def parse(text: str) -> FieldPath:
    """Parse a path. Raises Invalid with the path and the position of the error."""
    steps: list[str | int | None] = []
    at = 0
    while at < len(text):
        found = _STEP.match(text, at)
        if found is None or not _is_valid_step(found, first=not steps):
            raise Invalid(
                Reason.INVALID,
                f"ignoreFields: {text!r} is invalid at character {at + 1}: write it like spec.replicas, "
                'spec.containers[*].env or metadata.annotations["example.com/key"]',
            )
        steps.append(_step(found))
        at = found.end()
    if not steps:
        raise Invalid(Reason.INVALID, "ignoreFields: a path is empty: name a field, such as spec.replicas, or remove the entry")
    return FieldPath(tuple(steps))


def _is_valid_step(found: re.Match[str], *, first: bool) -> bool:
    """Whether a step is valid here. A path begins with a name, and a dot precedes only the later names."""
    return first != found[0].startswith(".") if found["name"] is not None else not first


def _step(found: re.Match[str]) -> str | int | None:
    if found["index"] is not None:
        return None if found["index"] == "*" else int(found["index"])
    return found["name"] or found["key"]
