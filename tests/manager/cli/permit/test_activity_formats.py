"""`copyhold permit activity` with the exports of EKS, GKE and AKS, and with refused requests."""

import csv
import gzip
import io
import json
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.manager.cli.permit.activity.audit_log import AuditLog
from copyhold.policy.permits.audit.audit_event import REASON
from tests.support.peak_memory import peak_bytes
from tests.support.permit.activity import at, event, exported, lines, listed, report

PERMIT = {"apiGroup": "copyhold.dev", "resource": "resourcepermits", "namespace": "shop", "name": "incident"}
SECRET = {"resource": "secrets", "namespace": "shop", "name": "café"}
REFUSED: Manifest = {"responseStatus": {"code": 403}, "annotations": {}}
EVENTS = [event(minute, objectRef=SECRET, responseStatus={"code": 200}) for minute in (11, 12, 13)]
STREAM = "kube-apiserver-audit-0a1b"


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("permit.json").write_bytes(lines(exported()))


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def pretty(value: object) -> str:
    return json.dumps(value, indent=2, ensure_ascii=False) + "\n"


def cloudwatch(logged: Manifest) -> Manifest:
    return {"logStreamName": STREAM, "timestamp": 1772367060000, "message": compact(logged)}


def blob(logged: Manifest) -> Manifest:
    return {"category": "kube-audit", "properties": {"log": compact(logged), "stream": "stdout"}}


def row(logged: Manifest) -> Manifest:
    return {
        "AuditId": "same",
        "Annotations": compact(logged["annotations"]),
        "ObjectRef": compact(logged["objectRef"]),
        "RequestReceivedTime": logged["stageTimestamp"].replace("Z", ".0000000Z"),
        "ResponseStatus": compact(logged["responseStatus"]),
        "StageReceivedTime": logged["stageTimestamp"],
        "User": compact(logged["user"]),
        "Verb": "get",
    }


def gke(logged: Manifest, **changes: object) -> Manifest:
    payload = {
        "authenticationInfo": {"principalEmail": "alice"},
        "methodName": "io.k8s.core.v1.secrets.get",
        "resourceName": "core/v1/namespaces/shop/secrets/café",
        "serviceName": "k8s.io",
        "status": {},
    }
    entry = {"labels": logged["annotations"], "operation": {"id": "same"}, "timestamp": logged["stageTimestamp"]}
    return entry | {"protoPayload": payload | changes}


def firehose(events: list[Manifest]) -> str:
    probe = {"messageType": "CONTROL_MESSAGE", "logEvents": [{"message": "a health check"}]}
    return "".join(map(compact, [probe, *({"messageType": "DATA_MESSAGE", "logEvents": [cloudwatch(each)]} for each in events)]))


def table(events: list[Manifest]) -> str:
    columns = [{"name": name} for name in row(events[0])]
    return compact({"tables": [{"columns": columns, "rows": [list(row(each).values()) for each in events]}]})


def spreadsheet(events: list[Manifest]) -> str:
    text = io.StringIO()
    csv.writer(text, lineterminator="\n").writerows([("Category", "log_s"), *(("kube-audit", compact(each)) for each in events)])
    return text.getvalue()


