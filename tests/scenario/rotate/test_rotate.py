"""`copyhold rotate` replaces generated values once, and `--undo` brings the previous ones back."""

import re
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from copyhold.apis.meta import ROTATE, ROTATION_PREFIX, TENANT_LABEL
from copyhold.manager.controller.version_sweep import sweep_versions
from tests.support.api import eventually, ref
from tests.support.passwords import NAMESPACE, ONCE, Passwords, password
from tests.support.policies import refused
from tests.support.rollouts import CANARY, later
from tests.support.rotation import install_restarter
from tests.support.stage import group
from tests.support.workloads import report, shows


def changed(before, after):
    return [old != new for old, new in zip(before, after, strict=True)]


def sweep(manager, **after):
    time = datetime.now(UTC) + timedelta(**after)

    def sweep_own(controller):
        """Other tests may use the same server, and their versions must not expire."""
        own = {uid: parent for uid, parent in controller.cache.parents.items() if manager.mark in parent.name}
        return sweep_versions(controller.cluster, replace(controller.cache, parents=own), NAMESPACE, time)

    manager.idle()
    manager.call(sweep_own)


@pytest.mark.essential
@pytest.mark.usefixtures("policies")
def test_one_secret_is_rotated_once_and_an_undo_exchanges_its_versions(stage, user):
    manager, fleet = stage.manager(), Passwords(stage, 2)
    first = fleet.start(password(protection="Fields"))
    forged = {"metadata": {"annotations": {ROTATION_PREFIX + fleet.parent["metadata"]["uid"]: "99 - changed"}}}
    refused(stage.api.merge_patch(fleet.secrets[0], forged), "copyhold-protection")  # it would skip each rotation
    assert "no saved version" in user(f"{fleet.one(0)} --undo", 1)
    assert f"in namespace {fleet.spaces[0]}" in user(f"{fleet.one(0)} --dry-run")
    assert (fleet.live(), fleet.saved()) == (first, [])

    assert "rotated 1 Secret" in user(fleet.one(0))
    second = fleet.live()
    stage.nudge(fleet.parent)
    assert changed(first, second) == [True, False]
    assert (fleet.live(), fleet.saved()) == (second, first[:1])

    stage.api.merge_patch(fleet.secrets[0], {"stringData": {"other": "x"}}).expect(200)
    assert "restored 1 Secret" in user(f"{fleet.one(0)} --undo")
    assert (fleet.live(), fleet.saved()) == (first, second[:1])
    assert "other" in stage.read(fleet.secrets[0])["data"]
    user(f"{fleet.one(0)} --undo")
    assert (fleet.live(), fleet.saved()) == (second, first[:1])

    sweep(manager, days=6)
    assert fleet.saved() == first[:1]
    sweep(manager, days=7, minutes=1)
    assert fleet.saved() == []


def halted(stage, user):
    """Three namespaces, whose canary has failed with a rotated password."""
    install_restarter(stage.api)
    manager, fleet = stage.manager(), Passwords(stage, 3)
    first = fleet.start(password())
    fleet.change(password(restart=True, wait=True), canary=CANARY, batchSize=1)  # the inventory has no digest of the data
    stage.ready(fleet.parent)
    assert "follows the waves" in user(fleet.everywhere)
    fail_canary(manager, fleet, 1)
    assert changed(first, fleet.live()) == [False, False, True]
    return manager, fleet, first


def restarted(manager, fleet, counts):
    eventually(lambda: fleet.restarts() == counts)
    manager.idle()


def fail_canary(manager, fleet, count):
    restarted(manager, fleet, [0, 0, count])
    report(fleet.stage, fleet.spaces[-1], healthy=False)
    later(manager, minutes=11)
    fleet.reaches(phase="Halted")


def test_a_bad_password_stops_in_the_canary_and_the_advised_command_repairs_it(stage, user):
    manager, fleet, first = halted(stage, user)
    user(fleet.everywhere)
    fail_canary(manager, fleet, 2)
    sweep(manager, days=30)
    assert fleet.saved() == first[2:]
    assert "has not reached" in user(f"{fleet.one(0)} --undo", 1)

    (advice,) = re.findall(r"\$ (copyhold rotate .*)", user(f"status gtr/{fleet.parent['metadata']['name']}", None))
    assert f"`{advice}`" in stage.condition(fleet.parent)["message"]
    assert "restored 1 Secret" in user(f"{advice} --yes")
    assert fleet.live() == first
    restarted(manager, fleet, [0, 0, 3])
    report(stage, fleet.spaces[-1])
    eventually(lambda: later(manager, seconds=20) or stage.read(fleet.parent)["status"]["rollout"]["phase"] == "Complete")
    stage.ready(fleet.parent)
    assert (fleet.live(), fleet.restarts(), fleet.phases()) == (first, [0, 0, 3], ["Replaced", "Replaced", "Complete"])


