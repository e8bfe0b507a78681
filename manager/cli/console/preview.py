"""Shows a permit's preview as a diff. `status.preview` has only field paths, so the current values are read as the reviewer."""

import asyncio
import re
from collections.abc import Iterator
from difflib import SequenceMatcher
from typing import Any, NamedTuple

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Problem
from copyhold.manager.cli.console.rules.manifests import HIDDEN
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.common.yaml_writer import to_yaml
from copyhold.manager.permits.snapshot.compare import key_of
from copyhold.manager.permits.snapshot.layout import targets_of
from copyhold.manager.permits.status import phase_of, status_of
from copyhold.policy.permits.activation.fail_safe import without_timers
from copyhold.policy.permits.status.fields import UNDECIDED
from copyhold.policy.ssa.fields import at, steps
from copyhold.policy.ssa.masking import is_secret, mask_targets


class Diff(NamedTuple):
    """A row of the preview, and its lines. Each line starts with `+`, `-`, a space, or `@` for a field path."""

    row: Manifest
    lines: list[str]
    note: str


async def preview(viewer: Viewer, permit: Manifest) -> list[Diff]:
    """The diff of each target."""
    status, metadata = without_timers(status_of(permit)), permit["metadata"]

    async def one(row: Manifest, target: Manifest) -> Diff:
        live, note = await _current(viewer, permit, target) if row.get("paths") and target else (None, "")
        return Diff(row, list(diff_lines(row, without_secret_values(target), live)), note)

    async def load() -> list[Diff]:
        targets = {Ref.of(each).key: each for each in targets_of(status["request"])} if "request" in status else {}
        return await asyncio.gather(*(one(row, targets.get(key_of(row), {})) for row in status.get("preview") or ()))

    return await viewer.cached((metadata["uid"], "preview"), load, version=metadata["resourceVersion"])


async def _current(viewer: Viewer, permit: Manifest, target: Manifest) -> tuple[Manifest | None, str]:
    """The live object, or why it is not shown."""
    if is_secret(target):
        return None, "The console does not read Secrets, so the current values are not shown."
    if phase_of(permit) not in UNDECIDED:
        return None, "The previous values are shown only during the review."
    ref = Ref.of(target)
    try:
        return await viewer.cluster.get(await viewer.cluster.resource(ref.api_version, ref.kind), ref.namespace, ref.name), ""
    except Problem as problem:
        return None, f"The current values are not shown, because you could not read them: {problem}"


def without_secret_values(target: Manifest) -> Manifest:
    """The target with only the keys of a Secret. The digests that release 0.1.0 stored would confirm a guessed value."""
    if not is_secret(target):
        return target
    masked = mask_targets([target])[0]
    return masked | {
        name: dict.fromkeys(masked[name], HIDDEN) for name in ("data", "stringData") if isinstance(masked.get(name), dict)
    }


def diff_lines(row: Manifest, target: Manifest, live: Manifest | None) -> Iterator[str]:
    """The whole manifest of a new object, or the changed fields of an existing one."""
    if row["verb"] == "Create":
        yield from (f"+ {line}" for line in _lines(target))
        return
    # A position in a merged list need not be the position in the manifest, so the whole list is compared.
    for path in dict.fromkeys(re.sub(r"\[\d+\].*", "", each) for each in row.get("paths") or ()):
        value = HIDDEN if is_secret(target) and steps(path)[:1] == ("data",) else at(target, steps(path))
        yield from field_diff(path, at(live, steps(path)), value)
        if value is None:
            yield "  (not in the manifest: the API server sets or removes this field)"


def field_diff(path: str, old: Any, new: Any) -> Iterator[str]:
    """The path of a field, and the lines of both values."""
    before, after = _lines(old), _lines(new)
    yield f"@ {path}"
    for tag, start, end, first, last in SequenceMatcher(None, before, after).get_opcodes():
        yield from (f"{' ' if tag == 'equal' else '-'} {line}" for line in before[start:end])
        yield from (f"+ {line}" for line in after[first:last] if tag != "equal")


def _lines(value: Any) -> list[str]:
    return [] if value is None else to_yaml(value).removesuffix("\n...\n").splitlines()