FORMS: dict[str, Callable[[list[Manifest]], str]] = {
    "pretty-events": lambda events: "".join(map(pretty, events)),
    "event-list": lambda events: pretty({"kind": "EventList", "items": events}),
    "aws-json": lambda events: pretty({"events": list(map(cloudwatch, events)), "searchedLogStreams": []}),
    "aws-text": lambda events: "".join(f"EVENTS\t37\t17\t{STREAM}\t{compact(each)}\t1772367060000\n" for each in events),
    "aws-messages": lambda events: pretty(list(map(compact, events))),
    "aws-messages-text": lambda events: "\t".join(map(compact, events)),
    "aws-tail": lambda events: "".join(f"2026-03-01T12:11:00.120000+00:00 {STREAM} {compact(each)}\n" for each in events),
    "aws-export": lambda events: "".join(f"{at(11)} {compact(each)}\n" for each in events),
    "aws-insights": lambda events: pretty({"results": [[{"field": "@message", "value": compact(each)}] for each in events]}),
    "firehose": firehose,
    "gcloud-json": lambda events: pretty(list(map(gke, events))),
    "gcloud-yaml": lambda events: yaml.safe_dump_all(map(gke, events), explicit_start=True),
    "commented-yaml": lambda events: "# March\n" + yaml.safe_dump_all(map(gke, events), explicit_start=True),
    "azure-table": lambda events: pretty(list(map(row, events))),
    "azure-diagnostics": lambda events: compact([{"log_s": compact(each)} for each in events]),
    "azure-rest": table,
    "azure-csv": spreadsheet,
    "azure-storage": lambda events: lines(*map(blob, events)).decode(),
    "azure-event-hub": lambda events: compact({"records": list(map(blob, events))}),
}
SAVED: dict[str, Callable[[str], bytes]] = {
    "plain": str.encode,
    "concatenated with BOM": lambda text: text.encode("utf-8-sig") * 2,
    "PowerShell": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "gzip twice": lambda text: gzip.compress(gzip.compress(text.encode()) * 2),
}


@pytest.mark.parametrize("form", FORMS)
def test_each_export_gives_the_requests_of_the_plain_log(form: str, monkeypatch: pytest.MonkeyPatch) -> None:
    expected = report(lines(*EVENTS))["requests"]
    monkeypatch.setattr("copyhold.manager.cli.permit.activity.log_files.CHUNK", 7)
    for name, save in SAVED.items():
        found = report(save(FORMS[form](EVENTS)))
        assert (found["requests"], found["log"]["unreadableLines"]) == (expected, 0), name


@pytest.mark.parametrize("form", sorted(FORMS.keys() - {"event-list", "azure-rest"}))
def test_a_truncated_export_is_read_up_to_the_cut_with_a_warning(form: str) -> None:
    found = report(FORMS[form](EVENTS)[:-100].encode())
    assert len(found["requests"]) == 2
    assert found["log"]["unreadableLines"]


@pytest.mark.parametrize("form", ["aws-json", "firehose", "gcloud-json", "gcloud-yaml", "azure-storage"])
def test_a_damaged_entry_does_not_hide_the_next(form: str) -> None:
    found = report(FORMS[form](EVENTS).replace(at(12), "\"'").encode())
    assert (len(found["requests"]), found["log"]["unreadableLines"]) == (2, 1)


@pytest.mark.parametrize(
    "entry",
    [
        b"[" + lines(event()),
        b'{"a":' * 100_000,
        lines(event(verb="\ud800")),
        lines(event(responseStatus={"code": 10**30})),
        lines(gke(event(), serviceName="compute.googleapis.com")),
        lines({"tables": [{"columns": [1], "rows": [2]}]}),
        lines({"events": [{"message": "the authenticator has started"}]}),
        lines(row(event()) | {"User": "{"}),
    ],
    ids=range(8),
)
def test_an_entry_that_is_no_event_is_counted(entry: bytes) -> None:
    assert report(lines(event()) + entry)["log"]["unreadableLines"] == 1


@pytest.mark.soak
@pytest.mark.parametrize("form", ["aws-json", "firehose", "azure-diagnostics", "azure-csv"])
def test_a_large_export_is_not_kept_in_memory(form: str) -> None:
    size = Path("log").write_bytes(FORMS[form]([event(auditID="x" * 8000)] * 500).encode())
    setup = "from copyhold.manager.cli.permit.activity.audit_log import AuditLog"
    assert peak_bytes(setup, "assert sum(1 for _ in AuditLog(['log']).read()) == 500") < size / 4


def test_a_folder_is_read_with_its_subfolders() -> None:
    Path("logs/h=12").mkdir(parents=True)
    Path("logs/h=12/PT1H.json").write_bytes(lines(*map(blob, EVENTS)))
    assert len(report(b"[]", "--audit-log", "logs")["requests"]) == 3


