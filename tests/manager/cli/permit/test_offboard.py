"""`copyhold permit expire --user`."""

from collections.abc import Callable
from itertools import count
from typing import Any

import click
import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, Unavailable
from copyhold.manager.cli.permit import offboard
from copyhold.manager.cli.shared import terminal
from copyhold.policy.permits.status.conditions import with_ready
from copyhold.policy.permits.status.transition import Transition
from tests.manager.cli.permit.fake_cluster import (
    BINDING,
    GRANTS,
    NOW,
    PLACE,
    SYSTEM,
    FakeCluster,
    Open,
    active,
    call,
    keys,
    requested,
    went,
)
from tests.support.permit.self_service import CAROL, named

EXPIRE = ("expire", "--user", "alice")
EXTRA = {"kind": "RoleBinding", "namespace": PLACE, "name": "extra", "change": "Created"}
TOKEN = EXTRA | {"kind": "Secret", "name": "token"}
LATE = "2026-03-01T12:30:00Z"
RETRY = {"since": "2026-03-01T12:00:00Z", "next": LATE, "lists": [f"Secrets in {PLACE}"]}


def granting(name: str, *subjects: str) -> Manifest:
    """An Active permit that carol has requested for these subjects."""
    made = named(active(), name, requester=CAROL)
    made["status"]["request"]["resources"] = []
    made["status"]["grants"] = [GRANTS[0] | {"subject": each} for each in subjects]
    return made


def remaining(cluster: FakeCluster) -> list[str]:
    """The permits that are not Expired."""
    return [each["metadata"]["name"] for each in cluster.objects if each["status"]["phase"] != Phase.EXPIRED]


@pytest.fixture
def answering(monkeypatch: pytest.MonkeyPatch) -> Callable[[Callable[[], bool]], None]:
    """Let a function answer at the terminal."""
    monkeypatch.setattr(terminal, "at_terminal", lambda: True)
    return lambda answer: monkeypatch.setattr(click, "confirm", lambda *_, **__: answer())


def test_the_permits_are_listed_and_ended_in_order(opened: Open) -> None:
    shared, group = granting("shared", "User/alice", "User/dave"), granting("team", "Group/dev")
    cluster = opened(named(active(), "first"), named(requested(), "next", extends="first"), shared, group)
    result = call(*EXPIRE, "--yes", "-m", "left")
    assert (result.exit_code, remaining(cluster)) == (0, ["team"])
    assert result.stdout.splitlines()[4:] == [
        f"ResourcePermit {PLACE}/shared also grants access to User/dave, which ends too:",
        f"  User/dave may get, list pods in {PLACE} (by RoleBinding {PLACE}/incident)",
        *(f"ResourcePermit {PLACE}/{name}: Expired" for name in ("next", "first", "shared")),
        f"alice has no remaining permit in namespace {PLACE} (add -A for all namespaces)",
    ]
    assert "access through a group is not found" in result.stderr
    assert result.stderr.endswith(f"were not ended: {PLACE}/team\n")
    assert {each["status"]["review"]["message"] for each in cluster.patches} == {"left"}


@pytest.mark.parametrize(("words", "left"), [([], ["far"]), (["-A"], [])])
def test_other_namespaces_need_the_flag(opened: Open, words: list[str], left: list[str]) -> None:
    far = named(active(), "far")
    far["metadata"]["namespace"] = "other"
    cluster = opened(active(), far)
    assert (call(*EXPIRE, "--yes", *words).exit_code, remaining(cluster)) == (0, left)


@pytest.mark.parametrize(
    "words",
    [EXPIRE, ["expire"], [*EXPIRE, "incident-1042", "--yes"], ["expire", "incident-1042", "-A"], ["expire", "--user", ""]],
)
def test_nothing_is_ended_without_a_terminal_or_with_wrong_usage(opened: Open, words: list[str]) -> None:
    cluster = opened(active())
    assert (call(*words, stdin="y\n").exit_code, cluster.patches) == (2, [])


