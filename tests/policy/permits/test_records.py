"""Which permits of a deleted namespace become PermitRecords, for how long, and within which limits."""

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND, TemplateKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Unavailable
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.permits.audit.records import (
    TENANT_LIMIT,
    Usage,
    exceeded_limit,
    is_due,
    record_of,
    usage_of,
    with_failure,
)
from copyhold.policy.permits.lifecycle.controller_steps import expire
from tests.policy.permits.build import active, at, ended, permit, requested


def retained(kind: TemplateKind, status: Manifest, hours: int = 100) -> Parent:
    made = permit(ended(expire(status, "ExpiredByUser", at())) | {"keepUntil": format_time(at(hours=hours))})
    return Parent(KIND, made | {"spec": made["spec"] | {"template": {"kind": kind, "name": "admin"}}})


@pytest.mark.parametrize(("kind", "default", "hours"), [("GLOBAL", "1h", 100), ("LOCAL", "10h", 10), ("LOCAL", "90d", 100)])
def test_only_a_global_template_keeps_a_record_beyond_the_default(kind: str, default: str, hours: int) -> None:
    record = record_of(retained(TemplateKind[kind], active()), "solar", default, at())
    assert record is not None
    assert record["permit"]["status"]["keepUntil"] == format_time(at(hours=hours))
    assert (is_due(record, at(-1, hours=hours)), is_due(record, at(hours=hours))) == (False, True)


@pytest.mark.parametrize(("kind", "default", "hours"), [("GLOBAL", "90d", 0), ("LOCAL", "0s", 100), ("LOCAL", "", 100)])
def test_a_permit_without_retention_gets_no_record(kind: str, default: str, hours: int) -> None:
    assert record_of(retained(TemplateKind[kind], active(), hours), "solar", default, at()) is None


def test_access_that_the_platform_has_granted_is_recorded_beyond_the_limits() -> None:
    cases = (TemplateKind.GLOBAL, active()), (TemplateKind.GLOBAL, requested()), (TemplateKind.LOCAL, active())
    records = [record_of(retained(*case), "solar", "90d", at()) or {} for case in cases]
    assert [bool(exceeded_limit(usage_of(each), [Usage("solar", TENANT_LIMIT * 2)])) for each in records] == [False, True, True]


@pytest.mark.parametrize(
    ("stored", "limit"),
    [
        (Usage("solar", TENANT_LIMIT - 10), ""),
        (Usage("solar", TENANT_LIMIT), "this tenant"),
        (Usage("wind", TENANT_LIMIT * 100), ""),
    ],
)
def test_only_the_records_of_its_own_tenant_limit_a_record(stored: Usage, limit: str) -> None:
    message = exceeded_limit(Usage("solar", 10), [stored])
    assert limit in message if limit else not message


def test_a_record_without_annotations_stays_and_counts_for_nothing() -> None:
    assert (is_due({"metadata": {}}, at()), usage_of({"metadata": {}}).size) == (False, 0)


def test_the_ten_minutes_count_from_the_first_failure() -> None:
    status, first = with_failure(active(), Unavailable("busy"), at())
    assert (first, with_failure(status, Unavailable("still busy"), at(9))[1]) == (at(10), at(10))
