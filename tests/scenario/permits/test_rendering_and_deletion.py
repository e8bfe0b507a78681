"""Merging, context, forged reviews, deletion and render failures of permits."""

import pytest

from copyhold.apis.meta import FINALIZER, GROUP
from copyhold.manager.permits.controller.events import ACTOR_LABEL, actor_label, notice
from tests.scenario.permits.actions import MAPS, expire, given, pass_time, said, stuck, target, unanswered, wake
from tests.support.api import Manifest, ref
from tests.support.permits import Permits, config_map
from tests.support.policies import refused

# Existing objects.


def test_expiry_removes_only_the_merged_fields_from_an_adopted_object(permits: Permits) -> None:
    stage = permits.stage
    least = stage.service_account("least")
    stage.grant(least, [MAPS | {"verbs": ["get", "create", "patch"]}], permits.home)
    theirs = target(permits) | {"data": {"theirs": "1"}}
    theirs["metadata"]["labels"] = {"app": "web"}
    stage.create(theirs)
    stage.manager(permits=True)
    template = permits.template("merges", config_map(creation="Merge"), impersonation={"name": "least"}, keepFor="1h")
    asked = permits.asked(template)
    assert [(row["verb"], row["paths"]) for row in asked["status"]["preview"]] == [("Adopt", [".data.for"])]
    permits.approve(asked)
    permits.reaches(asked, "Active")
    merged = stage.read(theirs)
    assert merged["data"] == {"theirs": "1", "for": asked["metadata"]["name"]}
    expire(permits, asked)
    left = stage.read(theirs)
    assert left["data"] == {"theirs": "1"}
    assert left["metadata"]["labels"] == {"app": "web"}
    assert not left["metadata"].get("annotations")
    assert {entry["manager"] for entry in left["metadata"]["managedFields"]} == {
        entry["manager"] for entry in merged["metadata"]["managedFields"] if not entry["manager"].startswith(GROUP)
    }


# Context.


@pytest.mark.e2e
def test_a_parameter_chooses_the_context(permits: Permits) -> None:
    stage = permits.stage
    for colour in ("red", "blue"):
        stage.create(target(permits, colour) | {"data": {"code": colour[0]}})
    stage.manager(permits=True)
    query = {"index": "colour", "apiVersion": "v1", "kind": "ConfigMap", "name": "{{ params.colour }}"}
    made = target(permits) | {"data": {"code": "{{ context.colour[0].data.code }}"}}
    schema = {"type": "object", "required": ["colour"], "properties": {"colour": {"type": "string"}}}
    template = permits.template("chooses", {"targets": [made]}, context={"resources": [query]}, paramSchema=schema)
    given(permits, template, params={"colour": "blue"})
    assert stage.read(target(permits))["data"] == {"code": "b"}


# Status writes by a reviewer.


@pytest.mark.e2e
def test_extra_status_fields_in_an_approval_are_dropped(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    asked = permits.asked(permits.template(keepFor="1h"))
    before = asked["status"]
    actor = {"name": "eve", "type": "User"}
    evil = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "evil", "namespace": permits.home}}
    hijack: Manifest = {
        "transitions": [{"index": 0, "type": "Approved", "actor": actor, "reason": "ApprovedByUser"}],
        "request": {
            "resources": [{"policy": {}, "targets": [evil]}],
            "impersonation": {"namespace": "kube-system", "name": "root"},
            "approvals": {"auto": True},
        },
        "review": {"reviewer": actor, "approvals": [{"reviewer": actor, "digest": before["request"]["digest"]}], "message": "ok"},
        "processedItems": [{"version": "v1", "kind": "Namespace", "name": permits.home}],
        "preview": [],
    }
    permits.approve(asked, **hijack)
    live = permits.reaches(asked, "Active")["status"]
    assert live["request"] == before["request"]
    assert live["preview"] == before["preview"]
    assert (live["review"]["reviewer"]["name"], live["review"]["message"]) == (permits.bob, "ok")
    assert [each["reviewer"]["name"] for each in live["review"]["approvals"]] == [permits.bob]
    assert live["transitions"][: len(before["transitions"])] == before["transitions"]
    assert [item["name"] for item in live["processedItems"]] == ["temporary"]
    stage.api.get(target(permits, "evil")).expect(404)
    told = next(each for each in manager.transitions if each["reason"] == "ApprovedByUser")
    assert (ACTOR_LABEL, actor_label(permits.bob)) in notice(asked, told).labels


