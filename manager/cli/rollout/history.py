"""Prints the last changes of a parent for `copyhold rollout history`."""

import json

import click

from copyhold.apis.kind import Parent
from copyhold.manager.cli.shared.columns import aligned
from copyhold.manager.cli.shared.terminal import say
from copyhold.policy.rollout.sections import HistoryEntry, stored_section
from copyhold.policy.rollout.steering import stored_progress

COLUMNS = ("CHANGE", "GENERATION", "STARTED", "RESULT", "UPDATED", "FAILED", "CAUSE")


def print_history(parent: Parent, output: str) -> None:
    """Print the oldest change first, as `text` or `json`. Raises Blocked if the parent has no rollouts."""
    entries = stored_progress(parent).history
    if output == "json":
        click.echo(json.dumps({"history": list(map(stored_section, entries))}, indent=2))
    elif entries:
        click.echo("\n".join(aligned([COLUMNS, *map(_row, entries)])))
    else:
        say(f"{parent} has no recorded change: the history starts with the next rollout")


def _row(entry: HistoryEntry) -> tuple[str, ...]:
    updated = f"{entry.updated}/{entry.total}"
    return entry.change, str(entry.generation), entry.started_at, entry.result, updated, str(entry.failed), entry.cause
