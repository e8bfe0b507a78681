"""Shortens a failing history, and describes the failure."""

from contextlib import suppress

from tests.model.outcome import outcome
from tests.model.steps import show
from tests.model.world import Unclear, World

MAX_RUNS = 60

VARIABLE = "COPYHOLD_MODEL_HISTORY"
KILLS = "COPYHOLD_MODEL_KILLS"


def shrink(failure, run, possible=None):
    """Remove steps as long as the history fails. `possible` removes the steps that depended on a removed one."""
    tried = {show(failure.history)}
    while True:
        for candidate in map(possible or _possible, _shorter(failure.history)):
            if candidate and show(candidate) not in tried and len(tried) <= MAX_RUNS:
                tried.add(show(candidate))
                if shorter := run(candidate):
                    failure = shorter
                    break
        else:
            return failure


def report(failure, server, kills=0, tests="tests/model/test_histories.py"):
    """The broken rule, the history, and the command that replays it on the `embedded` or the `real` server."""
    text, seed = show(failure.history), f" {KILLS}={kills}" if kills else ""
    command = f"{VARIABLE}='{text}'{seed} .venv/bin/pytest {tests} -k 'replayed and {server}'"
    return f'{failure.rule}\n\n    "{text}",\n\n{command}'


def _shorter(history):
    """The history without all steps of one kind or with one argument, and then without one step."""
    steps = [(at, step) for at, burst in enumerate(history) for step in burst]
    words = dict.fromkeys(word for _, step in steps for word in step[:3])
    cuts = [[each for each in steps if word in each[1][:3]] for word in words]
    for cut in [*sorted((cut for cut in cuts if steps[-1] not in cut), key=len, reverse=True), *([each] for each in steps)]:
        yield [tuple(step for step in burst if (at, step) not in cut) for at, burst in enumerate(history)]


def _possible(history):
    """The history without the bursts that depended on a removed step."""
    world, kept = World(), []
    for burst in filter(None, history):
        with suppress(Unclear):
            world = outcome(world, burst)
            kept.append(burst)
    return kept