@pytest.mark.e2e
def test_a_second_request_skips_the_waves_and_does_not_drop_the_first(stage, user):
    manager, fleet = stage.manager(), Passwords(stage, 3)
    first = fleet.start(password(), rollout={"canary": CANARY, "batchSize": 1, "interval": "1h"})
    user(fleet.everywhere)
    fleet.reaches(waitingFor="Interval")
    user(fleet.one(1))
    second = fleet.live()
    assert changed(first, second) == [False, True, True]

    fleet.annotate(None, ROTATE)  # as a tool does that replaces the whole parent
    eventually(lambda: later(manager, hours=1) or fleet.phases() == ["Complete", "Complete"])
    assert changed(second, fleet.live()) == [True, False, False]
    assert fleet.saved() == first
    sweep(manager, days=30)  # the seven days begin after the rollout, or after a single rotation
    assert fleet.saved() == [first[0], first[2]]
    sweep(manager, days=38)
    assert fleet.saved() == []


@pytest.mark.e2e
def test_an_undo_of_a_halted_rollout_leaves_the_versions_of_an_earlier_rotation(stage, user):
    manager, fleet = stage.manager(), Passwords(stage, 2)
    first = fleet.start(password())
    assert "rotated 2 Secrets" in user(fleet.everywhere)
    second = fleet.live()
    stage.ready(stage.edit(fleet.parent, rollout={"canary": CANARY}))

    bad = password(condition=f"{ONCE} || !has(object.metadata.labels.v2)", readyExpr="!('bad' in object.data)")
    bad["targets"][0]["metadata"]["labels"] = {"v2": "true"}
    bad["targets"][0]["stringData"]["bad"] = "1"
    fleet.change(bad)
    fleet.reaches(waitingFor="Health")
    later(manager, minutes=11)
    fleet.reaches(phase="Halted")
    assert "--name db --undo" in stage.condition(fleet.parent)["message"]
    assert changed(second, fleet.live()) == [False, True]
    assert "restored 1 Secret" in user(f"{fleet.everywhere} --undo")
    assert fleet.live() == second
    assert fleet.saved()[0] == first[0]
    assert list(stage.read(fleet.secrets[1])["data"]) == ["password"]
    manager.idle()
    assert fleet.reaches(phase="Halted")["pending"] == fleet.spaces[:1]

    fleet.change(password())
    fleet.reaches(phase="Complete")
    assert fleet.live() == second


@pytest.mark.e2e
def test_a_rotation_waits_for_the_time_window_and_then_begins_with_the_canary(stage, user):
    manager, fleet = stage.manager(), Passwords(stage, 2)
    closes, opens = (f"timestamp('{datetime.now(UTC) + timedelta(hours=hours):%FT%TZ}')" for hours in (1, 3))
    window = password(condition=f"{ONCE} && (now < {closes} || now > {opens})")
    first = fleet.start(window, rollout={"canary": CANARY, "interval": "1h"})
    later(manager, hours=2)
    assert "time window" in user(f"{fleet.everywhere} --timeout 1s", 1)
    fleet.ended("Running")
    assert fleet.live() == first

    later(manager, hours=2)
    fleet.reaches(waitingFor="Interval")
    assert changed(first, fleet.live()) == [False, True]


def test_a_version_ends_with_its_tenant_and_with_its_parent(stage, user):
    manager, fleet = stage.manager(), Passwords(stage, 2)
    other = stage.tenant("wind", of=stage.mark)
    first = fleet.start(password(disposable=True))
    user(fleet.everywhere)
    second = fleet.live()

    stage.api.merge_patch(ref("v1", "Namespace", fleet.spaces[0]), {"metadata": {"labels": {TENANT_LABEL: other}}}).expect(200)
    eventually(lambda: fleet.saved() == first[1:])
    user(f"{fleet.one(0)} --undo", 1)
    assert fleet.live() == second

    stage.delete(fleet.parent)
    manager.idle()
    assert fleet.saved() == []


def test_the_removal_of_the_condition_saves_the_password_that_it_replaces(stage, user):
    _, fleet = stage.manager(), Passwords(stage, 1)
    first = fleet.start(password())
    stage.ready(stage.edit(fleet.parent, resources=[group(*password("plain")["targets"])]))
    assert (fleet.live(), fleet.saved()) == (["plain"], first)
    assert "policy.condition" in user(f"{fleet.one(0)} --undo", 1)

    stage.ready(stage.edit(fleet.parent, resources=[password("plain")]))
    assert "generates no values" in user(fleet.one(0), 1)
    user(f"{fleet.one(0)} --undo")
    assert fleet.live() == first


