"""Equal permits, and the permits of a user who leaves, for ordinary users with the shipped roles."""

import json
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.manager.cli.commands import main
from copyhold.policy.kube.timestamps import format_time
from tests.realserver.access import Access
from tests.support.api import Manifest, eventually, ref
from tests.support.permits import Permits, role_binding
from tests.support.stage import VERSION

Run = Callable[..., Result]
SCHEMA = {"type": "object", "required": ["user"], "properties": {"user": {"type": "string"}}}


@pytest.fixture
def run(server: Access, permits: Permits, tmp_path: Path) -> Run:
    """Runs a permit command as a user, while the controller runs."""
    permits.stage.manager(permits=True)
    kubeconfig = str(server.kubeconfig(tmp_path / "kubeconfig", namespace=permits.home))
    options = ["--kubeconfig", kubeconfig, "--as"]
    return lambda user, *words: CliRunner().invoke(main, ["permit", *words, *options, user], prog_name="copyhold")


def template(permits: Permits, word: str, **spec: object) -> Manifest:
    """A global template that lets the user in its parameter read ConfigMaps."""
    name = "{{ request.name }}"
    binding = role_binding(name, permits.home, name, "{{ params.user }}")
    binding["roleRef"]["kind"] = "Role"
    rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["list", "get"]}]
    group = {"targets": [ref(binding["apiVersion"], "Role", name) | {"rules": rules}, binding]}
    terms = {"paramSchema": SCHEMA, "maxDuration": "1h", "keepFor": "1h", "approvals": {"auto": True}}
    return permits.global_template(word, group, **terms | spec)


def has_access(permits: Permits, user: str) -> bool:
    """Whether the user may read ConfigMaps."""
    return permits.as_(user).get(ref("v1", "ConfigMap", "any", permits.home)).expect(403, 404).status == 404


@pytest.mark.e2e
def test_kubectl_users_are_warned_about_a_permit_with_the_same_access(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    erin, reader = permits.bound("erin", "copyhold-permit-requester"), template(permits, "reader")
    first, second, third = (permits.asked(reader, "Active", by=erin, params={"user": erin}) for _ in range(3))
    replies = [
        permits.as_(erin).merge_patch(second, {"metadata": {"annotations": {TRANSITION: "Expired"}}}).expect(200),
        permits.patch(third, phase="Expired").expect(200),
        permits.ask(reader, by=erin, params={"user": erin}).expect(201),
    ]
    for reply in replies:
        assert f"{first['metadata']['name']} is Active" in reply.headers["warning"]


@pytest.mark.e2e
def test_a_permit_that_grants_the_same_access_is_named(permits: Permits, run: Run) -> None:
    erin, frank = (permits.bound(word, "copyhold-permit-requester") for word in ("erin", "frank"))
    reader, other = template(permits, "reader", description="Read ConfigMaps."), template(permits, "other")
    assert "  purpose    Read ConfigMaps.\n  binds      a Role that the template defines\n" in run(erin, "templates").stdout
    first, second = permits.asked(reader, "Active", by=erin, params={"user": erin})["metadata"]["name"], permits.stage.name("new")

    assert (
        "grants the same access" in run(frank, "request", reader["metadata"]["name"], f"--param=user={erin}", "--dry-run").stderr
    )
    assert run(frank, "request", reader["metadata"]["name"], f"--param=user={frank}", "--dry-run").stderr == ""
    result = run(erin, "request", other["metadata"]["name"], f"--param=user={erin}", "--name", second)
    permits.stage.made.append(permits.reaches(ref(VERSION, "ResourcePermit", second, permits.home), "Active"))
    [warning] = result.stderr.splitlines()
    assert warning.endswith(f"to User/{erin}: end it with `copyhold permit expire {first} -n {permits.home}`")

    [warning] = run(erin, "expire", first).stderr.splitlines()
    eventually(lambda: has_access(permits, erin))
    assert run(erin, *warning.split("`")[1].split()[2:]).output.endswith(f"{second}: Expired\n")
    eventually(lambda: not has_access(permits, erin))


@pytest.mark.e2e
@pytest.mark.essential
def test_every_permit_of_a_user_who_leaves_is_ended(permits: Permits, run: Run) -> None:
    stage = permits.stage
    erin, frank = (permits.bound(word, "copyhold-permit-requester") for word in ("erin", "frank"))
    grace, mine = stage.name("grace"), {"by": erin, "params": {"user": erin}}
    everywhere = role_binding(grace, "", "copyhold-permit-reviewer", grace) | {"kind": "ClusterRoleBinding"}
    stage.create(everywhere | {"metadata": {"name": grace}})
    reader, powerless = template(permits, "reader"), {"namespace": permits.home, "name": "default"}
    first = permits.asked(reader, "Active", **mine)
    own = [
        first,
        permits.asked(reader, "Approved", extends=first["metadata"]["name"], **mine),
        permits.asked(reader, "Approved", startTime=format_time(datetime.now(UTC) + timedelta(hours=2)), **mine),
        permits.asked(template(permits, "reviewed", approvals={}), "Requested", **mine),
        permits.asked(template(permits, "broken", impersonation=powerless), "Failed", **mine),
    ]
    gift, kept = (permits.asked(reader, "Active", by=frank, params={"user": user}) for user in (erin, frank))
    eventually(lambda: has_access(permits, erin) and run(grace, "list", "-A").exit_code == 0)

    def remaining() -> set[str]:
        items = json.loads(run(grace, "list", "-o", "json").stdout)["items"]
        return {each["metadata"]["name"] for each in items if each["status"]["phase"] != "Expired"}

    assert (run(grace, "expire", "--user", erin, "-A").exit_code, len(remaining())) == (2, 7)
    result = run(frank, "expire", "--user", erin, "--yes")
    assert (result.exit_code, result.stderr.count("requesters can only end their own permits")) == (1, len(own))
    assert gift["metadata"]["name"] not in remaining()

    permits.asked(reader, "Active", by=frank, params={"user": erin})
    result = run(grace, "expire", "--user", erin, "-A", "--yes", "-m", "left the team")
    assert (result.exit_code, remaining()) == (0, {kept["metadata"]["name"]}), result.output
    assert "end it with" not in result.stderr
    eventually(lambda: not has_access(permits, erin))
    assert has_access(permits, frank)


def test_a_requester_learns_why_a_global_template_is_not_ready(permits: Permits, run: Run) -> None:
    broken = template(permits, "broken", impersonation={"namespace": permits.home, "name": "absent"}, ready="False")
    result = run(permits.bound("erin", "copyhold-permit-requester"), "request", broken["metadata"]["name"])
    assert result.exit_code == 3
    assert permits.stage.condition(broken)["message"] in result.stderr
