"""The health of kinds without a rule of their own."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.policy.health.rules import HEALTHY, UNJUDGED, judge, predates_apply

OK, WAIT, BAD = Reason.SUCCEEDED, Reason.PROGRESSING, Reason.UNHEALTHY
WIDGET = Key("example.com", "Widget", "shop", "web")
EARLY, LATE = "2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z"


def one(text, **fields):
    """A condition that is written as `Type Status Reason`."""
    return dict(zip(("type", "status", "reason"), text.split(), strict=False)) | fields


def having(*conditions, **status):
    """A status with these conditions."""
    return status | {"conditions": [one(each) if isinstance(each, str) else each for each in conditions]}


def old(text):
    """A condition about the previous generation."""
    return one(text, observedGeneration=1)


def new(text):
    """A condition about the current generation."""
    return one(text, observedGeneration=2)


def verdict(status, spec=None, key=WIDGET, ready=None, **metadata):
    """The health of an object in its second generation."""
    return judge(key, {"metadata": {"generation": 2, **metadata}, "spec": spec, "status": status}, ready)


CASES = [
    # Conditions that must be True
    (having("Accepted True", "Programmed True"), OK, ""),
    (having("Accepted False NoController", "Programmed True"), WAIT, "NoController"),
    (having("Accepted Unknown"), WAIT, "Accepted is Unknown"),
    (having("Available Degraded"), WAIT, "Available is not True"),
    (having("Ready True", "Synced False ReconcileError"), WAIT, "ReconcileError"),
    (having("Ready True", "Synced False ReconcilePaused"), OK, ""),
    (having("Ready True", "Healthy Unknown"), OK, ""),
    (having({"type": "Ready", "status": False}), WAIT, "Ready is False"),
    (having("Synced False Retrying", "Ready False Creating"), WAIT, "Creating"),
    (having("Available False", "Progressing True PodsAvailable", replicas=0, unavailableReplicas=0), OK, ""),
    (having("Available False", "Progressing True PodsAvailable", replicas=0, unavailableReplicas=2), WAIT, "Available"),
    (having("Available False", "Progressing True Created", replicas=0, unavailableReplicas=0), WAIT, "Available"),
    # Conditions about one aspect
    (having("BrokersReady False"), WAIT, "BrokersReady is False"),
    (having("BrokersReady True", "CacheHealthy Unknown"), OK, ""),
    (having("BrokersReady False", "Ready True"), OK, ""),
    (having("BrokersReady False", "Available True"), OK, ""),
    (having("UpdateAvailable False", "Active False", "Progressing False", "Deployed True"), OK, ""),
    (having("LookupFailed True"), WAIT, "LookupFailed is True"),
    (having("LookupFailed True", "Ready True"), OK, ""),
    (having("NoError True", "NodesNotReady False", "Deployed True"), OK, ""),
    # Conditions that must be False
    (having("NotReady True Creating"), WAIT, "Creating"),
    (having("NotReady False"), OK, ""),
    (having("Degraded False"), OK, ""),
    (having("Available True", "Degraded True DiskFull"), BAD, "DiskFull"),
    (having("Ready False Stopped", "Failed True Crashed"), BAD, "Crashed"),
    (having("Available True", "Progressing False ProgressDeadlineExceeded"), BAD, "ProgressDeadlineExceeded"),
    (having("Reconciling True Retrying", "Failed True"), WAIT, "Retrying"),
    # Histories
    (having("NotReady True", "Ready True"), OK, ""),
    (having("Ready True", "NotReady True"), WAIT, "NotReady is True"),
    (having(one("Ready True", lastTransitionTime=LATE), one("NotReady True", lastTransitionTime=EARLY)), OK, ""),
    (having(one("Ready True", lastTransitionTime=LATE), one("Failed True", lastTransitionTime=EARLY)), OK, ""),
    (having(one("Ready True", lastTransitionTime=EARLY), one("Failed True", lastTransitionTime=LATE)), BAD, "Failed is True"),
    (having("Failure True", "Failure False"), OK, ""),
    (having("NotReady True", "NotReady False"), OK, ""),
    (having(old("Ready False"), new("Ready True")), OK, ""),
    # Generations
    (having(old("Accepted True")), WAIT, "current generation"),
    (having(old("Failed True")), WAIT, "current generation"),
    (having(old("Accepted True"), observedGeneration=2), OK, ""),
    (having(old("Failed True"), observedGeneration=2), WAIT, "current generation"),
    (having(old("Failed True"), new("Available True")), OK, ""),
    (having(old("Ready False Issuing"), new("Synced True"), observedGeneration=2), WAIT, "Issuing"),
    ({"phase": "Healthy", "observedGeneration": "1"}, WAIT, "current generation"),
    ({"phase": "Healthy", "observedGeneration": "2"}, OK, ""),
    ({"phase": "Healthy", "observedGeneration": "5566778899"}, OK, ""),
    # Conditions of listeners and parents
    ({"parents": [having("Accepted True", "ResolvedRefs True")]}, OK, ""),
    ({"parents": [having("Accepted True"), having("Accepted False NotAllowed")]}, WAIT, "status.parents[1]: NotAllowed"),
    ({"parents": [having(old("Accepted False")), having(new("Accepted True"))]}, OK, ""),
    (having("Ready True", listeners=[having("Conflicted True")]), WAIT, "status.listeners[0]: Conflicted is True"),
    # Fields
    ({"phase": "Running"}, OK, ""),
    ({"phase": "Pending"}, WAIT, "status.phase is Pending"),
    ({"phase": "Degraded"}, BAD, "status.phase is Degraded"),
    ({"state": "SYNC_FAILED"}, BAD, "status.state is SYNC_FAILED"),
    ({"phase": "Ready", "health": "red"}, WAIT, "status.health is red"),
    ({"health": {"status": "Degraded"}}, BAD, "status.health.status is Degraded"),
    (having("Ready True", phase="Pending"), OK, ""),
    (having("Ready True", phase="Degraded"), BAD, "Degraded"),
    (having("Available True", phase="Progressing"), WAIT, "Progressing"),
    ({"readyToUse": False}, WAIT, "status.readyToUse is false"),
    ({"ready": True}, OK, ""),
]


@pytest.mark.parametrize(("status", "reason", "cause"), CASES)
def test_the_conventions_decide_the_health(status, reason, cause):
    """Only a clear failure is Unhealthy, because that halts a rollout."""
    health = verdict(status)
    assert (health.reason, health.judged) == (reason, True)
    assert cause in health.cause


@pytest.mark.parametrize(
    "status",
    [None, {}, "fine", {"observedGeneration": 2}, {"phase": "Dancing"}, {"ready": 0}, {"parents": []}, having("Active False")],
)
def test_a_status_without_a_convention_is_healthy_but_unjudged(status):
    assert verdict(status) == UNJUDGED
    assert UNJUDGED.reason == OK
    assert verdict(status, ready=True) == HEALTHY
    assert verdict(status, ready=False).reason == WAIT


@pytest.mark.parametrize(("text", "spec"), [("Available False", {"replicas": 0}), ("Valid False", {"includes": [{"name": "a"}]})])
def test_the_spec_can_explain_a_false_condition(text, spec):
    """Nothing is available at zero replicas, and an included object may be created later by its own team."""
    assert verdict(having(text), spec).reason == OK
    assert verdict(having(text), {"replicas": 1}).reason == WAIT


@pytest.mark.parametrize(
    ("group", "kind", "status", "reason"),
    [
        ("", "Namespace", {"phase": "Active"}, OK),
        ("", "PersistentVolume", {"phase": "Available"}, OK),
        ("", "PersistentVolume", {"phase": "Released"}, OK),
        ("", "PersistentVolume", {"phase": "Failed"}, BAD),
        ("", "Node", having("Ready True", "NetworkUnavailable False", "DiskPressure False"), OK),
        ("autoscaling", "HorizontalPodAutoscaler", having("AbleToScale True", "ScalingActive False FailedGetScale"), OK),
        ("policy", "PodDisruptionBudget", having(old("DisruptionAllowed False InsufficientPods")), OK),
        ("networking.k8s.io", "Ingress", {"loadBalancer": {}}, OK),
        ("batch", "CronJob", None, OK),
        ("storage.k8s.io", "StorageClass", None, OK),
        ("apiregistration.k8s.io", "APIService", having("Available True"), OK),
        ("apiregistration.k8s.io", "APIService", having("Available False MissingEndpoints"), WAIT),
    ],
)
def test_a_built_in_kind_is_never_unjudged(group, kind, status, reason):
    """Most built-in kinds have no health that a readyExpr could test."""
    health = verdict(status, key=Key(group, kind, "", "web"))
    assert (health.reason, health.judged) == (reason, True)


@pytest.mark.parametrize(
    ("metadata", "observed", "reason"),
    [
        pytest.param({}, {}, OK, id="before Kubernetes 1.37"),
        pytest.param({}, {"observedGeneration": 0}, OK, id="unchanged since the upgrade to 1.37"),
        pytest.param({"generation": 1}, {}, OK, id="never observed"),
        pytest.param({"generation": 2}, {"observedGeneration": 1}, WAIT, id="changed"),
        pytest.param({"generation": 2}, {"observedGeneration": 2}, OK, id="observed"),
    ],
)
def test_an_autoscaler_is_judged_with_and_without_a_generation(metadata, observed, reason):
    live = {"metadata": metadata, "status": having("AbleToScale True", **observed)}
    assert judge(Key("autoscaling", "HorizontalPodAutoscaler", "shop", "web"), live).reason == reason


def test_a_custom_kind_in_a_group_of_kubernetes_can_be_unjudged():
    """The Gateway API consists of CRDs."""
    assert verdict(None, key=Key("gateway.networking.k8s.io", "HTTPRoute", "shop", "web")) == UNJUDGED


@pytest.mark.parametrize(
    ("written", "status", "reason"),
    [
        (EARLY, {"phase": "Failed"}, WAIT),
        (LATE, {"phase": "Failed"}, BAD),
        (EARLY, {"phase": "Failed", "observedGeneration": 2}, BAD),
        (EARLY, having(new("Failed True")), BAD),
    ],
)
def test_a_failure_from_before_the_last_apply_is_progressing(written, status, reason):
    """Otherwise the correction of a failed object would halt its own rollout."""
    entries = [
        {"manager": "copyhold.dev/tenantresource/1", "time": LATE},
        {"manager": "op", "time": written, "fieldsV1": {"f:status": {}}},
    ]
    assert verdict(status, managedFields=entries).reason == reason


def test_free_text_of_the_status_is_never_in_the_cause():
    """The cause is reported even if the group reads Secrets."""
    assert "s3cret" not in verdict({"status": "login with s3cret failed"}).cause
    assert "s3cret" not in verdict(having("Ready s3cret")).cause
    failed = verdict({"phase": "Failed", "message": "s3cret"})
    assert (failed.cause, failed.detail) == ("status.phase is Failed", "s3cret")


NAMES = st.sampled_from(["conditions", "parents", "type", "status", "reason", "phase", "health", "observedGeneration"])
LEAVES = st.none() | st.booleans() | st.integers() | st.sampled_from(["Ready", "Failed", "True", "²", "9" * 5000])
VALUES = st.recursive(LEAVES, lambda inner: st.lists(inner, max_size=3) | st.dictionaries(NAMES, inner))
CONDITIONS = st.fixed_dictionaries(
    {"type": st.sampled_from(["Ready", "Failed", "Progressing"]) | VALUES},
    optional=dict.fromkeys(("status", "reason", "message", "observedGeneration", "lastTransitionTime"), VALUES),
)


@pytest.mark.e2e
@given(st.dictionaries(NAMES, VALUES), st.lists(CONDITIONS), VALUES)
def test_a_field_of_any_type_gives_a_verdict(status, conditions, spec):
    """A CRD may define its status in any way."""
    for each in (status, status | {"conditions": conditions}, {"parents": [{"conditions": conditions}]}):
        assert verdict(each, spec).reason in (OK, WAIT, BAD)


@pytest.mark.parametrize(
    ("status", "written", "version", "outdated"),
    [
        ({}, EARLY, "8", True),
        ({}, None, "8", True),
        ({}, LATE, "7", True),
        ({}, LATE, "8", False),
        ({"observedGeneration": 2}, EARLY, "7", False),
        ({"conditions": [{"type": "Ready", "observedGeneration": 2}]}, EARLY, "7", False),
    ],
)
def test_a_status_is_outdated_unless_it_is_newer_than_the_apply(status, written, version, outdated):
    """The apply returned resourceVersion 7, which decides the order of writes within the same second."""
    entries = [{"manager": "copyhold.dev/globaltenantresource/1", "time": LATE, "fieldsV1": {"f:spec": {}}}]
    entries += [{"manager": "operator", "time": written, "fieldsV1": {"f:status": {}}}] if written else []
    live = {"metadata": {"generation": 2, "resourceVersion": version, "managedFields": entries}, "status": status}
    assert predates_apply(WIDGET, live, "7") is outdated
