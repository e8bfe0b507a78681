"""The health rules of `policy.wait` and `policy.readyExpr`."""

from datetime import UTC, datetime

import pytest

from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.cel.conditions import is_ready
from copyhold.policy.health.rules import HEALTHY, RULES, UNJUDGED, Health, judge, with_health
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.source_hints import health_hints
from copyhold.policy.state.layout import FULL
from copyhold.policy.state.values import MESSAGES
from tests.support import build

OK, WAIT, BAD = Reason.SUCCEEDED, Reason.PROGRESSING, Reason.UNHEALTHY
GROUPS = {kind: group for group, kind in RULES}


def having(*texts, **fields):
    """A status with conditions that are written as `Type Status Reason`."""
    return {"conditions": [dict(zip(("type", "status", "reason"), text.split(), strict=False)) | fields for text in texts]}


def verdict(kind, spec, status, expression=None, **metadata):
    """The health of an object in its second generation."""
    live = {"metadata": {"generation": 2, **metadata}, "spec": spec, "status": status}
    try:
        ready = expression and is_ready(expression, live, datetime(2026, 1, 1, tzinfo=UTC))
    except Problem as problem:
        ready = problem
    return judge(Key(GROUPS.get(kind, "example.com"), kind, "shop", "web"), live, ready)


def container(reason):
    """The status of a waiting container."""
    return {"state": {"waiting": {"reason": reason}}}


