"""A permit template is not Ready while its runner may not write its targets."""

import pytest

from copyhold.manager.permits.controller import template_checks
from tests.scenario.permits.actions import given
from tests.support.api import eventually
from tests.support.permits import role_binding
from tests.support.printed_rbac import follow_remedy

pytestmark = pytest.mark.e2e


@pytest.fixture(autouse=True)
def short_period(monkeypatch):
    monkeypatch.setattr(template_checks, "PERIOD", 0.2)


def reviews(manager):
    return sum(each.path.endswith("/subjectaccessreviews") for each in manager.sent)


def test_a_global_template_is_ready_while_one_namespace_binds_its_runner(permits):
    stage = permits.stage
    runner, other = stage.service_account("late"), stage.namespace("other")
    here, there = (role_binding("runner", namespace, "edit", runner.user) for namespace in (permits.home, other))
    stage.create(here)
    stage.create(there)
    with stage.stopped_manager(permits=True) as manager:
        template = permits.global_template(impersonation={"name": runner.name, "namespace": runner.namespace})
        stage.delete(there)
        before = reviews(manager)
        eventually(lambda: reviews(manager) > before + 10)
        assert stage.condition(template)["status"] == "True"
        stage.delete(here)
        message = stage.ready(template, "False")["message"]
        assert f"{runner.name} may not apply the template's ConfigMap, so each permit would fail: bind a role" in message
        assert message in permits.ask(template).expect(409).message
    version = stage.read(template)["metadata"]["resourceVersion"]
    manager = stage.manager(permits=True)
    eventually(lambda: reviews(manager) > 10)
    assert stage.read(template)["metadata"]["resourceVersion"] == version  # a restart does not make it Ready
    stage.create(here)
    stage.ready(template)
    given(permits, template)


def test_the_printed_roles_make_a_template_ready_before_the_next_period(permits, server, tmp_path, monkeypatch):
    stage, pruning = permits.stage, {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "patch", "delete"]}
    stage.grant(stage.service_account("late"), [pruning], permits.home)  # a prune role outlasts the other roles
    with stage.stopped_manager(permits=True):
        template = permits.template(impersonation={"name": "late"})
        message = stage.ready(template, "False")["message"]
    monkeypatch.setattr(template_checks, "PERIOD", 3600)
    manager = stage.manager(permits=True)
    eventually(lambda: reviews(manager))
    follow_remedy(stage, server, tmp_path, message, template)
    stage.ready(template)
    given(permits, template)
