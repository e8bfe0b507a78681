"""Formats the part of `copyhold explain` that says what would remove an object."""

from collections.abc import Iterator, Sequence

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.cli.explain.removals import Removal
from copyhold.manager.cli.plan.output.targets import when
from copyhold.policy.plan.decision import Verb

RESULTS = {
    Verb.REMOVE: "the object is deleted",
    Verb.RELEASE: "the parent's fields are released",
    Verb.ORPHAN: "the object is orphaned",
}


def removal_rows(removals: Sequence[Removal]) -> Iterator[tuple[str, str]]:
    """The heading and the text of each line: a result, followed by its causes."""
    causes: dict[str, list[str]] = {}
    for removal in removals:
        causes.setdefault(_result(removal), []).append(removal.cause.text)
    for result, texts in causes.items():
        yield "  removal", result
        yield from (("", f"if {text}") for text in texts)


def _result(removal: Removal) -> str:
    target = removal.result
    if isinstance(target, Problem):
        return f"the result is unknown ({target.reason}): {target}"
    final = target.outcome
    if final.verb not in RESULTS:
        return f"the parent skips the object ({final.reason}): {final.message}".removesuffix(": ")
    data = " with any data in it" if final.deletes_data else ""
    confirmation = "" if removal.needs_confirmation else ", without a confirmation"
    text = f"{RESULTS[final.verb]}{data}{when(target)}{confirmation}"
    if removal.kept_by:
        return f"{text}; the object stays as long as {' or '.join(removal.kept_by)} manages it"
    return text if final.verb == Verb.REMOVE else f"{text}; the object stays"


def removal_document(removal: Removal) -> Manifest:
    """An entry of `parents[].removals`."""
    cause: Manifest = {"trigger": str(removal.cause.trigger), "cause": removal.cause.text}
    target = removal.result
    if isinstance(target, Problem):
        return cause | {"problem": {"reason": str(target.reason), "message": str(target)}}
    final = target.outcome
    result = {"verb": str(final.verb), "reason": str(final.reason), "needsConfirmation": removal.needs_confirmation}
    optional = {
        "message": final.message,
        "deletesData": final.deletes_data,
        "waits": target.wait_ends,
        "keptBy": list(removal.kept_by),
    }
    return cause | result | {name: value for name, value in optional.items() if value}
