"""ServiceAccounts, failures, retries, conditions and ownership labels of permits."""

import json
from typing import Any

import pytest

from copyhold.apis.meta import GROUP, PROTECTED, TARGET_PREFIX
from copyhold.policy.account import Accounts
from tests.scenario.permits.actions import MAPS, expire, given, strip, target, unwritable, wake
from tests.support.api import Manifest, ref
from tests.support.permits import LOCAL, Permits, config_map
from tests.support.policies import refused
from tests.support.stage import VERSION

STATUS: dict[str, Any] = {"apiGroups": [GROUP], "resources": ["resourcepermits/status"], "verbs": ["get", "patch"]}


def account_of(permit: Manifest) -> tuple[str, str]:
    """The namespace and name of the impersonated ServiceAccount, on which the status and the records agree."""
    account = permit["status"]["request"]["impersonation"]
    assert permit["status"]["serviceAccount"] == account
    return account["namespace"], account["name"]


# The ServiceAccount.


def test_service_account_of_the_template_is_impersonated(permits: Permits) -> None:
    stage = permits.stage
    other = stage.namespace("other")
    least = stage.service_account("least", other)
    stage.grant(least, [MAPS], permits.home)
    stage.service_account("beside")
    stage.manager(permits=True)
    everywhere = permits.global_template("named", impersonation={"namespace": other, "name": "least"})
    assert account_of(given(permits, everywhere)) == (other, "least")
    local = permits.template("local", config_map("more"), impersonation={"name": "beside"})
    failed = permits.asked(local, phase="Failed")
    assert account_of(failed) == (permits.home, "beside")
    assert f"ServiceAccount {permits.home}/beside" in failed["status"]["failure"]["message"]


@pytest.mark.e2e
def test_local_template_falls_back_to_the_default_service_account(permits: Permits) -> None:
    stage = permits.stage
    default = stage.service_account("default")
    stage.grant(default, [MAPS], permits.home)
    stage.manager(permits=True)
    assert account_of(given(permits, permits.template(impersonation=None))) == (permits.home, "default")