@pytest.mark.parametrize(
    ("arguments", "code", "text"),
    [
        ("gtr/app", 2, "needs the name of a Secret"),
        ("configmap/db", 2, "names nothing to rotate"),
        ("secret/absent", 1, "does not exist"),
        ("templateinstance/db -n shop", 1, "db -n shop --overwrite copyhold.dev/rotate-generated="),
    ],
)
def test_other_arguments_get_a_remedy(user, arguments, code, text):
    assert text in user(f"rotate {arguments}", code)


@pytest.mark.e2e
def test_a_recreated_parent_repeats_no_request(stage, user):
    _, fleet = stage.manager(), Passwords(stage, 1)
    fleet.start(password(deletion="Orphan"))
    user(fleet.everywhere)
    second, backup = fleet.live(), stage.read(fleet.parent)
    stage.delete(fleet.parent)

    backup["metadata"] = {name: backup["metadata"][name] for name in ("name", "annotations")}
    backup["spec"]["resources"][0]["policy"]["creation"] = "TakeOver"
    fleet.parent = stage.create(backup)
    stage.ready(fleet.parent)
    assert (fleet.live(), fleet.phases()) == (second, [])


@pytest.mark.e2e
def test_a_tenant_at_its_limit_loses_no_value_and_stops_no_other(stage, user, monkeypatch):
    monkeypatch.setattr("copyhold.manager.reconcile.write.versions.MAX_BYTES", 3000)
    manager, fleet = stage.manager(), Passwords(stage, 2)
    fleet.spaces.append(stage.namespace("other", stage.tenant("wind", of=stage.mark)))
    fleet.secrets.append(ref("v1", "Secret", "db", fleet.spaces[-1]))
    first = fleet.start(password())
    user(fleet.one(0))
    user(f"{fleet.everywhere} --timeout 1s", 1)
    message = shows(stage, fleet.parent, "Failed", "would exceed")["conditions"][0]["message"]
    manager.idle()
    assert changed(first, fleet.live()) == [True, False, True]

    label, value = re.search(r"--selector (\S+)=(\w+)", message).groups()
    for each in fleet.versions():
        if each["metadata"]["labels"][label] == value:
            stage.api.delete(each).expect(200)
    later(manager, minutes=1)
    fleet.ended("Complete", "Complete")
    assert changed(first, fleet.live()) == [True, True, True]


@pytest.mark.e2e
@pytest.mark.essential(only="forged")
@pytest.mark.parametrize("stamp", ["99 a changed", None], ids=["forged", "removed"])
def test_an_edit_of_the_stamp_neither_skips_nor_repeats_a_rotation(stage, user, stamp):
    """The conflict in the second namespace keeps the request running."""
    manager, fleet = stage.manager(), Passwords(stage, 2)
    first = fleet.start(password(protect=False))
    stage.api.merge_patch(fleet.secrets[1], {"stringData": {"password": "mine"}}).expect(200)
    user(f"{fleet.everywhere} --timeout 1", 1)
    eventually(lambda: fleet.live()[0] != first[0])
    manager.idle()
    second = fleet.live()

    edit = {"metadata": {"annotations": {ROTATION_PREFIX + fleet.parent["metadata"]["uid"]: stamp}}}
    stage.api.merge_patch(fleet.secrets[0], edit).expect(200)
    manager.restart()
    manager.idle()
    assert fleet.live() == second
    stage.edit(fleet.parent, resources=[password(protect=False, force=True)])
    fleet.ended("Complete")
    user(f"{fleet.one(0)} --undo")
    assert fleet.live()[0] == first[0]

    stage.api.merge_patch(fleet.secrets[0], edit).expect(200)
    user(fleet.one(0))
    assert fleet.live()[0] not in (first[0], second[0])


@pytest.mark.e2e
def test_the_undo_of_a_halted_rollout_leaves_a_single_rotation_beside_it(stage, user):
    _, fleet, first = halted(stage, user)
    for at in (0, 1):
        assert "rotated 1 Secret" in user(f"{fleet.everywhere} -n {fleet.spaces[at]}")
    assert "restored 1 Secret" in user(f"{fleet.one(1)} --undo")
    assert "restored 1 Secret" in user(f"{fleet.everywhere} --undo")
    assert changed(first, fleet.live()) == [True, False, False]


@pytest.mark.e2e
def test_status_shows_a_rotation_that_waits_and_an_undo_cancels_it(stage, user):
    _, fleet = stage.manager(), Passwords(stage, 1)
    first = fleet.start(password())
    stage.ready(stage.edit(fleet.parent, resources=[password(condition="false")]))
    user(f"{fleet.one(0)} --timeout 1", 1)
    fleet.ended("Running")
    undo = f"copyhold rotate secret/db -n {fleet.spaces[0]} --undo"
    assert undo in user(f"status gtr/{fleet.parent['metadata']['name']}", None)
    assert "cancelled the rotation" in user(f"{undo} --yes")
    assert (fleet.live(), fleet.phases()) == (first, ["Replaced", "Complete"])