TWO = {"replicas": 2, "progressDeadlineSeconds": 600}
PODS = dict.fromkeys(("replicas", "updatedReplicas", "readyReplicas", "availableReplicas", "currentReplicas"), 2)
ROLLED = PODS | having("Available True", "Progressing True NewReplicaSetAvailable")
NODES = dict.fromkeys(("desiredNumberScheduled", "currentNumberScheduled", "updatedNumberScheduled", "numberAvailable"), 3)
CASES = [
    ("Deployment", TWO, ROLLED, OK, ""),
    ("Deployment", TWO, {}, WAIT, "0 of 2 Pods are created"),
    ("Deployment", TWO, ROLLED | {"observedGeneration": 1}, WAIT, "current generation"),
    ("Deployment", TWO, ROLLED | {"updatedReplicas": 1}, WAIT, "1 of 2 Pods are updated"),
    ("Deployment", TWO, ROLLED | {"availableReplicas": 1}, WAIT, "1 of 2 Pods are available"),
    ("Deployment", TWO, ROLLED | {"replicas": 3, "availableReplicas": 3}, WAIT, "old Pods have not been replaced"),
    ("Deployment", TWO, ROLLED | {"replicas": 3, "updatedReplicas": 1}, WAIT, "until the new Pods are available"),
    ("Deployment", TWO, PODS | having("Available True", "Progressing True ReplicaSetUpdated"), WAIT, "new ReplicaSet"),
    ("Deployment", TWO | {"progressDeadlineSeconds": 2**31 - 1}, PODS | having("Available True"), OK, ""),
    ("Deployment", {"replicas": 0}, having("Available True"), OK, ""),
    ("Deployment", TWO, having("ReplicaFailure True FailedCreate"), WAIT, "FailedCreate"),
    ("Deployment", TWO, having("Progressing False ProgressDeadlineExceeded"), BAD, "ProgressDeadlineExceeded"),
    ("Deployment", TWO, having("Progressing False ProgressDeadlineExceeded") | {"observedGeneration": 1}, WAIT, "generation"),
    ("StatefulSet", TWO, PODS, OK, ""),
    ("StatefulSet", TWO, PODS | {"readyReplicas": 1}, WAIT, "1 of 2 Pods are ready"),
    ("StatefulSet", TWO, PODS | {"currentRevision": "a", "updateRevision": "b"}, WAIT, "revision"),
    ("StatefulSet", TWO | {"updateStrategy": {"rollingUpdate": {"partition": 1}}}, PODS | {"updatedReplicas": 1}, OK, ""),
    ("StatefulSet", TWO | {"updateStrategy": {"rollingUpdate": {"partition": 0}}}, PODS | {"updatedReplicas": 1}, WAIT, "1 of 2"),
    ("StatefulSet", {"updateStrategy": {"type": "OnDelete"}}, {}, OK, ""),
    ("DaemonSet", {}, {"desiredNumberScheduled": 0}, WAIT, "generation"),
    ("DaemonSet", {}, NODES | {"observedGeneration": 2, "numberReady": 2}, WAIT, "2 of 3 Pods are ready"),
    ("DaemonSet", {}, NODES | {"observedGeneration": 2, "numberReady": 3}, OK, ""),
    ("ReplicaSet", TWO, PODS, OK, ""),
    ("ReplicaSet", TWO, {}, WAIT, "0 of 2"),
    ("Job", {}, {"startTime": "2026-01-01T00:00:00Z", "active": 1}, WAIT, "not Complete"),
    ("Job", {}, having("Complete True"), OK, ""),
    ("Job", {}, having("Suspended True"), OK, ""),
    ("Job", {}, having("Failed True BackoffLimitExceeded"), BAD, "BackoffLimitExceeded"),
    ("Pod", {}, {"phase": "Running"} | having("Ready True"), OK, ""),
    ("Pod", {}, {"phase": "Succeeded"} | having("Ready False PodCompleted"), OK, ""),
    ("Pod", {}, {"phase": "Failed", "reason": "Evicted"}, BAD, "Evicted"),
    ("Pod", {}, having("PodScheduled False Unschedulable"), WAIT, "Unschedulable"),
    ("Pod", {}, {"containerStatuses": [container("ErrImagePull")]}, WAIT, "ErrImagePull"),
    ("Pod", {}, {"containerStatuses": [container("ErrImagePull"), container("CrashLoopBackOff")]}, BAD, "CrashLoopBackOff"),
    ("PersistentVolumeClaim", {}, {"phase": "Pending"}, WAIT, "Bound"),
    ("PersistentVolumeClaim", {}, {"phase": "Bound"}, OK, ""),
    ("Service", {"type": "ExternalName"}, {}, OK, ""),
    ("Service", {"type": "LoadBalancer"}, {}, WAIT, "cluster IP"),
    ("Service", {"type": "LoadBalancer", "clusterIP": "10.0.0.1"}, {}, OK, ""),
    ("CustomResourceDefinition", {}, {"conditions": None}, WAIT, "Established"),
    ("CustomResourceDefinition", {}, having("Established False Installing"), WAIT, "Installing"),
    ("CustomResourceDefinition", {}, having("NamesAccepted False KindConflict"), BAD, "KindConflict"),
    ("CustomResourceDefinition", {}, having("Established True"), OK, ""),
    ("Widget", {}, None, OK, ""),
    ("Widget", {}, having("Ready True"), OK, ""),
    ("Widget", {}, having("Ready True", observedGeneration=1), WAIT, "generation"),
    ("Widget", {}, having("Ready False Issuing"), WAIT, "Issuing"),
    ("Widget", {}, having("Ready Unknown"), WAIT, "Ready is Unknown"),
    ("Widget", {}, having("Ready True", "Reconciling True Upgrading"), WAIT, "Upgrading"),
    ("Widget", {}, having("Ready False", "Stalled True InvalidPath"), BAD, "InvalidPath"),
    ("Widget", {}, "fine", OK, ""),
    ("Widget", {}, {"observedGeneration": "7f9c", "conditions": ["Ready", None, {"type": {}}]}, OK, ""),
]


@pytest.mark.parametrize(("kind", "spec", "status", "reason", "cause"), CASES)
def test_the_status_decides_the_health(kind, spec, status, reason, cause):
    health = verdict(kind, spec, status)
    assert health.reason == reason
    assert cause in health.cause


