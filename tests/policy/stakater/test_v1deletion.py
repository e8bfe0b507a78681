"""What happens to the targets of a terminating instance."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.kind import Parent
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.ssa.ownership import Holding, Live
from copyhold.policy.stakater.v1deletion import leave
from tests.support.build import FIELDS, item, record, want
from tests.support.instances import single, spread

ONE, MANY = single(), spread()
ORPHANING = Parent(ONE.kind, {**ONE.object, "metadata": {**ONE.object["metadata"], "finalizers": ["orphan"]}})
OTHER = Holding("copyhold.dev/templateinstance/uid-other", "created", "ffff")


def _remembered(*, created: bool = True, cluster: bool = False) -> Record:
    return record(want(kind="ClusterRole", namespace="") if cluster else want(), created=created)


def _live(parent: Parent, controller: str = "", *others: Holding, mark: str = "created", terminating: bool = False) -> Live:
    return Live("u1", "10", terminating, (Holding(parent.manager, mark, FIELDS), *others), controller=controller)


def _decided(parent: Parent, there: Live | None, remembered: Record) -> Decision:
    held = there.others(parent.manager) if there else ()
    return decide(item(None, there, remembered, managed_by=held), Owner(parent.manager, parent.uid, "platform/templates"))


@pytest.mark.parametrize(
    ("parent", "there", "remembered", "verb", "reason"),
    [
        pytest.param(ONE, _live(ONE, ONE.uid), _remembered(), None, "the garbage collector deletes it", id="controlled"),
        pytest.param(
            ONE,
            _live(ONE, "template"),
            _remembered(cluster=True),
            Verb.ORPHAN,
            "it is deleted with the Template",
            id="cluster-scoped",
        ),
        pytest.param(
            MANY,
            _live(MANY, MANY.uid),
            _remembered(cluster=True),
            None,
            "the instance owns all of its targets",
            id="a cluster-wide instance",
        ),
        pytest.param(
            ONE, _live(ONE, "other"), _remembered(), Verb.ORPHAN, "another owner controls it", id="controlled by another"
        ),
        pytest.param(
            ONE, _live(ONE), _remembered(), Verb.ORPHAN, "a user removed the owner reference", id="no controller reference"
        ),
        pytest.param(
            ONE,
            _live(ONE, "other", OTHER),
            _remembered(),
            Verb.ORPHAN,
            "another instance owns its content",
            id="taken over by another",
        ),
        pytest.param(
            ONE,
            _live(ONE, ONE.uid, OTHER),
            _remembered(),
            Verb.RELEASE,
            "garbage collection would delete it while another parent needs it",
            id="joined",
        ),
        pytest.param(
            ONE,
            _live(ONE, mark="adopted"),
            _remembered(created=False),
            Verb.RELEASE,
            "it existed before the instance",
            id="adopted",
        ),
        pytest.param(
            ORPHANING,
            _live(ONE, ONE.uid),
            _remembered(),
            Verb.ORPHAN,
            "orphan deletion was requested",
            id="orphaning its dependents",
        ),
        pytest.param(ONE, None, _remembered(), Verb.SKIP, "the object does not exist", id="absent"),
        pytest.param(
            ONE, _live(ONE, ONE.uid, terminating=True), _remembered(), None, "it is already being deleted", id="terminating"
        ),
        pytest.param(
            ONE,
            _live(ONE, mark="adopted", terminating=True),
            _remembered(created=False),
            Verb.SKIP,
            "Copyhold waits for the deletion",
            id="adopted and terminating",
        ),
    ],
)
def test_target_gets_the_decision_in_the_table(
    parent: Parent, there: Live | None, remembered: Record, verb: Verb | None, reason: str
) -> None:
    found = leave(_decided(parent, there, remembered), parent)
    assert (found.verb if found else None) == verb, reason


def test_unmanaged_object_with_the_same_name_is_left_alone() -> None:
    stranger = replace(_live(ONE, ONE.uid), uid="u2", holdings=())
    found = leave(_decided(ONE, stranger, _remembered()), ONE)
    assert found is not None
    assert (found.verb, found.reason) == (Verb.SKIP, Reason.REPLACED)


@given(
    st.sampled_from([ONE, MANY, ORPHANING]),
    st.sampled_from(["", ONE.uid, MANY.uid, "template", "other"]),
    st.booleans(),
    st.booleans(),
    st.booleans(),
    st.booleans(),
)
def test_nothing_is_deleted_and_shared_targets_are_not_garbage_collected(
    parent: Parent, controller: str, created: bool, cluster: bool, joined: bool, terminating: bool
) -> None:
    others = (OTHER,) if joined else ()
    there = _live(parent, controller, *others, mark="created" if created else "adopted", terminating=terminating)
    found = leave(_decided(parent, there, _remembered(created=created, cluster=cluster)), parent)
    assert found is None or found.verb != Verb.REMOVE
    if found is None:
        assert created
        assert terminating or (controller == parent.uid and not joined)
