"""The lines of text for one planned target."""

import json
from collections.abc import Iterator
from typing import Any

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.plan.output.subjects import granted, revoked
from copyhold.manager.client.planner.plan_report import Claims, PlannedTarget
from copyhold.manager.common.frontends import plain
from copyhold.manager.dryrun.preview import FieldChange, Preview
from copyhold.policy.kube.deep_json import expanded
from copyhold.policy.plan.decision import Verb

STYLES = {
    Verb.CREATE: "green",
    Verb.ADOPT: "green",
    Verb.APPLY: "yellow",
    Verb.SKIP: "dim",
    Verb.CONFLICT: "bold red",
    Verb.REMOVE: "red",
    Verb.RELEASE: "magenta",
    Verb.ORPHAN: "magenta",
}
VALUE = 60
"""The maximum length of a value that is shown."""


@value_class
class PlanLine:
    """One line of text, and how it is coloured on a terminal."""

    text: str
    style: str = ""


def row(head: str, text: str, style: str) -> PlanLine:
    """An indented line with two columns, and without control characters."""
    return PlanLine(plain(f"  {head:9} {text}"), style)


def when(target: PlannedTarget) -> str:
    """The waits as one phrase with a leading space, or nothing."""
    return f" {' and '.join(target.wait_ends)}" if target.waits else ""


def fails(target: PlannedTarget) -> bool:
    """Whether the target counts as an error."""
    return target.count in ("conflict", "failed")


def is_written(target: PlannedTarget) -> bool:
    """Whether the verb is a write that would succeed."""
    return target.verb != Verb.SKIP and not fails(target)


def subject_changes(target: PlannedTarget) -> list[str]:
    """The subjects that a binding loses and gains. "now" marks a change that happens although the write waits or fails."""
    now = ""
    if not is_written(target):
        now = " with its wave" if target.rollout_waits else " now"
    final = target.outcome
    changes = []
    for verb, first, last in (("revokes", revoked(target), revoked(final)), ("grants", granted(target), granted(final))):
        if first.subjects:
            changes.append(f"{verb} {first}{now}")
        if others := tuple(subject for subject in last.subjects if subject not in first.subjects):
            changes.append(f"{verb} {last._replace(subjects=others)}")
    return changes


def claim_lines(claims: Claims | None) -> Iterator[PlanLine]:
    """The claims that are deleted with the Namespace of the preceding line."""
    if claims is None:
        return
    if claims.unknown:
        yield row("", f"with all its PersistentVolumeClaims, which are unknown: {claims.unknown}", "bold red")
    for name in claims.names:
        yield row("", f"with its PersistentVolumeClaim {name}", "bold red")


def target_lines(target: PlannedTarget, subject: str) -> Iterator[PlanLine]:
    """The verb and the changes of the outcome. A waiting target has the reason and the message of its wait."""
    final = target.outcome
    preview = final.preview
    force = ", forced" if final.force and preview.taken else ""
    verb = "invalid" if isinstance(preview.problem, Invalid) else final.verb.lower()
    style = STYLES[final.verb] if preview.problem is None else "bold red"
    yield row(verb, f"{subject}{when(target)} ({target.reason}{force}){_message(target)}", style)
    if target.later and fails(final):
        yield row("", f"it will fail ({final.reason}){_message(final)}", "bold red")
    for change in subject_changes(target):
        yield row("", change, "yellow")
    yield from _change_lines(final)


def _message(target: PlannedTarget) -> str:
    if target.reason == Reason.PRUNE_BLOCKED and target.later:
        return ""  # the parent has it as a note
    return f": {target.message.removeprefix(f'{target.reason}: ')}" if target.message else ""


def _change_lines(target: PlannedTarget) -> Iterator[PlanLine]:
    preview, style = target.preview, STYLES[target.verb]
    if preview.recreated:
        yield row("", "the object is deleted and created again (immutable field)", "red")
    if target.deletes_data:
        yield row("", "any data in the object is deleted", "bold red")
    for change in preview.changes:
        yield row("", f"{change.path}{_values(change)}", style)
    if preview.marks and not preview.changes and target.verb == Verb.APPLY:
        yield row("", "only Copyhold's labels and annotations change", style)
    for path, manager in sorted(preview.taken.items()):
        yield row("", f"{path} {'is taken over from' if target.force else 'is owned by'} field manager {manager}", style)
    yield from (row("", text, style) for text in _release_notes(preview))
    if preview.falls and target.decision.source.policy.force:
        yield row("", "values that `force` has overwritten are not restored", style)


def _release_notes(preview: Preview) -> Iterator[str]:
    """What becomes of the fields that only this parent owns."""
    for path in preview.stays:
        yield f"{path} keeps this parent's value"
    if preview.stays:
        yield "the API server refuses the object without these fields: edit or delete it by hand afterwards"
    for path in preview.falls:
        if preview.defaults is None:
            yield f"{path} is removed, or returns to its default"
        else:
            yield f"{path} returns to its default" if path in preview.defaults else f"{path} is removed"
    if preview.falls and preview.defaults is None:
        yield "if the API server refuses the object without these fields, they keep this parent's values"


def _values(change: FieldChange) -> str:
    if change.before is None and change.after is None:
        return ""
    return f": {_value(change.before)} -> {_value(change.after)}"


def _value(value: Any) -> str:
    if value is None:
        return "(none)"
    text = json.dumps(value, default=expanded)
    return text if len(text) <= VALUE else f"{text[: VALUE - 4]} ..."
