"""Turns plans into the manifests that `copyhold render` prints."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.apis.values import value_class
from copyhold.manager.client.planner.plan_report import PlanReport, PlanState
from copyhold.policy.ssa.payload import Desired

HIDDEN = "<hidden>"
"""Replaces a value. It is not valid base64, so an API server rejects a Secret that contains it."""


@value_class
class Rendered:
    """One manifest, and the parent and field that it comes from. `hidden` is true if values were replaced."""

    manifest: Manifest
    source: str
    hidden: bool


def manifests(reports: Sequence[PlanReport], *, show_secrets: bool) -> Iterator[Rendered]:
    """The manifests that the parents apply, by parent and in the order of the writes."""
    for report in reports:
        for target in report.targets:
            desired = target.decision.item.desired
            if desired is not None and target.decision.item.condition is True:
                shown = desired.manifest if show_secrets else _hide(desired, report)
                ordered = {name: shown[name] for name in ("apiVersion", "kind", "metadata")} | shown
                yield Rendered(ordered, f"{report.parent}, {', '.join(desired.places)}", shown != desired.manifest)


def errors(reports: Sequence[PlanReport]) -> Iterator[str]:
    """The errors that make manifests missing or invalid."""
    for report in reports:
        messages = [str(report.problem)] if report.problem is not None else []
        messages += [f"{each.subject}{each.problem}" for each in report.problems]
        for target in report.targets:
            problems = (target.preview.problem, target.decision.item.condition) if target.decision.item.desired else ()
            messages += [f"{target.decision.key}: {each}" for each in problems if isinstance(each, Problem)]
        yield from (text if text.startswith(str(report.parent)) else f"{report.parent}: {text}" for text in messages)


def notes(reports: Sequence[PlanReport]) -> Iterator[str]:
    """The notes of the plans, and the targets that a condition leaves out."""
    for report in reports:
        yield from (f"{report.parent}: {note}" for note in report.notes)
        if report.standing == PlanState.DELETING:
            yield f"{report.parent}: is being deleted, so it applies nothing"
        for target in report.targets:
            if target.decision.item.condition is False:
                yield f"{report.parent}: {target.decision.key} is left out, because policy.condition is false"


def _hide(desired: Desired, report: PlanReport) -> Manifest:
    """Hide Secret values. A template can transform them in any way, so every value of an object that it renders is hidden."""
    manifest, metadata = desired.manifest, desired.manifest["metadata"]
    if desired.write_options.secret and _templates_see_secrets(report):
        identity = {name: metadata[name] for name in ("name", "namespace") if name in metadata}
        head = {"apiVersion": manifest["apiVersion"], "kind": manifest["kind"], "metadata": _mask(metadata) | identity}
        return {**_mask(manifest), **head}
    if (desired.ref.group, desired.ref.kind) != ("", "Secret"):
        return manifest
    if report.reads_secrets and "annotations" in metadata:  # some tools keep a copy of the data in an annotation
        manifest = manifest | {"metadata": metadata | {"annotations": _mask(metadata["annotations"])}}
    return manifest | ({"data": _mask(manifest["data"])} if "data" in manifest else {})


def _templates_see_secrets(report: PlanReport) -> bool:
    """False if the parent only copies Secrets."""
    groups = report.parent.intent().groups
    return any(group.instance is not None or replace(group, copies=()).reads_secrets for group in groups)


def _mask(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _mask(item) for key, item in value.items()}
    return [_mask(item) for item in value] if isinstance(value, list) else HIDDEN
