"""The output of `copyhold rbac` before release 0.7.0: all its roles stay for a deleted parent."""

import pytest

from copyhold.apis.meta import GENERATED
from copyhold.policy.rbac.generated import FINALIZER
from tests.support.api import eventually
from tests.support.denying_policy import DenyingPolicy
from tests.support.edits import BINDING
from tests.support.scenario.generated_roles import ends, folder, is_checked, prune_roles, quick_checks, remove
from tests.support.stage import config_map

__all__ = ["quick_checks"]


def as_in_0_6_0(stage, printed):
    """Remove the label and the prune roles' `bind`. Returns the roles and bindings."""
    roles = [each for each in printed if each["kind"] != "ServiceAccount"]
    for each in roles:
        patch = {"metadata": {"labels": {GENERATED: None}}}
        if "rules" in each and each in prune_roles(printed):
            patch["rules"] = [rule for rule in each["rules"] if "bind" not in rule["verbs"]]
        stage.api.merge_patch(each, patch).expect(200)
    eventually(lambda: guarded(stage, roles) == roles)
    return roles


def guarded(stage, roles):
    return [each for each in roles if FINALIZER in stage.read(each)["metadata"].get("finalizers", ())]


@pytest.mark.essential
def test_a_user_leaves_a_merged_binding_although_the_prune_role_cannot_bind(stage):
    space = stage.namespace("team")
    team = stage.create(BINDING | {"metadata": BINDING["metadata"] | {"namespace": space}})
    merged = BINDING | {"subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "newcomer"}]}
    manager = stage.manager()
    parent, printed = folder(stage, space, targets=[merged], policy={"creation": "Merge", "force": True})
    assert "newcomer" in str(stage.read(team))
    roles = as_in_0_6_0(stage, printed)
    remove(stage, "kubectl", printed)
    eventually(lambda: "RoleDeletionPending" in str(stage.read(parent)["status"]))  # the controller has seen the deletions
    manager.idle()
    manager.stop()
    remove(stage, "kubectl", [parent])
    ends(stage, stage.manager(), parent, *roles)
    assert "newcomer" not in str(stage.read(team))
    assert parent["metadata"]["uid"] not in str(stage.read(team))  # this controller may remove subjects itself


def test_a_deleted_role_waits_only_briefly_for_the_deletion_of_its_parent(stage):
    manager = stage.manager()
    _, printed = folder(stage, stage.namespace("team"), targets=[config_map("a")])
    roles = as_in_0_6_0(stage, printed)
    remove(stage, "kubectl", roles)
    manager.idle()
    assert guarded(stage, roles) == roles
    ends(stage, manager, *(each for each in roles if each not in prune_roles(roles)))
    assert guarded(stage, prune_roles(roles)) == prune_roles(roles)


@pytest.mark.e2e
def test_a_deleted_role_that_a_tenant_can_use_ends_although_its_parent_waits(stage):
    space = stage.namespace("team", stage.tenant())
    manager = stage.manager()
    parent, printed = folder(stage, stage.home, home=space, targets=[config_map("a")], policy={"protect": False})
    roles = as_in_0_6_0(stage, printed)
    DenyingPolicy(stage).keep(config_map("a", namespace=stage.home))
    remove(stage, "kubectl", [parent, *roles])
    eventually(lambda: "this one is kept" in str(stage.read(parent)["status"]))
    manager.clock.forward(minutes=2)
    is_checked(manager, prune_roles(roles)[0])
    assert guarded(stage, roles) == roles
    manager.clock.forward(minutes=10)
    ends(stage, manager, *roles)
    stage.read(parent)


def test_only_the_prune_roles_keep_the_finalizer_after_they_are_generated_again(stage):
    stage.manager()
    _, printed = folder(stage, stage.namespace("team"), targets=[config_map("a")])
    roles = as_in_0_6_0(stage, printed)
    for each in roles:
        stage.api.merge_patch(each, {"metadata": {"labels": each["metadata"]["labels"]}}).expect(200)
    eventually(lambda: guarded(stage, roles) == prune_roles(roles))
