"""Which permit may keep the targets of another one."""

from datetime import UTC, datetime
from typing import Any

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.policy.permits.activation.succession import continues_exception, extends, is_starting_follow_up, succeeds

NOW = datetime(2026, 3, 1, 12, tzinfo=UTC)


def permit(
    *, template: str = "t", generation: int = 1, follows: str = "", metadata: dict[str, str] | None = None, **status: Any
) -> Parent:
    """An Active permit that ends in a second, unless `status` differs."""
    request = {"template": {"uid": template, "generation": generation}, "extends": follows}
    active = {"phase": "Active", "request": request, "active": {"until": "2026-03-01T12:00:01Z"}}
    return Parent(
        KIND, {"metadata": {"name": "first", "namespace": "shop", "uid": "u"} | (metadata or {}), "status": active | status}
    )


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        pytest.param(permit(), True, id="active"),
        pytest.param(permit(phase="Approved"), True, id="being activated"),
        pytest.param(permit(active={"from": "2026-03-01T11:00:00Z"}), True, id="without an end"),
        pytest.param(permit(generation=2), True, id="an edited template"),
        pytest.param(permit(phase="Approved", active=None), False, id="not begun"),
        pytest.param(permit(phase="Expired"), False, id="ended early"),
        pytest.param(permit(active={"until": "2026-03-01T12:00:00Z"}), False, id="at its end"),
        pytest.param(permit(active={"until": "soon"}), False, id="an unreadable end"),
        pytest.param(permit(metadata={"deletionTimestamp": "2026-03-01T11:00:00Z"}), False, id="being deleted"),
        pytest.param(permit(template="u"), False, id="another template"),
        pytest.param(permit(metadata={"namespace": "bank"}), True, id="a global template in another namespace"),
        pytest.param(permit(request=None), False, id="no snapshot"),
    ],
)
def test_only_a_permit_of_the_same_template_that_grants_access_is_a_successor(other: Parent, expected: bool) -> None:
    assert succeeds(other, permit(), NOW) is expected


@pytest.mark.parametrize(
    ("follow_up", "expected"),
    [(permit(follows="first"), True), (permit(follows="other"), False), (permit(follows="first", generation=2), False)],
)
def test_a_follow_up_continues_only_the_named_permit_of_the_same_template_version(follow_up: Parent, expected: bool) -> None:
    """After an edit of the template, its new rendering and its conditions apply."""
    assert extends(follow_up, permit()) is expected


def test_a_follow_up_of_another_template_continues_nothing() -> None:
    assert not extends(permit(follows="first", template="u"), permit())


def test_a_follow_up_does_not_continue_a_namesake_in_another_namespace() -> None:
    assert not extends(permit(follows="first", metadata={"namespace": "bank"}), permit())


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        pytest.param(permit(follows="first", phase="Approved"), True, id="due"),
        pytest.param(permit(follows="first"), False, id="active"),
        pytest.param(permit(follows="other", phase="Approved"), False, id="it follows another permit"),
    ],
)
def test_a_follow_up_is_starting_while_it_is_due_and_not_active(other: Parent, expected: bool) -> None:
    assert is_starting_follow_up(other, permit(), NOW) is expected


@pytest.mark.parametrize(
    ("name", "duration", "expected"), [("a", "61m", True), ("a", "0s", True), ("a", "1h", False), ("b", "61m", False)]
)
def test_an_exception_waits_only_for_a_follow_up_with_its_target_and_time_left(name: str, duration: str, expected: bool) -> None:
    resources = [{"targets": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "shop"}}]}]
    follow_up = permit(request={"startTime": "2026-03-01T11:00:00Z", "duration": duration, "resources": resources})
    assert continues_exception(follow_up, Key("", "ConfigMap", "shop", "a"), NOW) is expected
