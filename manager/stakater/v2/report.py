"""The status of a v2 TemplateInstance, as its documents have it, without what memory writes. The write is the pass's."""

from collections.abc import Iterable, Sequence
from typing import Any

from apis.meta import Manifest
from manager.reconcile.rendered import Made, Resolved
from manager.reconcile.state import Tenure
from manager.stakater.v2.outputs import Lookback
from policy.stakater.outputs import text
from policy.stakater.v2status import Course, conditions, phase, rendered_resources


def status_of(tenure: Tenure, course: Course, tracked: Sequence[str], made: Made | None, back: Lookback | None) -> Manifest:
    """The status after a pass. What the pass did not come to (`made`, `back` None) stays as it was told before."""
    before, generation = tenure.parent.status, tenure.parent.generation
    status: dict[str, Any] = {
        "observedGeneration": generation if course.good else before.get("observedGeneration"),
        "phase": phase(course),
        "resolvedParameters": before.get("resolvedParameters"),
        "resolvedTemplateRef": before.get("resolvedTemplateRef"),
        "renderedResources": rendered_resources(tenure.records, course.disposal),
        "trackedGVKs": list(tracked) or None,
        "firstAppliedAt": before.get("firstAppliedAt") or (course.now if course.clean else None),
        "outputs": before.get("outputs"),
        "conditions": conditions(course, before.get("conditions") or ()),
    }
    if made is not None:
        status["resolvedParameters"] = resolved(made)
        status["resolvedTemplateRef"] = _reference(made.template)
    if back is not None:
        status["outputs"] = back.values
    return {name: value for name, value in status.items() if value is not None}


def resolved(made: Made) -> list[Manifest]:
    """Where each parameter's value came from; the value itself only where the Template asks for that."""
    shown = _exposed((made.template.get("spec") or {}).get("parameters") or ())
    return [_parameter(each, exposed=each.name in shown) for each in made.parameters]


def _exposed(declared: Iterable[Manifest]) -> frozenset[str]:
    return frozenset(each["name"] for each in declared if each.get("exposeInStatus"))


def _parameter(resolved: Resolved, *, exposed: bool) -> Manifest:
    value = {"value": text(resolved.value)} if exposed else {}
    source = {"valueFrom": resolved.source} if resolved.source is not None else {}
    return {"name": resolved.name, **value, **source}


def _reference(template: Manifest) -> Manifest:
    metadata = template["metadata"]
    return {"name": metadata["name"], "namespace": metadata["namespace"], "generation": metadata.get("generation", 0)}
