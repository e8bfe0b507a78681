"""A deleted permit whose target was restored shows in the metrics of exactly one replica."""

import pytest

from copyhold.apis.meta import ACCOUNT_PREFIX, ACTIVE_UNTIL_PREFIX, MANAGED, PARENT_PREFIX
from tests.support.api import eventually, ref
from tests.support.permit.leftovers import VIEW
from tests.support.permit.replicas import replicas, space
from tests.support.process import Place, Replica
from tests.support.stage import RBAC

pytestmark = pytest.mark.soak

__all__ = ["replicas", "space"]


def test_a_restored_binding_is_counted_as_overdue_until_it_is_deleted(place: Place, replicas: list[Replica], space: str) -> None:
    end = f"{ACTIVE_UNTIL_PREFIX}f00d"
    binding = ref(f"{RBAC}/v1", "RoleBinding", "restored", space) | VIEW
    binding["metadata"] |= {
        "finalizers": ["example.com/keep"],
        "labels": {MANAGED: "true", f"{PARENT_PREFIX}f00d": "created"},
        "annotations": {f"{ACCOUNT_PREFIX}f00d": f"system:serviceaccount:{space}:giver", end: "2999-01-01T00:00:00Z"},
    }
    place.api.create(binding).expect(201)
    eventually(lambda: sum(each.metric("copyhold_overdue_permits") for each in replicas) == 1)
    place.api.merge_patch(binding, {"metadata": {"finalizers": None}}).expect(200)
    eventually(lambda: place.api.get(binding).expect(404))
    eventually(lambda: sum(each.metric("copyhold_overdue_permits") for each in replicas) == 0)
