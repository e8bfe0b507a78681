"""A stored output of a v2 instance, for tests of the drift webhook."""

from typing import Any

from copyhold.apis.instance_keys import OUTPUT_FINALIZER, STRICT
from copyhold.apis.meta import ACCOUNT_PREFIX, MANAGED, PARENT_PREFIX, Manifest
from copyhold.policy.stakater.v2labels import INSTANCE_REF, INSTANCE_UID

ACCOUNT = "system:serviceaccount:copyhold-system:copyhold-templates-v2"
UID = "uid-1"


def output(**changes: Any) -> Manifest:
    """A stored output. The keys of `changes` are paths with `__` for each dot, and None removes a field."""
    mark = f"{PARENT_PREFIX}{UID}"
    made: Manifest = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {
            "name": "settings",
            "namespace": "team-a",
            "uid": "u",
            "resourceVersion": "7",
            "labels": {INSTANCE_UID: UID, STRICT: "true", MANAGED: "true", mark: "created"},
            "annotations": {INSTANCE_REF: "team-a/app", f"{ACCOUNT_PREFIX}{UID}": ACCOUNT},
            "finalizers": [OUTPUT_FINALIZER],
            "managedFields": [
                {
                    "manager": "template-operator",
                    "operation": "Apply",
                    "fieldsV1": {"f:metadata": {"f:labels": {f"f:{mark}": {}}}, "f:data": {"f:a": {}}},
                }
            ],
        },
        "data": {"a": "1"},
        "list": [{"name": "x", "env": [1]}],
    }
    for path, value in changes.items():
        *steps, last = path.split("__")
        inner: Any = made
        for step in steps:
            inner = inner.setdefault(step, {})
        if value is None:
            inner.pop(last)
        else:
            inner[last] = value
    return made
