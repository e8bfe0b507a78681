"""The rules of `policy.restart`."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from copyhold.apis.meta import Key, Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.restart import Restart, Stage
from copyhold.manager.apimachinery.kinds.names import qualified
from copyhold.policy.restart.new_data import restart_of
from copyhold.policy.restart.pods import crash_message
from copyhold.policy.restart.progress import after_restart, can_test, is_due_since, is_tested, needs_patch, users_of
from copyhold.policy.restart.uses import uses
from copyhold.policy.restart.workloads import annotation_key, runs_pods, why_held
from copyhold.policy.state.packing import pack_restart, unpack_restart

SECRET, CONFIG_MAP = Key("", "Secret", "shop", "db"), Key("", "ConfigMap", "shop", "db")
DB = {"name": "db"}
DUE = Restart("abc", Stage.DUE, "7")
APPLIED = Record(Ref("", "v1", "Secret", "shop", "db"), "secrets", False, "shop", "", ok=True, reason=Reason.SUCCEEDED)


def workload(kind="Deployment", pod=None, status=None, **spec):
    metadata = {"name": "cart", "namespace": "shop", "generation": 2}
    spec = {"replicas": 2, "template": {"spec": pod or {}}} | spec
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": spec, "status": status or {}}


@pytest.mark.parametrize(
    ("pod", "expected"),
    [
        ({"volumes": [{"secret": {"secretName": "db"}}]}, SECRET),
        ({"volumes": [{"configMap": DB}]}, CONFIG_MAP),
        ({"volumes": [{"projected": {"sources": [{"serviceAccountToken": {}}, {"secret": DB}]}}]}, SECRET),
        ({"volumes": [{"projected": {"sources": [{"configMap": DB}]}}]}, CONFIG_MAP),
        ({"containers": [{}, {"envFrom": [{"secretRef": DB}]}]}, SECRET),
        ({"initContainers": [{"envFrom": [{"configMapRef": DB}]}]}, CONFIG_MAP),
        ({"initContainers": [{"env": [{"value": "db"}, {"valueFrom": {"secretKeyRef": DB}}]}]}, SECRET),
        ({"containers": [{"env": [{"valueFrom": {"configMapKeyRef": DB}}]}]}, CONFIG_MAP),
        ({"volumes": [{"azureFile": {"secretName": "db"}}]}, SECRET),
        ({"volumes": [{"csi": {"nodePublishSecretRef": DB}}]}, SECRET),
        *(
            ({"volumes": [{source: {"secretRef": DB}}]}, SECRET)
            for source in ("cephfs", "cinder", "flexVolume", "iscsi", "rbd", "scaleIO", "storageos")
        ),
        ({"imagePullSecrets": [DB], "volumes": [DB | {"secret": {"secretName": "other"}}]}, None),
    ],
)
def test_a_workload_uses_the_objects_that_its_pods_read(pod, expected):
    assert [key for key in (SECRET, CONFIG_MAP) if uses(workload(pod=pod), key, waits=True)] == ([expected] if expected else [])


@pytest.mark.parametrize("waits", [False, True])
@pytest.mark.parametrize("pull", ["Always", "IfNotPresent"])
@pytest.mark.parametrize("place", ["containers", "initContainers"])
def test_a_pull_secret_restarts_only_an_awaited_workload_that_always_pulls(place, pull, waits):
    user = workload(pod={"imagePullSecrets": [DB], place: [{}, {"imagePullPolicy": pull}]})
    assert uses(user, SECRET, waits=waits) == (waits and pull == "Always")
    assert not uses(user, CONFIG_MAP, waits=waits)


def test_each_target_has_its_own_valid_annotation():
    keys = {annotation_key(CONFIG_MAP._replace(name=name)) for name in ("db", "a" * 53, "a" * 54, "a" * 253, "a." * 30 + "a")}
    assert len(keys | {annotation_key(SECRET)}) == 6
    assert not any(map(qualified, keys))


NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)


def patched(version, time="12:00:00", manager="copyhold-restart"):
    user = workload(template={"metadata": {"annotations": {annotation_key(SECRET): version}}})
    user["metadata"]["managedFields"] = [{"manager": manager, "time": f"2026-01-01T{time}Z"}]
    return user


@pytest.mark.parametrize(
    ("user", "unawaited", "awaited"),
    [
        pytest.param(workload(), True, True, id="never restarted"),
        pytest.param(patched("7"), False, False, id="for this write"),
        pytest.param(patched("6"), True, True, id="in the second of the write"),
        pytest.param(patched("6", "12:00:01"), False, True, id="since the write"),
        pytest.param(patched("6", "12:00:01", "kubectl-rollout"), True, True, id="by another client"),
    ],
)
def test_a_workload_is_patched_once_for_all_writes_before_its_restart(user, unawaited, awaited):
    record = replace(APPLIED, restart=DUE._replace(written=int(NOON.timestamp())))
    assert [needs_patch(record, user, waits=waits) for waits in (False, True)] == [unawaited, awaited]
    assert needs_patch(replace(APPLIED, restart=DUE), user, waits=False) == awaited  # the time of the write is unknown


def test_a_create_concerns_only_the_users_with_a_ready_pod():
    pod = {"volumes": [{"secret": {"secretName": "db"}}]}
    ready = [workload(pod=pod, status={"readyReplicas": 1}), workload("DaemonSet", pod, {"numberReady": 1})]
    users = [*ready, workload(pod=pod, status={"replicas": 2})]
    assert users_of(replace(APPLIED, restart=DUE._replace(is_create=True)), users, waits=True) == ready
    assert users_of(replace(APPLIED, restart=DUE), users, waits=True) == users


@pytest.mark.parametrize(
    "restart", [DUE, DUE._replace(written=1767268800), DUE._replace(is_create=True), DUE._replace(may_be_cached=True)]
)
def test_a_restart_is_stored_whole(restart):
    assert unpack_restart(pack_restart(restart)) == restart


@pytest.mark.parametrize(
    ("last_apply", "restart", "expected"),
    [("12:00:00", DUE, True), ("12:00:01", DUE, False), ("12:00:00", DUE._replace(stage=Stage.AWAITED), False)],
)
def test_a_wave_waits_for_the_restarts_of_its_own_writes(last_apply, restart, expected):
    assert is_due_since(replace(APPLIED, restart=restart, last_apply=f"2026-01-01T{last_apply}Z"), NOON) == expected


ON_DELETE, PARTITION = {"type": "OnDelete"}, {"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}
UPDATED = {"observedGeneration": 2, "updatedReplicas": 2}


@pytest.mark.parametrize(
    ("held", "words"),
    [
        (workload(), ""),
        (workload(paused=True), "`kubectl rollout resume deployment/cart --namespace shop`"),
        (workload(paused=True, status=UPDATED | {"observedGeneration": 1}), "is paused"),
        (workload(paused=True, replicas=0, status={"observedGeneration": 2}), ""),
        (workload("StatefulSet", updateStrategy=ON_DELETE), "delete its Pods"),
        (workload("StatefulSet", updateStrategy=ON_DELETE, status=UPDATED), ""),
        (workload("StatefulSet", updateStrategy=PARTITION, status=UPDATED | {"updatedReplicas": 1}), "lower the partition"),
        (workload("DaemonSet", updateStrategy=ON_DELETE, status={"observedGeneration": 2, "desiredNumberScheduled": 1}), "Pods"),
    ],
)
def test_a_workload_that_keeps_its_old_pods_has_a_remedy(held, words):
    assert words in why_held(held)
    assert bool(words) == bool(why_held(held))


HEALTHY = workload("StatefulSet", replicas=0, status={"observedGeneration": 2})


@pytest.mark.parametrize(
    ("users", "waits", "is_in_wave", "expected"),
    [
        ([], True, True, (True, Reason.SUCCEEDED, Stage.DONE)),
        ([workload()], False, True, (True, Reason.SUCCEEDED, Stage.DONE)),
        ([HEALTHY, workload()], True, False, (False, Reason.PROGRESSING, Stage.AWAITED)),
        ([HEALTHY], True, True, (True, Reason.SUCCEEDED, Stage.AWAITED)),
        ([HEALTHY], True, False, (True, Reason.SUCCEEDED, Stage.DONE)),
        ([workload(paused=True)], True, False, (True, Reason.RESTART_PENDING, Stage.HELD)),
    ],
)
def test_the_workloads_count_only_with_wait_and_until_their_wave_has_passed(users, waits, is_in_wave, expected):
    record = after_restart(replace(APPLIED, restart=DUE), users, waits=waits, is_in_wave=is_in_wave, others_wait=True)
    assert (record.ok, record.reason, restart_of(record)[:2]) == (*expected[:2], ("abc", expected[2]))


def restarted(version="7", **spec):
    template = {"metadata": {"annotations": {annotation_key(SECRET): version} if version else {}}}
    counts = dict.fromkeys(("replicas", "readyReplicas", "currentReplicas"), spec.get("replicas", 2))
    return workload("StatefulSet", status={"observedGeneration": 2} | counts, template=template, **spec)


@pytest.mark.parametrize(
    ("users", "passes"),
    [
        ([restarted()], True),
        ([restarted("12"), restarted("")], True),
        ([restarted("6")], False),
        ([restarted("")], False),
        ([restarted(replicas=0)], False),
        ([restarted(updateStrategy=ON_DELETE)], False),
        ([], False),
    ],
)
def test_a_canary_does_not_pass_because_its_team_has_stopped_the_restart(users, passes):
    awaited = after_restart(replace(APPLIED, restart=DUE), [restarted()], waits=True, is_in_wave=True, others_wait=True)
    assert after_restart(awaited, users, waits=True, is_in_wave=True, others_wait=True).ok == passes
    assert after_restart(awaited, users, waits=True, is_in_wave=False, others_wait=True).ok
    assert after_restart(awaited, users, waits=True, is_in_wave=True, others_wait=False).ok


@pytest.mark.parametrize(
    ("user", "expected"),
    [
        (workload("StatefulSet", updateStrategy=PARTITION), True),
        (workload("StatefulSet", updateStrategy=PARTITION, replicas=1), False),
        (workload("DaemonSet", status={"desiredNumberScheduled": 1}), True),
        (workload("DaemonSet", status={"desiredNumberScheduled": 0}), False),
    ],
)
def test_a_restart_starts_no_pod_behind_a_full_partition_or_without_a_node(user, expected):
    assert runs_pods(user) == expected


@pytest.mark.parametrize(
    ("users", "restart", "expected"),
    [
        pytest.param([restarted()], DUE, True, id="a healthy workload"),
        pytest.param([restarted()], DUE._replace(may_be_cached=True), False, id="an immutable target"),
        pytest.param([restarted(minReadySeconds=30)], DUE, False, id="not available yet"),
        pytest.param([restarted(replicas=0)], DUE, False, id="no Pod"),
        pytest.param([], DUE, False, id="no workload"),
    ],
)
def test_only_new_and_available_pods_test_the_data(users, restart, expected):
    record = after_restart(replace(APPLIED, restart=restart), users, waits=True, is_in_wave=True, others_wait=True)
    assert is_tested(record) == expected


@pytest.mark.parametrize(
    ("users", "witnesses", "expected"),
    [
        pytest.param([restarted("")], None, True, id="healthy"),
        pytest.param([restarted(""), workload()], None, False, id="one has failed before"),
        pytest.param([patched("7")], None, True, id="already patched"),
        pytest.param([workload()], 1, True, id="it has failed on the previous value"),
        pytest.param([restarted("", replicas=0)], None, False, id="no Pod"),
    ],
)
def test_only_a_namespace_with_healthy_workloads_stands_in_for_the_canary(users, witnesses, expected):
    assert can_test(replace(APPLIED, restart=DUE._replace(witnesses=witnesses)), users) == expected


@pytest.mark.parametrize("field", ["containerStatuses", "initContainerStatuses"])
@pytest.mark.parametrize(("version", "count", "fails"), [("7", 1, True), ("7", 0, False), ("6", 3, False)])
def test_a_container_that_has_restarted_in_a_new_pod_fails(field, version, count, fails):
    ended = {"terminated": {"reason": "Error", "exitCode": 3, "message": "the password hunter2 is wrong"}}
    metadata = {"name": "cart-1", "annotations": {annotation_key(SECRET): version}}
    pod = {"metadata": metadata, "status": {field: [{"name": "app", "restartCount": count, "lastState": ended}]}}
    expected = (
        "Deployment cart has failed after its restart: container app of Pod cart-1 has restarted (Error, exit code 3): "
        "run `kubectl logs cart-1 --container app --previous --namespace shop`"
    )
    assert crash_message(workload(), [pod], SECRET, "7") == (expected if fails else "")
