"""The response to one parent's write triggers the other parents that share the object."""

import asyncio
from typing import Any, cast

import pytest

from copyhold.apis.intent import Family
from copyhold.apis.record import Record
from copyhold.manager.app.wiring import WiredController
from copyhold.manager.controller.controller import Controller
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.pool import Renderer
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.ssa.ownership import Live
from tests.support.build import ME, OTHER, hold, item, live, parent, record, want
from tests.support.objects import Objects
from tests.support.timeouts import scaled

RECORDS = Resource("copyhold.dev", "v1alpha1", "TargetRecord", "targetrecords", namespaced=False)
PARENTS = Resource("copyhold.dev", "v1alpha1", "GlobalTenantResource", "globaltenantresources", namespaced=False)

TARGET = want()
BOTH = (hold(ME), hold(OTHER))
TAKEN = (hold(ME), hold(OTHER, fields="0000000000000000"))
"""The other parent's field set lost a field."""


def controller(**options: Any) -> Controller:
    """A controller that has not been started."""
    return WiredController(cast(Cluster, Objects()), cast(Renderer, None), cast(Schemas, None), ControllerSettings(**options))


def parent_state(of: Controller, uid: str, *records: Record) -> ParentState:
    """What the controller knows of a parent that it reconciles."""
    one = parent(uid, uid=uid)
    memory = Inventory(cast(Cluster, Objects()), one, RECORDS, PARENTS, inline=True)
    made = of.states[uid] = ParentState(one, memory, {each.key: each for each in records})
    return made


def applied(answer: Live | None, verb: Verb = Verb.APPLY, **known: Any) -> Outcome:
    """The outcome of a write with this response."""
    decision = Decision(item(None if verb == Verb.REMOVE else TARGET, live(*BOTH)), verb, record().reason, **known)
    return Outcome(decision, None if verb == Verb.REMOVE else record(), live=answer, wrote=True)


async def woken(of: Controller) -> set[str]:
    """The queued parents."""
    found = set()
    while len(of.queue):
        uid, _ = await of.queue.take(Family.NATIVE)
        of.queue.done(uid)
        found.add(uid)
    return found


@pytest.mark.parametrize(
    ("outcome", "expected"),
    [
        pytest.param(applied(live(*BOTH, version="11")), set(), id="the other parent keeps all its fields"),
        pytest.param(applied(live(*TAKEN, version="11")), {OTHER}, id="a field of the other parent was taken by force"),
        pytest.param(applied(None, Verb.REMOVE), {OTHER}, id="the other parent's target was deleted"),
    ],
)
async def test_write_response_queues_the_other_affected_parents(outcome: Outcome, expected: set[str]) -> None:
    """The watch event cannot trigger them, because it equals what the index already has."""
    subject = controller()
    mine, _ = parent_state(subject, ME, record()), parent_state(subject, OTHER, record())
    subject.index.note(TARGET.key, live(*BOTH))
    mine.in_flight.add(TARGET.key)
    subject.scheduler.settled(mine, outcome)
    assert await woken(subject) == expected
    assert mine.in_flight == set()


async def test_deleted_parent_is_queued_for_an_api_group_that_has_workers() -> None:
    subject = controller(families=frozenset({Family.V1}))
    subject.queue.add("gone")
    uid, _ = await asyncio.wait_for(subject.queue.take(Family.V1), scaled(5))
    assert uid == "gone"


async def test_response_that_arrives_after_a_newer_event_triggers_another_reconcile() -> None:
    """Events about a target are ignored while a write to it is in flight."""
    subject = controller()
    mine = parent_state(subject, ME, record())
    newer = live(hold(ME, fields="0000000000000000"), version="12")
    mine.in_flight.add(TARGET.key)
    subject.index.note(TARGET.key, newer)
    subject.triggers.target(TARGET.key, None, newer)
    assert await woken(subject) == set()
    subject.scheduler.settled(mine, applied(live(hold(ME), version="11")))
    assert await woken(subject) == {ME}
    assert subject.index.live(TARGET.key) == newer
