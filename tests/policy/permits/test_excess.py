"""The findings of a permit, its real end, and the warning about open sessions."""

from datetime import timedelta

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import MANAGED, ORIGIN_PREFIX, RBAC, Key
from copyhold.policy.findings.collect import findings
from copyhold.policy.findings.permits import Remains
from copyhold.policy.permits.audit.excess import excess_of
from copyhold.policy.permits.end.outcome import last_entry, overdue_entry
from copyhold.policy.permits.end.remains import Query, remaining_entry, search_result
from copyhold.policy.permits.end.sessions import session_warning
from copyhold.policy.permits.lifecycle.controller_steps import retain
from copyhold.policy.permits.status.fields import with_active
from copyhold.policy.permits.status.period import period_of
from copyhold.policy.ssa.origin import origin_value
from tests.manager.permits.lifecycle import BOB, Life
from tests.support.permit.excess import left_behind, widened


def test_a_finding_is_urgent_at_first_and_then_a_note() -> None:
    def found(days: int = 0) -> dict[str, str]:
        return {each.reason: each.urgency.name for each in findings([Parent(KIND, life.permit)], life.now + timedelta(days))}

    life = widened()
    assert found() == {"GrantsWidened": "ACCESS"}
    remains = search_result([{"kind": "ClusterRoleBinding", "name": "kept", "change": "Created"}], [])
    status = with_active(life.ask("Expired", BOB).status, {"remains": remains})
    life.take((status, last_entry(status)))
    assert found() == {"GrantsWidened": "NOTE", "AccessMayRemain": "ACCESS"}
    assert found(days=1) == {"GrantsWidened": "NOTE", "AccessMayRemain": "NOTE"}


@pytest.mark.parametrize(
    ("life", "expected"),
    [
        pytest.param(left_behind("solar"), [], id="deleted"),
        pytest.param(left_behind("wind"), ["ACCESS wind"], id="elsewhere"),
        pytest.param(left_behind("solar", "wind"), ["ACCESS wind"], id="both"),
        pytest.param(left_behind("solar", count=51), ["ACCESS solar"], id="not all are listed"),
        pytest.param(left_behind("solar", unchecked=["Secrets in wind"]), ["NOTE solar"], id="not all are checked"),
    ],
)
@pytest.mark.parametrize("is_recorded", [False, True])
def test_a_deleted_object_is_no_finding(life: Life, expected: list[str], is_recorded: bool) -> None:
    permit = Parent(KIND, life.permit)
    remains = Remains([permit]) if is_recorded else Remains(deleted=frozenset({Key(RBAC, "RoleBinding", "solar", "extra")}))
    found = findings([] if is_recorded else [permit], life.now, remains=remains)
    assert [" ".join((each.urgency.name, *each.places.names)) for each in found] == expected
    assert not any("solar/extra" in each.detail for each in found)
    assert "access may remain" in [each.label for each in excess_of(life.status)]


def test_nothing_remains_if_the_search_covered_only_the_deleted_namespace() -> None:
    life = left_behind("solar", kind="ResourcePermitTemplate", count=51, unchecked=["Secrets in solar"])
    assert not findings([], life.now, remains=Remains([Parent(KIND, life.permit)]))


def test_a_permit_beside_its_record_is_one_finding() -> None:
    permit = Parent(KIND, (life := left_behind("wind")).permit)
    assert len(findings([permit], life.now, remains=Remains([permit]))) == 1


@pytest.mark.parametrize("field", ["active", "transitions"])
def test_either_record_of_a_finding_is_enough(field: str) -> None:
    assert [each.label for each in excess_of({field: widened().status[field]})] == ["role widened"]


def test_a_delayed_revocation_moves_the_real_end() -> None:
    life = Life().active().ask("Expired", BOB)
    life.now += timedelta(hours=2)
    life.take((life.status, overdue_entry(life.status, "RoleBinding solar/readers", life.now)))
    assert not period_of(life.status).end
    life.take((life.status, last_entry(life.status)))
    life.permit["status"] = retain(life.status, life.now)
    assert (life.status["active"]["ended"], life.found()) == ("2026-03-01T14:00:08Z", [])


@pytest.mark.parametrize("resource", ["pods/exec", "pods/log", "pods/portforward", "*", "secrets"])
def test_the_end_warns_only_if_the_permit_allowed_sessions(resource: str) -> None:
    life = widened(resource)
    assert not session_warning(life.status)
    assert bool(session_warning(life.ask("Expired", BOB).status)) == (resource != "secrets")


OWN = "copyhold.dev/tenantresource/p-1"


@pytest.mark.parametrize(
    ("parent", "name", "created", "writer", "change"),
    [
        pytest.param("GlobalTenantResource//base", "team", True, OWN, None, id="global"),
        pytest.param("TenantResource/solar/base", "team", True, OWN, None, id="local"),
        pytest.param("TenantResource/solar/base", "team", True, "kubectl-edit", "Changed", id="edited"),
        pytest.param("TenantResource/solar/base", "team", False, OWN, "Created", id="adopted"),
        pytest.param("TenantResource/solar/base", "copy", True, OWN, "Created", id="copied metadata"),
        pytest.param("TemplateInstance/solar/base", "team", True, OWN, "Created", id="a parent that is not searched"),
    ],
)
def test_the_writes_of_a_parent_are_no_finding(parent: str, name: str, created: bool, writer: str, change: str | None) -> None:
    origin = origin_value(Key(RBAC, "RoleBinding", "solar", "team"), parent, "Object", created=created)
    metadata = {
        "namespace": "solar",
        "name": name,
        "uid": "x",
        "creationTimestamp": "2026-03-01T12:10:00Z",
        "labels": {MANAGED: "true"},
        "annotations": {f"{ORIGIN_PREFIX}p-1": origin},
        "managedFields": [{"manager": writer, "operation": "Apply", "time": "2026-03-01T12:10:00Z"}],
    }
    assert (remaining_entry(widened().status, Query(RBAC, "RoleBinding"), metadata) or {}).get("change") == change
