"""Builds the status of a v2 Template: whether it can be rendered, and which instances block its deletion."""

from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.status_format import CURRENT_FORMAT, WAITS_FOR_EDIT, OldBehaviour, keeps, still_waiting
from copyhold.apis.values import value_class
from copyhold.policy.kube.conditions import condition
from copyhold.policy.stakater.frozen import mode
from copyhold.policy.stakater.v2status import UNENFORCED, V2Reason


class TemplatePhase(StrEnum):
    """`Invalid` means that the spec is wrong. `Error` means that the chart cannot be pulled or rendered."""

    VALID = "Valid"
    INVALID = "Invalid"
    ERROR = "Error"


@value_class
class TemplateVerdict:
    """The result of validating a Template. Each message is empty if its check passed, and None if the check did not run."""

    invalid: str = ""
    structural: bool = False  # `invalid` is about the fields of the spec, and not about the text of a template
    source: str | None = None  # why the chart cannot be pulled
    dry_run: str | None = None
    open_parameters: tuple[str, ...] = ()  # the dry run was skipped, because these parameters have no default
    bad_default: bool = False  # `invalid` is about the default of a parameter
    bad_values: bool = False  # `invalid` is about `helm.valuesTemplate`
    warning: str = ""  # an error of the dry run that may not occur for a real instance

    @property
    def phase(self) -> TemplatePhase:
        """The value of `status.phase`."""
        if self.invalid or (self.dry_run and self.source is None):
            return TemplatePhase.INVALID
        return TemplatePhase.ERROR if self.source or self.dry_run else TemplatePhase.VALID


def template_status(template: Manifest, verdict: TemplateVerdict, users: int, now: str, *, unenforced: bool = False) -> Manifest:
    """The status of a Template. `users` is the number of instances that refer to it."""
    generation = template["metadata"].get("generation", 0)
    before: Mapping[str, Mapping[str, Any]] = {
        each["type"]: each for each in (template.get("status") or {}).get("conditions") or ()
    }
    rows = [*_rows(verdict), *([_blocked(users)] if users and template["metadata"].get("deletionTimestamp") else [])]
    if ((template.get("spec") or {}).get("targetNamespaces") or {}).get("explicit") == {}:
        rows.append(_empty_explicit(template))
    if unenforced:
        rows.append(("EnforcementActive", "False", "WebhookInactive", UNENFORCED))
    elif mode(template) == "strict":
        rows.append(("EnforcementActive", "True", "WebhookActive", ""))
    emptied: Manifest = {WAITS_FOR_EDIT: []} if WAITS_FOR_EDIT in (template.get("status") or {}) else {}  # for the merge patch
    return {
        **CURRENT_FORMAT,
        **emptied,
        **still_waiting(template),
        "observedGeneration": generation,
        "phase": str(verdict.phase),
        "conditions": [condition(before.get(row[0]), *row, generation=generation, now=now) for row in rows],
    }


def blocked_message(users: int) -> str:
    """The message for a Template whose deletion is blocked by instances."""
    return f"Template is referenced by {users} TemplateInstance(s) and cannot be deleted"


_Row = tuple[str, str, str, str]


def _empty_explicit(template: Manifest) -> _Row:
    type_, effect = "OpenToAllNamespaces", "allows all namespaces, although it allowed none in release 0.1.0"
    if keeps(template, OldBehaviour.ALLOWS_NO_NAMESPACE):
        type_, effect = (
            Reason.CLOSED_SINCE_UPGRADE,
            "allows no namespace as in release 0.1.0, and all after the next edit of spec",
        )
    return (
        type_,
        "True",
        "EmptyExplicit",
        f"the empty spec.targetNamespaces.explicit {effect}: remove it, or set its allow or deny",
    )


def _blocked(users: int) -> _Row:
    return "Deleting", "False", "DeletionBlocked", blocked_message(users)


def _rows(verdict: TemplateVerdict) -> Iterator[_Row]:
    yield _valid(verdict)
    if verdict.bad_default:
        yield "ParametersValid", "False", Reason.INVALID_PARAMETER, verdict.invalid
    elif not verdict.structural:
        yield "ParametersValid", "True", V2Reason.PARAMETERS, ""
    if verdict.bad_values:
        for skipped in ("SourceAccessible", "DryRunRendered"):
            yield skipped, "False", "ValidationFailed", "not checked, because helm.valuesTemplate is invalid"
    if verdict.source:
        yield "SourceAccessible", "False", "RepositoryUnreachable", verdict.source
    elif verdict.source is not None:
        yield "SourceAccessible", "True", "RepositoryReachable", ""
    if verdict.open_parameters:
        yield "DryRunRendered", "False", "DryRunSkipped", _skipped(verdict.open_parameters, verdict.warning)
    elif verdict.dry_run:
        yield "DryRunRendered", "False", "RenderFailed", verdict.dry_run
    elif verdict.dry_run is not None:
        warning = verdict.warning and f"an instance that uses the defaults will fail: {verdict.warning}"
        yield "DryRunRendered", "True", "RenderSucceeded", warning


def _valid(verdict: TemplateVerdict) -> _Row:
    if verdict.invalid:
        return "Valid", "False", "SpecInvalid" if verdict.structural else "ValidationFailed", verdict.invalid
    if verdict.dry_run:
        return "Valid", "False", "ValidationFailed", verdict.dry_run
    if verdict.source:
        return "Valid", "Unknown", "RepositoryUnreachable", "unknown until the chart can be pulled"
    return "Valid", "True", "ValidationSucceeded", ""


def _skipped(parameters: Sequence[str], warning: str) -> str:
    tried = f"; rendering with placeholder values failed: {warning}" if warning else ""
    return f"the Template was not rendered, because these parameters have no literal value: {', '.join(parameters)}{tried}"
