"""The values of `Record.seen`: the observation on which the state of a record depends. A new one replaces the last."""

from typing import NamedTuple

from copyhold.apis.values import value_class


class ConflictBasis(NamedTuple):
    """The state in which an apply had a conflict. The apply is retried when this state changes."""

    payload: str  # the digest of the manifest
    version: str  # the resourceVersion of the object
    forcing: str = ""  # the setting that could override the conflict


@value_class
class RemovalDigest:
    """The value of the annotation `copyhold.dev/confirm-prune` that confirms the removal of the target."""

    digest: str


@value_class
class KeptGeneration:
    """The parent's generation at an upgrade. A target that had left the scope is kept until the generation changes."""

    generation: int


@value_class
class MissingTarget:
    """Another client has deleted the target, and the repair waits for its wave."""


type Seen = ConflictBasis | RemovalDigest | KeptGeneration | MissingTarget
