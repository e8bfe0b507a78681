"""Keeps `status.rollout.history`: the last changes, with their causes and results.

`digests.rendered` is the ID of a change. To name the source that has caused one, the status keeps a *version* of each source
that several units share: `NAME/CONTENT`, both as short digests.
"""

from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime

from copyhold.policy.kube.conditions import cut
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.sections import HistoryEntry
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.wording.lists import some

MAX_ENTRIES = 5
MAX_SOURCES = 50  # the change of a further source is listed without its name
MAX_CAUSE_LENGTH = 300

REPLACED = "Replaced"
"""The result of a change that was progressing when the next one arrived."""


def with_cause(before: Progress, after: Progress, sources: Mapping[str, str], generation: int, now: datetime) -> Progress:
    """Add an entry if `after` has another change than `before`. `sources` has the digests of the shared sources by name."""
    versions = {name: f"{digest_of(name)[:8]}/{sources[name][:8]}" for name in sorted(sources)[:MAX_SOURCES]}
    after = replace(after, digests=replace(after.digests, sources=frozenset(versions.values())))
    if before.phase is Phase.COMPLETE and after.phase is not Phase.COMPLETE:
        after = replace(after, digests=replace(after.digests, began=digest_of([before.digests.began, after.digests.revision])))
    if after.phase is Phase.COMPLETE or after.digests.rendered == before.digests.rendered:
        return after

    time = format_time(now)
    entry = HistoryEntry(after.digests.rendered, generation, _cause(before, after, versions), time)
    history = (*(_close_entry(earlier, time) for earlier in before.history), entry)
    return with_result(replace(after, history=history[-MAX_ENTRIES:]), now)


def with_result(progress: Progress, now: datetime) -> Progress:
    """Update the entry of the present change, until it has ended."""
    if not progress.history or progress.history[-1].ended_at:
        return progress
    entry = replace(
        progress.history[-1],
        ended_at=format_time(now) if progress.phase is Phase.COMPLETE else "",
        result=str(progress.phase),
        updated=progress.updated,
        failed=len(progress.failures),
        total=progress.total,
    )
    return replace(progress, history=(*progress.history[:-1], entry))


def _close_entry(entry: HistoryEntry, time: str) -> HistoryEntry:
    """The entry of an earlier change, with an end and a final result."""
    result = REPLACED if entry.result == Phase.PROGRESSING else entry.result
    return replace(entry, ended_at=entry.ended_at or time, result=result)


def _cause(before: Progress, after: Progress, versions: Mapping[str, str]) -> str:
    """Describe what has caused the new change. `versions` has the version of each source by name."""
    if not before.digests.revision:
        return "first rollout"
    if not before.digests.declared:  # release 0.2.0 has stored it
        return "spec or source changed"

    outdated_names = {version.partition("/")[0] for version in before.digests.sources - after.digests.sources}
    changed = [name for name, version in versions.items() if version.partition("/")[0] in outdated_names]
    causes = ["spec edited"] if after.digests.declared != before.digests.declared else []
    if changed:
        causes.append(f"source changed: {some(changed)}")
    return cut("; ".join(causes), MAX_CAUSE_LENGTH) or "source or parent changed"
