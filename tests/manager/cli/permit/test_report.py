"""`permit report`, and the findings and the real end in `permit list` and `permit show`."""

import csv
import json
from datetime import timedelta

import pytest
from click.testing import Result
from rich.cells import cell_len

from copyhold.apis.meta import Manifest
from copyhold.manager.cli.permit.describe import whole
from copyhold.manager.cli.permit.table import table
from copyhold.manager.client.permits.report import Checker
from copyhold.manager.permits.export import bundle
from copyhold.manager.permits.signing import ed25519
from copyhold.policy.permits.audit.report import row_of
from copyhold.policy.permits.lifecycle import controller_steps
from tests.manager.cli.permit.fake_cluster import Open, call, keys
from tests.manager.permits.lifecycle import BOB, Life
from tests.support.permit.excess import widened


def exported(life: Life) -> Manifest:
    """The export of the permit as it is now."""
    return bundle(life.permit, keys() | {"data": {name: ed25519.b64encode(key).decode() for name, key in life.public.items()}})


def report(flags: str, *exports: Manifest) -> Result:
    """Run the command on exports, with their own keys."""
    return call("report", "-", "--keys", "-", *flags.split(), stdin="\n".join(map(json.dumps, exports)))


def rows(flags: str, *exports: Manifest) -> list[Manifest]:
    """The permits in the JSON."""
    return json.loads(report(f"-o json {flags}", *exports).stdout)["permits"]


def test_the_latest_export_of_a_permit_is_listed_with_its_real_end() -> None:
    life = Life().active()
    earlier = exported(life)
    result = report("", exported(life.ask("Expired", BOB)), earlier)
    assert [" ".join(line.split()) for line in result.stdout.splitlines()[1:]] == [
        "solar/inc-1042 alice Role solar/reader solar bob, carol 2026-03-01T12:00:04Z 2026-03-01T12:00:06Z verified - "
        "revoked by bob -"
    ]
    assert "Verified 1 of 1 audit trail.\nPermits past their keepFor" in result.stderr


@pytest.mark.parametrize(
    ("matching", "other"),
    [
        ("-n solar", "-n wind"),
        ("--user alice", "--user bob"),
        ("--approver bob", "--approver alice"),
        ("--template pods", "--template pod"),
        ("--until 2026-03-01", "--until 2026-02-28"),
        ("--since 2026-03-01T13:00:05+01:00", "--since 2026-03-01T12:10:00Z"),
        ("--since 36500d", "--until 36500d"),
    ],
)
def test_each_filter_selects_rows(matching: str, other: str) -> None:
    export = exported(Life().active().ask("Expired", BOB))
    assert (len(rows(matching, export)), len(rows(other, export))) == (1, 0)


@pytest.mark.parametrize("namespace", ["wind", ""])
def test_a_namespace_includes_access_from_elsewhere(namespace: str) -> None:
    assert rows("-n wind", exported(widened(namespace=namespace)))[0]["findings"] == ["GrantsWidened"]


def test_an_automatic_approval_is_listed_from_its_activation() -> None:
    life = Life().auto()
    assert rows("", exported(life)) == []
    (row,) = rows("", exported(life.take(controller_steps.begin(life.status, life.now))))
    assert (row["automatic"], row["approvers"], row["end"]) == (True, [], None)


@pytest.mark.parametrize("flags", ["--since yesterday", "--until 2026-02-30", "--since 1d --until 2d"])
def test_a_bad_period_names_its_flag(flags: str) -> None:
    result = report(flags)
    assert (result.exit_code, f"{flags.split()[0]}: " in result.stderr) == (2, True)


@pytest.mark.parametrize(
    ("reason", "cell"),
    [("=SUM(A1)", "'=SUM(A1)"), ("\t@x", "' @x"), ("a;-1", "a;'-1"), ("a\n+1", "a +1"), ('a, "ü"', 'a, "ü"')],
)
def test_a_reason_stays_text_in_a_spreadsheet(reason: str, cell: str) -> None:
    life = Life()
    life.permit["spec"]["reason"] = reason
    life.seal()
    (row,) = csv.DictReader(report("-o csv", exported(life.active())).stdout.splitlines())
    assert (row["reason"], row["trail"]) == (cell, "verified")


@pytest.mark.parametrize("change", [{"grants": []}, {"transitions": [7]}, {"transitions": []}, {"request": "x"}])
def test_an_altered_permit_fails_the_report_even_outside_the_filters(change: Manifest) -> None:
    life = Life().active()
    life.status.update(change)
    result = report("--template other", exported(life))
    assert (result.exit_code, "solar/inc-1042 fails verification" in result.stderr) == (1, True)


def test_the_keys_in_an_export_are_not_trusted_by_default(opened: Open) -> None:
    opened()
    result = call("report", "-", stdin=json.dumps(exported(Life().active())))
    assert ("unchecked" in result.stdout, "pass --keys" in result.stderr) == (True, True)


