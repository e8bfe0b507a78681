"""The description of a permit, built only from the object: times, phases and missing fields."""

from datetime import timedelta
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from rich.console import Console

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.manager.cli.permit.describe import whole
from copyhold.manager.cli.permit.table import table
from copyhold.manager.cli.permit.trail import verdict
from copyhold.manager.cli.permit.wait import board, story
from copyhold.manager.permits.status import count_approvals, time_left
from copyhold.policy.kube.timestamps import span
from copyhold.policy.permits.status.transition import Transition
from tests.manager.cli.permit.fake_cluster import KEY_ID, NOW, PUBLIC, SYSTEM, active, permit, requested, went


def texts(one: Manifest) -> list[str]:
    """The lines of a permit."""
    return [line.text for line in whole(one, NOW)]


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0, "0s"),
        (-5, "0s"),
        (59.9, "59s"),
        (60, "1m"),
        (61, "1m1s"),
        (3600, "1h"),
        (3661, "1h1m"),
        (90061, "1d1h"),
        (86430, "1d"),
    ],
)
def test_duration_is_shown_with_its_two_largest_units(seconds: float, text: str) -> None:
    assert span(timedelta(seconds=seconds)) == text


def of_phase(phase: Phase, **status: Any) -> Manifest:
    """A permit in a phase, with this in its status."""
    one = requested()
    one["status"] |= {"phase": str(phase), **status}
    return one


@pytest.mark.parametrize(
    ("one", "text"),
    [
        pytest.param(active(), "29m58s", id="until"),
        pytest.param(active("2026-03-01T11:59:55Z"), "overdue for 5s", id="overdue"),
        pytest.param(of_phase(Phase.ACTIVE, active={"from": "2026-03-01T11:00:00Z"}), "no end", id="no end time"),
        pytest.param(requested(), "23h to decide", id="a deadline"),
        pytest.param(requested(approvals={"deadline": "30m"}), "overdue for 30m to decide", id="a missed deadline"),
        pytest.param(requested(approvals={}), "", id="no deadline"),
        pytest.param(
            of_phase(Phase.APPROVED, request={"startTime": "2026-03-01T13:00:00Z"}), "starts in 1h", id="a future start time"
        ),
        pytest.param(of_phase(Phase.APPROVED, request={"startTime": "2026-03-01T11:00:00Z"}), "", id="a past start time"),
        pytest.param(of_phase(Phase.EXPIRED), "", id="expired"),
        pytest.param(permit(), "", id="new"),
    ],
)
def test_remaining_time_depends_on_the_phase(one: Manifest, text: str) -> None:
    assert time_left(one, NOW) == text


def test_only_approvals_of_the_present_snapshot_count() -> None:
    one = active()
    one["status"]["review"]["approvals"].append(
        {"reviewer": {"name": "carol", "type": "User"}, "time": "2026-03-01T11:30:00Z", "digest": "sha256:old", "message": "ok"}
    )
    assert str(count_approvals(one)) == "1 of 1"
    assert "  2026-03-01T11:30:00Z carol: ok (for an earlier digest)" in texts(one)


def test_preview_names_the_fields_and_the_conflicting_field_managers() -> None:
    one = requested()
    place = {"kind": "ConfigMap", "namespace": "a", "name": "b"}
    one["status"]["preview"] = [
        {**place, "verb": "Conflict", "taken": [".data.x"], "message": "held"},
        {**place, "verb": "Patch", "paths": [".data.y"], "taken": [".data.y"]},
        {"kind": "Node", "name": "n", "verb": "Forbidden", "message": "not yours"},
    ]
    shown = "\n".join(texts(one))
    assert "  conflict  ConfigMap a/b: held\n            .data.x is owned by another field manager\n" in shown
    assert "  patch     ConfigMap a/b\n            .data.y\n            .data.y is taken from another field manager\n" in shown
    assert "  forbidden Node n: not yours" in shown


def test_snapshot_without_grants_is_described_as_such() -> None:
    one = requested()
    one["status"]["grants"] = []
    assert "  no permissions" in texts(one)
    assert "grants" not in texts(permit())


def test_unresolved_role_counts_as_all_permissions() -> None:
    one = requested()
    one["status"]["grants"] = [{"subject": "User/alice", "unresolved": "ClusterRole x is not there", "via": "RoleBinding a/b"}]
    line = next(line for line in whole(one, NOW) if "ClusterRole x" in line.text)
    assert "User/alice may do anything in the whole cluster" in line.text
    assert line.style == "bold red"