def test_a_failure_does_not_stop_the_rest(opened: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster, patch = opened(named(active(), "a"), named(active(), "b")), FakeCluster.merge_patch

    async def failing(self: FakeCluster, resource: Any, namespace: str, name: str, *rest: Any, **options: Any) -> Manifest:
        if name == "a":
            raise Unavailable("failed calling webhook")
        return await patch(self, resource, namespace, name, *rest, **options)

    monkeypatch.setattr(FakeCluster, "merge_patch", failing)
    result = call(*EXPIRE, "--yes")
    assert (result.exit_code, remaining(cluster), "has no" in result.stdout) == (1, ["a"], False)
    assert f"ResourcePermit {PLACE}/a was not ended: failed calling webhook" in result.stderr


@pytest.mark.parametrize(("second", "code", "left"), [(True, 0, []), (False, 1, ["late"])])
def test_permit_created_during_the_prompt_needs_its_own_confirmation(opened: Open, answering, second, code, left) -> None:
    cluster = opened(active())

    def answer() -> bool:
        if cluster.patches:
            return second
        cluster.objects.append(named(requested(), "late"))
        return True

    answering(answer)
    result = call(*EXPIRE)
    assert (result.exit_code, remaining(cluster)) == (code, left)
    assert "appeared in the meantime" in result.stdout
    assert ("late was not ended: it was not confirmed" in result.stderr) != second


def test_permit_that_replaced_a_confirmed_one_is_not_ended(opened: Open, answering) -> None:
    cluster, other = opened(named(active(), "a"), named(active(), "b")), granting("a", "User/carol")
    other["metadata"]["uid"] = "another"
    answering(lambda: not cluster.objects.__setitem__(slice(None), [other]))
    assert (call(*EXPIRE).exit_code, remaining(cluster)) == (0, ["a"])


def test_a_user_who_keeps_requesting_is_reported(opened: Open, answering) -> None:
    cluster, numbers = opened(active()), count()
    answering(lambda: not cluster.objects.append(named(requested(), f"new-{next(numbers)}")))
    result = call(*EXPIRE)
    assert (result.exit_code, len(remaining(cluster))) == (1, 1)
    assert "alice keeps receiving permits" in result.stderr


@pytest.mark.parametrize("revoked", [True, False])
def test_success_needs_the_targets_to_be_deleted(opened: Open, monkeypatch: pytest.MonkeyPatch, *, revoked: bool) -> None:
    ended = went(active(), Transition(Phase.EXPIRED, SYSTEM, "ExpiredBySystem"))
    stuck = with_ready(ended["status"], NOW, "False", "RevocationIncomplete", "a finalizer") | {"processedItems": [EXTRA]}
    opened(ended | {"status": stuck}, later=[ended] if revoked else [])
    monkeypatch.setattr(offboard, "REVOKE_SECONDS", 20 if revoked else 0)
    result = call(*EXPIRE)
    assert result.exit_code == (not revoked)
    assert ("still has targets: RevocationIncomplete: a finalizer" in result.stderr) != revoked


def after_admin(remains: Manifest | None) -> Manifest:
    """An ended permit of alice that allowed everything, with the result of its search."""
    made = went(
        active(), Transition(Phase.APPROVED, SYSTEM, "ActivationBegun"), Transition(Phase.EXPIRED, SYSTEM, "ExpiredBySystem")
    )
    made["status"]["grants"] = [GRANTS[0] | {"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}]
    made["status"]["active"] |= {"remains": remains} if remains else {}
    return made | {"status": with_ready(made["status"], NOW, "False", "Expired", "")}


def extra(user: str, created: str = "2026-03-01T12:00:00Z") -> Manifest:
    """A binding that no permit has created."""
    metadata = {"namespace": PLACE, "name": "extra", "uid": "uid-extra", "creationTimestamp": created}
    return BINDING | {"metadata": metadata, "subjects": [{"kind": "User", "name": user}]}


@pytest.mark.parametrize(
    ("remains", "bindings", "code"),
    [
        pytest.param({"count": 1, "objects": [EXTRA]}, [extra("alice")], 1, id="names her"),
        pytest.param({"count": 1, "objects": [EXTRA]}, [extra("dave")], 0, id="names another user"),
        pytest.param({"count": 1, "objects": [EXTRA]}, [], 0, id="deleted"),
        pytest.param({"count": 51, "objects": [TOKEN]}, [extra("alice")], 1, id="beyond the listed objects"),
        pytest.param({"count": 0, "unchecked": ["RoleBindings"]}, [extra("alice")], 1, id="the search has failed"),
        pytest.param({"count": 1, "objects": [EXTRA], "retry": RETRY}, [extra("alice")], 1, id="another list is repeated"),
        pytest.param({"count": 1, "objects": [EXTRA | {"name": "x"}], "retry": RETRY}, [extra("alice", LATE)], 1, id="replaced"),
        pytest.param(None, [extra("alice")], 1, id="no search"),
        pytest.param(None, [extra("alice", "2026-01-01T00:00:00Z")], 0, id="older than the permit"),
    ],
)
def test_a_binding_from_the_time_of_a_permit_fails_while_it_names_the_user(opened: Open, remains, bindings, code: int) -> None:
    opened(after_admin(remains), *bindings)
    result = call(*EXPIRE)
    assert (result.exit_code, "has no permit" in result.stdout) == (code, not code)
    assert (f"RoleBinding {PLACE}/extra still names alice" in result.stderr) == bool(code)


@pytest.mark.parametrize(("found", "code"), [(EXTRA, 1), (TOKEN, 0)])
def test_remaining_objects_are_named_and_an_unreadable_binding_fails(opened: Open, found: Manifest, code: int) -> None:
    opened(after_admin({"count": 1, "objects": [found]}), refused={"RoleBinding": Forbidden("no list")})
    result = call(*EXPIRE)
    assert (result.exit_code, "could not be checked" in result.stderr) == (code, bool(code))
    assert f"{found['kind']} {PLACE}/{found['name']} (created)" in result.stderr


def test_approvals_of_permits_that_have_not_started_are_named(opened: Open) -> None:
    cluster = opened(named(active(), "running"), requested("waiting"), requested("undecided"), keys())
    assert call("approve", "waiting", "--yes").exit_code == 0
    result = call("expire", "--user", "bob")
    assert (result.exit_code, len(cluster.patches)) == (0, 1)
    assert f"bob has approved these permits, which have not started and were not ended: {PLACE}/waiting\n" in result.stderr