@pytest.mark.e2e
def test_global_template_falls_back_to_the_configured_service_account(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    template = permits.global_template(impersonation=None)
    assert account_of(given(permits, template)) == (permits.stage.account.namespace, permits.stage.account.name)


@pytest.mark.e2e
def test_controller_never_falls_back_to_its_own_permissions(permits: Permits) -> None:
    permits.stage.manager(permits=True, accounts=Accounts())
    message = permits.ask(permits.global_template(impersonation=None, ready="False")).expect(409).message
    assert "spec.impersonation" in message
    assert "--default-service-account" in message


# Missing permissions.


@pytest.mark.e2e
def test_requester_can_retry_after_the_permissions_are_granted(permits: Permits) -> None:
    stage = permits.stage
    least = stage.service_account("least")
    stage.grant_user(permits.alice, [STATUS], permits.home)
    stage.manager(permits=True)
    failed = permits.asked(permits.template(impersonation={"name": "least"}), phase="Failed")
    failure = failed["status"]["failure"]
    assert (failure["stage"], failure["reason"], failure["retryPhase"]) == ("Preflight", "ResourceDryRunFailed", "Requested")
    assert "configmaps" in failure["message"]
    assert [row["verb"] for row in failed["status"]["preview"]] == ["Forbidden"]
    stage.grant(least, [MAPS], permits.home)
    permits.patch(failed, by=permits.alice, phase="Retrying", review={"message": "granted"}).expect(200)
    asked = permits.reaches(failed, "Requested")
    assert [row["verb"] for row in asked["status"]["preview"]] == ["Create"]
    assert "failure" not in asked["status"]
    assert [each["reason"] for each in asked["status"]["transitions"][-2:]] == ["RetryPermittedByUser", "RetrySucceeded"]
    permits.approve(asked)
    permits.reaches(asked, "Active")


@pytest.mark.e2e
def test_permissions_revoked_after_the_approval_fail_the_activation(permits: Permits) -> None:
    stage = permits.stage
    least = stage.service_account("least")
    stage.grant(least, [MAPS], permits.home)
    manager = stage.manager(permits=True)
    asked = permits.asked(permits.template(impersonation={"name": "least"}))
    manager.stop()
    permits.approve(asked)
    strip(permits, least.user)
    manager.start()
    failed = permits.reaches(asked, "Failed")
    failure = failed["status"]["failure"]
    assert (failure["stage"], failure["reason"], failure["retryPhase"]) == ("Activation", "ResourceApplyFailed", "Approved")
    assert f"ConfigMap {permits.home}/temporary" in failure["message"]
    stage.api.get(target(permits)).expect(404)
    stage.grant(least, [MAPS], permits.home)
    permits.patch(failed, phase="Retrying").expect(200)
    live = permits.reaches(failed, "Active")
    assert [each["type"] for each in live["status"]["transitions"]].count("Requested") == 1
    stage.read(target(permits))


@pytest.mark.e2e
def test_failed_target_rolls_back_the_other_targets(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    asked = permits.asked(permits.template("two", config_map("one"), config_map("two")))
    with unwritable(permits, target(permits, "two"), "configmaps"):
        permits.approve(asked)
        failed = permits.reaches(asked, "Failed")
        failure = failed["status"]["failure"]
        assert (failure["stage"], failure["reason"]) == ("Activation", "ResourceApplyFailed")
        assert f"ConfigMap {permits.home}/two" in failure["message"]
        stage.gone(target(permits, "one"))
        stage.becomes(asked, lambda live: not live["status"].get("processedItems"))
    permits.patch(failed, phase="Retrying").expect(200)
    permits.reaches(failed, "Active")
    for name in ("one", "two"):
        stage.read(target(permits, name))


# Templates in other namespaces.


@pytest.mark.e2e
def test_a_local_template_of_another_namespace_cannot_be_named(permits: Permits) -> None:
    stage = permits.stage
    other = stage.namespace("other")
    stage.manager(permits=True)
    body = {"impersonation": {"name": "default"}, "resources": [config_map()]}
    foreign = stage.create(ref(VERSION, LOCAL, stage.name("foreign"), other) | {"spec": body})
    stage.ready(foreign)
    name = foreign["metadata"]["name"]
    message = permits.ask(foreign).expect(422).message
    assert f"there is no such {LOCAL} in namespace {permits.home}" in message
    for reference in ({"name": name, "namespace": other}, {"name": f"{other}/{name}"}):
        permit = ref(VERSION, "ResourcePermit", stage.name("crafty"), permits.home)
        permit["spec"] = {"template": {"kind": LOCAL, **reference}}
        permits.as_(permits.alice).create(permit).expect(422)


# Conditions.


@pytest.mark.e2e
@pytest.mark.parametrize("everywhere", [False, True], ids=["local", "global"])
def test_condition_keeps_an_existing_target_unchanged(permits: Permits, everywhere: bool) -> None:
    stage = permits.stage
    theirs = stage.create(target(permits, "theirs") | {"data": {"theirs": "1"}})
    manager = stage.manager(permits=True)
    groups = [config_map(name, permits.home, creation="Merge", condition="object == null") for name in ("theirs", "absent")]
    offer = permits.global_template if everywhere else permits.template
    template = offer("conditional", *groups, keepFor="1h", maxDuration="1h")
    asked = permits.asked(template)
    assert [row["verb"] for row in asked["status"]["preview"]] == ["Skip", "Create"]
    permits.approve(asked)
    stage.edit(template, resources=[config_map(each["targets"][0]["metadata"]["name"], permits.home) for each in groups])
    live = permits.reaches(asked, "Active")
    assert [each["policy"]["condition"] for each in live["status"]["request"]["resources"]] == ["object == null"] * 2
    assert stage.read(target(permits, "absent"))["data"] == {"for": asked["metadata"]["name"]}
    wake(manager)
    manager.idle()
    assert stage.read(theirs)["metadata"]["resourceVersion"] == theirs["metadata"]["resourceVersion"]
    expire(permits, asked)
    stage.gone(target(permits, "absent"))
    assert stage.read(theirs)["metadata"]["resourceVersion"] == theirs["metadata"]["resourceVersion"]


@pytest.mark.e2e
def test_a_condition_that_cannot_be_evaluated_fails_the_preflight(permits: Permits) -> None:
    stage = permits.stage
    stage.create(target(permits) | {"data": {"key": "hidden"}})
    stage.manager(permits=True)
    template = permits.template("crashes", config_map(condition="object.data.absent == '1'"))
    failed = permits.asked(template, phase="Failed")
    failure = failed["status"]["failure"]
    assert (failure["stage"], failure["reason"], failure["retryPhase"]) == ("Preflight", "ResourceDryRunFailed", "Requested")
    assert f"ConfigMap {permits.home}/temporary" in failure["message"]
    assert "hidden" not in json.dumps(failed)


# Ownership labels.


@pytest.mark.e2e
def test_no_user_can_set_the_ownership_metadata_of_a_permit(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    permit = given(permits, permits.template(defaultDuration="1h"))
    uid = permit["metadata"]["uid"]
    stage.grant_user(permits.alice, [MAPS], permits.home)
    free = stage.create(target(permits, "free"))
    held = stage.read(target(permits))
    for user in (permits.as_(permits.alice), stage.api, stage.api.as_user(stage.account.user)):
        forged = target(permits, "forged")
        forged["metadata"] |= marks(uid, "forged")
        refused(user.create(forged), "copyhold-protection")
        refused(user.merge_patch(free, {"metadata": marks(uid, "free")}), "copyhold-protection")
        refused(user.merge_patch(held, {"metadata": marks("f00d", "temporary")}), "copyhold-protection")
    alice = permits.as_(permits.alice)
    for change in ({"metadata": {"annotations": None}}, {"metadata": {"labels": {PROTECTED: None}}}, {"data": {"for": "me"}}):
        refused(alice.merge_patch(held, change), "copyhold-protection")
    refused(alice.delete(held), "copyhold-protection")
    assert stage.read(held)["metadata"]["resourceVersion"] == held["metadata"]["resourceVersion"]


def marks(uid: str, name: str) -> Manifest:
    """The metadata of a ConfigMap that a permit owns."""
    return {"labels": {PROTECTED: "true"}, "annotations": {f"{TARGET_PREFIX}{uid}": f"ConfigMap./{name}"}}
