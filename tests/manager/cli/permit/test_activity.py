"""`copyhold permit activity` with an exported permit. `tests/scenario/permits/test_activity.py` uses a real audit log."""

import gzip
from pathlib import Path

import pytest

from copyhold.apis.meta import Manifest
from tests.support.peak_memory import peak_bytes
from tests.support.permit.activity import BEGUN, EXPIRED, at, event, exported, lines, listed, report, run

EXEC = {"resource": "pods", "subresource": "exec"}


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("permit.json").write_bytes(lines(exported()))


@pytest.mark.parametrize(
    ("logged", "flags"),
    [
        (event(10), []),
        (event(9), None),
        (event(20), ["AfterEnd"]),
        (event(binding="own/other"), None),
        (event(user={"username": "bob"}), None),
        (event(verb="deletecollection"), ["Write"]),
        (event(verb="create", objectRef={"resource": "localsubjectaccessreviews", "apiGroup": "authorization.k8s.io"}), []),
        (event(verb="watch", objectRef={"resource": "secrets"}), ["SecretRead"]),
        (event(verb="create", objectRef=EXEC), ["Exec"]),
        (event(binding="standing/shop"), []),
        (event(20, "standing/shop"), None),
        (event(15, "other/shop", impersonatedUser={"username": "bob"}), ["Impersonation"]),
        (event(20, "other/shop", impersonatedUser={"username": "bob"}), None),
        (event(user={"username": "root"}, impersonatedUser={"username": "alice"}), ["Impersonation"]),
    ],
)
def test_a_request_is_listed_with_its_flags(logged: Manifest, flags: list[str] | None) -> None:
    assert listed("flags", logged) == ([] if flags is None else [flags])


def test_the_stages_of_an_exec_that_outlives_the_permit_are_one_request() -> None:
    started, ended = event(objectRef=EXEC), event(objectRef=EXEC, stageTimestamp=at(30))
    assert listed("flags", started, ended) == listed("flags", ended, started) == [["AfterEnd", "Exec"]]


@pytest.mark.parametrize(("query", "count"), [("", 4), ("?dryRun=All", 3)])
def test_created_tokens_and_bindings_are_followed_in_any_order(query: str, count: int) -> None:
    name = 'a "b\u200b'
    binding = {"resource": "rolebindings", "apiGroup": "rbac.authorization.k8s.io", "namespace": "shop", "name": name}
    events = [
        event(10, f"{name}/shop"),
        event(11, issues="JTI=1"),
        event(12, "other/shop", token="JTI=1", issues="JTI=2"),
        event(13, "other/shop", token="JTI=2", objectRef=binding, requestURI=query),
        event(14, f"{name}/shop"),
        event(15, "other/shop", issues="JTI=3"),
        event(16, "other/shop", token="JTI=3"),
    ]
    links = ["RoleBinding shop/own", "token JTI=1", "token JTI=2", f"RoleBinding shop/{name}"]
    assert listed("via", *reversed(events)) == links[:count]


def test_the_table_has_flagged_requests_first_and_no_control_characters_or_commands() -> None:
    result = run(lines(event(11), event(25, objectRef=EXEC | {"name": "a\n\x1b[2J"}, requestURI="/exec?command=sesame")))
    assert [line.split()[1] for line in result.stdout.splitlines()] == ["FLAGS", "AfterEnd,Exec", "-"]
    assert "\x1b" not in result.stdout
    assert "sesame" not in result.output
    assert "RoleBinding shop/own was used after the end" in result.stderr


@pytest.mark.parametrize(
    ("minutes", "gap"), [((9, 15, 21, 59), ""), ((11, 20), "starts at"), ((9, 19), "ends at"), ((1, 30), "has no event from")]
)
def test_a_log_that_does_not_cover_the_permit_is_reported(minutes: tuple[int, ...], gap: str) -> None:
    found = report(lines(*(event(minute, "other/shop") for minute in minutes)))
    assert found["log"]["coversPermit"] == (not gap)
    assert [gap in each for each in found["warnings"]] == ([True] if gap else [])


def test_unreadable_lines_are_counted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("copyhold.manager.cli.permit.activity.log_entries.LONGEST_ENTRY", 1000)
    found = report(b"\n\xff{\n" + lines(7, {}, event(user="x"), event(verb="x" * 5000), event()))
    assert (found["log"]["unreadableLines"], len(found["requests"])) == (5, 1)
    assert "the first is line 2 of" in found["warnings"][-1]


def test_gzip_is_read_up_to_the_damage() -> None:
    Path("cut").write_bytes(gzip.compress(lines(event(11)))[:-4])
    found = report(gzip.compress(lines(event(12))), "--audit-log", "cut")
    assert len(found["requests"]) == 2
    assert "cut is a damaged gzip file" in found["warnings"][-1]


def test_the_latest_version_of_a_permit_is_selected_from_an_archive() -> None:
    Path("permit.json").write_bytes(lines(exported("other"), exported(transitions=[BEGUN, EXPIRED]), exported()))
    assert "select one with --name" in run(lines(event())).stderr
    assert report(lines(event()), "--name", "incident")["permit"]["until"] == "2026-03-01T12:12:01Z"


@pytest.mark.parametrize(
    ("status", "words", "code", "message"),
    [
        ({}, (), 1, "no audit event (unreadable lines: 1)"),
        ({}, ("--audit-log", "absent"), 3, "absent: no such file"),
        ({}, ("--audit-log", "permit.json/log"), 1, "pass a file that you can read"),
        ({}, ("--audit-log", "-"), 2, "only once"),
        ({}, ("--name", "other"), 3, "no such ResourcePermit"),
        ({"transitions": []}, (), 1, "has no activation"),
        ({"request": 1}, (), 1, "shop/incident: status is damaged"),
    ],
)
def test_bad_input_is_refused(status: Manifest, words: tuple[str, ...], code: int, message: str) -> None:
    Path("permit.json").write_bytes(lines(exported(**status)))
    result = run(b"text\n", *words)
    assert result.exit_code == code
    assert message in result.stderr


@pytest.mark.e2e
def test_requests_are_not_kept_in_memory() -> None:
    size = Path("log").write_bytes(lines(*(event(auditID=f"{each:04000}", issues=f"JTI={each}") for each in range(1000))))
    setup = f"""
        from copyhold.manager.cli.permit.activity.requests import access_of, collect
        from copyhold.manager.cli.permit.activity.audit_log import AuditLog
        granted = access_of({exported()!r})
    """
    measured = """
        with collect([granted], AuditLog(["log"]).read()) as (activity,):
            assert sum(1 for _ in activity.requests()) == 1000
    """
    assert peak_bytes(setup, measured) < size / 4
