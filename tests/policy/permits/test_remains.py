"""Where Copyhold searches after the end of a permit, what counts, and what it records."""

from datetime import timedelta

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.permits.end.outcome import announceable, is_open, last_entry
from copyhold.policy.permits.end.remains import (
    Query,
    due_queries,
    queries,
    remaining_entry,
    retry_of,
    search_result,
    with_search,
)
from copyhold.policy.permits.lifecycle.controller_steps import retain
from copyhold.policy.permits.request.extension import ended_early
from copyhold.policy.permits.status.fields import with_active
from tests.manager.permits.lifecycle import BOB, GRANT, Life

OLD, NEW = "2026-03-01T11:00:00Z", "2026-03-01T12:10:00Z"


def ended(**grant: object) -> Life:
    """A permit that was ended early, and could read Secrets."""
    life = Life().active().ask("Expired", BOB)
    life.status["active"]["addedGrants"] = [GRANT | {"resources": ["secrets"]} | grant]
    return life


@pytest.mark.parametrize(
    ("kind", "metadata", "change"),
    [
        ("RoleBinding", {"creationTimestamp": NEW}, "Created"),
        ("RoleBinding", {"managedFields": [{"time": NEW}]}, "Changed"),
        ("RoleBinding", {"managedFields": [{"time": OLD}]}, None),
        ("Secret", {"managedFields": [{"time": NEW}]}, None),
        ("TenantResource", {"managedFields": [{"time": NEW, "subresource": "status"}]}, None),
        ("ResourcePermitTemplate", {"uid": "t-1", "generation": 1, "managedFields": [{"time": NEW}]}, None),
        ("ResourcePermitTemplate", {"uid": "t-1", "generation": 2, "managedFields": [{"time": NEW}]}, "Changed"),
    ],
)
def test_only_objects_from_the_time_of_the_permit_count(kind: str, metadata: Manifest, change: str | None) -> None:
    entry = remaining_entry(ended().status, Query("", kind), {"name": "x", "uid": "x", "creationTimestamp": OLD} | metadata)
    assert (entry or {}).get("change") == change


@pytest.mark.parametrize(
    ("prefix", "granted", "searched"), [("", "", "solar"), ("", "wind", "solar"), ("Global", "wind", "wind"), ("Global", "", "")]
)
def test_only_a_global_template_reveals_other_namespaces(prefix: str, granted: str, searched: str) -> None:
    permit = ended(namespace=granted).permit
    permit["spec"]["template"]["kind"] = f"{prefix}ResourcePermitTemplate"
    assert {query.namespace for query in queries(permit)} == {searched}


def test_the_end_waits_for_a_search_unless_the_permit_is_harmless_or_was_finished_before_an_upgrade() -> None:
    life = ended()
    statuses = life.status, ended(resources=["pods"]).status, retain(life.status, life.now)
    assert [(is_open(each), announceable(each)) for each in statuses] == [(True, 6), (False, 7), (False, 7)]


@pytest.mark.parametrize(("unchecked", "reason"), [([], None), (["Secrets in solar (Forbidden)"], "SearchIncomplete")])
def test_a_search_without_a_result_gets_an_entry_only_if_it_is_incomplete(unchecked: list[str], reason: str | None) -> None:
    entry = last_entry(with_active(ended().status, {"remains": search_result([], unchecked)}))
    assert (entry and entry.reason) == reason


def test_a_late_entry_about_many_objects_is_short_and_does_not_move_the_end() -> None:
    life = ended()
    life.now += timedelta(days=1)
    status = with_active(
        life.status, {"remains": search_result([{"kind": "Role", "name": "x" * 250, "change": "Created"}] * 1000, [])}
    )
    life.take((status, last_entry(status)))
    assert life.status["transitions"][-1]["message"].endswith(" and 996 more")
    assert life.found() == []
    assert ended_early({"startTime": status["active"]["until"]}, life.permit, life.now)


def test_failed_lists_are_repeated_for_an_hour_before_the_search_counts_as_incomplete() -> None:
    life = ended()
    failed = {queries(life.permit)[0]: "Unavailable"}
    status, now, entries = life.status, life.now, []
    while is_open(status):
        status = with_search(status, [], failed, now, last=False)
        assert announceable(status) == len(status["transitions"])
        entries.append((now - life.now, entry.reason if (entry := last_entry(status)) else None))
        now = parse_time(retry_of(status).get("next") or format_time(now))
    assert len(entries) < 25
    assert [each for each in entries if each[1]] == [(timedelta(hours=1), "SearchIncomplete")]


def test_a_repeated_search_adds_only_what_the_failed_lists_show_from_the_time_of_the_permit() -> None:
    life = ended()
    bindings, role = queries(life.permit)[0], {"kind": "Role", "name": "first", "change": "Created"}
    status = with_search(life.status, [role], {bindings: "Unavailable"}, life.now, last=False)
    assert due_queries(life.permit | {"status": status}) == [bindings]
    assert (last_entry(status) is None, last_entry(status, reported=1) is None) == (False, True)

    times = {"during": life.now, "after": life.now + timedelta(minutes=1)}
    listed = [{"name": name, "uid": name, "creationTimestamp": format_time(time)} for name, time in times.items()]
    found = [entry for metadata in listed if (entry := remaining_entry(status, bindings, metadata))]
    remains = with_search(status, found, {}, times["after"], last=False)["active"]["remains"]
    assert remains == {"count": 2, "objects": [{"kind": "RoleBinding", "name": "during", "change": "Created"}, role]}


def test_the_last_attempt_is_not_repeated() -> None:
    life = ended()
    assert not is_open(with_search(life.status, [], {queries(life.permit)[0]: "Unavailable"}, life.now, last=True))
