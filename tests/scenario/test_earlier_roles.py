"""The output of `copyhold rbac` before release 0.7.0, whose prune roles cannot bind."""

import pytest

from copyhold.apis.meta import GENERATED
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.rbac.generated import FINALIZER, MANAGED_BY
from tests.support.api import eventually
from tests.support.edits import BINDING
from tests.support.scenario.generated_roles import folder, prune_roles, quick_checks, remove
from tests.support.stage import config_map

__all__ = ["quick_checks"]


def as_in_0_6_0(stage, printed):
    """Use that release's label and finalizer, and remove `bind`. Returns the roles and bindings."""
    roles = [each for each in printed if each["kind"] != "ServiceAccount"]
    for each in roles:
        patch = {"metadata": {"labels": {GENERATED: None, MANAGED_BY: "copyhold-rbac"}, "finalizers": [FINALIZER]}}
        if "rules" in each and each in prune_roles(printed):
            patch["rules"] = [rule for rule in each["rules"] if "bind" not in rule["verbs"]]
        stage.api.merge_patch(each, patch).expect(200)
    eventually(lambda: guarded(stage, roles) == prune_roles(roles))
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
    as_in_0_6_0(stage, printed)
    remove(stage, "kubectl", printed)
    eventually(lambda: "RoleDeletionPending" in str(stage.read(parent)["status"]))  # the controller has seen the deletions
    manager.idle()
    manager.stop()
    remove(stage, "kubectl", [parent])
    stage.manager()
    eventually(lambda: "newcomer" not in str(stage.read(team)))
    assert "`copyhold rbac " in eventually(lambda: ready_of(stage.read(parent)["status"])["message"].partition("failed to")[2])


def test_only_the_prune_roles_keep_their_finalizer(stage):
    stage.manager()
    _, printed = folder(stage, stage.namespace("team"), targets=[config_map("a")])
    as_in_0_6_0(stage, printed)
