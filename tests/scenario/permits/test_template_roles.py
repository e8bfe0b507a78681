"""The generated roles of a permit template stay while its permits need them to revoke."""

import pytest

from copyhold.apis.meta import Ref
from tests.scenario.apply.user import User, generated
from tests.support.api import eventually, ref
from tests.support.permits import GLOBAL, config_map
from tests.support.printed_rbac import apply_printed, printed_rbac
from tests.support.scenario.generated_roles import ends, prune_roles, quick_checks
from tests.support.stage import VERSION

__all__ = ["quick_checks"]

pytestmark = pytest.mark.e2e


def template_of(stage, target, runner="generated", namespace=""):
    spec = {"impersonation": {"name": runner, "namespace": namespace or stage.home}, "resources": [config_map(target)]}
    return ref(VERSION, GLOBAL, stage.name("app")) | {"spec": spec}


def activated(permits, template):
    permit = permits.asked(template)
    permits.approve(permit)
    return permits.reaches(permit, "Active")


def end(permits, permit):
    permits.patch(permit, phase="Expired").expect(200)
    permits.stage.gone(ref("v1", "ConfigMap", "old", permits.home))


@pytest.mark.essential
def test_an_edit_keeps_the_old_roles_until_the_last_permit_has_ended(permits):
    stage = permits.stage
    manager = stage.manager(permits=True)
    before = apply_printed(stage, printed_rbac(given=[template_of(stage, "old")])).objects
    stage.ready(template := stage.create(template_of(stage, "old")))
    permit = activated(permits, template)

    after = apply_printed(stage, printed_rbac(given=[template_of(stage, "new")])).objects
    old = [each for each in before if Ref.of(each) not in map(Ref.of, after)]
    for _ in range(3):
        manager.clock.forward(minutes=1)
        manager.idle()
    assert [each["kind"] for each in old] == ["ClusterRole", "ClusterRoleBinding"] * 2
    assert len(prune_roles(old)) == 2
    assert [stage.api.get(each).status for each in old] == [200] * 4
    end(permits, permit)
    ends(stage, manager, *old)


def test_the_roles_of_apply_neither_move_nor_end_before_the_permits(permits, server, tmp_path):
    stage = permits.stage
    manager = stage.manager(permits=True)
    admin = User(str(server.kubeconfig(tmp_path / "admin")))
    stage.made.append(template := template_of(stage, "old"))
    admin.run("apply --yes", template)
    permit = activated(permits, template)
    assert "still needs the permissions" in admin.run("apply --yes", template_of(stage, "old", "next"), code=1)

    roles = generated(stage)
    stage.delete(template)
    manager.idle()
    assert generated(stage) == roles
    end(permits, permit)
    eventually(lambda: generated(stage) == [])


def test_a_runner_in_a_tenants_namespace_is_reported(permits):
    stage = permits.stage
    space = stage.namespace("team", stage.tenant("other"))
    stage.manager(permits=True)
    template = stage.create(template_of(stage, "old", "default", space))
    eventually(lambda: "spec.impersonation.namespace" in stage.condition(template, "AccountExposed")["message"])
