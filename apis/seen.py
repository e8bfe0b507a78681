"""The values of `Record.seen`: the observation on which the state of a record depends.

Each type is a string in its stored form, because all of them share one field of the status, and a caller may pass a plain string.
"""

import re
from typing import Self

_GENERATION = "generation "
_DIGEST = re.compile(r"[0-9a-f]{16}")


class ConflictBasis(str):
    """The state in which an apply had a conflict. The apply is retried when this state changes."""

    __slots__ = ()

    @classmethod
    def of(cls, *, payload: str, version: str, forcing: str) -> Self:
        """The basis for a payload digest, a resourceVersion, and the setting that could override the conflict."""
        return cls(f"{payload}:{version}:{forcing}")

    @property
    def payload(self) -> str:
        """The digest of the payload that had the conflict."""
        return self.partition(":")[0]

    def is_about(self, *, payload: str, version: str) -> bool:
        """Whether the conflict was between this payload and this version of the object."""
        return self.startswith(f"{payload}:{version}:")


class RemovalDigest(str):
    """The value of the annotation `copyhold.dev/confirm-prune` that confirms the removal of the target."""

    __slots__ = ()


class KeptGeneration(str):
    """The parent's generation at an upgrade. A target that had left the scope is kept until the generation changes."""

    __slots__ = ()

    @classmethod
    def of(cls, generation: int) -> Self:
        """The value for this generation."""
        return cls(f"{_GENERATION}{generation}")


class MissingTarget(str):
    """Another client has deleted the target, and the repair waits for its wave. The only value is `MISSING_TARGET`."""

    __slots__ = ()


MISSING_TARGET = MissingTarget("Missing")

Seen = ConflictBasis | RemovalDigest | KeptGeneration | MissingTarget


def parse_seen(text: str) -> Seen | str:
    """The typed value of a stored text. An empty or unknown text stays a plain string."""
    if not text:
        return ""
    if text == MISSING_TARGET:
        return MISSING_TARGET
    if text.startswith(_GENERATION):
        return KeptGeneration(text)
    if ":" in text:
        return ConflictBasis(text)
    return RemovalDigest(text) if _DIGEST.fullmatch(text) else text
