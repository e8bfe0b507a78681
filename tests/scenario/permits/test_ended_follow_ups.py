"""Ending a permit early ends its follow-ups."""

import pytest

from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.manager.permits.signing import verify
from tests.scenario.permits.actions import given, public_keys
from tests.support.api import Manifest, ref
from tests.support.permit.follow_ups import TERMS, binding, ends, follow_up, overlap
from tests.support.permits import Permits
from tests.support.stage import RBAC

pytestmark = pytest.mark.e2e


def last_reason(permits: Permits, permit: Manifest) -> str:
    ends(permits, permit)
    live = permits.stage.read(permit)
    assert verify.check(live, public_keys(permits)) == []
    return str(live["status"]["transitions"][-1]["reason"])


def test_an_end_in_the_last_minutes_ends_the_whole_chain(permits: Permits) -> None:
    permits.alice = permits.bound("holder", "copyhold-permit-requester")
    manager = permits.stage.manager(permits=True)
    template = permits.template("viewer", {"targets": [binding("ClusterRole", "view")]}, **TERMS)
    first = given(permits, template)
    started = overlap(permits, manager, template, first)
    approved = follow_up(permits, template, started)
    requested = permits.asked(template, extends=started["metadata"]["name"])

    permits.as_(permits.alice).merge_patch(first, {"metadata": {"annotations": {TRANSITION: "Expired"}}}).expect(200)

    assert [last_reason(permits, each) for each in (started, approved, requested)] == ["ExtendedPermitEnded"] * 3
    permits.stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "fixed", permits.home))
    assert permits.patch(requested, phase="Approved").status >= 400


def test_an_end_counts_although_the_controller_sees_it_after_the_planned_end(permits: Permits) -> None:
    manager = permits.stage.manager(permits=True)
    template = permits.template(**TERMS)
    first = given(permits, template)
    started = overlap(permits, manager, template, first)
    manager.stop()
    permits.patch(first, phase="Expired").expect(200)
    manager.clock.forward(minutes=10)
    manager.start()
    assert last_reason(permits, started) == "ExtendedPermitEnded"
