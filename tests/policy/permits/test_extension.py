"""Which targets of a permit a follow-up must continue to keep their data."""

import pytest

from copyhold.policy.permits.request.extension import data_keys
from tests.support.api import ref

ONCE = {"condition": "object == null"}


@pytest.mark.parametrize(
    ("kind", "policy", "is_data"),
    [
        ("PersistentVolumeClaim", {}, True),
        ("PersistentVolumeClaim", {"deletion": "Orphan"}, False),
        ("Secret", {}, False),
        ("Secret", ONCE, True),
        ("ConfigMap", ONCE, True),
        ("Service", ONCE, False),
    ],
)
def test_a_secret_or_config_map_with_a_condition_is_data(kind, policy, is_data) -> None:
    status = {"request": {"resources": [{"policy": policy, "targets": [ref("v1", kind, "work", "shop")]}]}}
    assert bool(data_keys(status)) == is_data
