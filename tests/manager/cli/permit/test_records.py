"""The commands of an auditor read the permits of deleted namespaces."""

import csv
import json
from pathlib import Path

import pytest

from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Unavailable
from copyhold.apis.reasons import Reason
from tests.manager.cli.permit.fake_cluster import PLACE, Open, call, record
from tests.manager.cli.permit.test_offboard import EXTRA, after_admin, extra
from tests.manager.cli.permit.test_report import exported
from tests.manager.permits.lifecycle import BOB, Life

PERMIT, KEYS = exported(Life().active().ask("Expired", BOB))["items"]
EVENT = {
    "kind": "Event",
    "apiVersion": "audit.k8s.io/v1",
    "auditID": "1",
    "stage": "ResponseComplete",
    "verb": "get",
    "requestURI": "/version",
    "user": {"username": "alice"},
    "requestReceivedTimestamp": "2026-03-01T12:00:05Z",
    "stageTimestamp": "2026-03-01T12:00:05Z",
}
MISSING = "The permits of deleted namespaces are missing"


@pytest.mark.parametrize("live", [[], [PERMIT]], ids=["deleted", "being deleted"])
def test_a_recorded_permit_is_reported_and_exported_once(opened: Open, live: list) -> None:
    opened(*live, record(PERMIT), KEYS)
    report = json.loads(call("report", "-n", "solar", "-o", "json").stdout)
    assert ([(row["name"], row["trail"]) for row in report["permits"]], report["gaps"]) == ([("inc-1042", "verified")], [])
    assert [call("export", scope).stdout.count("\n") for scope in ("-A", "-n=solar", "-n=wind")] == [1, 1, 0]


@pytest.mark.parametrize("command", ["show", "verify", "export", "activity"])
def test_a_recorded_permit_is_found_by_its_name(opened: Open, command: str, tmp_path: Path) -> None:
    (log := tmp_path / "audit.log").write_text(json.dumps(EVENT))
    words = (command, "inc-1042", *(["--audit-log", str(log)] if command == "activity" else []))
    cluster = opened(record(PERMIT), KEYS)
    assert [call(*words, "-n", namespace).exit_code for namespace in ("solar", "wind")] == [0, 3]
    cluster.refused["PermitRecord"] = Forbidden("no list")
    assert MISSING in call(*words, "-n", "solar").stderr


def test_records_from_kubectl_are_read_as_permits(opened: Open) -> None:
    opened(KEYS)
    text = json.dumps({"kind": "List", "items": [record(PERMIT)]})
    assert ("solar/inc-1042" in call("report", "-", stdin=text).stdout, call("verify", "-", stdin=text).exit_code) == (True, 0)


@pytest.mark.parametrize(
    ("problem", "cause"),
    [(Forbidden("no list"), "may not list"), (Blocked(Reason.KIND_UNKNOWN, "no kind"), "no CRD"), (Gone("no kind"), "no CRD")],
)
def test_every_output_says_that_records_are_missing(opened: Open, problem: Problem, cause: str) -> None:
    opened(PERMIT, KEYS, refused={"PermitRecord": problem})
    (gap,) = json.loads(call("report", "-A", "-o", "json").stdout)["gaps"]
    (row,) = csv.DictReader(call("report", "-A", "-o", "csv").stdout.splitlines())
    assert (MISSING in gap, cause in gap, row["gaps"]) == (True, True, gap)
    for words in (["report"], ["export"], ["expire", "--user", "alice"]):
        result = call(*words, "-A")
        assert (result.exit_code, gap in result.stderr) == (0, True)


def test_an_outage_is_not_reported_as_a_gap(opened: Open) -> None:
    opened(PERMIT, KEYS, refused={"PermitRecord": Unavailable("timeout")})
    result = call("export", "-A")
    assert (bool(result.exit_code), result.stdout) == (True, "")


def test_a_binding_that_outlives_the_namespace_of_its_permit_is_found(opened: Open) -> None:
    opened(record(after_admin({"count": 1, "objects": [EXTRA]})), extra("alice"))
    assert "extra still names alice" in call("expire", "--user", "alice", "-A").stderr


@pytest.mark.parametrize(("namespace", "is_named"), [(PLACE, True), ("wind", False)])
def test_the_remains_of_a_recorded_permit_are_named_for_its_namespace(opened: Open, namespace: str, is_named: bool) -> None:
    opened(record(after_admin({"count": 1, "objects": [EXTRA]})))
    assert ("extra (created)" in call("expire", "--user", "alice", "-n", namespace).stderr) == is_named


def test_a_partial_csv_without_permits_has_a_line_for_its_gaps(opened: Open) -> None:
    cluster = opened(KEYS)
    assert not list(csv.DictReader(call("report", "-A", "-o", "csv").stdout.splitlines()))
    cluster.refused["PermitRecord"] = Forbidden("no list")
    (row,) = csv.DictReader(call("report", "-A", "-o", "csv").stdout.splitlines())
    assert (MISSING in row.pop("gaps"), set(row.values())) == (True, {""})
