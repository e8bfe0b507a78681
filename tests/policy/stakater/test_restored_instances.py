"""Which existing objects a Template instance counts as its own after a restore."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from copyhold.apis.meta import ORIGIN_PREFIX, PARENT_PREFIX, Manifest, Ref
from copyhold.apis.record import Record
from copyhold.policy.kube.velero import RESTORE_LABEL
from copyhold.policy.stakater.restored_instances import earlier_instance
from tests.support.instances import single, spread

NOW = datetime(2026, 1, 2, tzinfo=UTC)
CREATED, BEFORE = "2026-01-01T00:00:00Z", "2025-01-01T00:00:00Z"


def target(uid: str = "", applied: str = "", *, velero: bool = False, **metadata: object) -> Manifest:
    """An object with the label of an instance. With the time `applied`, it has its managedFields entry too."""
    labels = ({PARENT_PREFIX + uid: "created"} if uid else {}) | ({RESTORE_LABEL: "monday"} if velero else {})
    fields = {"f:metadata": {"f:labels": {f"f:{PARENT_PREFIX}{uid}": {}}}}
    entry = {"manager": f"copyhold.dev/templateinstance/{uid}", "operation": "Apply", "time": applied, "fieldsV1": fields}
    identity = {"uid": "object", "resourceVersion": "5", "creationTimestamp": CREATED}
    return {"metadata": identity | {"labels": labels, "managedFields": [entry] if applied else [], **metadata}}


@pytest.mark.parametrize(
    ("found", "restored"),
    [
        pytest.param(target("old"), True, id="without managedFields"),
        pytest.param(target("old", BEFORE), True, id="with older managedFields"),
        pytest.param(target("old", CREATED, velero=True), True, id="by Velero"),
        pytest.param(target("old", CREATED), False, id="left by a deleted instance"),
        pytest.param(
            target("old", CREATED, velero=True, ownerReferences=[{"uid": "old", "controller": True}]), False, id="garbage"
        ),
        pytest.param(target("living"), False, id="of an existing instance"),
        pytest.param(target("old", annotations={f"{ORIGIN_PREFIX}old": ""}), False, id="of a TenantResource"),
        pytest.param(target(velero=True), False, id="unmanaged"),
    ],
)
def test_a_new_instance_keeps_only_restored_targets(found: Manifest, restored: bool) -> None:
    """A user who deletes and recreates an instance expects its Template to be applied again."""
    assert (earlier_instance(found, None, single(), "living".__eq__, NOW) is not None) == restored


def test_an_interrupted_apply_is_repeated() -> None:
    record, found = Record(Ref("", "v1", "Secret", "a", "b"), "secrets", False, "a", ""), target(single().uid, CREATED)
    assert earlier_instance(found, record, single(), bool, NOW) is not None
    assert earlier_instance(found, replace(record, pending=True), single(), bool, NOW) is None


def test_an_unlabelled_object_counts_only_during_the_restore() -> None:
    """A day later, a cluster-scoped instance may select a namespace for the first time."""
    parent = spread()
    parent.object["metadata"] |= {"labels": {RESTORE_LABEL: "monday"}, "creationTimestamp": CREATED}
    assert earlier_instance(target(velero=True), None, parent, bool, datetime.fromisoformat(CREATED)) is not None
    assert earlier_instance(target(velero=True), None, parent, bool, NOW) is None
