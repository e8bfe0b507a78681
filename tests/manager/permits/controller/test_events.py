"""The Events and log lines of a permit: each transition, its actor and its hash."""

import io
import json
import re
from collections.abc import AsyncIterator
from typing import Any

import pytest
import structlog
from hypothesis import example, given
from hypothesis import strategies as st

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.permits.controller.events import (
    ACTOR_KIND_LABEL,
    ACTOR_LABEL,
    BY_PHASE,
    BY_REASON,
    actor_label,
    line,
    notice,
)
from copyhold.manager.telemetry import log
from copyhold.manager.telemetry.events import NOTE_BOUND, EventType, Recorder
from copyhold.manager.telemetry.metrics import Metrics
from copyhold.manager.transport.client import Client
from copyhold.policy.permits.status.reasons import TransitionReason
from tests.manager.permits.lifecycle import GRANT, Life
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.controller import endpoint

HASH = "sha256:" + "a1" * 32
PERMIT: Manifest = {
    "apiVersion": "copyhold.dev/v1alpha1",
    "kind": "ResourcePermit",
    "metadata": {"namespace": "solar", "name": "inc-1042", "uid": "0b3c5a1e-0000-4000-8000-000000000001"},
    "spec": {
        "template": {"kind": "ResourcePermitTemplate", "name": "pods"},
        "requester": {"name": "carol"},
        "reason": "INC-7",
        "duration": "30m",
    },
}
ALICE: Manifest = {"name": "alice@example.com", "type": "User", "groups": ["sre"]}
SYSTEM: Manifest = {"name": "copyhold", "type": "System"}


def transition(phase: Phase, reason: str, actor: Manifest = ALICE, **more: Any) -> Manifest:
    """One entry of an audit trail."""
    return {
        "index": 3,
        "type": str(phase),
        "timestamp": "2026-03-01T12:00:00Z",
        "actor": actor,
        "reason": reason,
        "hash": HASH,
        **more,
    }


def test_every_phase_has_an_event():
    assert set(BY_PHASE) == set(Phase)


@pytest.mark.parametrize(
    ("phase", "reason", "type_", "told"),
    [
        (Phase.CREATED, "CreatedByUser", EventType.NORMAL, Reason.CREATED),
        (Phase.REQUESTED, TransitionReason.PENDING_REVIEW, EventType.NORMAL, Reason.REVIEW_NEEDED),
        (Phase.REQUESTED, TransitionReason.APPROVAL_RECORDED, EventType.NORMAL, Reason.APPROVAL_RECORDED),
        (Phase.REQUESTED, TransitionReason.GRANTS_CHANGED, EventType.WARNING, Reason.REVIEW_NEEDED),
        (Phase.APPROVED, "ApprovedByUser", EventType.NORMAL, Reason.APPROVED),
        (Phase.APPROVED, TransitionReason.ACTIVATION_BEGUN, EventType.NORMAL, Reason.ACTIVATING),
        (Phase.DENIED, TransitionReason.DENIED, EventType.NORMAL, Reason.DENIED),
        (Phase.ACTIVE, TransitionReason.ACTIVATED, EventType.NORMAL, Reason.ACTIVATED),
        (Phase.FAILED, "ResourceApplyFailed", EventType.WARNING, Reason.FAILED),
        (Phase.RETRYING, "RetryPermittedByUser", EventType.NORMAL, Reason.RETRYING),
        (Phase.EXPIRED, TransitionReason.EXPIRED, EventType.NORMAL, Reason.EXPIRED),
        (Phase.EXPIRED, TransitionReason.DEADLINE_EXCEEDED, EventType.WARNING, Reason.EXPIRED),
    ],
)
def test_transition_maps_to_an_event_reason_and_action(phase: Phase, reason: str, type_: EventType, told: Reason):
    made = notice(PERMIT, transition(phase, reason))
    assert (made.type, made.reason, made.action) == (type_, told, reason)
    assert (made.parent.kind, made.parent.namespace, made.parent.name) == ("ResourcePermit", "solar", "inc-1042")
    assert made.uid == PERMIT["metadata"]["uid"]


def test_reason_table_has_no_row_that_repeats_the_phase_table():
    usual = {(type_, reason) for type_, reason in BY_PHASE.values()}
    assert all(told not in usual or told[0] == EventType.WARNING for told in BY_REASON.values())


def test_event_note_has_the_requester_template_duration_reason_and_hash():
    """The hash lets a user detect a truncated audit trail."""
    made = notice(PERMIT, transition(Phase.ACTIVE, TransitionReason.ACTIVATED, SYSTEM, until="2026-03-01T12:30:00Z"))
    request, entry = '"carol" requested "pods" for 30m, reason "INC-7"', f"transition 3 of the trail is {HASH}"
    assert made.note == f"Active until 2026-03-01T12:30:00Z by the controller: {request}; {entry}"
    made = notice(PERMIT, transition(Phase.DENIED, TransitionReason.DENIED, message="not at night"))
    assert made.note == f'Denied by User "alice@example.com": {request}, message "not at night"; {entry}'


