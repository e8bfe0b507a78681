"""Builds the status of a v2 TemplateInstance."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any

from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.stakater.v2status import MATCHED_MAX
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance, ResolvedParameter
from copyhold.manager.reconcile.report.status import next_parents
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.stakater.generated.report import rendering_fields, warnings
from copyhold.manager.stakater.v2.outputs import OutputValues
from copyhold.policy.stakater.outputs import text
from copyhold.policy.stakater.v2status import Stage, Summary, build_conditions, phase_of, rendered_resources, skipped_hooks

OLD_LISTS = (
    "parameters that list objects have the values of release 0.1.0, in which jsonPath .items is a list inside a list:"
    " the next edit of the Template or the instance ends that, so remove workarounds such as `index .parameters.x 0` with it"
)


def build_status(
    state: ParentState, summary: Summary, tracked: Sequence[str], made: RenderedInstance | None, back: OutputValues | None
) -> Manifest:
    """The status after a reconcile. If `made` or `back` is None, the fields that depend on it keep their previous values."""
    before, generation = state.parent.status, state.parent.generation
    status: dict[str, Any] = {
        "observedGeneration": generation if summary.good else before.get("observedGeneration"),
        "phase": phase_of(summary),
        "resolvedParameters": before.get("resolvedParameters"),
        "resolvedTemplateRef": before.get("resolvedTemplateRef"),
        "matchedNamespaces": before.get("matchedNamespaces"),
        "renderedResources": rendered_resources(state.records, summary.disposal, before.get("renderedResources") or ()),
        "trackedGVKs": list(tracked) or None,
        "firstAppliedAt": before.get("firstAppliedAt") or (summary.now if summary.clean else None),
        "outputs": before.get("outputs"),
        "outputsObservedAt": before.get("outputsObservedAt"),
        "heirs": next_parents(state.records) or None,
    }
    if made is not None:
        status["resolvedParameters"] = resolved_parameters(made)
        status["resolvedTemplateRef"] = _reference(made.template)
    notes = _fallbacks(status["resolvedParameters"] or ()) if made is not None or summary.failure is None else []
    if made is not None and keeps(state.parent.object, OldBehaviour.NESTS_LISTS, made.template):
        notes.append(OLD_LISTS)
    if made is not None or summary.failure is not None:
        matched = _matched_namespaces(state)
        status["matchedNamespaces"] = matched[:MATCHED_MAX] or None
        if len(matched) > MATCHED_MAX:
            notes.append(f"{len(matched)} namespaces match, and status.matchedNamespaces lists the first {MATCHED_MAX}")
    if back is not None and back.values != status["outputs"]:
        status |= {"outputs": back.values, "outputsObservedAt": summary.now}
    conditions = before.get("conditions") or ()
    hooks = _reported_hooks(conditions) if made is None else skipped_hooks(made.hooks)
    rendered = [] if made is None else [made]
    status |= rendering_fields(state.parent, rendered)
    summary = replace(summary, warnings=warnings(state.parent, rendered, frozen=summary.frozen))
    status["conditions"] = build_conditions(replace(summary, parameters="; ".join(notes), hooks=hooks), conditions)
    return {name: value for name, value in status.items() if value is not None}


def _reported_hooks(conditions: Iterable[Manifest]) -> str:
    return next(
        (each.get("message", "") for each in conditions if (each["type"], each["status"]) == (Stage.RENDERED, "True")), ""
    )


def _matched_namespaces(state: ParentState) -> list[str]:
    """The source of a `namespaceSelector` is watched for the namespaces that matched, and every other source for all ("")."""
    return sorted({namespace for namespaces in state.last_plan.sources.values() for namespace in namespaces} - {""})


def _fallbacks(parameters: Iterable[Manifest]) -> list[str]:
    used = [f"{each['name']} ({each['fallbackReason']})" for each in parameters if each.get("fallbackReason")]
    return [f"defaultValue is used for {', '.join(used)}"] if used else []


def resolved_parameters(made: RenderedInstance) -> list[Manifest]:
    """The source of each parameter. The value is included only if the Template sets `exposeInStatus`, and never from a Secret."""
    shown = _exposed((made.template.get("spec") or {}).get("parameters") or ())
    return [_parameter(each, exposed=each.name in shown and not _is_secret(each)) for each in made.parameters]


def _is_secret(resolved: ResolvedParameter) -> bool:
    source = resolved.source or {}
    return not resolved.fallback and ("secretKeyRef" in source or text_at(source, "objectFieldRef", "kind") == "Secret")


def _exposed(declared: Iterable[Manifest]) -> frozenset[str]:
    return frozenset(each["name"] for each in declared if each.get("exposeInStatus"))


def _parameter(resolved: ResolvedParameter, *, exposed: bool) -> Manifest:
    value = {"value": text(resolved.value)} if exposed else {}
    source = {"valueFrom": resolved.source} if resolved.source is not None else {}
    default = {"usedDefault": True, "fallbackReason": str(resolved.fallback)} if resolved.fallback else {}
    return {"name": resolved.name, **value, **source, **default}


def _reference(template: Manifest) -> Manifest:
    metadata = template["metadata"]
    return {"name": metadata["name"], "namespace": metadata["namespace"], "generation": metadata.get("generation", 0)}
