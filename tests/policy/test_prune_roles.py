"""A prune role repeats permissions, and stays only for the targets that need it."""

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import RBAC, Key, Ref
from copyhold.apis.record import PendingChange, Record
from copyhold.policy.rbac.permissions import WRITE, Permission, permissions_of, roles_and_bindings
from copyhold.policy.rbac.prune_roles import is_prune_role, needs_old_role, with_prune_roles

NAME = "copyhold:globaltenantresource:app"


def printed(*targets, account="sa"):
    granted = {Permission("", "", "secrets", name, verb) for name in targets for verb in WRITE}
    identity = Identity("platform", account)
    objects = roles_and_bindings(NAME, identity, granted | {Permission("", "", "pods", "", "get")})
    return list(with_prune_roles(objects, identity, {each for each in granted if each.verb != "create"}))


def test_a_role_without_targets_has_no_prune_role():
    assert (len(printed()), len(printed("a"))) == (2, 4)


def test_its_name_changes_with_its_rules_and_its_service_account():
    outputs = printed("a"), printed("a"), printed("a", "b"), printed("a", account="other")
    assert len({output[2]["metadata"]["name"] for output in outputs}) == 3


@pytest.mark.parametrize("name", [NAME, "copyhold:globaltenantresource:prune-1", "copyhold:tenantresource:prune-a:prune-b"])
def test_the_name_of_a_parent_does_not_make_a_prune_role(name):
    for other in (name, f"{name}:watch"):
        assert not is_prune_role(Key(RBAC, "Role", "shop", other))
    assert is_prune_role(Key(RBAC, "Role", "shop", f"{name}:prune-1"))


@pytest.mark.parametrize(
    ("name", "fields", "bound_in", "needed"),
    [
        ("dropped", {"uid": "1"}, "", True),
        ("dropped", {"pending": True}, "", True),
        ("dropped", {}, "", False),
        ("kept", {"uid": "1"}, "shop", False),
        ("kept", {"uid": "1"}, "blog", True),
        ("kept", {"uid": "1", "change": PendingChange(1)}, "", False),
        pytest.param(
            "kept", {"uid": "1", "change": PendingChange(1)}, "shop", True, id="withdrawn, and a tenant can forge the new role"
        ),
        ("other", {"uid": "1", "change": PendingChange(1)}, "", False),
    ],
)
def test_a_target_needs_the_old_role_if_it_has_no_other(name, fields, bound_in, needed):
    record = Record(
        ref=Ref("", "v1", "Secret", "shop", name), resource="secrets", cluster_scoped=False, unit="shop", tenant="", **fields
    )
    old, current = permissions_of(printed("kept", "dropped")[2]), permissions_of(printed("kept")[2], bound_in)
    assert needs_old_role(record, old, current) == needed
