"""The fields that the access report lists for an object that a permit has changed."""

import pytest

from copyhold.policy.permits.exceptions.preview import changed_fields

SPACE = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"level": "high", "network": "open"}}}
SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "shop"}, "data": {"key": "masked"}}
LEVEL, NETWORK = ".metadata.labels.level", ".metadata.labels.network"


@pytest.mark.parametrize(
    ("target", "row", "texts"),
    [
        (SPACE, {"verb": "Create", "paths": [LEVEL]}, []),
        (SPACE, {"paths": [NETWORK]}, [f"{NETWORK}: set to open"]),
        (
            SPACE,
            {"paths": [LEVEL, NETWORK], "overrides": [f"{LEVEL}: low, or less to high, overrides another client"]},
            [f"{LEVEL}: low, or less to high", f"{NETWORK}: set to open"],
        ),
        (SPACE, {"paths": [LEVEL], "overrides": [f"{LEVEL}, overrides GlobalTenantResource a"]}, [f"{LEVEL}: set to high"]),
        (SPACE, {"paths": [NETWORK], "overrides": ["adds fields to the object of a"]}, [f"{NETWORK}: set to open"]),
        (SPACE, {"paths": [".spec.finalizers[0]"]}, [".spec.finalizers[0]"]),
        (SECRET, {"paths": [".data.key"]}, [".data.key"]),
    ],
)
def test_each_changed_field_is_listed_once_with_its_known_values(target, row, texts):
    preview = [{"verb": "Adopt", "kind": target["kind"], "name": "shop"} | row]
    status = {"request": {"resources": [{"targets": [target]}]}, "preview": preview}
    assert changed_fields(status) == [f"{target['kind']} shop {text}" for text in texts]
