"""With `spec.failSafe`, Kubernetes ends the access of a permit."""

from datetime import UTC, datetime, timedelta

import pytest

from copyhold.policy.kube.timestamps import format_time
from tests.realserver.server import RealServer
from tests.scenario.permits.actions import pass_time
from tests.support.api import eventually, ref
from tests.support.fail_safe import JOB_CONTROLLERS, check_fail_safe
from tests.support.permits import role_binding
from tests.support.process import place as places
from tests.support.stage import VERSION, group

pytestmark = pytest.mark.essential


def jobs(permits):
    return permits.stage.api.list("batch/v1", "Job", permits.home).body["items"]


@pytest.mark.e2e
def test_a_running_controller_hands_over_the_binding_and_deletes_the_jobs(permits):
    stage = permits.stage
    manager = stage.manager(permits=True)
    binding = role_binding("shared", permits.home, "view", permits.alice)
    template = permits.template("safe", group(binding), failSafe=True, maxDuration="2m", approvals={"auto": True}, keepFor="1h")
    first = permits.asked(template, "Active")
    assert [(row["kind"], row["verb"]) for row in first["status"]["preview"]] == [("RoleBinding", "Create"), ("Job", "Create")]
    second = permits.asked(template, "Active", extends=first["metadata"]["name"])
    before = stage.read(binding)["metadata"]
    assert {owner["uid"] for owner in before["ownerReferences"]} == {job["metadata"]["uid"] for job in jobs(permits)}

    pass_time(manager, minutes=2)
    eventually(lambda: len(jobs(permits)) == len(stage.read(binding)["metadata"]["ownerReferences"]) == 1)
    assert stage.read(binding)["metadata"]["uid"] == before["uid"]
    permits.patch(second, phase="Expired").expect(200)
    stage.gone(binding)
    eventually(lambda: not jobs(permits))


@pytest.mark.e2e(but="fields0-policy0-limit0-ClusterRoleBinding is cluster-scoped")
@pytest.mark.parametrize(
    ("fields", "policy", "limit", "reason"),
    [
        ({"kind": "ClusterRoleBinding"}, {}, {"maxDuration": "1h"}, "ClusterRoleBinding is cluster-scoped"),
        ({}, {"creation": "Merge"}, {"maxDuration": "1h"}, "creation: Merge"),
        ({}, {"protect": False}, {"maxDuration": "1h"}, "protect: false"),
        ({}, {"deletion": "Orphan"}, {"maxDuration": "1h"}, "deletion: Orphan"),
        ({}, {}, {"maxDuration": "0s"}, "have no end"),
    ],
)
def test_a_template_is_refused_where_it_cannot_work(permits, fields, policy, limit, reason):
    target = role_binding("x", "", "view", "alice") | fields
    spec = {"failSafe": True, "impersonation": {"name": permits.account}, "resources": [group(target, policy=policy)], **limit}
    reply = permits.stage.api.create(ref(VERSION, "ResourcePermitTemplate", "refused", permits.home) | {"spec": spec})
    assert reason in reply.expect(422).body["message"]


def test_a_permit_is_refused_if_only_its_rendering_shows_the_obstacle(permits):
    permits.stage.manager(permits=True)
    priority = ref("scheduling.k8s.io/v1", "PriorityClass", "{{ request.name }}") | {"value": 1}
    template = permits.global_template("wide", group(priority), failSafe=True, defaultDuration="1h", maxDuration="0s")
    for duration, reason in (("1h", "is cluster-scoped"), ("0s", "has no end")):
        permit = permits.ask(template, duration=duration).expect(201).body
        eventually(lambda permit=permit, reason=reason: reason in str(permits.stage.read(permit).get("status")))


def test_an_automatic_approval_does_not_cover_a_start_outside_its_hours(permits):
    permits.stage.manager(permits=True)
    soon, late = (format_time(datetime.now(UTC) + timedelta(hours=hours)) for hours in (1, 12))
    template = permits.template(approvals={"autoIf": f"now <= timestamp('{soon}')"})
    permits.asked(template, "Approved", startTime=soon)
    assert "at the start" in permits.asked(template, startTime=late)["status"]["transitions"][-1]["message"]


@pytest.mark.e2e
def test_kubernetes_ends_the_access_while_the_controller_is_killed(kubectl, tmp_path):
    with RealServer(kubectl.parent, controller_manager=JOB_CONTROLLERS) as server, places(server, tmp_path) as place:
        check_fail_safe(place)
