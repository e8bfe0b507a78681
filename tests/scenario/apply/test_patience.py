"""`apply` reports a failure only after its message has stopped changing."""

from types import SimpleNamespace

from apis.copyhold.globaltenantresource import KIND
from apis.kind import Parent
from manager.apply import following
from policy.apply.progress import Outcome, State


def failed(message):
    ready = {"type": "Ready", "status": "False", "reason": "Failed", "message": message, "observedGeneration": 1}
    return Parent(KIND, {"metadata": {"name": "a", "uid": "1", "generation": 1}, "status": {"conditions": [ready]}})


async def test_a_failure_that_still_changes_is_followed(monkeypatch):
    monkeypatch.setattr(following, "PATIENCE", 0)
    monkeypatch.setattr(following, "FIRST_DELAY", 0)
    versions = map(failed, ["3 failed", "2 failed", "1 failed", "1 failed"])

    async def read(_parent):
        return next(versions)

    outcomes = await following.follow(SimpleNamespace(read=read), [failed("")], 60, print)
    assert outcomes == [Outcome(State.FAILED, "1 failed")]
