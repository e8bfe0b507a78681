"""The retained permits of a deleted namespace stay as PermitRecords."""

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner

from copyhold.apis.copyhold.permitrecord import KIND, NAMESPACE_LABEL
from copyhold.apis.problems import Unavailable
from copyhold.manager.app import periodic
from copyhold.manager.cli.commands import main
from copyhold.manager.permits.notifications.notifier import SENDER
from copyhold.manager.permits.signing import verify
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.audit import records
from tests.scenario.permits.actions import expire, given, pass_time, public_keys
from tests.support.api import Manifest, ref
from tests.support.faults import Call, Fault, Faulty, fail
from tests.support.permit.receivers import controller
from tests.support.permits import Permits, config_map, role_binding
from tests.support.stage import group

pytestmark = pytest.mark.e2e


@pytest.fixture(autouse=True)
def no_records_left(permits: Permits) -> Iterator[None]:
    yield
    found = permits.stage.api.list(KIND.api_version, KIND.kind, labelSelector=f"{NAMESPACE_LABEL}={permits.home}")
    for each in found.expect(200).body["items"]:
        permits.stage.api.delete(each).expect(200, 404)


def record_of(permit: Manifest) -> Manifest:
    return ref(KIND.api_version, KIND.kind, permit["metadata"]["uid"])


def platform_permit(permits: Permits, keep_for: str) -> Manifest:
    return given(permits, permits.global_template("platform", config_map("platform", permits.home), keepFor=keep_for))


def delete_namespace(permits: Permits) -> Manifest:
    namespace = ref("v1", "Namespace", permits.home)
    permits.stage.api.delete(namespace).expect(200, 202)
    return namespace


def failure(permits: Permits, permit: Manifest) -> str:
    """Wait until the permit reports that its record is not saved, and return the message."""
    live = permits.stage.becomes(permit, lambda live: live["status"]["conditions"][-1]["type"] == records.SAVED)
    return str(live["status"]["conditions"][-1]["message"])


def test_records_outlast_the_namespace_until_their_retention_ends(permits: Permits, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(periodic, "RECORDS_PERIOD", 0.2)
    monkeypatch.setattr(periodic, "SWEEP", SENDER)  # the controller of a test holds no other shard
    stage = permits.stage
    manager = stage.manager(permits=True, permit_keep_for="1d")
    local = expire(permits, given(permits, permits.template(keepFor="1000d")))
    active = platform_permit(permits, "30d")
    stage.gone(delete_namespace(permits), timeout=60)

    copies = [stage.read(record_of(each))["permit"] for each in (local, active)]
    assert [verify.check(each, public_keys(permits)) for each in copies] == [[], []]
    assert [each["status"]["transitions"][-1]["reason"] for each in copies] == ["ExpiredByUser", "Deleted"]
    assert parse_time(copies[0]["status"]["keepUntil"]) < datetime.now(UTC) + timedelta(days=2)

    manager.clock.forward(days=2)
    stage.gone(record_of(local))
    stage.read(record_of(active))
    manager.clock.forward(days=30)
    stage.gone(record_of(active))


def test_status_reports_the_access_that_remains_of_a_recorded_permit(permits: Permits, server, tmp_path) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    other = stage.namespace("other")
    stage.create(role_binding("runner", other, "cluster-admin", stage.account.user))
    target = role_binding("temporary", other, "admin", permits.alice)
    given(permits, permits.global_template("admin", group(target), keepFor="30d"))
    extra = role_binding("extra", other, "admin", permits.alice)
    stage.create(extra)
    stage.gone(delete_namespace(permits), timeout=60)
    words = ["status", "-n", other, "--kubeconfig", str(server.kubeconfig(tmp_path / "admin"))]
    assert "extra (created)" in CliRunner().invoke(main, words).output
    stage.api.delete(extra).expect(200)
    assert "extra (created)" not in CliRunner().invoke(main, words).output


@pytest.mark.parametrize("recovers", [True, False])
def test_a_failing_copy_is_repeated_for_ten_minutes(permits: Permits, recovers: bool) -> None:
    failing = True

    def judge(call: Call) -> Fault | None:
        return fail(Unavailable("busy")) if failing and (call.verb, call.resource.plural) == ("create", KIND.plural) else None

    manager = controller(permits)
    manager.wrap = lambda cluster: Faulty(cluster, judge)
    manager.start()
    permit = platform_permit(permits, "30d")
    namespace = delete_namespace(permits)
    assert "busy" in failure(permits, permit)

    failing = not recovers
    pass_time(manager, minutes=1 if recovers else 10)
    permits.stage.gone(namespace, timeout=60)
    permits.stage.api.get(record_of(permit)).expect(200 if recovers else 404)


@pytest.mark.soak
def test_a_record_beyond_the_limit_is_not_saved(permits: Permits, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(records, "TENANT_LIMIT", 1000)
    manager = permits.stage.manager(permits=True)
    permit = permits.asked(permits.global_template(keepFor="30d"))
    permits.patch(permit, phase="Denied").expect(200)
    namespace = delete_namespace(permits)
    assert "reached their limit" in failure(permits, permit)
    pass_time(manager, minutes=10)
    permits.stage.gone(namespace, timeout=60)
    permits.stage.api.get(record_of(permit)).expect(404)
