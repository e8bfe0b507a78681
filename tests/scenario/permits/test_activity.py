"""`copyhold permit activity` with the audit log of a real API server, for users who have the shipped roles."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.realserver.access import ORDINARY
from tests.realserver.server import RealServer
from tests.scenario.permits.actions import token_of
from tests.support.api import eventually, ref
from tests.support.permit.audit_log import audited, stage, webhook
from tests.support.permits import Permits, role_binding
from tests.support.rbac import allowed, in_force
from tests.support.stage import group

__all__ = ["audited", "stage", "webhook"]

pytestmark = [pytest.mark.e2e, pytest.mark.essential]


def test_the_audit_log_shows_what_was_done_under_a_permit(permits: Permits, audited: RealServer, tmp_path: Path) -> None:
    stage, home, tokens = permits.stage, permits.home, audited.access.tokens
    holder, reviewer = ORDINARY[:2]
    robot = f"system:serviceaccount:{home}:robot"
    stage.create(ref("v1", "ServiceAccount", "robot", home))
    for user, role in ((holder, "copyhold-permit-requester"), (reviewer, "copyhold-permit-reviewer"), (robot, "view")):
        in_force(stage.api, stage.create(role_binding(role, home, role, user)))
    stage.manager(permits=True)
    binding = role_binding("incident", home, "admin", holder)
    permit = permits.asked(permits.global_template("admin", group(binding), defaultDuration="1h", keepFor="1d"), by=holder)
    name = permit["metadata"]["name"]
    kubeconfig = audited.access.kubeconfig(tmp_path / "reviewer", token=tokens[reviewer], namespace=home)

    def run(*words: str) -> str:
        result = CliRunner().invoke(main, ["permit", *words, "--kubeconfig", str(kubeconfig)])
        assert result.exit_code == 0, result.output
        return result.stdout

    run("approve", name, "--yes")
    permits.reaches(permit, "Active")
    api, core = stage.api.with_token(tokens[holder]), f"/api/v1/namespaces/{home}"
    eventually(lambda: allowed(stage.api, holder, verb="get", resource="pods", namespace=home))
    api.request("GET", f"{core}/pods/read").expect(404)
    api.request("GET", f"{core}/secrets/password").expect(404)
    api.request("GET", "/api/v1/namespaces/kube-system/secrets/refused").expect(403)
    api.request("POST", f"{core}/pods/shell/exec", command="sh").expect(400, 404)
    api.as_user(robot).request("GET", f"{core}/pods/impersonated").expect(404)
    request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    token = api.request("POST", f"{core}/serviceaccounts/robot/token", request).expect(201).body["status"]["token"]
    api.create(role_binding("kept", home, "view", holder)).expect(201)
    stage.api.with_token(token_of(permits, "robot")).request("GET", f"{core}/pods/unrelated").expect(404)
    run("expire", name)
    eventually(lambda: not allowed(stage.api, holder, verb="get", resource="secrets", namespace=home))

    options = ("--audit-log", str(tmp_path / "audit.log"), "-o", "json")
    eventually(lambda: json.loads(run("activity", name, *options))["log"]["coversPermit"])
    stage.api.with_token(token).request("GET", f"{core}/pods/by-token").expect(404)
    api.request("GET", f"{core}/pods/by-binding").expect(404)
    export = tmp_path / "export.json"
    export.write_text(run("export", name))

    def is_complete() -> bool:
        requests = json.loads(run("activity", str(export), *options))["requests"]
        own = f"RoleBinding {home}/incident"
        assert [(each["name"], each["user"], each["flags"], each["via"].partition("=")[0]) for each in requests] == [
            ("password", holder, ["SecretRead"], own),
            ("refused", holder, ["Refused", "SecretRead"], "subject of the permit"),
            ("shell", holder, ["Exec"], own),
            ("impersonated", holder, ["Impersonation"], "subject of the permit"),
            ("robot", holder, ["Write"], own),
            ("kept", holder, ["Write"], own),
            ("by-token", robot, ["AfterEnd"], "token JTI"),
            ("by-binding", holder, ["AfterEnd"], f"RoleBinding {home}/kept"),
            ("read", holder, [], own),
        ]
        return True

    eventually(is_complete)
    (reviewed,) = json.loads(run("activity", "-n", home, "--since", "30d", *options))["permits"]
    assert reviewed["requests"] == json.loads(run("activity", name, *options))["requests"]
