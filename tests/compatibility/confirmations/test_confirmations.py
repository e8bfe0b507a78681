"""Waiting deletions, an offer and an exception of a release continue."""

import re

import pytest

from copyhold.apis.meta import CONFIRM_PRUNE
from tests.compatibility.confirmations.recorded import (
    GRANTED,
    OFFER,
    PARENTS,
    REQUESTED,
    as_file,
    data,
    parent,
    settings,
    waiting,
)
from tests.compatibility.folder import name, unpack
from tests.compatibility.record_data import NAMESPACE, is_ready, permit, reaches
from tests.compatibility.recordings import each_release
from tests.compatibility.roles.record import EXCEPTION, QUOTA, run
from tests.compatibility.roles.test_roles import content, live_roles, roles_in
from tests.support.api import eventually, ref
from tests.support.ownership import holders
from tests.support.rbac import allowed
from tests.support.scenario.upgrade import upgrade
from tests.support.stage import VERSION

pytestmark = each_release("confirmations.tar.xz", since="0.6.0", until="0.7.0", slow=True)

DATA = {"PersistentVolumeClaim", "Secret"}


@pytest.fixture
def upgraded(recording, tmp_path):
    """A cluster for one test."""
    with upgrade(recording, tmp_path) as cluster:
        yield cluster


def recorded(stored, manifest):
    (found,) = (each for each in stored if name(each) == name(manifest))
    return found


def keeps_data(upgraded, *parents):
    """Whether the data of these parents has its recorded UID and content, and is not being deleted."""
    live = [upgraded.api.get(each).expect(200).body for start in parents for each in data(start)]
    is_same = all(content(each) == content(recorded(upgraded.opened.stored, each)) for each in live)
    return is_same and not any("deletionTimestamp" in each["metadata"] for each in live)


def loses_data(api, start):
    """Wait for the deletions. The embedded cluster has no controller that removes the finalizer of a claim."""
    claim, secret = data(start)
    eventually(lambda: "deletionTimestamp" in api.get(claim).expect(200).body["metadata"])
    api.merge_patch(claim, {"metadata": {"finalizers": None}}).expect(200)
    eventually(lambda: api.get(secret).expect(404))


def confirm_recorded_digest(upgraded, start):
    """A commit with this digest may have been prepared before the upgrade."""
    digest = re.search(rf"{CONFIRM_PRUNE}=(\w+)", str(recorded(upgraded.opened.stored, parent(start))["status"]))[1]
    upgraded.api.merge_patch(parent(start), {"metadata": {"annotations": {CONFIRM_PRUNE: digest}}}).expect(200)


def editors(api):
    return {user for user in ("dana", "erik") if allowed(api, user, verb="create", resource="configmaps", namespace=NAMESPACE)}


def test_the_folder_has_waiting_parents_with_their_roles_an_offer_and_an_active_exception(recording, tmp_path):
    """A recording that lacks one of them would pass the other tests and prove less."""
    stored, _ = unpack(recording, tmp_path)
    for start in PARENTS:
        found = recorded(stored, parent(start))
        assert (waiting(found), "deletionTimestamp" in found["metadata"]) == (DATA, start != "edited")
        assert roles_in(stored, start)
    phases = [recorded(stored, permit(each))["status"]["phase"] for each in (GRANTED, REQUESTED, EXCEPTION)]
    assert phases == ["Active", "Requested", "Active"]
    assert recorded(stored, QUOTA)["spec"]["hard"] == {"pods": "50"}


def test_the_data_waits_through_the_upgrade_until_the_recorded_digest_confirms_it(upgraded):
    api = upgraded.api
    for hours, minutes in ((0, 0), (0, 2), (0, 15), (12, 0)):
        upgraded.at(hours, minutes)
        assert keeps_data(upgraded, *PARENTS)
        assert waiting(api.get(parent("edited")).expect(200).body) == DATA
    assert not upgraded.written([recorded(upgraded.opened.stored, each) for each in (*data("edited"), settings("edited"))])

    confirm_recorded_digest(upgraded, "edited")
    loses_data(api, "edited")
    eventually(lambda: is_ready(api, parent("edited")))
    api.get(settings("edited")).expect(200)
    assert keeps_data(upgraded, "deleted", "removed")


def test_a_deleted_parent_stops_waiting_and_leaves_its_data_to_the_command(upgraded):
    api = upgraded.api
    for start in ("deleted", "removed"):
        eventually(lambda start=start: api.get(parent(start)).expect(404))
    upgraded.at(0, 15)
    eventually(lambda: not live_roles(api, "deleted") and not live_roles(api, "removed"))
    for position, start in enumerate(PARENTS):
        assert keeps_data(upgraded, *PARENTS[position:])
        run(upgraded.opened.kubeconfig, "confirm", f"gtr/{start}")
        loses_data(api, start)


@pytest.mark.e2e
def test_a_revert_of_the_edit_keeps_the_data(upgraded):
    kubeconfig = upgraded.opened.kubeconfig
    run(kubeconfig, "apply", *as_file(parent("edited"), kubeconfig))
    upgraded.at(0, 15)
    assert is_ready(upgraded.api, parent("edited"))
    assert keeps_data(upgraded, "edited")


def test_the_permits_of_the_offer_and_the_exception_continue_and_end_on_time(upgraded):
    """A permit of the offer lasts one hour, and the exception four."""
    api = upgraded.api
    upgraded.at(0, 30)
    assert editors(api) == {"dana"}
    upgraded.opened.permit("approve", REQUESTED, "--yes", "--wait", user="frank")
    assert editors(api) == {"dana", "erik"}
    upgraded.at(1)
    eventually(lambda: editors(api) == {"erik"})
    upgraded.at(3, 50)
    eventually(lambda: not editors(api))
    assert api.get(QUOTA).expect(200).body["spec"]["hard"] == {"pods": "50"}

    upgraded.at(4)
    quota = eventually(lambda: (live := api.get(QUOTA).expect(200).body)["spec"]["hard"] == {"pods": "10"} and live)
    assert not holders(quota)
    for each in (GRANTED, REQUESTED, EXCEPTION):
        reaches(api, permit(each), "Expired")
        assert "proved:" in upgraded.opened.permit("verify", each)


@pytest.mark.e2e
def test_the_commands_of_today_repeat_and_delete_the_offer(upgraded):
    api, kubeconfig = upgraded.api, upgraded.opened.kubeconfig
    run(kubeconfig, *OFFER)
    assert editors(api) == {"dana"}
    upgraded.opened.permit("request", "edit", "--name", "later", "--reason", "after the upgrade", user="erik")
    reaches(api, permit("later"), "Requested")

    upgraded.opened.permit("expire", GRANTED)
    eventually(lambda: not editors(api))
    run(kubeconfig, "delete", "grpt/edit")
    api.get(ref(VERSION, "GlobalResourcePermitTemplate", "edit")).expect(404)
    assert not allowed(api, "erik", verb="create", group="copyhold.dev", resource="resourcepermits", namespace=NAMESPACE)
    upgraded.at(0, 15)
    eventually(lambda: not live_roles(api, "offer-edit") and not live_roles(api, "edit:"))