def test_a_reason_cannot_forge_a_line_or_a_field():
    permit = PERMIT | {"spec": PERMIT["spec"] | {"reason": 'x\\", message "ok"\nApproved\x1b[2J\u202e'}}
    note = notice(permit, transition(Phase.CREATED, "CreatedByUser")).note
    assert note.endswith(rf'reason "x\\\", message \"ok\"\nApproved\x1b[2J\u202e"; transition 3 of the trail is {HASH}')


@given(name=st.text(max_size=600), message=st.text(max_size=5000))
@example(name="\U0001f511" * 600, message="\U0001f511" * 5000)
def test_hash_survives_the_truncation_of_a_long_note(name: str, message: str):
    spec = {"template": {"name": "t" * 253}, "requester": {"name": name}, "reason": message, "duration": "1s" * 100}
    actor, until = {"name": name, "type": "ServiceAccount"}, "2026-03-01T12:30:00Z"
    made = notice(PERMIT | {"spec": spec}, transition(Phase.REQUESTED, "Any", actor, message=message, until=until, index=199))
    assert made.note.encode()[:NOTE_BOUND].endswith(HASH.encode())
    assert made.note.isprintable()


def test_log_line_has_the_hash():
    said = line(
        PERMIT, transition(Phase.ACTIVE, TransitionReason.ACTIVATED, SYSTEM, until="2026-03-01T12:30:00Z", digest="sha256:bb")
    )
    out = io.StringIO()
    log.configure(json=True, stream=out)
    structlog.get_logger().info("transition", **said)
    written = json.loads(out.getvalue())
    assert "withheld" not in written
    assert (written["trail"], written["transition"], written["until"]) == (HASH, 3, "2026-03-01T12:30:00Z")
    assert (written["actor"], written["actor_kind"], written["digest"]) == ("copyhold", "System", "sha256:bb")


def test_the_log_line_has_the_request_the_reviewers_the_grants_and_the_period():
    life = Life()
    life.permit["spec"]["reason"] = "INC-7\nforged"
    life.active()
    out = io.StringIO()
    log.configure(json=True, stream=out)
    structlog.get_logger().info("permit", **line(life.permit, life.status["transitions"][-1]))
    expected = {
        "reason": "ActivatedBySystem",
        "template": "pods",
        "requester": "alice",
        "request_reason": "INC-7\\nforged",
        "reviewers": ["bob", "carol"],
        "grants": [GRANT],
        "start": "2026-03-01T12:00:04Z",
        "end": "2026-03-01T12:30:04Z",
    }
    assert {key: json.loads(out.getvalue())[key] for key in expected} == expected


@pytest.mark.parametrize(
    ("name", "label"),
    [
        ("alice", "alice-2bd806c9"),
        ("system:serviceaccount:solar:robot", "system-serviceaccount-solar-robot-"),
        ("-_-", ""),
        ("x" * 300, "x" * 54 + "-"),
    ],
)
def test_actor_is_converted_to_a_readable_label_value(name: str, label: str):
    assert actor_label(name).startswith(label)


@given(one=st.text(max_size=100), other=st.text(max_size=100))
def test_labels_of_actors_are_valid_and_distinct(one: str, other: str):
    assert re.fullmatch(r"[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?", actor_label(one))
    assert (actor_label(one) == actor_label(other)) == (one == other)


@pytest.fixture
async def cluster(server: Access) -> AsyncIterator[ApiCluster]:
    client = Client(endpoint(server))
    yield ApiCluster(client)
    await client.close()


async def test_server_accepts_the_event_with_its_labels(cluster: ApiCluster, api: Api, namespace: str):
    permit = PERMIT | {"metadata": PERMIT["metadata"] | {"namespace": namespace}}
    recorder = Recorder(cluster, Metrics(), instance="copyhold-0")
    for reason in (TransitionReason.APPROVAL_RECORDED, TransitionReason.PENDING_REVIEW):
        recorder.record(
            notice(permit, transition(Phase.REQUESTED, reason, ALICE if reason == TransitionReason.APPROVAL_RECORDED else SYSTEM))
        )
    await recorder.flush()
    listed = api.list(
        "events.k8s.io/v1", "Event", namespace=namespace, labelSelector=f"{ACTOR_LABEL}={actor_label(ALICE['name'])}"
    )
    [event] = listed.expect(200).body["items"]
    assert (event["reason"], event["action"]) == (Reason.APPROVAL_RECORDED, TransitionReason.APPROVAL_RECORDED)
    assert event["metadata"]["labels"][ACTOR_KIND_LABEL] == "User"
    assert HASH in event["note"]