def test_every_kind_with_rules_has_a_healthy_and_a_waiting_case():
    """A new row of the table needs cases."""
    wanted = {(kind, reason) for (_, kind), rules in RULES.items() if rules for reason in (OK, WAIT)}
    assert wanted <= {(kind, reason) for kind, _, _, reason, _ in CASES}


@pytest.mark.parametrize(
    ("expression", "status", "reason", "cause"),
    [
        ("object.status.active == 1", {"active": 1}, OK, ""),
        ("object.status.active == 1", {"active": 0} | having("Complete True"), WAIT, "readyExpr is false"),
        ("object.status.active == 1", {}, WAIT, "no such key: `active`"),
        ("object.status['active'] == 1", None, WAIT, "no such key"),
        ("object.status.conditions[0].status == 'True'", {"conditions": []}, WAIT, "out of range"),
        ("object.status.conditions.exists(c, c.type == 'Ready')", {"conditions": None}, WAIT, "no such key"),
        ("object.status.active == 1", {"active": 1, "observedGeneration": 1}, WAIT, "generation"),
        ("object.status.active == 1", having("Failed True DeadlineExceeded"), BAD, "DeadlineExceeded"),
        ("object.status.active > 1", {"active": "s3cret"}, Reason.CONDITION_FAILED, "policy.readyExpr: line 1"),
    ],
)
def test_a_ready_expression_replaces_the_rules(expression, status, reason, cause):
    health = verdict("Job", {}, status, expression)
    assert health.reason == reason
    assert cause in health.cause
    assert "s3cret" not in health.cause


@pytest.mark.parametrize(("exceeded", "reason"), [("2026-01-02T00:00:00Z", WAIT), ("2026-01-04T00:00:00Z", BAD)])
def test_a_deadline_that_passed_before_the_last_apply_is_no_failure(exceeded, reason):
    """Otherwise the revert of a bad image would halt its own rollout."""
    status = having("Progressing False ProgressDeadlineExceeded", lastUpdateTime=exceeded)
    entries = [{"manager": "copyhold.dev/tenantresource/1", "time": "2026-01-03T00:00:00Z"}, {"manager": "hpa", "time": "2027"}]
    assert verdict("Deployment", TWO, status, creationTimestamp="2026-01-01T00:00:00Z", managedFields=entries).reason == reason


def test_an_object_that_is_being_deleted_is_not_healthy():
    assert verdict("Widget", {}, {}, "true", deletionTimestamp="2026-01-01T00:00:00Z").reason == WAIT


def test_the_message_of_an_object_is_left_out_if_it_may_quote_a_secret():
    record, health = Record(Ref("", "v1", "Pod", "a", "b"), "pods", False, "a", ""), Health(BAD, "Denied", "token s3cret")
    assert with_health(record, health, secret=False).message == "Denied: token s3cret"
    assert with_health(record, health, secret=True).message == "Denied"


@pytest.mark.parametrize("reason", [Reason.SUCCEEDED, Reason.CONDITION_NOT_MET])
def test_an_unjudged_target_stays_ready_and_is_named_in_a_hint(reason):
    applied = build.record(reason=reason)
    noted = with_health(applied, UNJUDGED, secret=True)
    assert (noted.ok, noted.reason) == (True, reason)
    assert "policy.readyExpr" in noted.message
    records = RecordIndex({noted.key: noted})
    [hint] = health_hints(records)
    assert applied.ref.kind in hint
    assert "policy.readyExpr" in hint
    records[noted.key] = with_health(noted, HEALTHY, secret=True)
    assert records[noted.key] == applied
    assert not health_hints(records)


def test_the_note_of_an_unjudged_target_is_never_cut():
    """The index recognizes a stored record by this note."""
    assert len(with_health(build.record(), UNJUDGED, secret=False).message) <= MESSAGES // FULL
