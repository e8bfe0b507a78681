"""The names of generated roles, and how long a deleted one stays."""

from datetime import UTC, datetime, timedelta

import pytest

from apis.copyhold.globaltenantresource import KIND as GLOBAL
from apis.kind import EVERY, Parent, parents
from policy.rbac.generated import GRACE, TEMPLATES, awaits_parent, parent_of_role, role_name

DELETED = datetime(2026, 1, 1, tzinfo=UTC)


def parent(kind, **metadata):
    metadata |= {"name": "app", "finalizers": [kind.finalizer]} | ({"namespace": "shop"} if kind.namespaced else {})
    return Parent(kind, {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata})


@pytest.mark.parametrize("kind", [*parents(EVERY), *TEMPLATES], ids=str)
def test_the_name_of_a_role_identifies_its_parent(kind):
    name = role_name(parent(kind))
    assert parent_of_role(name) == parent_of_role(f"{name}:watch") == parent(kind).ref.key
    assert parent_of_role(name.removesuffix("app")) is None


@pytest.mark.parametrize(
    ("owner", "seconds", "stays"),
    [
        (None, 0, False),
        (parent(GLOBAL), 29, True),
        (parent(GLOBAL), 30, False),
        (parent(GLOBAL, deletionTimestamp="x"), 9999, True),
    ],
)
def test_a_deleted_role_stays_only_for_a_deleted_parent(owner, seconds, stays):
    assert awaits_parent(owner, DELETED + GRACE, DELETED + timedelta(seconds=seconds)) == stays
