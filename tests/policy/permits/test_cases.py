"""Known failures of other temporary access systems, as tests of the pure rules."""

import random
from collections.abc import Callable, Generator
from dataclasses import dataclass
from datetime import datetime

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.lifecycle import controller_steps, user_steps
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.schedule import Action, due
from copyhold.policy.permits.status.trail import append, verify
from copyhold.policy.permits.status.transition import Transition
from tests.policy.permits.build import (
    ALICE,
    MADE,
    SUE,
    TOM,
    UID,
    approved,
    at,
    begun,
    in_phase,
    permit,
    refusal,
    requested,
    snapshot,
    wish,
)
from tests.policy.permits.build import rules as approvals


@pytest.mark.parametrize("minutes", [60, 61, 60 * 24 * 365])
def test_approval_is_refused_from_the_deadline_on(minutes: float) -> None:
    status = requested(snapshot(approvals(deadline="1h")))
    refused = refusal(status, wish(status, "Approved"), now=at(minutes))
    assert (refused.code, "approvals.deadline" in refused.message) == (409, True)
    assert due(permit(status), at(minutes)).action == Action.EXPIRE
    assert user_steps.apply_request(permit(status), wish(status, "Approved"), SUE, at(59.9)).status["phase"] == "Approved"


@pytest.mark.parametrize(
    ("again", "refuses"),
    [
        pytest.param(ALICE, True, id="the requester"),
        pytest.param({**ALICE, "name": "alice@example.com"}, True, id="another name of the same UID"),
        pytest.param({**ALICE, "uid": "u-new"}, True, id="the same name with another UID"),
        pytest.param({"name": "alice", "type": "User"}, True, id="the same name without a UID"),
        pytest.param({**ALICE, "groups": ["sre", "system:masters"]}, True, id="in other groups"),
        pytest.param({"name": "Alice", "type": "User", "groups": []}, False, id="the name in another letter case"),
        pytest.param(SUE, False, id="another user"),
    ],
)
def test_requester_cannot_approve_with_the_same_name_or_uid(again: Manifest, refuses: bool) -> None:
    status = requested()
    if refuses:
        refused = refusal(status, wish(status, "Approved"), again)
        assert (refused.code, "asked for this permit" in refused.message) == (403, True)
    else:
        assert user_steps.apply_request(permit(status), wish(status, "Approved"), again, at(5)).status["phase"] == "Approved"


LATER = snapshot(startTime="2026-08-31T12:00:00Z")
"""Starts two hours after the creation of the permit."""


@pytest.mark.parametrize(
    ("status", "now", "action", "reason"),
    [
        pytest.param(approved(LATER), at(119), Action.AWAIT_START, "", id="before"),
        pytest.param(approved(LATER), at(120), Action.ACTIVATE, "", id="at its start"),
        pytest.param(
            approved(LATER),
            at(hours=26),
            Action.EXPIRE,
            "ApprovalLapsed",
            id="the start was missed",
        ),
        pytest.param(approved(), at(5), Action.ACTIVATE, "", id="no start"),
        pytest.param(
            approved(), at(5, hours=24), Action.EXPIRE, "ApprovalLapsed", id="no start time, and the approval has lapsed"
        ),
        pytest.param(begun(), at(34), Action.ACTIVATE, "", id="activation started"),
        pytest.param(begun(), at(35), Action.EXPIRE, "ExpiredBySystem", id="activation started, and the end has passed"),
        pytest.param(in_phase(Phase.ACTIVE), at(35), Action.EXPIRE, "ExpiredBySystem", id="active, and the end has passed"),
    ],
)
def test_scheduled_permit_starts_in_time_or_never(status: Manifest, now: datetime, action: Action, reason: str) -> None:
    found = due(permit(status), now)
    assert (found.action, found.reason) == (action, reason)


@pytest.mark.parametrize("phase", [phase for phase in Phase if phase != Phase.EXPIRED])
def test_ending_a_permit_overwrites_no_earlier_record(phase: Phase) -> None:
    before = in_phase(phase)
    change = user_steps.apply_request(permit(before), wish(before, "Expired"), TOM, at(10))
    assert change.step is not None
    assert (change.step.actor, change.step.reason) == (TOM, "ExpiredByUser")
    free = {"phase", "conditions", "observedGeneration", "keepUntil"}
    kept = {name: value for name, value in before.items() if name not in free}
    assert {name: value for name, value in change.status.items() if name not in free} == kept
    assert change.status.get("keepUntil", before.get("keepUntil")) is not None or "request" not in before
    if "keepUntil" in before:
        assert change.status["keepUntil"] == before["keepUntil"]


