"""Which objects lose their finalizers if they cannot be emptied."""

import pytest

from copyhold.apis.meta import RBAC, Key
from copyhold.policy.permits.end.emptying import finalizer_patch

KEPT = {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["example.com/keep"]}


@pytest.mark.parametrize(
    ("kind", "metadata", "subjects", "removes"),
    [
        ("RoleBinding", KEPT, [{}], True),
        ("ClusterRoleBinding", KEPT, [{}], True),
        ("RoleBinding", KEPT, [], False),
        ("RoleBinding", {"finalizers": ["example.com/keep"]}, [{}], False),
        ("Role", KEPT, [{}], False),
    ],
)
def test_only_a_deleted_binding_with_subjects_loses_its_finalizers(kind, metadata, subjects, removes):
    found = {"metadata": metadata | {"resourceVersion": "7"}, "subjects": subjects}
    pin = {"op": "test", "path": "/metadata/resourceVersion", "value": "7"}
    expected = [pin, {"op": "add", "path": "/metadata/finalizers", "value": []}] if removes else []
    assert finalizer_patch(Key(RBAC, kind, "shop", "access"), found) == expected
