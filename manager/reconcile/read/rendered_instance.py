"""The result of rendering an instance of a Template: its documents, and the details that its status reports."""

from collections.abc import Mapping, Sequence
from dataclasses import field
from typing import Any

from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.render.documents import Document
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.withheld import withhold


@value_class
class ResolvedParameter:
    """The value of a parameter, and its `valueFrom`. The status shows the value only if the Template asks for that."""

    name: str
    value: Any
    source: Manifest | None = None
    fallback: str = ""  # why it has its `defaultValue`


@value_class
class MappedObject:
    """A Secret or ConfigMap that is copied, and the problem of reading it, if any."""

    kind: str
    name: str
    problem: Problem | None = None


@value_class
class GeneratedValues:
    """The findings about the targets that have generated values, such as a random password from a chart.

    The plan must use the `observed` state. A newer one could be that of a restore, whose values the apply would overwrite.
    """

    observed: Mapping[Key, Live | None] = field(default_factory=dict)
    warnings: Sequence[tuple[Reason, str]] = ()  # a condition, and the field or the cause that it names
    retry_after: float | None = None  # seconds until an unreachable repository is tried again
    waiting: Problem | None = None  # an edit waits for the user, so the documents are those from before it


@value_class
class RenderedInstance:
    """An instance, rendered for one unit."""

    template: Manifest
    documents: Sequence[Document] = ()
    parameters: Sequence[ResolvedParameter] = ()
    mapped: Sequence[MappedObject] = ()
    problems: Sequence[Problem] = ()  # errors of single sources: the documents are applied, but nothing is pruned
    space: str = ""  # the UID of the namespace
    unserved: bool = False  # a source's kind is not served, and a default was used instead
    hooks: Sequence[Ref] = ()  # the Helm hooks of the chart, which are not applied
    withheld: frozenset[str] = field(default=frozenset(), repr=False)  # values from Secrets, which no message may quote
    generated: GeneratedValues | None = None  # None: no rendering is stored

    @property
    def waiting(self) -> Problem | None:
        """The problem of an edit that waits. The documents are complete, so they are applied, and the rest is pruned."""
        problem = self.generated.waiting if self.generated else None
        if problem is None:
            return None
        return problem.reworded(withhold(problem.message, self.withheld))
