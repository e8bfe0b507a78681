"""An auditor with the shipped role finds who had access, who approved it and what they did, on a real API server."""

import json
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main
from copyhold.policy.permits.end.sessions import OPEN_SESSIONS
from tests.realserver.access import ORDINARY
from tests.realserver.server import RealServer
from tests.scenario.permits.actions import given, said
from tests.support.api import eventually, ref
from tests.support.console import MARKUP, path_of, running, signed_in
from tests.support.permit.audit_log import audited, stage, webhook
from tests.support.permits import Permits, role_binding
from tests.support.rbac import in_force
from tests.support.stage import group

__all__ = ["audited", "stage", "webhook"]

pytestmark = [pytest.mark.e2e, pytest.mark.essential]


def test_an_auditor_needs_two_commands(permits: Permits, audited: RealServer, kubectl: Path, tmp_path: Path) -> None:
    stage, home, tokens = permits.stage, permits.home, audited.access.tokens
    holder, reviewer, auditor = ORDINARY
    auditing = role_binding("", "", "copyhold-auditor", auditor) | {"kind": "ClusterRoleBinding", "metadata": {"name": "audit"}}
    requesting = role_binding("requester", home, "copyhold-permit-requester", holder)
    for binding in (auditing, requesting, role_binding("reviewer", home, "copyhold-permit-reviewer", reviewer)):
        in_force(stage.api, stage.create(binding))
    configs = {user: audited.access.kubeconfig(tmp_path / user, token=tokens[user], namespace=home) for user in ORDINARY}

    def run(line: str, user: str = auditor, code: int = 0) -> Result:
        result = CliRunner().invoke(main, [*line.split(), "--kubeconfig", str(configs[user])])
        assert result.exit_code == code, result.output
        return result

    def listed_by_kubectl() -> str:
        command = [kubectl, "get", "resourcepermits", "--kubeconfig", configs[auditor], "--cache-dir", tmp_path / "cache"]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    stage.manager(permits=True)
    permits.alice, permits.bob = holder, reviewer
    granted = group(role_binding("incident", home, "admin", holder))
    permit = given(permits, permits.global_template("admin", granted, defaultDuration="1h", keepFor="90d"), reason=MARKUP)
    assert permit["status"]["active"]["until"] in listed_by_kubectl()
    api = stage.api.with_token(tokens[holder])
    eventually(lambda: api.create(role_binding("kept", home, "admin", holder)).expect(201))
    stage.ready(stage.global_resource("team", group(role_binding("team", home, "view", "dave")), scope="None"))
    assert OPEN_SESSIONS in run(f"permit expire {permit['metadata']['name']}", holder).stderr
    active = stage.becomes(permit, lambda live: said(live)[0] == "Expired")["status"]["active"]
    assert {each["name"] for each in active["remains"]["objects"]} & {"kept", "team"} == {"kept"}
    assert active["ended"] < active["until"]
    assert active["ended"] in listed_by_kubectl()

    (row,) = json.loads(run(f"permit report -n {home} --since 30d -o json").stdout)["permits"]
    assert (row["subjects"], row["roles"], row["approvers"]) == ([f"User/{holder}"], ["ClusterRole admin"], [reviewer])
    assert (row["end"], row["trail"], row["findings"]) == (active["ended"], "verified", ["AccessMayRemain"])
    assert (row["endedBy"], f"RoleBinding {home}/kept (created)" in row["remains"]) == (holder, True)
    activity = f"permit activity {row['name']} --audit-log {tmp_path / 'audit.log'}"
    eventually(lambda: " kept " in run(activity).stdout)
    assert [line for line in run(activity).stdout.splitlines() if "Refused" in line and "resourcepermits" in line] == []

    assert "were written during the permit" in run("status", code=4).stdout
    assert "other namespaces is missing" in run("permit report", reviewer).stderr
    with running(configs[auditor]) as console, signed_in(console.address) as client:
        page = client.get(f"report?namespace={home}&since=30d").text
        assert all(text in page for text in (holder, reviewer, "ClusterRole admin", "Signatures verified", "access may remain"))
        assert "<img src=x" not in page
        assert row["name"] not in client.get("report?namespace=other").text
        assert client.get("report?since=soon").status_code == 422
        assert client.get("report?format=csv").content.decode("utf-8-sig") == run("permit report -o csv").stdout
        assert "access may remain" in client.get("permits?list=all").text
        assert all(text in client.get(path_of(permit)).text for text in (OPEN_SESSIONS, 'id="AccessMayRemain"'))

    leaving = f"permit expire --user {holder}"
    assert "could not be checked" in run(leaving, reviewer, code=1).stderr
    in_force(stage.api, stage.create(role_binding("owner", home, "admin", reviewer)))
    assert f"RoleBinding {home}/kept still names {holder}" in run(leaving, reviewer, code=1).stderr
    for binding in (role_binding("kept", home, "admin", holder), requesting):  # the search includes the seconds before the start
        stage.api.delete(binding).expect(200)
    assert f"{holder} has no permit" in run(leaving, reviewer).stdout

    stage.api.delete(ref("v1", "Namespace", home)).expect(200, 202)
    stage.gone(permit, timeout=60)
    report = json.loads(run("permit report -o json").stdout)
    assert (report["permits"], report["gaps"]) == ([row], [])
    assert "proved" in run(f"permit verify {row['name']}").stdout
    with running(configs[auditor]) as console, signed_in(console.address) as client:
        assert all(text in client.get(path_of(permit)).text for text in ("deleted with its namespace", "Signatures verified"))
