"""`apply` refuses a new local template whose access an editor could get by impersonating its runner."""

import pytest

from tests.scenario.apply.user import User, generated
from tests.support.api import ref
from tests.support.permits import role_binding
from tests.support.rbac import allowed, in_force
from tests.support.stage import VERSION, config_map
from tests.support.user_plans import kubeconfig_of

pytestmark = pytest.mark.e2e

REFUSED = "User eve may impersonate ServiceAccount copyhold-runner"
APPLY = "apply --yes --timeout 1"  # no controller runs


def template(stage, space, target=None):
    spec = {"resources": [{"targets": [target or role_binding("reader", space, "view", "alice")]}]}
    return ref(VERSION, "ResourcePermitTemplate", stage.name("reader"), space) | {"spec": spec}


def bind(stage, space, role, user):
    in_force(stage.api, stage.create(role_binding(user, space, role, user)))


def is_stored(stage, user, manifest, *others, flags=""):
    user.run(f"{APPLY} {flags}", manifest, *others, code=None)
    stage.made.append(manifest)
    return stage.api.get(manifest).expect(200, 404).status == 200


@pytest.mark.essential
def test_a_template_that_exceeds_edit_is_refused_and_a_global_one_keeps_the_editor_out(stage, admin):
    shop = stage.namespace("shop")
    bind(stage, shop, "edit", "eve")
    local = template(stage, shop)
    assert REFUSED in admin.run(APPLY, local, code=1)
    assert generated(stage) == []
    assert is_stored(stage, admin, ref(VERSION, "GlobalResourcePermitTemplate", stage.name("all")) | {"spec": local["spec"]})
    (runner,) = {(one["namespace"], one["name"]) for each in generated(stage) for one in each.get("subjects") or ()}
    assert not allowed(stage.api, "eve", verb="impersonate", resource="serviceaccounts", namespace=runner[0], name=runner[1])


def test_a_flag_accepts_the_template_and_its_runner_does_not_affect_the_next_ones(stage, admin):
    shop = stage.namespace("shop")
    bind(stage, shop, "edit", "eve")
    local = template(stage, shop)
    assert is_stored(stage, admin, local, flags="--allow-exposed-service-account")
    assert REFUSED not in admin.run(APPLY, local | {"spec": local["spec"] | {"maxDuration": "2h"}}, code=None)
    second, third = (local["metadata"] | {"name": stage.name(word)} for word in ("second", "third"))
    assert REFUSED in admin.run(APPLY, local | {"metadata": second}, code=1)
    assert is_stored(stage, admin, template(stage, shop, config_map("a")) | {"metadata": third})


def test_admins_and_viewers_are_no_obstacle(stage, admin):
    shop = stage.namespace("shop")
    bind(stage, shop, "admin", "mallory")
    bind(stage, shop, "view", "alice")
    assert is_stored(stage, admin, template(stage, shop))


def test_a_binding_in_the_same_files_counts(stage, admin):
    shop = stage.name("new")
    files = ref("v1", "Namespace", shop), role_binding("eve", shop, "edit", "eve"), template(stage, shop)
    assert REFUSED in admin.run(APPLY, *files, code=1)


@pytest.mark.parametrize("flags", ["", "--skip-rbac"])
def test_a_namespace_admin_is_refused_too(stage, tmp_path, flags):
    shop = stage.namespace("shop")
    stage.create(ref("v1", "ServiceAccount", "lead", stage.home))
    lead = [{"kind": "ServiceAccount", "name": "lead", "namespace": stage.home}]
    in_force(stage.api, stage.create(role_binding("lead", shop, "admin", "") | {"subjects": lead}))
    bind(stage, shop, "edit", "eve")
    local = template(stage, shop)
    local["spec"]["impersonation"] = {"name": "copyhold-runner"}
    assert REFUSED in User(kubeconfig_of(stage, tmp_path, "lead")).run(f"{APPLY} {flags}", local, code=1)