@pytest.mark.e2e
def test_unapproved_permit_cannot_be_activated(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    asked = permits.asked(permits.template())
    reply = permits.patch(asked, phase="Active").expect(422)
    assert "can only activate an approved request" in reply.message
    assert permits.stage.read(asked)["status"] == asked["status"]
    permits.stage.api.get(target(permits)).expect(404)


# Deletion.


@pytest.mark.e2e
def test_requester_can_delete_an_undecided_permit(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    broken = permits.template("broken", {"template": "{{ namespace.metadata.labels.absent }}"})
    stuck = permits.asked(broken, phase="Created")
    waiting = permits.asked(permits.template())
    for permit in (stuck, waiting):
        permits.as_(permits.alice).delete(permit).expect(200)
        permits.ended(permit)


@pytest.mark.e2e
def test_decided_permit_must_be_ended_before_it_is_deleted(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    stage.service_account("powerless")
    template = permits.template(keepFor="1h")
    fails = permits.template("fails", impersonation={"name": "powerless"})
    approved = permits.asked(permits.template("later", config_map("later")))
    permits.approve(approved, request={"startTime": "2099-01-01T00:00:00Z"})
    found = {
        "Approved": approved,
        "Failed": permits.asked(fails, phase="Failed"),
        "Active": given(permits, template),
    }
    for phase, permit in found.items():
        message = refused(permits.as_(permits.alice).delete(permit), "copyhold-permit-deletion")
        assert f"cannot be deleted before it has expired (current phase: {phase})" in message
        assert f"copyhold permit expire {permit['metadata']['name']}" in message


@pytest.mark.e2e
def test_expired_permit_is_kept_for_keep_for_and_then_deleted(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = given(permits, permits.template(defaultDuration="1h", keepFor="2h"))
    done = expire(permits, permit)
    stage.gone(target(permits))
    message = refused(permits.as_(permits.alice).delete(permit), "copyhold-permit-deletion")
    assert f"cannot be deleted before archive retention expires at {done['status']['keepUntil']}" in message
    pass_time(manager, hours=2)
    manager.idle()
    assert stage.read(permit)["status"]["phase"] == "Expired"
    pass_time(manager, hours=2)
    permits.ended(permit)


@pytest.mark.e2e
def test_administrator_can_delete_a_permit_and_its_targets_are_deleted_first(permits: Permits) -> None:
    """The verb `delete` on records.copyhold.dev allows this in any phase."""
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = given(permits, permits.template(defaultDuration="1h", keepFor="2h"))
    stage.api.delete(permit).expect(200)
    stage.gone(target(permits))
    assert FINALIZER in stage.read(permit)["metadata"]["finalizers"]
    permits.over(permit)
    pass_time(manager, hours=4)
    permits.ended(permit)


@pytest.mark.e2e
def test_no_permit_blocks_the_deletion_of_its_namespace(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    template = permits.template(defaultDuration="1h", keepFor="30d")
    later = permits.asked(permits.template("later", config_map("later"), keepFor="30d"))
    permits.approve(later, request={"startTime": "2099-01-01T00:00:00Z"})
    expire(permits, given(permits, template))
    given(permits, template)
    namespace = ref("v1", "Namespace", permits.home)
    stage.api.delete(namespace).expect(200)
    stage.gone(namespace, timeout=60)


# Render failures.


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("group", "reason", "says"),
    [
        pytest.param({"template": "{{ namespace.metadata.labels.absent }}"}, "TemplateRenderingFailed", "absent", id="render"),
        pytest.param(
            {
                "targets": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "temporary"}}],
                "context": {
                    "resources": [
                        {"index": "it", "apiVersion": "v1", "kind": "ConfigMap", "name": "absent", "optional": False},
                    ]
                },
            },
            "TemplateContextFailed",
            "absent",
            id="context",
        ),
    ],
)
def test_render_failure_is_reported_without_a_partial_preview(permits: Permits, group: Manifest, reason: str, says: str) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    permit = permits.asked(permits.template("broken", config_map("fine"), group), phase="Created")
    live = stage.becomes(permit, lambda live: said(live)[0] == reason)
    assert says in said(live)[1]
    assert not live["status"].get("preview")
    assert "request" not in live["status"]
    assert [each["type"] for each in live["status"]["transitions"]] == ["Created"]
    reply = permits.patch(live, phase="Approved").expect(409)
    assert "rendered resources are not ready" in reply.message


@pytest.mark.e2e
def test_permit_continues_after_its_template_is_fixed(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    template = permits.template("broken", {"template": "{{ namespace.metadata.labels.absent }}"})
    permit = permits.asked(template, phase="Created")
    stage.becomes(permit, lambda live: said(live)[0] == "TemplateRenderingFailed")
    stage.edit(template, resources=[config_map()])
    live = permits.reaches(permit, "Requested")
    assert [row["name"] for row in live["status"]["preview"]] == ["temporary"]


@pytest.mark.e2e
def test_persistent_server_error_is_reported(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template()
    with unanswered(permits):
        permit = permits.ask(template).expect(201).body
        assert "failed calling webhook" in stuck(permits, permit, "Unavailable")
    wake(manager)
    permits.reaches(permit, "Requested")
