"""What rendering an instance of a Template came to: the documents, and what its status tells of how they were made."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from apis.meta import Manifest
from apis.problems import Problem
from manager.render.documents import Document


@dataclass(frozen=True, slots=True)
class ResolvedParameter:
    """One parameter as resolved; `source` is its `valueFrom` as written. Its value is shown only where that is asked for."""

    name: str
    value: Any
    source: Manifest | None = None


@dataclass(frozen=True, slots=True)
class MappedObject:
    """A Secret or ConfigMap that is copied, and what kept it from being read."""

    kind: str
    name: str
    problem: Problem | None = None


@dataclass(frozen=True, slots=True)
class RenderedInstance:
    """One unit's share. `problems` are those of single sources: what could be rendered is applied, and nothing is removed.

    `space` is the UID of the namespace that it was rendered for. `unserved`: a kind that it should have read is not served, and
    something stands in for it until it is.
    """

    template: Manifest
    documents: Sequence[Document] = ()
    parameters: Sequence[ResolvedParameter] = ()
    mapped: Sequence[MappedObject] = ()
    problems: Sequence[Problem] = ()
    space: str = ""
    unserved: bool = False
