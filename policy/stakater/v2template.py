"""Builds the status of a v2 Template: whether it can be rendered, and which instances block its deletion."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Any

from apis.meta import Manifest
from policy.kube.conditions import condition
from policy.stakater.v2status import UNENFORCED, V2Reason


class TemplatePhase(StrEnum):
    """`Invalid`: its author must act. `Error`: something outside of the cluster does not answer."""

    VALID = "Valid"
    INVALID = "Invalid"
    ERROR = "Error"


@dataclass(frozen=True, slots=True)
class TemplateVerdict:
    """What a look at a Template found; each text says what is wrong, and "" that nothing is.

    `structural`: the spec does not fit together (SpecInvalid), rather than a text in it that cannot be read. `source` None: it
    has no chart, or nobody looked. `dry_run` None: nobody tried; `open_parameters` are those without a literal, for which a dry
    run is skipped.
    """

    invalid: str = ""
    structural: bool = False
    source: str | None = None
    dry_run: str | None = None
    open_parameters: tuple[str, ...] = ()

    @property
    def phase(self) -> TemplatePhase:
        """The one word that sums it up."""
        if self.invalid or self.dry_run:
            return TemplatePhase.INVALID
        return TemplatePhase.ERROR if self.source else TemplatePhase.VALID


def template_status(template: Manifest, verdict: TemplateVerdict, users: int, now: str, *, unenforced: bool = False) -> Manifest:
    """The status of a Template that `users` instances name."""
    generation = template["metadata"].get("generation", 0)
    before: Mapping[str, Mapping[str, Any]] = {
        each["type"]: each for each in (template.get("status") or {}).get("conditions") or ()
    }
    rows = [*_rows(verdict), *([_blocked(users)] if users and template["metadata"].get("deletionTimestamp") else [])]
    if unenforced:
        rows.append(("StrictEnforced", "False", V2Reason.UNENFORCED, UNENFORCED))
    return {
        "observedGeneration": generation,
        "phase": str(verdict.phase),
        "conditions": [condition(before.get(row[0]), *row, generation=generation, now=now) for row in rows],
    }


def blocked_message(users: int) -> str:
    """Why a Template that is being deleted stays."""
    return f"Template is referenced by {users} TemplateInstance(s) and cannot be deleted"


_Row = tuple[str, str, str, str]


def _blocked(users: int) -> _Row:
    return "Deleting", "False", "DeletionBlocked", blocked_message(users)


def _rows(verdict: TemplateVerdict) -> Iterator[_Row]:
    yield _valid(verdict)
    if verdict.source:
        yield "SourceAccessible", "False", "RepositoryUnreachable", verdict.source
    elif verdict.source is not None:
        yield "SourceAccessible", "True", "RepositoryReachable", ""
    if verdict.open_parameters:
        yield "DryRunRendered", "False", "DryRunSkipped", _skipped(verdict.open_parameters)
    elif verdict.dry_run:
        yield "DryRunRendered", "False", "RenderFailed", verdict.dry_run
    elif verdict.dry_run is not None:
        yield "DryRunRendered", "True", "RenderSucceeded", ""


def _valid(verdict: TemplateVerdict) -> _Row:
    if verdict.invalid:
        return "Valid", "False", "SpecInvalid" if verdict.structural else "ValidationFailed", verdict.invalid
    if verdict.dry_run:
        return "Valid", "False", "ValidationFailed", verdict.dry_run
    if verdict.source:
        return "Valid", "Unknown", "RepositoryUnreachable", "unknown until the chart can be pulled"
    return "Valid", "True", "ValidationSucceeded", ""


def _skipped(parameters: Sequence[str]) -> str:
    return f"the Template was not rendered, because these parameters have no literal value: {', '.join(parameters)}"
