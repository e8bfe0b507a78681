"""When a command stops waiting: after the answer to its request, or else after a delay."""

from copy import deepcopy
from math import inf
from types import SimpleNamespace
from unittest.mock import AsyncMock, call

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import REQUEST_RECONCILE, Key
from copyhold.manager.cli.apply import reconcile_requests, wait, write_order
from copyhold.manager.cli.apply.rules.progress import Outcome, State
from copyhold.policy.agenda.requests import HANDLED


def failed(message):
    ready = {"type": "Ready", "status": "False", "reason": "Failed", "message": message, "observedGeneration": 1}
    return Parent(KIND, {"metadata": {"name": "a", "uid": "1", "generation": 1}, "status": {"conditions": [ready]}})


async def test_a_failure_that_still_changes_is_followed(monkeypatch):
    monkeypatch.setattr(wait, "PATIENCE", 0)
    monkeypatch.setattr(wait, "FIRST_DELAY", 0)
    versions = map(failed, ["3 failed", "2 failed", "1 failed", "1 failed"])

    async def read(_parent):
        return next(versions)

    outcomes = await wait.follow(SimpleNamespace(read=read), [failed("")], 60, print)
    assert outcomes == [Outcome(State.FAILED, "1 failed")]


def answering(monkeypatch, *messages):
    """A session whose failed parent answers each request with the next message."""
    live = failed("old").object
    live["status"][HANDLED] = ""
    answers = iter(messages)

    async def annotate(_cluster, _parent, annotations, _manager):
        live["metadata"]["annotations"] = annotations
        live["status"] = failed(next(answers)).status | {HANDLED: annotations[REQUEST_RECONCILE]}

    async def read(_parent):
        return Parent(KIND, deepcopy(live))

    monkeypatch.setattr(reconcile_requests, "annotate", annotate)
    monkeypatch.setattr(wait, "FIRST_DELAY", 0)
    return SimpleNamespace(read=read, cluster=None)


async def test_a_predicted_failure_ends_the_wait_with_its_answer(monkeypatch):
    monkeypatch.setattr(wait, "PATIENCE", inf)
    outcomes = await wait.reconcile(answering(monkeypatch, "new"), [failed("")], inf, print)
    assert outcomes == [Outcome(State.FAILED, "new")]


@pytest.mark.parametrize("earlier", [[], [failed("")]], ids=["tenant", "parent"])
@pytest.mark.parametrize("answers", [True, False], ids=["current", "older"])
async def test_only_an_older_controller_needs_a_delay_between_two_writes(monkeypatch, earlier, answers):
    session = answering(monkeypatch, "new") if answers else SimpleNamespace(read=AsyncMock(return_value=failed("")))
    sleep = AsyncMock()
    monkeypatch.setattr(write_order, "asyncio", SimpleNamespace(sleep=sleep))
    monkeypatch.setattr(write_order, "WATCH_DELAY", inf)
    await write_order.await_controller(session, earlier, Key(KIND.group, KIND.kind, "", "b"))
    assert (call(inf) in sleep.await_args_list) == (not answers)
