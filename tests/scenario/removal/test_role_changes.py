"""A binding whose `roleRef` changes is replaced, or the status names the people who keep the previous role."""

import pytest

from tests.scenario.removal.manifests import CONFIRM, ORPHAN, binding, confirm, distribute, reports, subjects
from tests.support.api import eventually
from tests.support.stage import group

ADMIN = binding("alice", role="admin")
VIEW = binding("alice")


def role(stage, space):
    return stage.read(binding(namespace=space))["roleRef"]["name"]


@pytest.mark.essential
def test_a_binding_is_replaced_as_soon_as_the_generated_roles_allow_its_new_role(stage):
    stage.use_generated_roles()
    stage.manager()
    parent, space = distribute(stage, group(ADMIN))
    stage.api.merge_patch(parent, {"spec": {"resources": [group(VIEW)]}}).expect(200)
    assert "User alice" in reports(stage, parent, "RevocationPending", "previous role")
    assert role(stage, space) == "admin"

    stage.grant_for([group(VIEW)])
    stage.nudge(parent)
    stage.ready(parent)
    assert (role(stage, space), subjects(stage, space)) == ("view", ["alice"])


@pytest.mark.e2e
def test_a_binding_of_the_parents_own_service_account_stays(stage):
    stage.manager()
    own = {"subjects": [{"kind": "ServiceAccount", "name": stage.account.name, "namespace": stage.home}]}
    parent, space = distribute(stage, group(ADMIN | own))
    stage.edit(parent, resources=[group(VIEW)])
    reports(stage, parent, "Ready", "may need this binding")
    assert role(stage, space) == "admin"


@pytest.mark.e2e
def test_a_binding_with_confirm_deletion_is_replaced_after_the_confirmation(stage):
    stage.manager()
    parent, space = distribute(stage, group(ADMIN, policy=CONFIRM))
    stage.edit(parent, resources=[group(VIEW, policy=CONFIRM)])
    reports(stage, parent, "RevocationPending", "previous role")
    confirm(stage, parent)
    stage.ready(parent)
    assert role(stage, space) == "view"


@pytest.mark.e2e
def test_an_orphan_binding_keeps_its_role(stage):
    stage.manager()
    parent, space = distribute(stage, group(ADMIN, policy=ORPHAN))
    stage.edit(parent, resources=[group(VIEW, policy=ORPHAN)])
    reports(stage, parent, "RevocationPending", "previous role")
    assert role(stage, space) == "admin"


@pytest.mark.e2e
def test_a_finalizer_does_not_prolong_the_previous_role(stage):
    stage.manager()
    parent, space = distribute(stage, group(ADMIN))
    stage.api.merge_patch(binding(namespace=space), {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)
    stage.edit(parent, resources=[group(VIEW)])
    eventually(lambda: subjects(stage, space) == [])
    stage.api.merge_patch(binding(namespace=space), {"metadata": {"finalizers": None}}).expect(200)
    eventually(lambda: role(stage, space) == "view")


def test_a_parent_that_was_stalled_at_the_upgrade_waits_for_its_next_edit(stage):
    manager = stage.manager()
    parent, space = distribute(stage, group(VIEW))
    stalled = dict(stage.condition(parent), status="False", reason="Invalid")
    manager.stop()
    generation = stage.edit(parent, resources=[group(ADMIN)])["metadata"]["generation"]
    status = {"format": None, "observedGeneration": generation, "conditions": [stalled]}
    stage.api.merge_patch(parent, {"status": status}, subresource="status").expect(200)

    manager.start()
    reports(stage, parent, "Ready", "the next edit of spec")
    manager.restart()
    manager.idle()
    assert role(stage, space) == "view"
    stage.nudge(parent)
    stage.ready(parent)
    assert role(stage, space) == "admin"
