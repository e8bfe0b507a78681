"""A permit template is Ready only while it has a usable runner."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Identity
from copyhold.policy.account import Accounts
from tests.realserver.access import Access
from tests.scenario.permits.actions import given, said
from tests.support.api import ref
from tests.support.permits import Permits

MAPS = {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}


@pytest.mark.essential
def test_readiness_of_a_template_follows_its_service_account(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    template = permits.template(impersonation={"name": "late"}, ready="False")
    ready = stage.condition(template)
    assert ready["reason"] == "ImpersonationFailed"
    assert f"spec.impersonation: ServiceAccount {permits.home}/late does not exist: create it" in ready["message"]
    assert ready["message"] in permits.ask(template).expect(409).body["message"]

    stage.grant(Identity(permits.home, "late"), [MAPS], permits.home)
    stage.service_account("late")
    stage.ready(template)
    permit = given(permits, template)

    other = stage.create(ref("v1", "ServiceAccount", "other", permits.home))
    stage.edit(template, impersonation={"name": "other"})
    stage.ready(template)
    stage.delete(other)
    assert "other does not exist" in stage.ready(template, "False")["message"]
    assert stage.condition(permits.reaches(permit, "Active"))["status"] == "True"


def test_created_permit_reports_a_missing_runner_and_continues_after_the_fix(permits: Permits) -> None:
    stage = permits.stage
    stage.grant(stage.service_account("late"), [MAPS], permits.home)
    with stage.stopped_manager(permits=True):
        template = permits.template(impersonation={"name": "late"})
    stage.delete(ref("v1", "ServiceAccount", "late", permits.home))
    permit = permits.ask(template).expect(201).body
    stage.manager(permits=True)
    stage.ready(template, "False")
    live = stage.becomes(permit, lambda live: "status" in live and "is not ready" in said(live)[1])
    assert (live["status"]["phase"], said(live)[0]) == ("Created", "ImpersonationFailed")
    assert "late does not exist: create it" in said(live)[1]
    stage.service_account("late")
    permits.reaches(permit, "Requested")


@pytest.mark.e2e
@pytest.mark.parametrize("flag", ["--default-service-account", "--allow-service-account"])
def test_the_flag_in_the_message_makes_a_template_ready(permits: Permits, flag: str) -> None:
    stage, runner, named = permits.stage, permits.stage.account, flag == "--allow-service-account"
    accounts = Accounts(manager_namespace=runner.namespace)
    with stage.stopped_manager(permits=True, accounts=accounts):
        template = permits.global_template(ready="False", **{} if named else {"impersonation": None})
        message = stage.condition(template)["message"]
    assert "spec.impersonation" in message
    assert flag in message
    stage.manager(permits=True, accounts=replace(accounts, **{"allowed": {runner}} if named else {"default": runner}))
    stage.ready(template)


@pytest.mark.e2e
def test_a_template_is_ready_when_the_controller_may_impersonate_its_runner(permits: Permits, server: Access) -> None:
    stage = permits.stage
    controller = stage.service_account("controller")
    accounts = {"apiGroups": [""], "resources": ["serviceaccounts"]}
    own = {"apiGroups": ["copyhold.dev"], "resources": ["*"], "verbs": ["*"]}
    keys = {"apiGroups": [""], "resources": ["secrets", "configmaps"], "verbs": ["*"]}
    stage.grant(controller, [own, keys, {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]}])
    manager = stage.stopped_manager(permits=True)
    manager.access = replace(server, tokens={"admin": server.account_token(controller.namespace, controller.name)})
    with manager:
        template = permits.template(ready="False")
        assert "grant it the verbs get and impersonate" in stage.condition(template)["message"]
        stage.grant(controller, [accounts | {"verbs": ["get", "impersonate"], "resourceNames": [permits.account]}], permits.home)
        stage.ready(template)


def test_a_new_namespace_causes_no_request_about_runners(permits: Permits) -> None:
    """Each new namespace queues every template that has selectors, and has ServiceAccounts of its own."""
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.global_template(namespaceSelectors=[{"matchLabels": {"team": stage.mark}}])

    def requests_after(word: str) -> int:
        name = stage.namespace(word, team=stage.mark)
        stage.becomes(template, lambda live: name in live["status"]["namespaces"])
        return sum("/serviceaccounts/" in each.path or "accessreviews" in each.path for each in manager.sent)

    assert requests_after("first") == requests_after("second")
