"""The targets of a deleted parent that the controller deletes with its own permissions."""

from dataclasses import replace

import pytest

from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.prune.substitute import controller_may_delete
from tests.support.build import INSTANCE, OTHER, OWNER, hold, item, live, record, want

RBAC = "rbac.authorization.k8s.io/v1"
SECRET = record(want(kind="Secret"))


def removal(recorded=SECRET, verb=Verb.REMOVE, **facts):
    return Decision(item(None, live(hold()), recorded, **facts), verb, Reason.NOT_WANTED)


@pytest.mark.parametrize(
    ("api", "kind", "deleted"),
    [
        ("v1", "Secret", True),
        (RBAC, "RoleBinding", True),
        (RBAC, "ClusterRoleBinding", True),
        (RBAC, "Role", False),
        ("v1", "ConfigMap", False),
        ("v1", "PersistentVolumeClaim", False),
        ("example.com/v1", "Secret", False),
    ],
)
def test_only_bindings_and_secrets_are_deleted(api, kind, deleted):
    assert controller_may_delete(removal(record(want(kind=kind, api=api))), OWNER) is deleted


@pytest.mark.parametrize(
    "decision",
    [
        pytest.param(removal(replace(SECRET, generated=True)), id="data"),
        pytest.param(removal(replace(SECRET, created=False)), id="adopted"),
        pytest.param(removal(managed_by=(hold(OTHER),)), id="shared"),
        pytest.param(removal(verb=Verb.RELEASE), id="released"),
        pytest.param(removal(verb=Verb.ORPHAN), id="orphaned"),
    ],
)
def test_other_secrets_stay(decision):
    assert not controller_may_delete(decision, OWNER)


@pytest.mark.parametrize("owner", [INSTANCE, replace(OWNER, temporary=True)], ids=["instance", "permit"])
def test_other_kinds_of_parents_are_left_out(owner):
    assert not controller_may_delete(removal(), owner)