def test_failure_shows_the_phase_after_a_retry() -> None:
    failure = {"stage": "Activation", "retryPhase": "Approved", "reason": "ResourceApplyFailed", "message": "no"}
    one = of_phase(Phase.FAILED, failure=failure)
    assert "  Activation: ResourceApplyFailed: no" in texts(one)
    assert "  after a successful retry, the phase is Approved" in texts(one)
    assert "failure" not in texts(of_phase(Phase.ACTIVE, failure=failure))


def test_denial_and_automatic_approval_are_shown() -> None:
    one = of_phase(Phase.DENIED)
    one["status"]["review"] = {"verdict": "Denied", "reviewer": {"name": "bob", "type": "User"}, "message": "not today"}
    assert "  denied by bob: not today" in texts(one)
    assert "  approved without a reviewer, if a condition is true" in texts(requested(approvals={"auto": True}))
    assert "  0 of 1, by any reviewer" in texts(requested(approvals={}))


PARTS = ("request", "review", "preview", "grants", "conditions", "active", "failure", "transitions", "phase")


@given(st.sets(st.sampled_from(PARTS)), st.sampled_from(list(Phase)))
def test_permit_with_missing_fields_is_still_shown(without: set[str], phase: Phase) -> None:
    """Other clients and other versions can write the status."""
    one = active()
    one["status"] = {part: value for part, value in one["status"].items() if part not in without}
    if "phase" not in without:
        one["status"]["phase"] = str(phase)
    assert texts(one)
    assert list(table([one], NOW, namespaces=True))
    assert verdict(one, {KEY_ID: PUBLIC}).lines
    assert list(story(one)) or "transitions" in without
    Console(file=None, quiet=True).print(board(one, NOW))


def test_stuck_permit_shows_what_it_waits_for() -> None:
    one = went(permit(), Transition(Phase.CREATED, SYSTEM, "CreatedByUser"))
    assert len(list(story(one))) == 1
    one["status"]["conditions"][0] |= {"reason": "TemplateRenderingFailed", "message": "params.user is not defined"}
    assert list(story(one))[-1].text == "not ready: TemplateRenderingFailed: params.user is not defined"


def test_column_width_accounts_for_wide_characters() -> None:
    rows = list(table([permit("a", reason="\u65e5\u672c"), permit("much-longer", reason="x" * 100)], NOW, namespaces=False))
    assert rows[1].index("alice") == rows[2].index("alice") == rows[0].index("REQUESTER")
    assert rows[2].endswith("x" * 33 + "\u2026")


@pytest.mark.parametrize(
    ("duration", "longest", "text"),
    [
        ("0", None, "until a user ends it"),
        ("0ns", None, "until a user ends it"),
        ("0s", "8h", "8h (at most 8h)"),
        ("10m", None, "10m"),
        ("forged", None, "forged"),
    ],
)
def test_the_shown_duration_is_the_granted_one(duration: str, longest: str | None, text: str) -> None:
    """A reviewer must not read a request for unlimited access as a request for no time."""
    one = requested()
    one["status"]["request"] |= {"duration": duration, "maxDuration": longest}
    assert f"  duration   {text}" in texts(one)


@pytest.mark.parametrize(("defines_role", "metadata"), [(False, {}), (True, {}), (False, {"finalizers": ["a/b"]})])
def test_a_short_review_folds_only_a_plain_binding_of_an_existing_role(defines_role: bool, metadata: Manifest) -> None:
    version = {"apiVersion": "rbac.authorization.k8s.io/v1"}
    binding = version | {"kind": "RoleBinding", "metadata": {"name": "b", "namespace": "shop"} | metadata}
    targets = [binding | {"roleRef": {"kind": "ClusterRole", "name": "big"}}]
    targets += [version | {"kind": "ClusterRole", "metadata": {"name": "big"}}] * defines_role
    grant = {"subject": "User/ann", "namespace": "shop", "via": "RoleBinding shop/b", "verbs": ["get"], "apiGroups": [""]}
    one = requested()
    one["status"]["request"]["resources"] = [{"targets": targets}]
    one["status"]["grants"] = [grant | {"resources": [f"r{index}"]} for index in range(6)]
    short = [line.text for line in whole(one, NOW, verbose=False)]
    assert ("  User/ann gets ClusterRole big in shop: 6 rules, which --verbose lists" in short) == (
        not defines_role and not metadata
    )
    assert (short == texts(one)) == (defines_role or bool(metadata))