@pytest.mark.parametrize(
    ("entry", "warning"),
    [
        (gke(event()), "GKE's entries"),
        (row(event()) | {"ObjectRef": "None"}, "impersonated user"),
        (row(event()) | {"Type": "AKSAuditAdmin"}, "no get or list"),
        (blob(event()) | {"category": "kube-audit-admin"}, "no get or list"),
        ({"events": [cloudwatch(event())], "NextToken": "more"}, "further pages"),
    ],
)
def test_a_warning_says_what_the_export_cannot_show(entry: Manifest, warning: str) -> None:
    assert warning in " ".join(report(lines(entry))["warnings"])


@pytest.mark.parametrize(
    ("method", "path", "expected"),
    [
        ("core.v1.pods.exec.create", "core/v1/namespaces/shop/pods/web/exec", ("pods", "exec", "shop", "web")),
        ("apps.v1.deployments.list", "apps/v1/namespaces/shop/deployments", ("deployments.apps", "", "shop", "")),
        ("core.v1.nodes.proxy.get", "core/v1/nodes/a/proxy/logs", ("nodes", "proxy", "", "a")),
        ("core.v1.namespaces.finalize.update", "core/v1/namespaces/shop/finalize", ("namespaces", "finalize", "", "shop")),
        ("get", "apis/apps/v1", ("/apis/apps/v1", "", "", "")),
    ],
)
def test_the_object_of_a_gke_entry_comes_from_its_path(method: str, path: str, expected: tuple[str, ...]) -> None:
    (found,) = report(lines(gke(event(), methodName=f"io.k8s.{method}", resourceName=path)))["requests"]
    assert (found["resource"], found["subresource"], found["namespace"], found["name"]) == expected


@pytest.mark.parametrize(
    ("logged", "flags"),
    [
        (event(objectRef=SECRET, **REFUSED), [["Refused", "SecretRead"]]),
        (event(objectRef=PERMIT, verb="patch", **REFUSED), [["Refused", "Write"]]),
        (event(objectRef=PERMIT, verb="patch", requestURI="/apis?dryRun=All", **REFUSED), [[]]),
        (event(objectRef=SECRET, verb="patch", requestURI="/api?dryRun=All", **REFUSED), [["Refused", "Write"]]),
        (event(user={"username": "bob", "groups": ["sre"]}, **REFUSED), [["Refused"]]),
        (event(user={"username": "proxy"}, impersonatedUser={"username": "alice"}, **REFUSED), [["Refused", "Impersonation"]]),
        (event(user={"username": "bob"}, **REFUSED), []),
        (event(9, **REFUSED), []),
        (event(20, **REFUSED), []),
        (gke(event(**REFUSED), status={"code": 7}), [["Refused", "SecretRead"]]),
    ],
)
def test_a_subjects_refused_request_during_the_permit_is_listed(logged: Manifest, flags: list[list[str]]) -> None:
    assert listed("flags", logged) == flags


@pytest.mark.parametrize(("group", "count"), [("sre", 1), ("other", 0)])
def test_a_gke_entry_is_linked_by_the_group_that_rbac_names(group: str, count: int) -> None:
    reason = f'RBAC: allowed by RoleBinding "standing/shop" of Role "wider" to Group "{group}"'
    assert len(listed("via", gke(event(annotations={REASON: reason})))) == count


@pytest.mark.parametrize("write", [compact, pretty])
def test_a_long_batch_may_have_other_keys_first(write: Callable[[object], str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("copyhold.manager.cli.permit.activity.log_entries.LONGEST_ENTRY", 5000)
    results = [[{"field": "@message", "value": compact(each)}] for each in EVENTS * 100]
    batch = {"queryLanguage": "CWLI", "statistics": {"recordsMatched": 300.0}, "results": results, "status": "Complete"}
    Path("log").write_text(write(batch), "utf-8")
    log = AuditLog(["log"])
    assert (len(list(log.read())), log.unreadable) == (300, 0)


def test_a_path_that_is_no_log_is_an_error_beside_a_log() -> None:
    Path("log").write_bytes(lines(*EVENTS))
    with pytest.raises(Invalid, match=r"permit\.json: no audit event"):
        list(AuditLog(["log", "permit.json"]).read())