@pytest.mark.parametrize("name", ["a", "production-break-glass-x7k2p", "a" * 60])
def test_the_list_fits_100_columns_with_the_name_and_the_finding(name: str) -> None:
    life = widened()
    life.permit["metadata"]["name"] = name
    life.permit["spec"] |= {"reason": "漢" * 90, "requester": {"name": "alexandra.richardson@engineering.example.com"}}
    lines = list(table([life.permit], life.now, namespaces=True))
    assert max(map(cell_len, lines)) <= 100
    assert lines[1].split()[:5] == ["solar", name, "Active", "role", "widened"]
    assert list(table([life.permit], life.now, namespaces=True, wide=True))[1].endswith("漢" * 90)


def test_show_starts_with_the_role_and_has_the_real_end() -> None:
    life = widened("pods/exec").ask("Expired", BOB)
    lines = [line.text for line in whole(life.permit, life.now + timedelta(days=1))]
    assert [line.split()[0] for line in lines[1:6]] == ["role", "risk", "where", "finding", "sessions"]
    assert "  active     from 2026-03-01T12:00:04Z until 2026-03-01T12:00:07Z" in lines


def test_a_permit_for_a_workload_names_its_requester_and_is_not_cluster_wide() -> None:
    permit = Life().active().permit
    workload = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "solar"}}
    permit["status"]["request"]["resources"] = [{"targets": [workload]}]
    account = {"subject": "ServiceAccount/solar/default", "verbs": ["get"]}
    via = "Deployment solar/web through ClusterRoleBinding system:cluster-trust-bundle-discovery"
    permit["status"]["grants"] = [
        account | {"apiGroups": ["certificates.k8s.io"], "resources": ["clustertrustbundles"], "via": via}
    ]
    assert (row_of(permit).where, row_of(permit).holders) == (["solar"], ["alice"])
    permit["status"]["grants"].append(account | {"nonResourceURLs": ["/metrics"]})
    assert (row_of(permit).where, row_of(permit).holders) == (["solar"], ["alice", "ServiceAccount/solar/default"])


def test_every_format_says_who_ended_a_permit_why_and_what_remains() -> None:
    life = widened("serviceaccounts/token").ask("Expired", BOB, review={"message": "=left"})
    life.status["active"]["addedGrants"][0]["verbs"] = ["create"]
    life.status["active"]["remains"] = {"count": 1, "objects": [{"kind": "ClusterRoleBinding", "name": "x", "change": "Created"}]}
    (row,), (line,) = rows("", exported(life)), csv.DictReader(report("-o csv", exported(life)).stdout.splitlines())
    fields, remains, note = (
        ("endedBy", "endReason", "endMessage", "remains"),
        "ClusterRoleBinding x (created)",
        row["untraceable"],
    )
    assert [row[each] for each in fields] == ["bob", "ExpiredByUser", "=left", [remains]]
    assert [line[each] for each in (*fields, "untraceable")] == ["bob", "ExpiredByUser", "'=left", remains, note]
    assert list(line).index("changes") == 19
    listed = "".join(table([life.permit], life.now, namespaces=False, wide=True))
    shown = "".join(each.text for each in whole(life.permit, life.now))
    for text in (report("", exported(life)).output, shown, listed):
        assert ("revoked by bob: =left" in text, remains in text) == (True, True)
        assert ("has created ServiceAccount tokens" in text) == (text is not listed)
    assert "revoked by bob" in "".join(table([life.permit], life.now, namespaces=True))


def test_the_list_names_the_holder_if_that_is_not_the_requester() -> None:
    life = Life().active()
    assert "FOR" not in next(table([life.permit], life.now, namespaces=False))
    life.status["grants"][0]["subject"] = "User/dave"
    header, line = table([life.permit], life.now, namespaces=False)
    assert line[header.index("FOR") :].startswith("dave")


def test_an_unknown_key_names_the_flags_for_both_sets() -> None:
    life = Life().active()
    other_keys = frozenset(("other", key) for key in life.public.values())
    assert "--keys REPLACED --keys CURRENT" in Checker(other_keys)(life.permit).error


@pytest.mark.parametrize("indent", [None, 2])
def test_a_json_array_of_exports_is_read(indent: int | None) -> None:
    text = json.dumps([exported(Life().active())], indent=indent)
    assert "inc-1042" in call("report", "-", "--keys", "-", "-n=solar", stdin=text).stdout


@pytest.mark.parametrize("text", ["some text", "[1]", '{"permits": []}', '{"kind": "ResourcePermit"}', '{"data": {}}'])
def test_a_file_that_is_no_export_is_an_error(text: str) -> None:
    assert call("report", "-", stdin=text).exit_code == 1


def test_an_entry_that_is_no_export_is_not_dropped() -> None:
    assert "is not a Kubernetes object" in report("", exported(Life().active()), {"permit": {}}).stderr
