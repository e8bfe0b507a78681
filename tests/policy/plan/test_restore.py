"""Which creates wait for a restore, and which objects count as restored."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import FINALIZER, MANAGED, ORIGIN_PREFIX, Manifest
from copyhold.policy.kube.velero import RESTORE_LABEL
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Verb
from copyhold.policy.plan.postponing.restore import await_restore, was_restored
from tests.support.build import MANAGER, ME, OWNER, item, stored, want

CREATED, EARLIER = "2026-01-01T00:00:00Z", "2025-01-01T00:00:00Z"
VELERO = {"labels": {RESTORE_LABEL: "daily"}}


def created_by(manager: str) -> Manifest:
    """The metadata of a namespace that this field manager has created."""
    return {"managedFields": [{"manager": manager}]}


def finalized(manager: str, time: str) -> Manifest:
    """The metadata of a parent whose finalizer this field manager has set."""
    fields: Manifest = {"f:metadata": {"f:finalizers": {f'v:"{FINALIZER}"': {}}}}
    return {"finalizers": [FINALIZER], "managedFields": [{"manager": manager, "time": time, "fieldsV1": fields}]}


@pytest.mark.parametrize(
    ("parent", "namespace", "condition", "age", "wait"),
    [
        pytest.param({}, {}, "true", 1, None, id="a new parent"),
        pytest.param(finalized("copyhold", CREATED), {}, "true", 1, None, id="a new parent after a crash"),
        pytest.param(finalized("velero", CREATED), {}, "true", 1, 59, id="created with its finalizer"),
        pytest.param(finalized("copyhold", EARLIER), {}, None, 1, 9, id="restored with its managedFields"),
        pytest.param(VELERO, {}, None, 10, None, id="the wait has ended"),
        pytest.param({}, created_by("velero-server"), "true", 20, 580, id="a restored namespace"),
        pytest.param({}, created_by("velero-server"), "true", 600, None, id="a namespace that was restored long ago"),
        pytest.param({}, created_by("kubectl-create"), "true", 1, None, id="a new namespace"),
        pytest.param({}, VELERO, "true", 20, 580, id="a namespace that another tool has labelled"),
        pytest.param({}, VELERO, None, 1, None, id="a tenant's label does not delay a quota"),
    ],
)
def test_a_create_waits_only_shortly_after_a_restore(
    parent: Manifest, namespace: Manifest, condition: Any, age: int, wait: int | None
) -> None:
    """The parent and the namespace were created `age` seconds ago."""
    about = {"name": "x", "creationTimestamp": CREATED}
    create, now = decide(item(want(condition=condition)), OWNER), datetime(2026, 1, 1, tzinfo=UTC) + timedelta(seconds=age)
    (decision,), left = await_restore(
        [create], Parent(KIND, {"metadata": about | parent}), {"solar-dev": {"metadata": about | namespace}}, now
    )
    assert (decision.verb, left) == (Verb.SKIP if wait else Verb.CREATE, wait)


@pytest.mark.parametrize(("applied", "restored"), [(EARLIER, True), (CREATED, False)])
def test_a_target_that_is_younger_than_its_last_apply_was_restored(applied: str, restored: bool) -> None:
    """The sweep must leave such a target to its parent."""
    origin = {f"{ORIGIN_PREFIX}{ME}": "ConfigMap./solar-dev/settings created Object GlobalTenantResource//x"}
    target = stored(
        {"manager": MANAGER, "time": applied}, labels={MANAGED: "true"}, annotations=origin, creationTimestamp=CREATED
    )
    assert was_restored(target) == restored


@pytest.mark.parametrize(
    ("kind", "parent", "wait"),
    [
        pytest.param("Secret", {}, 580, id="a Secret"),
        pytest.param("ResourceQuota", {}, 40, id="a quota"),
        pytest.param("Secret", VELERO, 580, id="the parent is from an earlier restore"),
        pytest.param("Secret", VELERO | {"creationTimestamp": "2026-01-01T00:00:10Z"}, 50, id="the restore has passed Secrets"),
    ],
)
def test_only_data_waits_long_in_a_restored_namespace(kind: str, parent: Manifest, wait: int) -> None:
    target = item(want(condition="true"))
    create = decide(replace(target, key=target.key._replace(kind=kind)), OWNER)
    owner = Parent(KIND, {"metadata": {"name": "x", "creationTimestamp": EARLIER} | parent})
    namespaces = {"solar-dev": {"metadata": created_by("velero-server") | {"creationTimestamp": CREATED}}}
    assert await_restore([create], owner, namespaces, datetime(2026, 1, 1, 0, 0, 20, tzinfo=UTC))[1] == wait
