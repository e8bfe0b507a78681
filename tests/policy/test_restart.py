"""The rules of `policy.restart`."""

from dataclasses import replace

import pytest

from copyhold.apis.meta import Key, Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.restart import Restart, Stage
from copyhold.manager.apimachinery.kinds.names import qualified
from copyhold.policy.restart.progress import after_restart, restart_of
from copyhold.policy.restart.workloads import annotation_key, restart_patch, uses, why_held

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
        ({"imagePullSecrets": [DB], "volumes": [DB | {"secret": {"secretName": "other"}}]}, None),
    ],
)
def test_a_workload_uses_the_objects_that_its_pods_read(pod, expected):
    assert [key for key in (SECRET, CONFIG_MAP) if uses(workload(pod=pod), key)] == ([expected] if expected else [])


def test_each_target_has_its_own_valid_annotation():
    keys = {annotation_key(CONFIG_MAP._replace(name=name)) for name in ("db", "a" * 53, "a" * 54, "a" * 253, "a." * 30 + "a")}
    assert len(keys | {annotation_key(SECRET)}) == 6
    assert not any(map(qualified, keys))


def test_a_repeated_patch_is_not_sent():
    user = workload(pod={"volumes": [{"configMap": DB}]})
    patch = restart_patch(user, {SECRET: "6", CONFIG_MAP: "7"})
    assert patch == {"spec": {"template": {"metadata": {"annotations": {"restart.copyhold.dev/configmap.db": "7"}}}}}
    user["spec"]["template"] |= patch["spec"]["template"]
    assert restart_patch(user, {SECRET: "6", CONFIG_MAP: "7"}) is None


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
