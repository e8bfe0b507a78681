"""The controller removes a withdrawn person itself if the parent's ServiceAccount no longer may."""

import pytest

from copyhold.apis.meta import RBAC
from copyhold.apis.problems import Forbidden
from tests.scenario.removal.manifests import REFUSED, binding, distribute, reports, subjects
from tests.support.api import eventually
from tests.support.faults import Faulty, fail
from tests.support.rollouts import later
from tests.support.stage import group

ADMINS = binding("alice", "robot", role="cluster-admin")


def withdraw_without_bind(stage, parent):
    weak = stage.service_account("weak")
    stage.grant(weak, [{"apiGroups": ["", RBAC], "resources": ["configmaps", "rolebindings"], "verbs": ["*"]}])
    stage.edit(parent, resources=[group(REFUSED)], serviceAccount={"name": weak.name})
    return weak


@pytest.mark.essential
def test_a_person_leaves_although_the_service_account_has_lost_bind(stage):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(ADMINS))
    withdraw_without_bind(stage, parent)
    eventually(lambda: subjects(stage, space) == ["robot"])


@pytest.mark.essential
def test_the_controller_does_not_remove_a_person_whom_a_user_has_added(stage):
    manager = stage.manager(patience=0)
    parent, space = distribute(stage, group(ADMINS, policy={"protect": False}))
    stage.api.merge_patch(binding(namespace=space), {"subjects": binding("alice", "carol", "robot")["subjects"]}).expect(200)
    weak = withdraw_without_bind(stage, parent)
    reports(stage, parent, "RevocationPending", "bind on its role")
    later(manager, seconds=30)
    assert subjects(stage, space) == ["carol", "robot"]

    stage.grant(weak, [{"apiGroups": [RBAC], "resources": ["clusterroles"], "verbs": ["bind"]}])
    later(manager, seconds=30)
    eventually(lambda: subjects(stage, space) == ["robot"])


def test_access_is_reported_if_the_controller_lacks_bind_too(stage):
    def judge(call):
        return fail(Forbidden("no bind")) if call.name == "team" and call.writes and not call.creates else None

    stage.wrapped_manager(lambda cluster: Faulty(cluster, judge))
    parent, _ = distribute(stage, group(ADMINS))
    withdraw_without_bind(stage, parent)
    assert "User alice" in reports(stage, parent, "RevocationPending", "bind on its role")
