"""The permit commands with the controller and the webhook, for users who have one shipped role in one namespace."""

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main
from copyhold.manager.client.examples.roles import SHIPPED
from tests.realserver.access import Access
from tests.support.api import Manifest, eventually, ref
from tests.support.controller_rbac import NAMESPACE
from tests.support.permits import Permits
from tests.support.stage import VERSION

pytestmark = pytest.mark.soak

Run = Callable[..., Result]
SCHEMA = {"type": "object", "required": ["ticket"], "properties": {"ticket": {"type": "string"}}}


@pytest.fixture
def user(server: Access, permits: Permits, tmp_path: Path) -> Callable[[str, str], Run]:
    """Bind a user to a shipped role, and return a function that runs a command as that user."""
    permits.stage.manager(permits=True)
    kubeconfig = server.kubeconfig(tmp_path / "kubeconfig", namespace=permits.home)
    rules = {role["metadata"]["name"]: role.get("rules") for role in yaml.safe_load_all(SHIPPED.read_text())}

    def bind(word: str, role: str) -> Run:
        name = permits.stage.name(word)
        permits.stage.grant_user(name, rules[f"copyhold-permit-{role}"], permits.home)
        return lambda *words: CliRunner().invoke(main, ["permit", *words, "--kubeconfig", str(kubeconfig), "--as", name])

    return bind


def done(result: Result) -> str:
    """The output of a command that must succeed."""
    assert result.exit_code == 0, result.output
    return result.stdout


def listed(run: Run, *words: str) -> list[str]:
    """The names that `list` prints."""
    return [each["metadata"]["name"] for each in json.loads(done(run("list", *words, "-o", "json")))["items"]]


def permit(permits: Permits, name: str) -> Manifest:
    """A reference to a permit that a command created."""
    return ref(VERSION, "ResourcePermit", name, permits.home)


def requested(permits: Permits, name: str) -> None:
    """Wait until the permit is Requested, and have the stage delete it at the end."""
    permits.stage.made.append(permits.reaches(permit(permits, name), "Requested"))


def test_a_requester_finds_requests_extends_and_ends_access(permits: Permits, user: Callable[[str, str], Run]) -> None:
    erin, frank, reviewer = user("erin", "requester"), user("frank", "requester"), user("grace", "reviewer")
    template = permits.global_template(paramSchema=SCHEMA, maxDuration="1h", keepFor="1d", approvals={"requireReason": True})
    name = template["metadata"]["name"]
    assert f"{name} (global)\n  binds      no role" in done(erin("templates"))
    first, second = permits.stage.name("first"), permits.stage.name("second")
    request = ("request", name, "--name", first, "--param", "ticket=4711")
    refusal = erin("request", name, "--param", "ticket=4711", "--dry-run").stderr
    assert refusal.startswith(f"copyhold: ResourcePermit {permits.home}/{name}-*: ")
    assert "spec.reason" in refusal
    assert yaml.safe_load(done(erin(*request, "--reason", "INC-1", "--dry-run")))["spec"]["params"] == {"ticket": "4711"}
    done(erin(*request, "--reason", "INC-1"))
    requested(permits, first)
    assert (listed(erin, "--mine"), listed(frank, "--mine")) == ([first], [])
    assert (listed(reviewer, "--to-review"), listed(erin, "--to-review"), listed(frank, "--to-review")) == ([first], [], [])
    assert (listed(reviewer, "-A", "--to-review"), listed(erin, "-A", "--mine")) == ([first], [first])
    for refused in (reviewer("list", "-A"), reviewer("list", "-A", "--to-review", "-n", "default")):
        assert (refused.exit_code, "-n NAMESPACE" in refused.stderr) == (1, True)
    done(reviewer("approve", first, "--yes", "--wait"))

    assert frank("extend", first, "--duration", "30m").exit_code == 1
    done(erin("extend", first, "--duration", "30m", "--name", second))
    requested(permits, second)
    until = permits.stage.read(permit(permits, first))["status"]["active"]["until"]
    assert done(reviewer("approve", second, "--yes", "--wait")).endswith(f"it continues {first} from {until}\n")

    assert frank("expire", first).exit_code == 1
    assert done(erin("expire", first)).endswith(f"{first}: Expired\n")


def test_a_requester_withdraws_a_request_that_is_then_deleted(permits: Permits, user: Callable[[str, str], Run]) -> None:
    erin, mine = user("erin", "requester"), permits.stage.name("mine")
    done(erin("request", permits.template()["metadata"]["name"], "--name", mine))
    requested(permits, mine)
    assert done(erin("expire", mine)).endswith(f"{mine}: Expired (you withdrew the request)\n")
    permits.ended(permit(permits, mine))


def test_waiting_reports_a_denial_although_the_permit_is_deleted(permits: Permits, user: Callable[[str, str], Run]) -> None:
    erin, name = user("erin", "requester"), permits.template(keepFor="0s")["metadata"]["name"]
    mine = permits.stage.name("mine")
    with ThreadPoolExecutor(1) as pool:
        denial = pool.submit(eventually, lambda: permits.patch(permit(permits, mine), phase="Denied").expect(200))
        result = erin("request", name, "--name", mine, "--wait")
        denial.result()
    assert (result.exit_code, result.stderr) == (4, "")
    permits.ended(permit(permits, mine))


def test_an_export_of_the_namespace_verifies(permits: Permits, user: Callable[[str, str], Run], tmp_path: Path) -> None:
    erin, template = user("erin", "requester"), permits.template(keepFor="1d")
    permits.stage.grant_user(
        permits.stage.name("erin"), [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}], NAMESPACE
    )
    ended, waiting = permits.stage.name("ended"), permits.stage.name("waiting")
    for name in (ended, waiting):
        done(erin("request", template["metadata"]["name"], "--name", name))
        requested(permits, name)
    done(erin("expire", ended))
    (tmp_path / "export").write_text(done(erin("export", "--since", "30d", "--keys-namespace", NAMESPACE)))
    assert done(erin("verify", str(tmp_path / "export"), "--keys-namespace", NAMESPACE)).endswith("proved: all 2 lines\n")
