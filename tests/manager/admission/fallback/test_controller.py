"""The controller process on an API server without ValidatingAdmissionPolicy."""

import json
from collections.abc import Iterator

import pytest

from tests.realserver.access import ControlPlane
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.fallback import older_embedded, older_real
from tests.support.policies import refused
from tests.support.process import Place, failed_start
from tests.support.process import place as places
from tests.support.rbac import bind
from tests.support.servers import REAL
from tests.support.stage import config_map, group

ADMISSION = "admissionregistration.k8s.io/v1"
PROTECTION = "copyhold-protection"
SERVING = ("--admission-url", "https://127.0.0.1:0")


@pytest.fixture(scope="module", params=["embedded", REAL])
def server(request: pytest.FixtureRequest) -> Iterator[ControlPlane]:
    """A separate control plane for this module."""
    real = request.param == "realserver"
    with older_real(request.getfixturevalue("kubectl").parent) if real else older_embedded() as running:
        yield running


@pytest.fixture(scope="module")
def place(server: ControlPlane, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Place]:
    """The control plane, prepared to run the controller."""
    with places(server, tmp_path_factory.mktemp("older")) as prepared:
        yield prepared


def namespace_admin(place: Place, namespace: str) -> Api:
    """A client for a user with all permissions in a namespace."""
    subject = {"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "alice"}
    binding = ref("rbac.authorization.k8s.io/v1", "RoleBinding", "alice", namespace) | {
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [subject],
    }
    bind(place.api, binding)
    return place.api.as_user("alice")


@pytest.mark.soak
def test_controller_does_not_start_without_a_webhook_server(place: Place) -> None:
    code, lines = failed_start(place.kubeconfig())
    assert code == 1
    (said,) = map(json.loads, lines)
    assert said["level"] == "error"
    assert "ValidatingAdmissionPolicy" in said["message"]
    assert "--admission-service or --admission-url" in said["message"]


@pytest.mark.soak
def test_target_stays_protected_when_the_controller_stops_and_restarts(place: Place) -> None:
    replica = place.replica(*SERVING)
    replica.ready()
    assert len(replica.lines("this API server has no ValidatingAdmissionPolicy: the webhook enforces the policies instead")) == 1
    tenant = place.tenant()
    namespace = place.namespace(tenant)
    parent = place.parent(tenant, group(config_map("held", {"a": "1"})))
    place.ready(parent)
    alice = namespace_admin(place, namespace)
    target = config_map("held", namespace=namespace)
    assert "is protected by GlobalTenantResource " in refused(alice.merge_patch(target, {"data": {"a": "2"}}), PROTECTION)
    alice.merge_patch(target, {"metadata": {"finalizers": None}}).expect(200)

    place.end()
    eventually(lambda: "failed calling webhook" in alice.merge_patch(target, {"data": {"a": "2"}}).message)
    alice.merge_patch(config_map("hers", namespace=namespace), {"data": {}}).expect(404)
    alice.create(config_map("hers", namespace=namespace)).expect(201)

    successor = place.replica(*SERVING)
    successor.ready()
    place.settled(successor)
    eventually(lambda: refused(alice.delete(target), PROTECTION))
    place.remove(parent)
    assert place.api.get(target).status == 404


@pytest.mark.soak
def test_controller_repairs_its_webhook_configuration_at_startup(place: Place) -> None:
    place.end()
    replica = place.replica(*SERVING)
    replica.ready()
    place.end()
    configuration = ref(ADMISSION, "ValidatingWebhookConfiguration", "copyhold-policies")
    before = place.api.get(configuration).expect(200).body["webhooks"]
    assert len(before) == 10
    weakened: list[Manifest] = [hook | {"failurePolicy": "Ignore"} for hook in before[1:]]
    place.api.merge_patch(configuration, {"webhooks": weakened}).expect(200)
    place.replica(*SERVING).ready()
    after = place.api.get(configuration).expect(200).body["webhooks"]
    assert [(hook["name"], hook["failurePolicy"]) for hook in after] == [(hook["name"], "Fail") for hook in before]
