"""What keeps `policy.recreate` from deleting an object."""

from dataclasses import replace

import pytest

from copyhold.apis.problems import Blocked, Invalid, Rejected
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.quota import may_exceed
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.peers import Peer
from copyhold.policy.write.recreation import changes_type, check_confirmed, check_empty, check_not_needed
from copyhold.policy.write.rejections import recreates
from tests.support.api import ref
from tests.support.build import OTHER, OWNER, hold, item, live, record, want

FAST = "fast.storageclass.storage.k8s.io/requests.storage"


def claim(size="1Gi", **spec):
    return ref("v1", "PersistentVolumeClaim", "a") | {"spec": {"resources": {"requests": {"storage": size}}, **spec}}


def service(type_):
    return ref("v1", "Service", "a") | {"spec": {"type": type_, "ports": [{"port": 80}]}}


POD = ref("v1", "Pod", "a") | {"spec": {"containers": [{"name": "a"}]}}
JOB = ref("batch/v1", "Job", "a")


@pytest.mark.parametrize(
    ("old", "new", "name", "used", "limit", "fits"),
    [
        (claim(), claim(), "requests.storage", "1Gi", "1Gi", True),
        (claim(), claim("2Gi"), "requests.storage", "1Gi", "1Gi", False),
        (claim(), claim(storageClassName="fast"), FAST, "0", "0", False),
        (claim(), claim(storageClassName="slow"), FAST, "0", "0", True),
        (claim(), claim(), FAST, "0", "0", False),
        (claim(), claim(), "pods", "5", "1", True),
        (JOB, JOB, "count/jobs.batch", "1", "1", True),
        (JOB, JOB, "count/jobs.batch", "2", "1", False),
        (JOB, JOB, "requests.storage", "2", "1", True),
        (service("ClusterIP"), service("NodePort"), "services.nodeports", "0", "0", False),
        (service("ClusterIP"), service("NodePort"), "services.loadbalancers", "0", "0", True),
        (POD, POD, "requests.cpu", "500m", "500m", True),
        (POD, POD, "requests.cpu", "501m", "500m", False),
        (POD | {"status": {"phase": "Failed"}}, POD, "requests.cpu", "1", "1", False),
    ],
)
def test_the_new_object_must_fit_in_place_of_the_old_one(old, new, name, used, limit, fits):
    quota = {"status": {"hard": {name: limit}, "used": {name: used}}}
    assert may_exceed(quota, f"{new['kind'].lower()}s", old, new) == ([] if fits else [name])


@pytest.mark.parametrize(("desired", "recorded"), [(want(confirm_deletion=True), record()), (want(), record(generated=True))])
def test_a_protected_or_generated_config_map_is_not_recreated_without_a_confirmation(desired, recorded):
    with pytest.raises(Invalid, match="needs a confirmation"):
        check_confirmed(decide(item(desired, live(hold()), recorded), OWNER), OWNER, Rejected("", frozenset({"data"})), None)


def test_a_container_is_not_recreated_while_its_contents_must_stay():
    check_empty([])
    with pytest.raises(Blocked, match="would also delete the claim") as raised:
        check_empty(["the claim"])
    assert raised.value.reason == Reason.REFUSED


BINDING = want(kind="RoleBinding", api="rbac.authorization.k8s.io/v1")
CREATED = item(BINDING, live(hold()), record(BINDING))
RESOURCE = replace(OWNER, title="GlobalTenantResource//access", account="solar-dev/runner")


@pytest.mark.parametrize(
    ("target", "owner", "fields", "replaced"),
    [
        pytest.param(CREATED, {}, "roleRef", True, id="created"),
        pytest.param(CREATED, {}, "roleRef subjects[0].kind", False, id="invalid"),
        pytest.param(replace(CREATED, record=record(BINDING, created=False)), {}, "roleRef", False, id="adopted"),
        pytest.param(replace(CREATED, record=record(BINDING).orphaning()), {}, "roleRef", False, id="Orphan"),
        pytest.param(replace(CREATED, peers=(Peer(hold(OTHER)),)), {}, "roleRef", False, id="shared"),
        pytest.param(item(want(), live(hold()), record()), {}, "roleRef", False, id="another kind"),
        pytest.param(CREATED, {"stalled_at_upgrade": True}, "roleRef", False, id="stalled at the upgrade"),
        pytest.param(CREATED, {"temporary": True}, "roleRef", False, id="permit"),
        pytest.param(CREATED, {"native": False}, "roleRef", False, id="instance"),
        pytest.param(CREATED, {"manager": "copyhold.dev/example.com/app/uid"}, "roleRef", False, id="library"),
    ],
)
def test_a_binding_with_a_new_role_is_replaced_without_a_policy(target, owner, fields, replaced):
    owner = replace(RESOURCE, **owner)
    assert recreates(decide(target, owner), owner, Rejected("", frozenset(fields.split()), immutable=True)) is replaced


@pytest.mark.parametrize(
    ("kind", "name"),
    [
        ("ServiceAccount", "runner"),
        ("User", "system:serviceaccount:solar-dev:runner"),
        ("Group", "system:serviceaccounts:solar-dev"),
        ("Group", "system:serviceaccounts"),
        ("Group", "system:authenticated"),
    ],
)
def test_a_parent_does_not_delete_its_own_permissions(kind, name):
    decision = decide(CREATED, RESOURCE)
    others = [{"kind": "ServiceAccount", "name": "runner", "namespace": "other"}, {"kind": "User", "name": "runner"}]
    check_not_needed(decision, RESOURCE, {"subjects": others})
    with pytest.raises(Invalid, match="may need this binding"):
        check_not_needed(decision, RESOURCE, {"subjects": [*others, {"kind": kind, "name": name}]})


@pytest.mark.parametrize(("body", "expected"), [({"type": "kubernetes.io/tls"}, True), ({"type": "Opaque"}, False), ({}, False)])
def test_a_secret_is_recreated_only_for_another_type(body, expected):
    desired = want(kind="Secret", body=body, recreate=True)
    decision = decide(item(desired, live(hold()), record(desired, payload="earlier")), RESOURCE)
    assert changes_type(decision, RESOURCE, {"type": "Opaque"}) is expected