def test_member_of_both_teams_counts_as_one_reviewer() -> None:
    teams = [{"kind": "Group", "name": "a"}, {"kind": "Group", "name": "b"}]
    status = requested(snapshot(approvals(required=2, approvers=teams)))
    both = {"name": "tom", "type": "User", "groups": ["a", "b"]}
    once = user_steps.apply_request(permit(status), wish(status, "Approved"), both, at(5)).status
    assert once["phase"] == "Requested"
    for again in (both, both | {"groups": ["b"]}, both | {"uid": "u-tom"}):
        assert "has approved already" in refusal(once, wish(once, "Approved"), again, at(6)).message
    other = {"name": "sue", "type": "User", "groups": ["b"]}
    assert user_steps.apply_request(permit(once), wish(once, "Approved"), other, at(6)).status["phase"] == "Approved"


@dataclass
class Store:
    """One status with optimistic locking, as in an API server."""

    status: Manifest
    version: int = 0

    def write(self, status: Manifest, version: int) -> bool:
        """True if the status was stored."""
        if version != self.version:
            return False
        self.status, self.version = status, version + 1
        return True


def sign(text: bytes) -> tuple[str, str]:
    """A fake signature, because these tests are about ordering and not about keys."""
    return "key", text.decode()[::-1]


def signed(key: str, text: bytes, signature: str) -> bool:
    """Verify a fake signature."""
    return (key, signature) == sign(text)


Decide = Callable[[Manifest], tuple[Manifest, Transition] | None]
"""Maps the stored status to the next one, or to None if there is nothing to do."""


def party(store: Store, decide: Decide, now: datetime) -> Generator[None, None, bool]:
    """Read, decide and write, and retry after a conflict. Yields between the steps, and returns whether it wrote."""
    while True:
        status, version = store.status, store.version
        yield
        decided = decide(status)
        if decided is None:
            return False
        after = append(decided[0], UID, decided[1], now, sign)
        yield
        if store.write(after, version):
            return True
        yield


def user(phase: str, actor: Manifest, now: datetime) -> Decide:
    """A user who requests a phase, and gives up after a refusal."""

    def decide(status: Manifest) -> tuple[Manifest, Transition] | None:
        try:
            change = user_steps.apply_request(permit(status), wish(status, phase), actor, now)
        except Refused:
            return None
        return None if change.step is None else (change.status, change.step)

    return decide


def manager(now: datetime) -> Decide:
    """The controller, which expires the permit when that is due."""

    def decide(status: Manifest) -> tuple[Manifest, Transition] | None:
        found = due(permit(status), now)
        return controller_steps.expire(status, found.reason, now) if found.action == Action.EXPIRE else None

    return decide


def review() -> Manifest:
    """A status with an audit trail that waits for its review, with a deadline of one hour."""
    of = snapshot(approvals(deadline="1h"))
    first = append(*_apart(controller_steps.create(permit(), MADE)), MADE, sign)
    return append(*_apart(controller_steps.await_review(first, of, MADE)), MADE, sign)


def _apart(stepped: tuple[Manifest, Transition]) -> tuple[Manifest, str, Transition]:
    return stepped[0], UID, stepped[1]


@pytest.mark.e2e(but="Approved")
@pytest.mark.parametrize("wanted", ["Denied", "Approved", "Expired"])
def test_no_decision_is_lost_in_a_thousand_races(wanted: str) -> None:
    """The controller expires a permit while a user decides on it. The deadline has passed only on the controller's clock."""
    start, ends = review(), set()
    for seed in range(1000):
        store, chance = Store(start), random.Random(seed)
        parties = {
            "sue": party(store, user(wanted, SUE, at(59)), at(59)),
            "copyhold": party(store, manager(at(61)), at(61)),
        }
        wrote: dict[str, bool] = {}
        while parties:
            name = chance.choice(sorted(parties))
            try:
                next(parties[name])
            except StopIteration as stop:
                wrote[name] = stop.value
                del parties[name]
        made = store.status["transitions"][2:]
        assert verify(store.status["transitions"], UID, signed) is None
        assert store.status["phase"] == made[-1]["type"]
        assert [each["actor"]["name"] for each in made] == [name for name in wrote if wrote[name]]
        assert len(made) == 1
        ends.add(made[0]["reason"])
    assert len(ends) == 2  # each side won at least once
